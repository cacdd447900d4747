import { KiB, type RegionId } from '@stratakv/core'
import type { Lock } from '@stratakv/mvcc'

/** A lock in a region that this store leads. */
export interface ListedLock {
  readonly regionId: RegionId
  /** The encoded key. */
  readonly key: Uint8Array
  readonly lock: Lock
  /** Where the lock is stored. In-memory pessimistic locks are not written to disk. */
  readonly place: 'disk' | 'memory'
}

/** Maximum number of locks listed. */
const maxCount = 1000
/** Maximum total size of the listed keys, including primary keys. */
const maxKeyBytes = KiB(512)

/** Returns the locks sorted by ascending `start_ts`, truncated to the count and size limits of one response. */
export function oldestLocks(locks: readonly ListedLock[]): readonly ListedLock[] {
  const sorted = locks.toSorted(({ lock: left }, { lock: right }) => Number(left.startTs - right.startTs))
  let keyBytes = 0
  const end = sorted.findIndex(({ key, lock }, index) => {
    keyBytes += key.length + lock.primary.length
    return index >= maxCount || keyBytes > maxKeyBytes
  })
  return end < 0 ? sorted : sorted.slice(0, end)
}
