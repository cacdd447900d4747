import { v1, v1Ttl, v2 } from '@stratakv/api-v2'
import type { ApiVersion, PlacementDriver } from '@stratakv/core'
import type { RecordCache, RecordCacheOptions } from '@stratakv/mvcc'
import { dataEndKey, dataKey } from '@stratakv/raftstore'
import { defaultStorageOptions, type StorageOptions } from '@stratakv/storage'
import type { Config } from '../config/keys.ts'
import type { LiveConfig } from '../config/live-config.ts'
import type { MemoryBudgets } from '../config/memory-budgets.ts'

/**
 * The API version that `storage.api-version` and `storage.enable-ttl` select.
 * @param current returns the version that `auto` stands for
 */
export async function apiVersionFromConfig(config: Config, current: () => Promise<string>): Promise<ApiVersion> {
  const { 'storage.api-version': version, 'storage.enable-ttl': hasTtl } = config
  if (hasTtl === false) return v1()
  const name = version === 'auto' ? await current() : `V${version}`
  if (name === 'V2') return v2()
  return hasTtl === true || name === 'V1ttl' ? v1Ttl() : v1()
}

/** Maps the config to `Storage` options. The getters follow online changes. */
export function storageOptions(live: LiveConfig, budgets: MemoryBudgets): StorageOptions {
  const config = live.current
  return {
    ...defaultStorageOptions,
    maxResultBytes: Math.min(defaultStorageOptions.maxResultBytes, budgets.maxResultBytes),
    maxKeyBytes: config['storage.max-key-size'],
    latchSlotCount: config['storage.scheduler-concurrency'],
    get pendingWriteThresholdBytes() {
      return live.current['storage.scheduler-pending-write-threshold']
    },
    raftEntryMaxBytes: config['raftstore.raft-entry-max-size'],
    rawTimestamps: {
      renewIntervalMs: config['causal-ts.renew-interval'],
      allocAheadMs: config['causal-ts.alloc-ahead-buffer'],
      minBatchSize: config['causal-ts.renew-batch-min-size'],
      maxBatchSize: config['causal-ts.renew-batch-max-size'],
    },
    pessimisticLocks: {
      get pipelined() {
        return live.current['pessimistic-txn.pipelined']
      },
      get inMemory() {
        return live.current['pessimistic-txn.in-memory']
      },
      get maxWaitMs() {
        return live.current['pessimistic-txn.wait-for-lock-timeout']
      },
    },
  }
}

/** The engine key range that holds raw key versions; `undefined` if raw keys are not versioned. */
export function rawVersionKeyRange({ rawVersions }: ApiVersion): RecordCacheOptions['rawVersions'] {
  return rawVersions && { start: dataKey(rawVersions.range.start), end: dataEndKey(rawVersions.range.end) }
}

/**
 * Makes the record cache store API V2 raw values on write. Enabling this requires a timestamp from PD; if PD is
 * unreachable, values continue to be cached only on read.
 */
export function enableRawWriteCaching(cache: RecordCache, placementDriver: Pick<PlacementDriver, 'timestamps'>): void {
  placementDriver.timestamps(1).then(
    (timestamp) => cache.cacheRawWritesAbove(timestamp),
    () => {},
  )
}
