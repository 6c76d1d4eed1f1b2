# Runs each part of the long lane every night.
name: Long lane
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - id: list
        run: echo "parts=$(./dev long --json)" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part.name }}
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/dev
        with:
          command: ./dev long ${{ matrix.part.name }}
          debian: ${{ matrix.part.debian }}
          kubernetes: ${{ matrix.part.needs_kubernetes }}
          cache: long-${{ matrix.part.name }}
