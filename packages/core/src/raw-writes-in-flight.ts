import type { RegionId } from './region.ts'
import type { Timestamp } from './timestamp.ts'

/**
 * Tracks a store's in-flight raw writes, for computing resolved timestamps. Only API versions with versioned raw data
 * have such writes.
 *
 * No further raw write to a region can appear at or below a PD timestamp `t` if the caller, in one synchronous step,
 * calls `startAbove(t)` and then finds `lowest` undefined or above `t`. This holds only while the store leads the
 * region and after it has applied an entry of its own term, because earlier leaders may have left writes in the log.
 */
export interface RawWritesInFlight {
  /** Ensures that all further raw writes on this store get timestamps above this one. */
  startAbove(timestamp: Timestamp): void
  /**
   * Returns the lowest timestamp of the raw writes to this region that have started and may still take effect, or
   * `undefined` if there are none. A write completes when it is applied, in the same synchronous step as the
   * `RegionObserver.onWrite` call.
   */
  lowest(regionId: RegionId): Timestamp | undefined
}
