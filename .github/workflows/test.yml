name: Test

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
    inputs:
      suite:
        description: The suite to run
        type: choice
        options: [nightly, release, bench]
  workflow_call:
    inputs:
      all-tests:
        description: Also run the nightly suite and the release suite
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  ci:
    name: .ci/run
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Create the branch that `changeset status` compares with
        run: git show-ref --quiet refs/heads/main || git branch main origin/main
      - uses: ./.github/actions/toolchains
      - run: bash .ci/run

  suite:
    name: ${{ matrix.suite }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(inputs.all-tests && '["nightly", "release"]' || format('["{0}"]', inputs.suite || github.event_name == 'schedule' && 'nightly' || 'rehearsal')) }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The rolling upgrade test builds an older commit.
          fetch-depth: 0
          persist-credentials: false
      - name: Create the branch that `changeset status` compares with
        run: git show-ref --quiet refs/heads/main || git branch main origin/main
      - uses: ./.github/actions/toolchains
      - run: npm ci
      - if: matrix.suite == 'rehearsal'
        run: npm run test:all -- unused workflows release
      - if: matrix.suite != 'rehearsal'
        name: The ${{ matrix.suite }} suite
        env:
          SUITE: ${{ matrix.suite }}
        run: |
          # Chromium's sandbox needs user namespaces, which Ubuntu restricts.
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          sudo apt-get install -y qemu-user wine
          npm run test:all -- --suite "$SUITE"
