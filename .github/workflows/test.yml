# Runs the gate on each push and pull request, and before a release.
name: Test
on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  # Debian 13's clang-format disagrees with some existing code, so it checks what has changed since this commit.
  MILLRACE_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/dev
        with: {command: ./dev test --all, kubernetes: true, cache: gate}

  # The gate has the development build on Debian 13.
  quick:
    name: Debian ${{ matrix.debian }}, ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {debian: 12, cache: dev, command: ./dev test}
          - {debian: 12, cache: gcc, command: ./dev test --release}
          - {debian: 13, cache: gcc, command: ./dev test --release}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/dev
        with:
          command: ${{ matrix.command }}
          debian: ${{ matrix.debian }}
          cache: ${{ matrix.cache }}
