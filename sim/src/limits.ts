import type { RaftEngineOptions } from '@stratakv/raft-engine'

const tinyCounts = [1, 2, 5]
const tinyByteSizes = [1, 200, 2000]

/**
 * Very small values for the limits that have a configuration key, so that short runs reach them. Some are below the
 * minimum that a user may configure: see {@link loweredMinimums}.
 */
export const tinyConfig = {
  'raftstore.raft-max-size-per-msg': [64, 1024],
  'raftstore.raft-max-inflight-msgs': [2, 8],
  'storage.scheduler-concurrency': [2, 16],
  'storage.scheduler-pending-write-threshold': [1024, 4096],
  'cdc.incremental-scan-concurrency': [1, 2],
  'cdc.incremental-scan-concurrency-limit': [2, 5],
  'cdc.sink-memory-quota': [16_384, 65_536],
  'causal-ts.renew-batch-min-size': tinyCounts,
} satisfies Record<string, readonly number[]>

/**
 * The byte-size config keys in {@link tinyConfig} whose minimum {@link injectLimits} lowers to one byte, indexed by the
 * source file that defines them.
 */
const loweredMinimums: Readonly<Record<string, keyof typeof tinyConfig>> = {
  'server/src/config/raft-keys.ts': 'raftstore.raft-max-size-per-msg',
  'server/src/modules/cdc.ts': 'cdc.sink-memory-quota',
}

export const tinyRaftLogOptions = {
  targetFileSize: [4096, 16_384],
  purgeThreshold: [65_536],
  batchCompressionThreshold: [1, 200],
  readCacheSize: [1, 2000],
} satisfies { [Key in keyof RaftEngineOptions]?: readonly number[] }

/**
 * Very small values for internal limits, by source file (relative to `packages/`) and by name. A limit is a top-level
 * constant, or a property of a top-level defaults object. {@link injectLimits} makes them overridable in the
 * simulator's bundle only. A limit with an empty list of values is never randomized; it is listed so that a feature can
 * set it explicitly.
 */
const tinyLimits: Readonly<Record<string, Readonly<Record<string, readonly number[]>>>> = {
  'change-feed/src/change-queue.ts': { scanHighWaterBytes: tinyByteSizes, maxBatchBytes: tinyByteSizes },
  'change-feed/src/change-scan.ts': { maxPageRecords: tinyCounts, maxPageBytes: tinyByteSizes },
  'change-feed/src/resolved-timestamps.ts': { locksPerYield: tinyCounts },
  'change-feed/src/row-arena.ts': { maxBlockBytes: tinyByteSizes },
  'change-feed/src/safe-timestamps.ts': { maxPendingStates: [2, 3] },
  'client/src/changes/change-feed.ts': { maxBatchSize: tinyCounts, maxRouteCount: tinyCounts },
  'client/src/adaptive-page-size.ts': { maxPageBytes: [200, 2000] },
  'client/src/raw-options.ts': {
    maxConcurrentRequests: tinyCounts,
    maxBatchKeys: tinyCounts,
    maxBatchBytes: tinyByteSizes,
    scanPageSize: [2, 5],
  },
  'client/src/region-cache.ts': { maxRangeLoadCount: tinyCounts, maxRegions: [2, 5] },
  'client/src/txn/commit-plan.ts': {
    maxBatchBytes: tinyByteSizes,
    maxAsyncCommitKeyCount: [0, 1, 2],
    maxOnePhaseKeyCount: [0, 1, 2],
  },
  'client/src/txn/committer.ts': { maxRequestsInFlight: tinyCounts },
  'client/src/txn/lock-acquisition.ts': { maxRequestsInFlight: tinyCounts },
  'client/src/txn/lock-resolver.ts': { maxRequestsInFlight: tinyCounts },
  'client/src/txn/scan-and-resolve-locks.ts': { defaultLockPageSize: tinyCounts },
  'client/src/txn/prewriter.ts': { maxRequestsInFlight: tinyCounts },
  'client/src/txn/snapshot-reads.ts': { maxBatchGetKeyCount: tinyCounts, maxRequestsInFlight: tinyCounts },
  'client/src/txn/snapshot-scan.ts': { defaultScanPageSize: [2, 5] },
  'grpc/src/pd-client.ts': { maxScanPageSize: tinyCounts },
  'grpc/src/tso-client.ts': { maxInFlight: [1, 2] },
  'mvcc/src/deleted-runs.ts': { minKeyCount: tinyCounts },
  'mvcc/src/lock-scan.ts': { memoryPageSize: tinyCounts },
  'mvcc/src/record-cache/cached-snapshot.ts': { maxIndexedScanKeys: tinyCounts },
  'mvcc/src/record-cache/index-cursor.ts': { maxPendingKeys: tinyCounts },
  'mvcc/src/record-cache/deleted-ranges.ts': { maxRangeCount: [4, 8] },
  'mvcc/src/record-cache/recent-changes.ts': { maxRecentChanges: [2, 8] },
  'mvcc/src/version-cursor.ts': { stepsBeforeSeek: tinyCounts },
  'pd-server/src/id-allocator.ts': { idAllocStep: tinyCounts },
  'pd-server/src/member/member-raft-log.ts': { maxEntries: [4, 20] },
  'pd-server/src/member/member-raft-client.ts': { maxInflightBatches: [2, 4] },
  'pd-server/src/member/member-node.ts': { maxApplyingBytes: tinyByteSizes },
  'pd-server/src/member/snapshot-transfer.ts': { chunkBytes: [200, 2000] },
  'pd-server/src/metadata-store.ts': { snapshotRecordBytes: tinyByteSizes },
  'pd-server/src/placement-driver.ts': { defaultRewriteAfterBytes: [200, 2000] },
  'pd-server/src/region-saver.ts': {
    flushBatchSize: tinyCounts,
    maxRegionsPerCommit: tinyCounts,
    maxCommitBytes: tinyByteSizes,
  },
  'pd-scheduler/src/regions/region-tree.ts': { maxLeafEntries: [4] },
  'pessimistic-lock/src/lock-table.ts': { defaultMaxRegionBytes: [100, 300] },
  'server/src/store/open-replication.ts': { maxHandoverWriteBytes: tinyByteSizes },
  'pessimistic-lock/src/waiter-manager.ts': { maxWaitCount: tinyCounts },
  'raft-engine/src/rewriter.ts': { maxRewriteBatchRegions: tinyCounts, maxTombstonesPerBatch: tinyCounts },
  'raft/src/election.ts': { scanPageBytes: tinyByteSizes },
  'raftstore/src/worker/pd-worker.ts': { minHeartbeatBatchSize: tinyCounts },
  'raftstore/src/worker/split-checker.ts': { entriesPerYield: [5, 50] },
  'raftstore/src/raft-kv.ts': { maxSiblingRegions: tinyCounts },
  'raftstore/src/replica/log-gc.ts': { maxCachedCount: tinyCounts },
  'raftstore/src/health/replication-policy.ts': { overloadDelayMs: [1, 20], saturatedDelayMs: [1, 20] },
  'raftstore/src/health/replication-flow.ts': { minWindowBytes: tinyByteSizes },
  'raftstore/src/snapshot/apply-snapshot.ts': { maxBatchBytes: tinyByteSizes },
  'raftstore/src/store/consistency-checker.ts': { pairsPerYield: [5, 50] },
  'raftstore/src/store/log-writer.ts': { maxWriteBytes: tinyByteSizes },
  'raftstore/src/store/raft-store-options.ts': {
    maxApplyingBytes: tinyByteSizes,
    maxApplyBatchBytes: [1, 100, 500],
    snapshotChunkBytes: [200, 2000],
  },
  'raftstore/src/store/replica-table.ts': { maxPendingVotes: tinyCounts },
  'raftstore/src/store/tick-slots.ts': { replicasPerSlot: [2, 5] },
  'tikv-service/src/change-data/event-feed.ts': { pauseThresholdEventCount: tinyCounts },
  'tikv-service/src/change-data/event-message.ts': { maxMessageBytes: tinyByteSizes },
  'storage/src/gc-coordinator.ts': { safePointCacheIntervalMs: [] },
  'server/src/config/memory-budgets.ts': { maxRecordCacheBudgetBytes: [16_384, 65_536] },
  'storage/src/commands/command-yielder.ts': { keysPerClockCheck: tinyCounts },
  'storage/src/commands/scan-and-resolve-locks.ts': { resolveBatchLockCount: tinyCounts },
  'mvcc/src/batch-lookup.ts': { minSweepKeyCount: [1, 2], lookupPageSize: [1, 2] },
  'storage/src/raw-entries.ts': { recordsPerClockCheck: tinyCounts },
  'storage/src/gc/garbage-collector.ts': {
    scanKeyCount: tinyCounts,
    batchKeyCount: tinyCounts,
    maxWriteBytes: tinyByteSizes,
  },
  'storage/src/gc/gc-worker.ts': { maxSafePointAgeMs: [], pollIntervalMs: [] },
  'mvcc/src/version-stream.ts': { stepsBeforeSeek: tinyCounts },
  'mvcc/src/scanner.ts': { minLockFreeRowCount: tinyCounts },
  'storage/src/storage.ts': { maxPendingCommandCount: [4, 16] },
  'storage/src/txn-reads.ts': { pageEntryCount: tinyCounts },
}

/** The source files that {@link injectLimits} changes. */
export const filesWithLimits = Object.keys({ ...tinyLimits, ...loweredMinimums })

/** Limit overrides, keyed by `file#name`. An omitted limit has its production value. */
export type LimitValues = Readonly<Record<string, number>>

/** Source files with injected limits register their setters here as they load. */
const registry = globalThis as { limitSetters?: ((values: LimitValues) => void)[] }

export function randomizeLimits(draw: (id: string, values: readonly number[]) => number | undefined): LimitValues {
  const drawn: Record<string, number> = {}
  for (const [file, limits] of Object.entries(tinyLimits)) {
    for (const [name, values] of Object.entries(limits)) {
      const value = values.length === 0 ? undefined : draw(`${file}#${name}`, values)
      if (value !== undefined) drawn[`${file}#${name}`] = value
    }
  }
  return drawn
}

/**
 * Sets all internal limits of the current thread.
 *
 * @throws Error if overrides are passed outside the simulator's bundle
 */
export function setLimits(values: LimitValues): void {
  if (registry.limitSetters === undefined && Object.keys(values).length > 0) {
    throw new Error(
      "internal limits can be overridden only in the simulator's bundle; use a SeedRunner, or disable tiny-limits",
    )
  }
  for (const set of registry.limitSetters ?? []) set(values)
}

/**
 * Rewrites a source file so that {@link setLimits} controls its limits, and its config keys accept tiny values.
 *
 * @throws Error when a limit is not found exactly once
 */
export function injectLimits(file: string, source: string): string {
  let changed = source
  const key = loweredMinimums[file]
  if (key !== undefined) {
    changed = source.replace(new RegExp(`('${key}': size\\(\\s*'\\w+',\\s*\\{ min: )'\\w+'`), "$1'1B'")
    if (changed === source)
      throw new Error(`cannot find the min option of config key ${key} in ${file}; update sim/src/limits.ts`)
  }
  for (const name of Object.keys(tinyLimits[file] ?? {})) {
    const matches = [
      ...changed.matchAll(new RegExp(`^(?:(?:export )?const ${name} =|  ${name}: (?:\\d|[KM]iB).*,$)`, 'gm')),
    ]
    if (matches.length !== 1)
      throw new Error(
        `limit ${name} is defined in ${file} ${matches.length} times, expected once; update sim/src/limits.ts`,
      )
    const { 0: text, index } = matches[0]!
    const before = changed.slice(0, index)
    const objectName = [...before.matchAll(/^(?:export )?const (\w+)/gm)].at(-1)?.[1]
    const target = text.startsWith(' ') ? `${objectName}.${name}` : name
    const setter = `(values) => { ${target} = values['${file}#${name}'] ?? usual }`
    changed = `${before}${text.replace('const ', 'let ')}${changed.slice(index + text.length)}
;{ const usual = ${target}; (globalThis.limitSetters ??= []).push(${setter}) }`
  }
  return changed
}
