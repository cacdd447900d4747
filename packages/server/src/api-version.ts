import { v1, v1Ttl, v2 } from '@stratakv/api-v2'
import type { ApiVersion, PlacementDriver } from '@stratakv/core'
import type { RecordCache, RecordCacheOptions } from '@stratakv/mvcc'
import { dataEndKey, dataKey } from '@stratakv/raftstore'
import type { StorageOptions } from '@stratakv/storage'
import type { Config } from './config/keys.ts'

/** The API version that `storage.api-version` and `storage.enable-ttl` select. */
export function apiVersionFromConfig(config: Config): ApiVersion {
  if (config['storage.api-version'] === 2) return v2()
  return config['storage.enable-ttl'] ? v1Ttl() : v1()
}

/** Maps the `causal-ts.*` config keys to `Storage` options. */
export function rawTimestampOptions(config: Config): StorageOptions['rawTimestamps'] {
  return {
    renewIntervalMs: config['causal-ts.renew-interval'],
    allocAheadMs: config['causal-ts.alloc-ahead-buffer'],
    minBatchSize: config['causal-ts.renew-batch-min-size'],
    maxBatchSize: config['causal-ts.renew-batch-max-size'],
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
