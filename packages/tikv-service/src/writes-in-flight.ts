import type { InFlightWrites } from '@stratakv/change-feed'
import type { Timestamp } from '@stratakv/core'
import type { Storage } from '@stratakv/storage'

/**
 * Exposes the in-flight writes whose timestamps this store chooses, for resolved-ts tracking.
 *
 * Async commit and one-phase commit acquire memory locks, and then choose a timestamp greater than `max_ts`. The
 * locks are held until the write is acknowledged, and `commit_ts` is always greater than `start_ts`, so a lock's
 * `start_ts` is a safe bound for the resolved ts. Raw writes in API V2 and the prewrites of two-phase commits take no
 * memory locks, and are tracked separately.
 */
export function writesInFlight({
  concurrency,
  rawWritesInFlight: rawWrites,
}: Pick<Storage, 'concurrency' | 'rawWritesInFlight'>): InFlightWrites {
  return {
    updateMaxTs(timestamp) {
      concurrency.timestamps.recordIssued(timestamp)
      rawWrites?.advanceMinTs(timestamp)
    },
    minLockTs({ id, startKey, endKey }) {
      // The result must be lower than the timestamp of every in-flight write. A raw write becomes visible at exactly
      // `rawTs`, so 1 is subtracted. A transaction's `start_ts` is already lower than its `commit_ts`.
      const rawTs = rawWrites?.minInFlightTs(id)
      let lowest: Timestamp | undefined = rawTs === undefined ? undefined : rawTs - 1n
      const closedTs = concurrency.prewrites.minClosedTs(id)
      if (closedTs !== undefined && (lowest === undefined || closedTs < lowest)) lowest = closedTs
      concurrency.checkRange(startKey, endKey, ({ startTs }) => {
        if (lowest === undefined || startTs < lowest) lowest = startTs
      })
      return lowest
    },
  }
}
