name: Test

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # The parts of .ci/run, side by side.
  quick:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    strategy:
      fail-fast: false
      matrix:
        part: [checks, tiers 1/4, tiers 2/4, tiers 3/4, tiers 4/4]
    runs-on: ubuntu-24.04
    # scripts/test-setup.sh supports Debian 12. The tests create namespaces and mounts, and need a first process that reaps orphans.
    container: &debian
      image: node:20-bookworm
      options: --privileged --init
    timeout-minutes: 95
    steps:
      - &checkout
        uses: actions/checkout@v4
        with:
          # The compatibility tests build an earlier release from the history.
          fetch-depth: 0
          persist-credentials: false
      - &trust
        name: Let Git use a checkout that belongs to another user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - &micromamba
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: bash .ci/run ${{ matrix.part }}

  # Every test at its full size, with seeds that no earlier run has used.
  full:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        shard: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 360
    steps:
      - *checkout
      - *trust
      - *micromamba
      - run: npm ci --no-audit --no-fund
      - run: npm run test:setup
      # A test uses up to 10,000 consecutive seeds.
      - run: |
          export IPPOOL_SEED=$((GITHUB_RUN_NUMBER * 10000))
          npm run test:faults -- --tier default --tier integration --shard ${{ matrix.shard }} --times
