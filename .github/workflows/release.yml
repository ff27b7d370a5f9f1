name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  build:
    strategy:
      matrix:
        # A package is built on its own architecture, because its asctl writes the shell completions.
        include:
          - {target: release, runner: ubuntu-24.04}
          - {target: packages, runner: ubuntu-24.04}
          - {target: packages, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: make ${{ matrix.target }}
      - uses: actions/upload-artifact@v6
        with:
          name: files-${{ matrix.target }}-${{ matrix.runner }}
          path: bin/${{ matrix.target }}/
          if-no-files-found: error
          overwrite: true

  publish:
    needs: [ci, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: files-*
          merge-multiple: true
          path: bin/release
      - run: tools/release-sums.sh "$GITHUB_REF_NAME" bin/release
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See the [changelog]($CHANGELOG)." bin/release/*
        env:
          GH_TOKEN: ${{ github.token }}
          CHANGELOG: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md
