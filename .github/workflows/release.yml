# While changesets are pending, keeps a pull request open that applies them. Merging it publishes. See "Releasing" in CONTRIBUTING.md.
name: Release

on:
  push:
    branches: [main]

concurrency: release

permissions: {}

jobs:
  version:
    if: vars.RELEASES == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      pull-requests: write
    outputs:
      unreleased: ${{ steps.unreleased.outputs.count }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - id: changesets
        uses: changesets/action@v1
        with:
          version: npm run version-packages
          commit: "release: version packages"
          title: "release: version packages"
        env:
          GITHUB_TOKEN: ${{ github.token }}
      - id: unreleased
        name: Count the versions that have no release tag
        if: steps.changesets.outputs.hasChangesets == 'false'
        run: |
          versions=$(jq --raw-output 'select(.private | not) | "\(.name)@\(.version)"' packages/*/package.json wasm/package.json)
          echo "count=$(comm -23 <(sort <<<"$versions") <(git tag | sort) | wc -l)" >>"$GITHUB_OUTPUT"

  # The package checks and the rehearsal run unpinned third-party code, so they stay out of the job that can publish.
  test:
    needs: version
    if: needs.version.outputs.unreleased > 0
    permissions:
      contents: read
    uses: ./.github/workflows/test.yml
    with:
      all-tests: true

  prebuilds:
    needs: version
    if: needs.version.outputs.unreleased > 0
    permissions:
      contents: read
    uses: ./.github/workflows/prebuilds.yml

  publish:
    needs: [test, prebuilds]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: write # Tags and GitHub releases.
      id-token: write # Provenance and trusted publishing.
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@v6
        with:
          pattern: prebuild-*
          merge-multiple: true
          path: packages/file-io-native/artifacts
      - name: Install and build without install scripts, and before the token is available
        run: npm ci --ignore-scripts && npm ci --ignore-scripts --prefix tools && npm run build
      - name: Name this repository in each manifest, as provenance requires
        run: |
          for manifest in packages/*/package.json packages/file-io-native/npm/*/package.json wasm/package.json; do
            jq '.repository.url = "git+\(env.GITHUB_SERVER_URL)/\(env.GITHUB_REPOSITORY).git"' "$manifest" >"$RUNNER_TEMP/manifest"
            cp "$RUNNER_TEMP/manifest" "$manifest"
          done
      - uses: changesets/action@v1
        with:
          publish: npm run release
        env:
          GITHUB_TOKEN: ${{ github.token }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          NPM_CONFIG_PROVENANCE: "true"
