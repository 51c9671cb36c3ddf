name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:
  # release.yml calls this workflow for a tag. The event is then still `push`.
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  IPPOOL_DEBIAN_ARCHIVE: ${{ vars.IPPOOL_DEBIAN_ARCHIVE }}

jobs:
  # The parts of .ci/run, side by side. A tag also runs the tests in test/runner/release-only.txt.
  quick:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    strategy:
      fail-fast: false
      matrix:
        part: [checks, tiers 1/4, tiers 2/4, tiers 3/4, tiers 4/4]
    runs-on: ubuntu-24.04
    # scripts/test-setup.sh supports Debian 12. The tests create namespaces and mounts, and need a first process that reaps orphans.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 95
    steps:
      - &checkout
        uses: actions/checkout@v7
        with:
          # The compatibility tests build an earlier release from the history.
          fetch-depth: 0
          persist-credentials: false
      - &trust
        name: Let Git use a checkout that belongs to another user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - &micromamba
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: bash .ci/run ${{ github.ref_type == 'tag' && 'release' || '' }} ${{ matrix.part }}
      # A flaky test leaves its logs and folders too, although the job passes. An artifact cannot hold every file name, so they are packed.
      - &pack
        id: pack
        if: ${{ always() }}
        run: |
          if [ -n "$(find .test-results -path '*/failures/*' -type f -print -quit)" ]; then
            tar -czf test-results.tar.gz .test-results
            echo 'packed=true' >> "$GITHUB_OUTPUT"
          fi
      - &upload
        if: ${{ always() && steps.pack.outputs.packed }}
        uses: actions/upload-artifact@v7
        with:
          name: test-results-${{ github.job }}-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: test-results.tar.gz
          retention-days: 14

  # Every test at its full size, with seeds that no earlier run has used.
  full:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        shard: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    runs-on: ubuntu-24.04
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - *checkout
      - *trust
      - *micromamba
      - run: npm ci --no-audit --no-fund
      # With named folders, it installs Kubernetes too.
      - run: npm run test:setup -- test .ci
      # A test uses up to 10,000 consecutive seeds. If a program could not be installed, the other tests still run.
      - if: ${{ !cancelled() }}
        run: |
          export IPPOOL_SEED=$((GITHUB_RUN_NUMBER * 10000))
          npm run test:faults -- --tier default --tier integration --shard ${{ matrix.shard }} --times
      - *pack
      - *upload

  # Fails if the tests that need only Node cover fewer lines than package.json demands.
  coverage:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    container:
      image: node:26-bookworm
      options: --init
    timeout-minutes: 60
    steps:
      - *checkout
      - *trust
      - run: npm ci --no-audit --no-fund
      - run: npm run coverage
      - *pack
      - *upload
