# The steps of .ci/run, side by side, for each change. A skipped suite fails its job.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A new push to a pull request ends its earlier run. Every commit on main is checked.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  make:
    strategy:
      fail-fast: false
      matrix:
        target: [lint, test, test-more]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      # The interop tests get MinIO, DuckDB and SeaweedFS from conda-forge, and lint gets ruff and mypy.
      - if: matrix.target != 'test'
        uses: mamba-org/setup-micromamba@v3
      # The interop tests download packages, and the chart's pods need the user namespaces that Ubuntu restricts.
      - if: matrix.target == 'test-more'
        run: sudo apt-get update
      - if: matrix.target == 'test-more'
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/strict ${{ matrix.target }}
