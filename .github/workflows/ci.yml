# The steps of .ci/run, side by side, for each change.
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
    env:
      # A runner has a network, so a vulnerability check that cannot run is a failure.
      BELFRY_CI_REQUIRE_VULNCHECK: "1"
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
      - run: make ${{ matrix.target }}
