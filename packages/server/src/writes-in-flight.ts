import type { WritesInFlight } from '@stratakv/change-feed'
import type { Timestamp } from '@stratakv/core'
import type { Storage } from '@stratakv/storage'

/**
 * Tells resolved timestamps about the writes whose timestamps this store chooses.
 *
 * Async commits and one-phase commits take a timestamp above `max_ts`, and in the same step they set their locks in memory. The locks stay there
 * until the write is answered, and its transaction commits above its start timestamp. Raw writes with versions have no locks.
 */
export function writesInFlight({
  concurrency,
  rawWritesInFlight: rawWrites,
}: Pick<Storage, 'concurrency' | 'rawWritesInFlight'>): WritesInFlight {
  return {
    raise(timestamp) {
      concurrency.bound.updateIssued(timestamp)
      rawWrites?.startAbove(timestamp)
    },
    lowest({ id, startKey, endKey }) {
      // A raw write appears at its timestamp, and not above it as a transaction does.
      const rawTs = rawWrites?.lowest(id)
      let lowest: Timestamp | undefined = rawTs === undefined ? undefined : rawTs - 1n
      concurrency.checkRange(startKey, endKey, ({ startTs }) => {
        if (lowest === undefined || startTs < lowest) lowest = startTs
      })
      return lowest
    },
  }
}
