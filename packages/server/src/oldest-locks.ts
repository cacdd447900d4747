import { KiB, type RegionId } from '@stratakv/core'
import type { Lock } from '@stratakv/mvcc'

/** A lock in a region that this store leads. */
export interface ListedLock {
  readonly regionId: RegionId
  /** The encoded key. */
  readonly key: Uint8Array
  readonly lock: Lock
  /** Some pessimistic locks are only in memory. */
  readonly place: 'disk' | 'memory'
}

/** Maximum number of locks listed. */
const maxCount = 1000
/** Maximum total size of the listed keys, including primary keys. */
const maxKeyBytes = KiB(512)

/** Returns the locks of the oldest transactions, oldest first, up to the limits of one response. */
export function oldestLocks(locks: readonly ListedLock[]): readonly ListedLock[] {
  const sorted = locks.toSorted(({ lock: one }, { lock: other }) => Number(one.startTs - other.startTs))
  let keyBytes = 0
  const end = sorted.findIndex(({ key, lock }, at) => {
    keyBytes += key.length + lock.primary.length
    return at >= maxCount || keyBytes > maxKeyBytes
  })
  return end < 0 ? sorted : sorted.slice(0, end)
}
