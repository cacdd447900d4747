import type { Region, Timestamp } from '@stratakv/core'

/**
 * The concurrency manager's view of in-flight writes that choose their own commit timestamps: async commits, one-phase
 * commits and versioned raw writes. These writes are not visible in the region's data yet.
 */
export interface InFlightWrites {
  /** Raises `max_ts`: from this call on, no write chooses a timestamp at or below `timestamp`. */
  updateMaxTs(timestamp: Timestamp): void
  /**
   * Returns a timestamp that is lower than the commit timestamp of every in-flight write to the region, or `undefined`
   * if the region has no in-flight writes.
   */
  minLockTs(region: Region): Timestamp | undefined
}
