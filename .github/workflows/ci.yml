# Runs the landing check for each push and pull request. Other workflows call this one to run every test.
name: CI

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:
    inputs:
      all:
        description: Run every test, the quickstart and the sanitizers
        type: boolean
        required: true

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.all && 120 || 40 }}
    container:
      # Debian 12 with a current Rust. Some tests build current libraries, for which Debian's compilers are too old.
      image: rust:1-bookworm
      # The tests mount file systems and make namespaces. They also leave orphans, which an init process must reap.
      options: --privileged --init --shm-size 4g
    steps:
      - uses: actions/checkout@v5
        with:
          # The landing check compares the files with the commit in .ci/base.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - name: Let git read the checkout
        run: git config --global --add safe.directory "$PWD"
      - name: Run the landing check
        if: ${{ !inputs.all }}
        run: .ci/run
      - name: Run every test
        if: ${{ inputs.all }}
        run: CFLAGS=-Werror sh tests/run.sh --all
      - name: Keep the output of the tests
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-output
          path: build*/Testing/Temporary/LastTest.log
