# Runs every test each night, because a landing runs only some of the long tests.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    uses: ./.github/workflows/ci.yml
    with:
      all: true
