# Builds @stratakv/file-io-native for each target in its package.json, on a machine of that target.
name: Prebuilds

on:
  pull_request:
    paths:
      - packages/file-io-native/native/**
      - packages/file-io-native/package.json
      - .github/workflows/prebuilds.yml
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  build:
    name: ${{ matrix.platform }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          # The oldest Ubuntu, because a binary may need the glibc that it was built with.
          - { platform: linux-x64-gnu, runner: ubuntu-22.04 }
          - { platform: linux-arm64-gnu, runner: ubuntu-22.04-arm }
          - { platform: darwin-x64, runner: macos-15-intel }
          - { platform: darwin-arm64, runner: macos-15 }
          - { platform: win32-x64-msvc, runner: windows-2025 }
    env:
      BINARY: packages/file-io-native/stratakv-file-io.${{ matrix.platform }}.node
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - run: rustup default 1.100
      - run: npm run build:native --workspace packages/file-io-native
      - name: Load the binary
        run: node --eval "assert.ok(require('./' + process.env.BINARY).NativeDisk)"
      - uses: actions/upload-artifact@v5
        with:
          name: prebuild-${{ matrix.platform }}
          path: ${{ env.BINARY }}
          if-no-files-found: error
