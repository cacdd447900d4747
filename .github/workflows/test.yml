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
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache-dependency-path: conformance/*/go.sum
      - run: sudo apt-get update && sudo apt-get install -y strace
      - run: rustup default 1.100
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
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache-dependency-path: conformance/*/go.sum
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install GCC, Java and Maven, which are too old in the runner's image
        run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/tools" --channel conda-forge gcc=16 gxx=16 openjdk=25
          mvn --batch-mode dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory="$RUNNER_TEMP"
          printf '%s\n' "$RUNNER_TEMP/tools/bin" "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
          echo "JAVA_HOME=$RUNNER_TEMP/tools/lib/jvm" >>"$GITHUB_ENV"
      # The runner's image has Chromium and rustup.
      - run: rustup default 1.100
      - run: sudo apt-get update && sudo apt-get install -y strace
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
