# Runs the tests on each push and pull request, and before a release.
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
  quick:
    name: Debian ${{ matrix.debian }}, ${{ matrix.compiler.cc }} ${{ matrix.compiler.option }}
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
        compiler:
          - {cc: clang, cxx: clang++}
          - {cc: clang, cxx: clang++, option: --release}
          - {cc: gcc, cxx: g++, option: --release}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:${{ matrix.debian }}
      options: --init --privileged  # Some tests create network namespaces and mount file systems.
    env:
      CC: ${{ matrix.compiler.cc }}
      CXX: ${{ matrix.compiler.cxx }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git "$CC"
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - run: git config --global --add safe.directory "$PWD"  # It belongs to the user outside the container.
      - run: ./dev test ${{ matrix.compiler.option }}

  # This job has no deadline for the checks, so it also runs those that `./dev test --all` postpones.
  checks:
    name: All checks
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container: {image: "debian:12", options: --init --privileged}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/cache@v4
        with:
          path: ~/.cache/millrace/passed
          key: passed-${{ github.sha }}
          restore-keys: passed-
      - run: ./dev check

  # The tests run as root in a Debian container. It shares the runner's network, Docker engine and /tmp, so that the tests
  # reach the nodes of kind and the containers that they start, and can mount files into these.
  all:
    name: All tests
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    env:
      KUBECONFIG: /tmp/kubeconfig
      MILLRACE_EXPECTED_SKIPS: ${{ github.workspace }}/.github/expected-skips.txt
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - run: .github/choose-base >>"$GITHUB_ENV"
      - name: Start Debian
        # cmake/install-tools uses the runner's conda.
        run: |
          docker run --detach --name debian --init --privileged --network host --workdir "$PWD" \
            --volume "$PWD:$PWD" --volume /tmp:/tmp --volume /var/run/docker.sock:/var/run/docker.sock --volume "$CONDA:$CONDA" \
            --env CI --env KUBECONFIG --env MILLRACE_BASE --env MILLRACE_EXPECTED_SKIPS \
            --env "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$CONDA/condabin" debian:13 sleep infinity
          docker exec debian apt-get update
          docker exec debian apt-get install -y --no-install-recommends ca-certificates git docker-cli docker-buildx docker-compose npm
          docker exec debian git config --global --add safe.directory "$PWD"
      - run: docker exec debian ./dev image
      - name: Start Kubernetes
        run: |
          kind create cluster --config .github/kind.yaml --wait 5m
          kubectl taint node kind-control-plane node-role.kubernetes.io/control-plane-
          kind load docker-image millrace:dev
      - run: docker exec debian ./dev test --all
