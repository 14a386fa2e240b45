# What takes too long for each change: all suites, new seeds, and the tests of the Iceberg sink.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

defaults:
  run:
    shell: bash

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      # The suite dist packages again, and needs the same BusyBox.
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends advancecomp busybox-static mold musl-tools
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: cargo xtask dist
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: target/dist

  suites:
    needs: packages
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    env:
      MILENA_BINARY: ${{ github.workspace }}/target/dist/milena
      MILENA_CONNECT_BINARY: ${{ github.workspace }}/target/dist/milena-connect
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # Some suites build earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/suites
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: target/dist
      - run: chmod +x "$MILENA_BINARY" "$MILENA_CONNECT_BINARY"
      - run: sudo --preserve-env env "PATH=$PATH" python3 conformance/run.py --part ${{ matrix.part }}/12

  iceberg:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/suites
      - run: cargo test --package iceberg-connector --package milena-connect --all-features

  seeds:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { mode: "", seeds: 5000 }
          - { mode: --long, seeds: 500 }
          - { mode: --cluster, seeds: 2000 }
          - { mode: --quorum, seeds: 2000 }
          - { mode: --growth, seeds: 100 }
          - { mode: --tiered, seeds: 1000 }
          - { mode: --groups, seeds: 100 }
          - { mode: --diskless, seeds: 1000 }
          - { mode: --backup, seeds: 1000 }
          - { mode: --links, seeds: 1000 }
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: cargo build --profile simulation --package sim
      - name: the first seeds keep every promise
        run: target/simulation/sim 0 ${{ matrix.mode }} --seeds $((${{ matrix.seeds }} / 10)) --keep-going
      - name: new seeds keep every promise, and repeat their runs
        run: |
          sim() { target/simulation/sim "$((GITHUB_RUN_NUMBER * 10000))" ${{ matrix.mode }} "$@"; }
          sim --seeds ${{ matrix.seeds }} --keep-going
          sim --seeds 20 --trace >trace
          sim --seeds 20 --trace | cmp trace
