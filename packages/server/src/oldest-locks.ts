import { KiB, type RegionId } from '@stratakv/core'
import type { Lock } from '@stratakv/mvcc'

/** A lock that a store has found in a region which it leads. */
export interface FoundLock {
  readonly regionId: RegionId
  /** Encoded. */
  readonly key: Uint8Array
  readonly lock: Lock
  /** Some pessimistic locks are only in memory. */
  readonly place: 'disk' | 'memory'
}

/** More locks are of no use to a person. */
const maxCount = 1000
/** Keys can be long, so the size of the list is limited too. */
const maxKeyBytes = KiB(512)

/** The locks of the oldest transactions, the oldest first, as many as one answer may have. */
export function oldestLocks(locks: readonly FoundLock[]): readonly FoundLock[] {
  const sorted = locks.toSorted(({ lock: one }, { lock: other }) => Number(one.startTs - other.startTs))
  let keyBytes = 0
  const end = sorted.findIndex(({ key, lock }, at) => {
    keyBytes += key.length + lock.primary.length
    return at >= maxCount || keyBytes > maxKeyBytes
  })
  return end < 0 ? sorted : sorted.slice(0, end)
}
