import type { RegionId, Timestamp } from '@stratakv/core'

/**
 * Tracks a store's in-flight raw writes, for computing resolved timestamps. Only used with API versions whose raw keys
 * are multi-versioned (API V2).
 *
 * To check that a PD timestamp `t` is resolved for a region, call `advanceMinTs(t)` and then `minInFlightTs`, with no
 * `await` in between. If `minInFlightTs` returns undefined or a timestamp above `t`, no further raw write to the region
 * can appear at or below `t`. This holds only while the store leads the region and after it has applied an entry of the
 * current term, because earlier leaders may have left unapplied writes in the log.
 */
export interface RawWritesInFlight {
  /** Ensures that all further raw writes on this store get timestamps greater than `timestamp`. */
  advanceMinTs(timestamp: Timestamp): void
  /**
   * Returns the lowest timestamp of the raw writes to this region that have started and may still take effect, or
   * `undefined` if there are none. A write stops being in flight when it is applied, synchronously with the
   * `RegionObserver.onWrite` call that reports it.
   */
  minInFlightTs(regionId: RegionId): Timestamp | undefined
}
