# The suites that .ci/run omits. docs/testing.md says which do not run here, and why.
# A skipped suite fails its job.
name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  make:
    strategy:
      fail-fast: false
      matrix:
        target: [sim, sim-books, sim-days, fuzz, race-long, race, soak, kube]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      # Kubernetes, etcd and Helm come from conda-forge.
      - if: matrix.target == 'kube'
        uses: mamba-org/setup-micromamba@v3
      # The pods run in user namespaces, which Ubuntu restricts.
      - if: matrix.target == 'kube'
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/strict ${{ matrix.target }}

  # Network namespaces, power failures and full volumes need root.
  make-as-root:
    strategy:
      fail-fast: false
      matrix:
        # A shared runner can stall at any time, so the chaos runs judge no times.
        target: [chaos CHAOS=-untimed, drills, mutants]
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade drills build the releases from their commits, and fail the job without them.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
          # Root has caches of its own.
          cache: false
      - run: sudo env "PATH=$PATH" .ci/strict ${{ matrix.target }}
