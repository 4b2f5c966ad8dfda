name: Test

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(github.event_name == 'pull_request' && '["make test"]' || '[".ci/run", "make test-long DEEP=yes"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'pull_request' && 45 || 360 }}
    container:
      image: debian:12
      # Tests create namespaces and mounts, and a skipped test fails in CI. The init process reaps killed daemons.
      options: --privileged --init
    steps:
      - name: Install Git and Make
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git make
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
          persist-credentials: false
      - if: github.event_name != 'pull_request'
        uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: ${{ matrix.command }}
        env:
          BRUSIO_EXPECTED_SKIPS: rclone 1.65 # Debian 12 has an older release.
