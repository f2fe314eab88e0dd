# Everything that must hold before a change lands: the playground on three systems, and the rest on Debian. Every Monday, and when
# started by hand, the sweeps also run at their full size.
#
# actionlint accepts this file; it has not run on GitHub yet. docs/install.md lists the supported systems.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: test-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  CARGO_INCREMENTAL: 0

defaults:
  run:
    shell: bash

jobs:
  playground:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, macos-latest, windows-latest]
    # These machines have Chrome.
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 --profile minimal --no-self-update && rustup default 1.100
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: Swatinem/rust-cache@v2
        with:
          cache-on-failure: true
      - run: cargo xtask test

  extended:
    runs-on: ubuntu-latest
    # Debian has the browsers and their drivers, and as root the tests install them by themselves.
    container: rust:1.100-bookworm
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The files are another user's than the container's.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26"
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: Swatinem/rust-cache@v2
        with:
          cache-on-failure: true
          cache-directories: ~/.cache/kvorum/tools
      - run: cargo xtask test extended
      - if: ${{ !cancelled() && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') }}
        run: cargo xtask test thorough
      - name: Keep the logs, and the pictures that differ
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures
          path: |
            target/test-logs
            target/tmp/pictures
          if-no-files-found: ignore
