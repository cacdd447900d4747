# Shared by .ci/run and scripts/test-all.sh.
export TURBO_TELEMETRY_DISABLED=1
# Compiled crates are shared between clones, as Go modules and Maven artifacts are.
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/stratakv/cargo}
# In files, because steps can run in the background. `excerpts` has the end of each failed step's output, which the
# summary repeats: a CI service may keep only the end of the log.
report=$(mktemp -d)
trap 'rm -r "$report"' EXIT
touch "$report/results" "$report/excerpts"

excerpt() { sed 's/\x1b\[[0-9;]*m//g' "$1" | { grep -Ev '^ *(✓|↓|ok |$)' || true; } | tail -n 60 | cut -c 1-200; }

# step NAME COMMAND...: runs a command and records its result. Later steps run even if it fails. Exit code 77 means skipped.
# The caller sets `pipefail`.
step() {
  local name=$1 started=$SECONDS result=ok log
  shift
  log=$(mktemp)
  printf '\n== %s\n' "$name"
  "$@" 2>&1 | tee "$log" || if [ $? -eq 77 ]; then result=SKIPPED; else result=FAILED; fi
  [ "$result" != FAILED ] || printf '\n== %s FAILED\n%s\n' "$name" "$(excerpt "$log")" >>"$report/excerpts"
  rm "$log"
  echo "$name: $result, $((SECONDS - started)) s" >>"$report/results"
}

count_results() { grep -c ": $1, " "$report/results" || true; }

summary() {
  cat "$report/excerpts"
  echo
  cat "$report/results"
  echo "ci: $(count_results ok) passed, $(count_results FAILED) failed, $SECONDS s"
  [ "$(count_results FAILED)" -eq 0 ]
}

install_tool() {
  local package
  case $1 in strace | chromium) package=$1 ;; ip) package=iproute2 ;; *) return 1 ;; esac
  # In run level 1 a package does not start its daemon.
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get install -y -qq --no-install-recommends "$package" >/dev/null
}

# require_tools PROGRAM...: with CI set, a missing program is installed from Debian or fails the run. Otherwise the checks that need it are skipped.
require_tools() {
  local tool
  for tool in "$@"; do
    command -v "$tool" >/dev/null && continue
    if [ -z "${CI:-}" ]; then
      echo "$tool is not on PATH: the checks that need it will be skipped" >&2
    elif ! install_tool "$tool"; then
      echo "$tool is required in CI but is not on PATH" >&2
      exit 1
    fi
  done
}

check_packages() {
  node tools/run.mjs && node tools/run.mjs packages/lint.mjs || return
  # A release changes packages and removes their changesets, which have become changelogs.
  [[ -n $(git diff --name-only main -- '*CHANGELOG.md') ]] || node tools/run.mjs changeset status
}

check_api() { node tools/run.mjs api-report.mjs --check && node tools/run.mjs site/reference.mjs --check; }

# Runs after the other tests, so that a fresh clone is tested without the native backend too.
check_native() {
  command -v cargo >/dev/null || return 77
  npm run --silent build:native &&
    cargo test --quiet --release --locked --manifest-path packages/file-io-native/native/Cargo.toml &&
    node --input-type=module -e "await (await import('@stratakv/file-io-native')).openNativeFileSystem().close()" &&
    npx vitest run packages/file-io-native/test packages/server/test/node-file-system.test.ts
}

# Compares with the tree at the start and not with HEAD, so that it works with uncommitted changes.
tree_state() { git status --porcelain && git diff HEAD; }
tree_before=$(tree_state)
check_generated() { npm run --silent generate && diff <(echo "$tree_before") <(echo "$(tree_state)"); }
