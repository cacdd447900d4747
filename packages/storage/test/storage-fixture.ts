import { v1 } from '@stratakv/api-v2'
import { noTelemetry, type Region, type RegionId, unlimitedAdmission } from '@stratakv/core'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'

import { defaultStorageOptions, Storage, type StorageDeps, type StorageOptions } from '../src/storage.ts'
import { type MemoryKv, memoryKv, wholeRegion } from './memory-kv.ts'
import { plainChecksum } from './plain-checksum.ts'

export interface StorageFixture {
  readonly storage: Storage
  readonly kv: MemoryKv
  readonly clock: SimulatedClock
}

/** Notifies the storage that its store leads these regions. Resolves after the first attempt to sync max_ts. */
export function lead(storage: Storage, ...regionIds: readonly RegionId[]): Promise<void> {
  for (const id of regionIds) storage.observer.onBecomeLeader?.({ ...wholeRegion, id }, 5, true)
  return storage.awaitMaxTsSync()
}

/** A storage on a memory engine, API V1, nothing throttled, max_ts synced. */
export function storageOn(
  regions: readonly Region[] = [wholeRegion],
  options: Partial<StorageOptions> = {},
  deps: Partial<StorageDeps> = {},
): StorageFixture {
  const kv = memoryKv(regions)
  const clock = simulatedClock()
  const storage: Storage = new Storage(
    {
      kv,
      apiVersion: v1(),
      admission: unlimitedAdmission(),
      clock,
      checksum: plainChecksum(),
      telemetry: noTelemetry(),
      placementDriver: { timestamps: async () => storage.concurrency.timestamps.lastIssuedTs },
      destroyRange: (cf, start, end) => kv.engine.deleteRange(cf, start, end, { sync: false }),
      ...deps,
    },
    { ...defaultStorageOptions, ...options },
  )
  // Tests without a PD make up their timestamps, and all of them count as issued.
  if (deps.placementDriver === undefined)
    Object.assign(storage.concurrency.timestamps, { isIssued: () => true, checkLimit: () => 'valid' })
  for (const { id } of regions) storage.concurrency.setMaxTsSynced(id, true)
  return { storage, kv, clock }
}
