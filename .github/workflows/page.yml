# Puts the page on GitHub Pages: in the repository's settings, choose "GitHub Actions" as the source of its pages.
#
# actionlint accepts this file; it has not run on GitHub yet. docs/install.md lists the supported systems.
name: Page

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: page
  cancel-in-progress: false

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    permissions:
      contents: read
      pages: read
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
      # Ask GitHub for the site's URL, which is different for a custom domain or a repository named OWNER.github.io.
      - id: pages
        uses: actions/configure-pages@v6
      - run: cargo xtask build
        env:
          # Link previews need an absolute URL.
          KVORUM_ADDRESS: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
