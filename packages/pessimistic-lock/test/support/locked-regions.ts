import {
  emptyBytes,
  type Kv,
  type MemoryLock,
  type MemoryLocks,
  type Modify,
  type Region,
  type RegionId,
  type Telemetry,
} from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { decodeLock } from '@stratakv/mvcc'
import { createLockTable, type LockTableOptions } from '@stratakv/pessimistic-lock'
import { LocalRegions } from '@stratakv/testkit'
import { recordedTelemetry } from './recorded-telemetry.ts'

export const wholeRegion: Region = {
  id: 1,
  startKey: emptyBytes,
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 2, storeId: 1, role: 'voter' }],
}

export const text = (value: string): Uint8Array => new TextEncoder().encode(value)

export function lockOf(startTs: bigint): MemoryLock {
  return { primary: text('p'), startTs, ttlMs: 3_000, forUpdateTs: startTs, minCommitTs: startTs + 1n }
}

export const deletes = (...keys: string[]): Modify[] =>
  keys.map((key) => ({ type: 'delete', cf: 'lock', key: text(key) }))

/** One region that holds all keys, on a store with a lock table. */
export function openLockedRegions({
  telemetry,
  ...options
}: LockTableOptions & { readonly telemetry?: Telemetry } = {}) {
  const regions = new LocalRegions({ engine: createMemoryEngine(), storeId: 1, regions: [wholeRegion] })
  const table = createLockTable({ telemetry: telemetry ?? recordedTelemetry().telemetry }, options)
  regions.observe(table.observer)

  function snapshotOf<T>(kv: Kv, regionId: RegionId, read: (snapshot: Awaited<ReturnType<Kv['snapshot']>>) => T): T {
    const snapshot = kv.snapshot({ regionId }) as Awaited<ReturnType<Kv['snapshot']>>
    try {
      return read(snapshot)
    } finally {
      snapshot.release()
    }
  }

  return {
    regions,
    table,
    /** The locks for a command that begins now. */
    locksOf: (regionId: RegionId): MemoryLocks =>
      snapshotOf(regions, regionId, ({ region, term }) => table.forRegion(region, term)),
    /** The start timestamp of the lock that is written to the region. */
    writtenLock: (kv: Kv, regionId: RegionId, key: string): bigint | undefined =>
      snapshotOf(kv, regionId, (snapshot) => {
        const record = snapshot.get('lock', text(key)) as Uint8Array | undefined
        return record && decodeLock(record).startTs
      }),
  }
}

/** The keys of all locks, separated by spaces. */
export function keysOf(locks: MemoryLocks): string {
  return locks
    .scan(emptyBytes, emptyBytes, 1_000)
    .map(({ key }) => new TextDecoder().decode(key))
    .join(' ')
}

export const firstStartTs = 10n

/** Locks each key for a transaction of its own. Their start timestamps count up from {@link firstStartTs}. */
export function acquire(locks: MemoryLocks, ...keys: string[]): 'acquired' | 'rejected' {
  return locks.acquire(keys.map((key, at) => ({ key: text(key), lock: lockOf(firstStartTs + BigInt(at)) })))
}
