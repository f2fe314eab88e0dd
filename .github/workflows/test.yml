# Runs the main tests on three systems and the extended tests on Debian for every change. Every Monday, and when started by hand,
# it also runs each step of `cargo xtask test thorough` in a job of its own.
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
  main:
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
    timeout-minutes: 90
    env:
      WORDS: extended
    steps: &debian-steps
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
      # A cache for each weekly job would push the others out of the repository's quota.
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: debian
          save-if: ${{ github.job == 'extended' }}
          cache-on-failure: true
          cache-directories: ~/.cache/kvorum/tools
      - if: env.WORDS == 'thorough outside'
        run: |
          curl --fail --location --output /tmp/example.ndjson https://raw.githubusercontent.com/etcd-io/raft/main/tla/example.ndjson
          echo KVORUM_ETCD_RAFT_TRACE=/tmp/example.ndjson >> "$GITHUB_ENV"
      - run: |
          read -ra words <<< "$WORDS"
          cargo xtask test "${words[@]}"
      - name: Keep the logs, and the pictures that differ
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures of ${{ env.WORDS }}
          path: |
            target/test-logs
            target/tmp/pictures
          if-no-files-found: ignore

  thorough:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        step:
          # These run for every change too, but with small sweeps.
          - native
          - crates
          - commands
          - processes
          - etcd
          # These run only here.
          - rustdoc
          - diagnosis
          - outside
          - downloader
          - etcd-3.5
          - labs
          - e2e-app
          - e2e-course
          - e2e-host
          - e2e-looks
          - e2e-labs
          - engines
          - trunk-latest
          - trunk-release
          - wasm-pack
          - install
          - windows
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    timeout-minutes: 90
    env:
      WORDS: thorough ${{ matrix.step }}
    steps: *debian-steps
