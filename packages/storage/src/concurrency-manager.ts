import { compareBytes, type RegionId, type Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { Lock } from '@stratakv/mvcc'
import { PrewritesInFlight } from './prewrites-in-flight.ts'
import { TimestampGuard, type TimestampGuardDeps } from './timestamp-guard.ts'

/** Exclusive ownership of one key in the memory lock table. */
export interface KeyGuard {
  /** The encoded key. */
  readonly key: Uint8Array
  /** Makes `lock` visible to readers, replacing any earlier lock. Passing `undefined` removes the lock. */
  setLock(lock: Lock | undefined): void
  /** Removes the lock and releases the key. Idempotent. */
  release(): void
}

/** Checks whether a memory lock conflicts with a read, and throws if it does. */
export type LockCheck = (lock: Lock, key: Uint8Array) => void

/**
 * Coordinates the readers and async-commit writers of one store (TiKV `components/concurrency_manager`). It holds
 * `max_ts`, the highest read timestamp so far, and the locks whose writes are not applied yet.
 *
 * A reader raises max_ts and checks the locks in one synchronous step, and then takes its snapshot. A writer sets its
 * locks, then computes min_commit_ts above max_ts, and only then writes. So either the reader came first and the commit
 * timestamp is above its read timestamp, or the reader sees the lock.
 */
export interface ConcurrencyManager {
  /** Holds `max_ts`, and keeps the timestamps that PD has not issued out of commit timestamps. */
  readonly timestamps: TimestampGuard
  readonly prewrites: PrewritesInFlight
  /** Raises `max_ts` to `timestamp`. `maxTimestamp` denotes a read of the latest version and is ignored. */
  updateMaxTs(timestamp: Timestamp): void
  /**
   * False if a previous leader may have served reads of the region at timestamps above `max_ts`. While it is false, no
   * commit timestamp may be calculated for the region. Every region starts unsynced: see `MaxTsSync`.
   */
  isMaxTsSynced(regionId: RegionId): boolean
  setMaxTsSynced(regionId: RegionId, isSynced: boolean): void
  /**
   * Locks the key in the memory lock table. Latches already serialize commands per key, so it is a bug in the caller if
   * the key is already locked.
   * @param key the encoded key; the table owns it until the guard is released
   */
  lockKey(key: Uint8Array): KeyGuard
  /** Calls `check` with the lock on `key`, if one is set. */
  checkKey(key: Uint8Array, check: LockCheck): void
  /** Calls `check` with every lock in `[start, end)`, in key order. An empty end is unbounded. */
  checkRange(start: Uint8Array, end: Uint8Array, check: LockCheck): void
  /** Calls `notify` when the guard that now holds `key` is released. Returns a function that cancels this. */
  onRelease(key: Uint8Array, notify: () => void): () => void
  /**
   * Retains the memory locks of a write whose outcome is unknown, so that readers see them until the store closes. This
   * is necessary because the write may turn out to be committed after a restart.
   *
   * Once any lock is retained, `isMaxTsSynced` returns false for every region, so new commands set no memory locks.
   * That bounds the number of retained locks and ensures that `lockKey` is never called for a retained key.
   */
  keepLocked(guards: readonly KeyGuard[]): void
  /** Number of keys in the memory lock table. */
  lockedKeyCount(): number
}

interface Entry {
  readonly key: Uint8Array
  lock: Lock | undefined
  waiters: Set<() => void> | undefined
}

/**
 * Creates an empty manager (max_ts 0). All readers and writers of a store must share one instance. Without
 * `deps`, timestamps are not checked against PD.
 */
export function createConcurrencyManager(deps?: TimestampGuardDeps): ConcurrencyManager {
  const timestamps = new TimestampGuard(deps)
  const syncedRegions = new Set<RegionId>()
  let hasUndeterminedWrites = false
  // Sorted by key. The array holds only the keys of in-flight writes, and the scheduler limits the total size of those
  // writes. Shifting a few thousand pointers per insert is therefore cheaper than maintaining a tree.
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
    timestamps,
    prewrites: new PrewritesInFlight(),
    updateMaxTs: (timestamp) => timestamps.recordRead(timestamp),

    isMaxTsSynced: (regionId) => syncedRegions.has(regionId) && !hasUndeterminedWrites,

    setMaxTsSynced(regionId, isSynced) {
      if (isSynced) syncedRegions.add(regionId)
      else syncedRegions.delete(regionId)
    },

    keepLocked(guards) {
      if (guards.length > 0) hasUndeterminedWrites = true
    },

    lockKey(key) {
      const index = lowerBound(key)
      const existing = entries[index]
      assert(existing === undefined || compareBytes(existing.key, key) !== 0, 'memory lock key acquired twice')
      const entry: Entry = { key, lock: undefined, waiters: undefined }
      entries.splice(index, 0, entry)
      let held = true
      return {
        key,
        setLock(lock) {
          assert(held, 'lock set through a released guard')
          entry.lock = lock
        },
        release() {
          if (!held) return
          held = false
          const entryIndex = lowerBound(key)
          assert(entries[entryIndex] === entry, 'key missing from the memory lock table')
          entries.splice(entryIndex, 1)
          if (entry.waiters !== undefined) for (const notify of entry.waiters) notify()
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
      // `check` must not modify the table, which would invalidate the index. The read path's checks have no side
      // effects.
      for (let index = lowerBound(start); index < entries.length; index++) {
        const { key, lock } = entries[index]!
        if (end.length !== 0 && compareBytes(key, end) >= 0) return
        if (lock !== undefined) check(lock, key)
      }
    },

    onRelease(key, notify) {
      const entry = entries[lowerBound(key)]
      assert(entry !== undefined && compareBytes(entry.key, key) === 0, 'only a locked key can be waited for')
      entry.waiters ??= new Set()
      entry.waiters.add(notify)
      return () => entry.waiters!.delete(notify)
    },

    lockedKeyCount: () => entries.length,
  }
}
