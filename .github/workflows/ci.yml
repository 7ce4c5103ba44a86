# Runs all tests, the formatter and the linter for each push and pull request.
name: CI

on: [push, pull_request]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # Debian 12 with a current Rust. Some tests build current libraries, for which Debian's compilers are too old.
      image: rust:1-bookworm
      # The tests mount file systems and make namespaces. They also leave orphans, which an init process must reap.
      options: --privileged --init --shm-size 4g
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      - name: Build and test
        run: |
          git config --global --add safe.directory "$PWD"
          .ci/run
      - name: Keep the output of the tests
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-output
          path: build*/Testing/Temporary/LastTest.log
