import { concatBytes } from '@stratakv/core'
import type { ReplicaReadGuard } from '@stratakv/core/internal'
import { checkMemoryLockConflict, decodeLock, encodeLock, KeyIsLockedError, lockInfo } from '@stratakv/mvcc'
import type { ConcurrencyManager } from './concurrency-manager.ts'

/**
 * Creates the leader's lock check for follower reads. As for a local read, it raises `max_ts` and then checks for
 * conflicting memory locks (TiKV `src/server/raftkv.rs`, ReplicaReadLockChecker).
 *
 * If a lock conflicts, the check returns a rejection that encodes the lock: the key length in 4 bytes, the encoded key,
 * and the lock record in its on-disk format.
 */
export function replicaReadGuard(concurrency: ConcurrencyManager): ReplicaReadGuard {
  return {
    check({ readTs, ranges }) {
      concurrency.updateMaxTs(readTs)
      let rejection: Uint8Array | undefined
      for (const { start, end } of ranges) {
        concurrency.checkRange(start, end, (lock, key) => {
          if (rejection !== undefined || checkMemoryLockConflict(key, lock, { readTs, isolation: 'si' }) === 'ignore')
            return
          const length = new Uint8Array(4)
          new DataView(length.buffer).setUint32(0, key.length)
          rejection = concatBytes(length, key, encodeLock(lock))
        })
      }
      return rejection
    },

    toError(rejection) {
      try {
        const keyEnd = 4 + new DataView(rejection.buffer, rejection.byteOffset, rejection.length).getUint32(0)
        return new KeyIsLockedError(lockInfo(rejection.subarray(4, keyEnd), decodeLock(rejection.subarray(keyEnd))))
      } catch (error) {
        // The rejection was corrupted in transit. `toError` must not throw, so return the decoding error: the read
        // fails either way.
        return error as Error
      }
    },
  }
}
