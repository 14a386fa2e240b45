# Checks every change.
name: check
on: [push, pull_request]

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/languages
      # It installs Helm, which lints the chart.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Some suites mount file systems.
      - run: sudo git config --system --add safe.directory "$PWD"
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run
