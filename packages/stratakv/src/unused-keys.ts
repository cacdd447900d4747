import type { Logger } from '@stratakv/core'
import type { UnknownKey } from '@stratakv/server'
import { distance } from 'fastest-levenshtein'

/** Sections of TiKV's and PD's files that tune components which StrataKV lacks, or of which it reads only a few keys. */
const unusedSections = `rocksdb raftdb readpool quota import backup log-backup backup-stream coprocessor-v2 metric
  resource-metering storage.io-rate-limit security.encryption`.split(/\s+/)

/** The other keys of TiKV 6.1 and PD 6.1 that have no effect here, by section. `*` matches any rest of a name. */
const unusedNames: Readonly<Record<string, string>> = {
  '': `log-level log-file log-format log-rotation-* slow-log-* enable-io-snoop abort-on-panic memory-usage-high-water
    panic-when-unexpected-key-or-data initial-cluster-state initial-cluster-token tso-* enable-prevote`,
  log: 'enable-timestamp disable-timestamp',
  server: `status-thread-pool-size background-thread-count max-grpc-send-msg-len grpc-compression-type grpc-concurrency
    grpc-raft-conn-num grpc-memory-pool-quota grpc-stream-initial-window-size grpc-keepalive-* end-point-*
    enable-request-batch snap-max-total-size stats-concurrency heavy-load-* forward-max-connections-per-address
    raft-client-grpc-send-msg-buffer reject-messages-on-memory-ratio`,
  storage: 'scheduler-worker-pool-size enable-async-apply-prewrite background-error-recovery-window gc-ratio-threshold',
  'storage.block-cache': 'shared num-shard-bits strict-capacity-limit high-pri-pool-ratio memory-allocator',
  'readpool.unified': 'min-thread-count',
  pd: 'retry-* update-interval enable-forwarding',
  raftstore: `prevote sync-log raftdb-path notify-capacity messages-per-tick apply-* store-pool-size store-max-batch-size
    store-io-notify-capacity future-poll-size snap-* raft-min-election-timeout-ticks raft-max-election-timeout-ticks
    raft-entry-cache-life-time raft-write-size-limit raft-msg-flush-interval raft_log_reserve_max_ticks
    region-compact-check-step lock-cf-compact-bytes-threshold abnormal-leader-missing-duration use-delete-range
    leader-transfer-max-log-lag right-derive-when-split allow-remove-leader cleanup-import-sst-interval cmd-batch*
    local-read-batch-size perf-level evict-cache-on-memory-ratio waterfall-metrics io-reschedule-* inspect-interval
    check-leader-lease-interval renew-leader-lease-advance-duration report-region-* max-snapshot-file-raw-size`,
  coprocessor: 'split-region-on-table consistency-check-method perf-level enable-region-bucket region-bucket-*',
  'raft-engine': 'memory-limit purge-rewrite-*',
  gc: 'batch-keys max-write-bytes-per-sec enable-compaction-filter compaction-filter-skip-version-check ratio-threshold',
  cdc: 'hibernate-regions-compatible incremental-scan-threads incremental-scan-ts-filter-ratio old-value-cache-*',
  'resolved-ts': 'scan-lock-pool-size',
  // The schema reports these only if they are switched off. Any other value is an error.
  security: 'cacert-path',
  'pd-server': 'metric-storage runtime-services',
  dashboard: 'tidb-* public-path-prefix internal-proxy enable-telemetry enable-experimental',
}

/** In an unused section, a key is taken for a typo if it is at most this many edits away from a key that is read. */
const maxTypoDistance = 2

function isUnusedKey({ key, nearest }: UnknownKey): boolean {
  const mayBeTypo = nearest !== undefined && distance(key, nearest) <= maxTypoDistance
  if (!mayBeTypo && unusedSections.some((section) => key.startsWith(`${section}.`))) return true
  const dotIndex = key.lastIndexOf('.')
  const [section, name] = [key.slice(0, Math.max(0, dotIndex)), key.slice(dotIndex + 1)]
  const patterns = Object.hasOwn(unusedNames, section) ? unusedNames[section]!.split(/\s+/) : []
  return patterns.some((pattern) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern))
}

function describeUnknownKey({ key, nearest }: UnknownKey): string {
  return `unknown configuration key ${key}${nearest ? `; did you mean ${nearest}?` : ''}`
}

/** A section with more unused keys than this is summarized as `section.* (count)`. */
const maxListedKeyCount = 3

/** Logs a warning for each key that may be a typo, and one summary of TiKV's and PD's keys that have no effect. */
export function warnAboutUnknownKeys(unknownKeys: readonly UnknownKey[], logger: Pick<Logger, 'warn'>): void {
  for (const each of unknownKeys) if (!isUnusedKey(each)) logger.warn(`ignoring ${describeUnknownKey(each)}`)
  const unused = unknownKeys.filter(isUnusedKey).map(({ key }) => key)
  if (unused.length === 0) return
  const names = unused.map((key) => {
    const section = key.split('.')[0]
    const count = unused.filter((other) => other.startsWith(`${section}.`)).length
    return count > maxListedKeyCount ? `${section}.* (${count})` : key
  })
  logger.warn('ignoring settings of TiKV and PD that have no effect in StrataKV; --config-check lists them', {
    count: unused.length,
    keys: [...new Set(names)].join(', '),
  })
}

/** Prints the result of `--config-check` for a valid configuration. As in TiKV, an unknown key fails the check. */
export function printConfigCheck(unknownKeys: readonly UnknownKey[]): void {
  for (const { key } of unknownKeys.filter(isUnusedKey)) process.stdout.write(`no effect in StrataKV: ${key}\n`)
  const unknown = unknownKeys.filter((each) => !isUnusedKey(each))
  for (const each of unknown) process.stderr.write(`error: ${describeUnknownKey(each)}\n`)
  if (unknown.length > 0) process.exitCode = 1
  else process.stdout.write('config check successful\n')
}
