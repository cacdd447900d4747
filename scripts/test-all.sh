#!/usr/bin/env bash
# The checks that take too long for `.ci/run`. See "Test suites" in CONTRIBUTING.md.
#   --suite nightly|release|bench   one suite
#   --suite proof                   hours of benchmarks and random runs, for a machine that does nothing else
#   STEP...                         the named steps
#   no arguments                    `.ci/run`, and then all suites but `proof`
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/steps.sh

check_unused() { node tools/run.mjs knip --config tools/knip.jsonc --no-progress --no-config-hints; }
check_seeds() { npx vitest run --mode seeds; }
check_low-risk() { npx vitest run --mode low-risk; }
check_raft-scenarios() {
  command -v go >/dev/null || return 77
  node conformance/dist/raft-scenarios/main.js
}
# New seeds, each with a random combination of features, for SIM_SECONDS in each mode. A failure prints its replay command.
check_sim() {
  local mode result=0
  for mode in '' --kv --lasting; do
    # shellcheck disable=SC2086
    node sim/dist/main.js $mode --seconds "${SIM_SECONDS:-300}" --keep-going || result=1
  done
  return "$result"
}
check_planted-bugs() { node sim/dist/main.js --bugs; }
check_fuzz() { node --conditions=stratakv-source --import ./test/run-typescript.mjs fuzz/src/main.ts --runs 2000 --seed 1; }
check_chaos() {
  command -v go >/dev/null || return 77
  node conformance/dist/chaos/main.js --seconds 60 --access-control 1 "$@"
}
check_upgrade() {
  command -v go >/dev/null || return 77
  node conformance/dist/chaos/main.js --seconds 300 --clients go,kv --faults switch-version,kill,split
}
check_chaos-bugs() {
  command -v go >/dev/null && command -v cargo >/dev/null || return 77
  node conformance/dist/chaos/detect-bugs.js
}
# Exit code 77 means that the privileges or tools are missing. The program says which.
check_power() { node conformance/dist/power-failure/main.js --rounds "${POWER_FAILURES:-6}" "$@"; }
# Applications and clusters on the portable engine.
check_portable() {
  NODE_OPTIONS="--require \"$PWD/test/without-rocksdb.cjs\"" npx vitest run packages/kv/ packages/server/test/embedded &&
    check_chaos --sqlite 1 && check_power --sqlite 1
}
# The tests of `kv`, which an unexpected warning fails, because it may be an error in the next version of Node.
check_warnings() {
  STRATA_WARNINGS_FILE=$report/warnings NODE_OPTIONS="--require \"$PWD/test/fail-on-warnings.cjs\"" npx vitest run packages/kv/ || return
  [ ! -e "$report/warnings" ] || { cat "$report/warnings"; return 1; }
}
# The suites of `kv` and of full backups, against the rules of TiKV.
check_strict() {
  local version files
  files=$(grep -lE '\bopen(Database|Queue)\(' packages/kv/test/*.test.ts)
  # shellcheck disable=SC2086
  for version in 1 2; do STRATA_STRICT=$version npx vitest run $files || return; done
  STRATA_STRICT=2 npx vitest run packages/admin/test/backup/{backup-api,live,whole-cluster}.test.ts
}
check_clients() { node conformance/dist/main.js --fast; }
# Exits with 77 without TIDB_SERVER.
check_tidb() { node conformance/dist/tidb/main.js && npx vitest run test/example-outputs.test.ts -t 'with TiDB'; }
check_applications() { node tools/run.mjs applications/check.mjs; }
# Exits with 77 if it had to skip an environment, which it names.
check_platforms() { node tools/platforms/check.mjs; }
check_docs() { DOCS_BASE=/stratakv/ npm run --silent docs && node tools/run.mjs browser/check-docs.mjs; }

check_browser() {
  node tools/run.mjs browser/check-dashboard.mjs data flow-control memory stores transactions && node tools/run.mjs browser/test.mjs
}

check_workflows() {
  command -v micromamba >/dev/null || return 77
  node tools/runtimes.mjs shellcheck --version >/dev/null &&
    node tools/runtimes.mjs actionlint -shellcheck "node tools/runtimes.mjs shellcheck"
}

# Runs after `native`, whose binary it reuses.
check_release() {
  command -v cargo >/dev/null && command -v micromamba >/dev/null || return 77
  npm run --silent release:rehearse
}

benchmark_names() { node bench/dist/main.js | sed -n 's/^  \([^ ]*\) .*/\1/p'; }

# Shows that every benchmark runs. The numbers mean nothing.
check_benchmarks() {
  local name names
  names=$(benchmark_names)
  [ -n "$names" ] || { echo 'the list of benchmarks is empty' >&2; return 1; }
  for name in $names; do node bench/dist/main.js "$name" --quick || return; done
}

# Every benchmark at full length. A run that fails keeps the earlier result in bench/results.
check_results() {
  local name result=0
  for name in $(benchmark_names); do
    node bench/dist/main.js "$name" --json >"$report/result" && mv "$report/result" "bench/results/$name.jsonl" || result=1
  done
  return "$result"
}
check_long-clients() { node conformance/dist/main.js --long; }
check_many-seeds() {
  STRATA_SEED=1..5000 npx vitest run packages/tikv-service/test/client-txn/histories -t 'of several clients' &&
    STRATA_SEED=1..5000 npx vitest run packages/raft-engine/test/crash &&
    STRATA_SEED=1..500 npx vitest run packages/raftstore/test/cluster/random-clusters &&
    STRATA_SEED=1..2000 npx vitest run packages/raft/test/group
}
check_long-fuzz() { npm run --silent fuzz -- --runs 10000000; }

run_steps() {
  local name
  for name in "$@"; do step "$name" "check_$name"; done
}

# overlap 'STEP...' 'STEP...': real clusters spend much of their time waiting for timeouts and restarts. So the second
# list runs beside the first, at a lower priority. Its output follows at the end.
# shellcheck disable=SC2086
overlap() {
  local background
  # In a process group of its own, so that an interrupt can end all of it.
  set -m
  run_steps $2 </dev/null >"$report/background" 2>&1 &
  background=$!
  set +m
  trap 'kill -- "-$background"; exit 130' INT TERM HUP
  renice -n 5 -g "$background" >/dev/null || true

  run_steps $1
  printf '\n== waiting for: %s\n' "$2"
  wait "$background"
  trap - INT TERM HUP
  cat "$report/background"
}

suite_nightly() {
  # Nothing runs beside `chaos`, because it saturates two cores, and fails if it cannot inject every fault in time.
  run_steps chaos
  overlap 'upgrade chaos-bugs power clients tidb' 'sim planted-bugs seeds raft-scenarios fuzz strict'
}

suite_release() {
  # Nothing runs beside `portable`, because it includes `chaos`.
  run_steps native portable
  overlap 'warnings low-risk browser' 'unused workflows docs applications platforms release'
}

suite_bench() { run_steps benchmarks; }

suite_proof() { SIM_SECONDS=${SIM_SECONDS:-600} run_steps results long-clients many-seeds sim planted-bugs long-fuzz; }

# require_known check|suite NAME
require_known() {
  declare -F "$1_$2" >/dev/null && return
  echo "unknown name '$2'; choose from: $(compgen -A function "$1_" | sed "s/^$1_//" | xargs)" >&2
  exit 2
}

if [ "${1:-}" = --suite ]; then require_known suite "${*:2}"; else for name in "$@"; do require_known check "$name"; done; fi

[ $# -gt 0 ] || step ci bash .ci/run
require_tools go cargo mvn cc strace ip chromium micromamba
node tools/run.mjs
npm run --silent build
case ${1:-} in
  '') for name in nightly release bench; do "suite_$name"; done ;;
  --suite) "suite_$2" ;;
  *) run_steps "$@" ;;
esac
summary
