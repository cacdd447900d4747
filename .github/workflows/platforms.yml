# Runs StrataKV on the systems that `npm run test:all -- platforms` can only emulate, or not at all. This workflow has not run yet.
name: Platforms

on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

env:
  TURBO_TELEMETRY_DISABLED: "1"
  CHECKS: |
    npm ci
    node tools/platforms/start.mjs
    npm run build
    node tools/platforms/files.mjs
    node tools/platforms/scenario.mjs README.md

jobs:
  host:
    name: ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel, macos-26, windows-2025, windows-11-arm, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: sh -exc "$CHECKS"
        shell: bash
      # Some tests rely on POSIX signals, permissions and programs.
      - if: runner.os != 'Windows'
        run: npm test

  alpine:
    name: Alpine on ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Not a job container, because JavaScript actions do not run in Alpine on arm64.
      - run: docker run --rm --env TURBO_TELEMETRY_DISABLED --volume "$PWD:/src" --workdir /src node:26-alpine sh -exc "$CHECKS"

  image:
    name: Container image
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build -f deploy/Dockerfile -t stratakv:local .
      - name: Start it with the native file I/O backend
        run: |
          docker run --detach --name node --publish 127.0.0.1:20180:20180 stratakv:local
          curl --fail --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:20180/ready
          docker logs node 2>&1 | grep 'backend=native'
