# Builds the archives of a version that was tagged (`git tag v0.9.0`), and publishes them with its section of the changelog.
# The page is built once, so the programs of all systems contain the same one.
#
# actionlint accepts this file; it has not run on GitHub yet. docs/install.md lists the supported systems.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  page:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: page
          cache-directories: ~/.cache/kvorum/tools
      - run: cargo xtask build
      - uses: actions/upload-artifact@v7
        with:
          name: page
          path: dist
          if-no-files-found: error

  program:
    needs: page
    strategy:
      matrix:
        include:
          - { runner: ubuntu-latest, target: x86_64-unknown-linux-musl }
          - { runner: macos-latest, target: aarch64-apple-darwin }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: windows-latest, target: x86_64-pc-windows-msvc }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    env:
      ARCHIVE_TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 --profile minimal --no-self-update && rustup default 1.100
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.target }}
      # wasmtime compiles a little C.
      - if: matrix.target == 'x86_64-unknown-linux-musl'
        run: sudo apt-get update && sudo apt-get install --yes musl-tools
      - uses: actions/download-artifact@v8
        with:
          name: page
          path: dist
      - run: cargo xtask release --no-build --target "$ARCHIVE_TARGET"
      - name: Unpack the archive elsewhere, and try the program
        run: |
          archive=$(ls "$PWD"/target/release-archives/*-"$ARCHIVE_TARGET".*)
          folder=$(mktemp -d)
          case "$archive" in *.zip) unzip -q "$archive" -d "$folder" ;; *) tar -xzf "$archive" -C "$folder" ;; esac
          PATH=$(echo "$folder"/kvorum-*):$PATH
          kvorum run tests/data/scripts/figure-8.kvorum
          kvorum swarm --program content/programs/raft.js --seeds 0..4
      - uses: actions/upload-artifact@v7
        with:
          name: archive-${{ matrix.target }}
          path: target/release-archives/*-${{ matrix.target }}.*
          if-no-files-found: error
      # Every job packs the same page: one copy is enough.
      - if: matrix.target == 'x86_64-unknown-linux-musl'
        uses: actions/upload-artifact@v7
        with:
          name: archive-page
          path: |
            target/release-archives/*-page.zip
            target/release-archives/*.html
          if-no-files-found: error

  publish:
    needs: program
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: archive-*
          merge-multiple: true
          path: archives
      - run: sha256sum kvorum-* > SHA256SUMS
        working-directory: archives
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ github.ref_name }}
        run: |
          # A tag that is not the version of the workspace finds no archive here, and publishes nothing.
          test -f "archives/kvorum-${TAG#v}-page.zip"
          awk -v heading="## ${TAG#v}," 'index($0, "## ") == 1 { is_it = index($0, heading) == 1; next } is_it' \
            CHANGELOG.md > notes.md
          test -s notes.md
          gh release create "$TAG" --verify-tag --title "Kvorum ${TAG#v}" --notes-file notes.md archives/*
