import type { InFlightWrites } from '@stratakv/change-feed'
import type { Timestamp } from '@stratakv/core'
import type { Storage } from '@stratakv/storage'

/**
 * Exposes the in-flight writes whose timestamps this store chooses, for resolved-ts tracking.
 *
 * Async commit and one-phase commit choose a timestamp above `max_ts` and acquire in-memory locks atomically. The locks
 * stay until the write is acknowledged, and the transaction commits above its start timestamp. Versioned raw writes
 * have no locks.
 */
export function writesInFlight({
  concurrency,
  rawWritesInFlight: rawWrites,
}: Pick<Storage, 'concurrency' | 'rawWritesInFlight'>): InFlightWrites {
  return {
    updateMaxTs(timestamp) {
      concurrency.bound.updateIssued(timestamp)
      rawWrites?.advanceMinTs(timestamp)
    },
    minLockTs({ id, startKey, endKey }) {
      // A raw write becomes visible at its timestamp, whereas a transaction commits above its start timestamp.
      const rawTs = rawWrites?.minInFlightTs(id)
      let lowest: Timestamp | undefined = rawTs === undefined ? undefined : rawTs - 1n
      concurrency.checkRange(startKey, endKey, ({ startTs }) => {
        if (lowest === undefined || startTs < lowest) lowest = startTs
      })
      return lowest
    },
  }
}
