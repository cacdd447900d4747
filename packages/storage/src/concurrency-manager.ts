import { assert, checkArgument, compareBytes, is, type RegionId, type Timestamp } from '@stratakv/core'
import type { Lock } from '@stratakv/mvcc'
import { MaxTs, type MaxTsDeps, maxTsDepsCheck } from './max-ts.ts'

/** The exclusive right to one key of the memory lock table. */
export interface KeyGuard {
  /** The encoded key. */
  readonly key: Uint8Array
  /** Shows `lock` to readers from now on, in place of an earlier one. `undefined` takes it away. */
  setLock(lock: Lock | undefined): void
  /** Takes the lock away and gives the key back. Idempotent. */
  release(): void
}

/** Throws to refuse the read. */
export type LockCheck = (lock: Lock, key: Uint8Array) => void

/**
 * Coordinates the readers and the async-commit writers of one store (TiKV `components/concurrency_manager`). It
 * holds the highest timestamp that anybody has read at, `max_ts`, and the locks whose writes are not applied yet.
 *
 * A reader raises max_ts, then checks the locks, then takes its snapshot. A writer, in one synchronous step, computes min_commit_ts above
 * max_ts and sets its lock, and only then writes. So either the reader came first and the commit lands above its timestamp, or it meets the
 * lock. That step must not contain an await: each method here is synchronous, and between two of them on one event loop nobody else runs.
 */
export interface ConcurrencyManager {
  /** Keeps reads in the future from moving commits there. */
  readonly bound: Omit<MaxTs, 'value' | 'update'>
  maxTs(): Timestamp
  /** Raises `max_ts` to `timestamp`. `maxTimestamp` means "read the newest" and is ignored. */
  updateMaxTs(timestamp: Timestamp): void
  /**
   * False when the region may have been read at timestamps that `max_ts` does not cover, before this store
   * led it. No commit timestamp may be calculated then. Every region starts like this: see MaxTsSync.
   */
  isMaxTsSynced(regionId: RegionId): boolean
  setMaxTsSynced(regionId: RegionId, isSynced: boolean): void
  /**
   * Takes the key. The latches already keep two commands off one key, so a key that is taken is a bug of the caller.
   * @param key encoded; belongs to the table until the release
   */
  lockKey(key: Uint8Array): KeyGuard
  /** Calls `check` with the lock on `key`, if one is set. */
  checkKey(key: Uint8Array, check: LockCheck): void
  /** Calls `check` with every lock in `[start, end)`, in key order. An empty end is unbounded. */
  checkRange(start: Uint8Array, end: Uint8Array, check: LockCheck): void
  /**
   * Keeps the locks of a write whose outcome is unknown, so that readers meet them for as long as the store is open:
   * the write may turn out to be committed when the store is opened again. From then on no region counts as synced,
   * so new commands set no locks here. That limits the number of kept locks, and no guard finds its key taken.
   */
  keepLocked(guards: readonly KeyGuard[]): void
  /** Number of keys that are taken at the moment. */
  lockedKeyCount(): number
}

interface Entry {
  readonly key: Uint8Array
  lock: Lock | undefined
}

export const concurrencyManagerCheck = is.implementing('ConcurrencyManager', 'maxTs', 'updateMaxTs')

/** Creates an empty table with max_ts 0. Make one per store: readers and writers of a store must share it. Without `deps`, timestamps are not checked against PD. */
export function createConcurrencyManager(deps?: MaxTsDeps): ConcurrencyManager {
  if (deps !== undefined) checkArgument('deps', deps, maxTsDepsCheck)
  const maxTs = new MaxTs(deps)
  const syncedRegions = new Set<RegionId>()
  let hasUnknownWrites = false
  // Sorted by key. It holds the keys of the writes in flight only, which the scheduler bounds by their bytes: moving
  // some thousand pointers at an insert is cheaper than the nodes of a tree.
  const entries: Entry[] = []

  /** Index of the first entry >= `key`. */
  function lowerBound(key: Uint8Array): number {
    let low = 0
    let high = entries.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareBytes(entries[middle]!.key, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  return {
    bound: maxTs,
    maxTs: () => maxTs.value,
    updateMaxTs: (timestamp) => maxTs.update(timestamp),

    isMaxTsSynced: (regionId) => syncedRegions.has(regionId) && !hasUnknownWrites,

    setMaxTsSynced(regionId, isSynced) {
      if (isSynced) syncedRegions.add(regionId)
      else syncedRegions.delete(regionId)
    },

    keepLocked(guards) {
      if (guards.length > 0) hasUnknownWrites = true
    },

    lockKey(key) {
      const index = lowerBound(key)
      const present = entries[index]
      assert(present === undefined || compareBytes(present.key, key) !== 0, 'a memory lock key is taken twice')
      const entry: Entry = { key, lock: undefined }
      entries.splice(index, 0, entry)
      let held = true
      return {
        key,
        setLock(lock) {
          assert(held, 'a lock is set through a guard that was released')
          entry.lock = lock
        },
        release() {
          if (!held) return
          held = false
          const at = lowerBound(key)
          assert(entries[at] === entry, 'a memory lock table has lost a key')
          entries.splice(at, 1)
        },
      }
    },

    checkKey(key, check) {
      if (entries.length === 0) return
      const entry = entries[lowerBound(key)]
      if (entry?.lock !== undefined && compareBytes(entry.key, key) === 0) check(entry.lock, entry.key)
    },

    checkRange(start, end, check) {
      if (entries.length === 0) return
      // A check that calls back into the table could shift the entries under the index; the checks of the read path are pure.
      for (let index = lowerBound(start); index < entries.length; index++) {
        const { key, lock } = entries[index]!
        if (end.length !== 0 && compareBytes(key, end) >= 0) return
        if (lock !== undefined) check(lock, key)
      }
    },

    lockedKeyCount: () => entries.length,
  }
}
