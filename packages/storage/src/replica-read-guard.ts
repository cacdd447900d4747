import { concatBytes, type ReplicaReadGuard } from '@stratakv/core'
import { decodeLock, encodeLock, judgeMemoryLock, KeyIsLockedError, lockInfo } from '@stratakv/mvcc'
import type { ConcurrencyManager } from './concurrency-manager.ts'

/**
 * Does for a read at a follower what the leader's store does for its own reads: raises `max_ts`, then looks for locks in memory that are in the
 * way. (TiKV `src/server/raftkv.rs`, ReplicaReadLockChecker.)
 *
 * A refusal is the lock: the length of the key in 4 bytes, the encoded key, and the lock's record as on disk.
 */
export function replicaReadGuard(concurrency: ConcurrencyManager): ReplicaReadGuard {
  return {
    check({ readTs, ranges }) {
      concurrency.updateMaxTs(readTs)
      let refusal: Uint8Array | undefined
      for (const { start, end } of ranges) {
        concurrency.checkRange(start, end, (lock, key) => {
          if (refusal !== undefined || judgeMemoryLock(key, lock, { readTs, isolation: 'si' }) === 'ignore') return
          const length = new Uint8Array(4)
          new DataView(length.buffer).setUint32(0, key.length)
          refusal = concatBytes(length, key, encodeLock(lock))
        })
      }
      return refusal
    },

    errorOf(refusal) {
      try {
        const keyEnd = 4 + new DataView(refusal.buffer, refusal.byteOffset, refusal.length).getUint32(0)
        return new KeyIsLockedError(lockInfo(refusal.subarray(4, keyEnd), decodeLock(refusal.subarray(keyEnd))))
      } catch (error) {
        // The message was damaged on its way. This must not throw, and the reader gets an error in any case.
        return error as Error
      }
    },
  }
}
