import type { MemoryLockEntry, MemoryLocks } from './memory-locks.ts'
import type { MemoryReporter } from './memory-tracker.ts'
import type { Region, RegionId, Term } from './region.ts'
import type { RegionObserver } from './region-observer.ts'

/** An in-memory lock, and the region that it is in. */
export interface RegionLock extends MemoryLockEntry {
  readonly regionId: RegionId
}

/** The in-memory pessimistic locks of all regions that one store leads. */
export interface MemoryLockTable extends MemoryReporter {
  /**
   * The caller must register this observer with the store, so that a region's locks are persisted before a leader
   * transfer or merge.
   */
  readonly observer: RegionObserver
  /** Returns a region's locks, for a snapshot taken with this region metadata and term. */
  forRegion(region: Region, term: Term): MemoryLocks
  /**
   * Removes the locks in `[start, end)` from all regions. Used by UnsafeDestroyRange, which deletes locks from this
   * store's disk without going through Raft. Keys are encoded keys.
   */
  removeRange(start: Uint8Array, end: Uint8Array): void
  /**
   * Returns the locks of all regions that this store leads, in any order, for diagnostics such as `GET /locks`. Later
   * changes to the table do not affect the array. The caller must not modify the locks.
   */
  locks(): readonly RegionLock[]
}
