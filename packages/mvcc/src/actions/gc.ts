import type { Timestamp } from '@stratakv/core'
import { type Steps, wait } from '@stratakv/core'
import type { MvccTxn } from '../mvcc-txn.ts'
import type { MvccReader } from '../reader.ts'
import { isProtectedRollback, type VersionedWrite } from '../write-record.ts'

export interface GcOutcome {
  /** Number of versions scanned at or below the safe point. */
  readonly foundCount: number
  readonly deletedCount: number
  /**
   * False if GC stopped at `maxWriteBytes`. The caller must then apply the changes and call `gcKey` again for the same
   * key.
   */
  readonly isComplete: boolean
}

/**
 * Removes the versions of one key that no reader at or above `safePoint` can see. Locks older than the safe point must
 * have been resolved first.
 *
 * Only records at or below the safe point are considered, from newest to oldest:
 * - Records of kind `lock` and `rollback` are removed.
 * - If the newest remaining record is a put, it is kept, and all older records are removed.
 * - If it is a delete, it is removed along with the older records. It is removed last, because it must keep hiding the
 *   older versions until they are gone.
 * - A protected rollback at exactly the safe point is kept, because a late prewrite with that start timestamp is valid.
 *
 * @param key encoded
 * @param maxWriteBytes stop when the changes in `txn` reach this size. In that case, the delete record that would be
 * removed last is kept
 */
export function* gcKey(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  safePoint: Timestamp,
  maxWriteBytes: number,
): Steps<GcOutcome> {
  let foundCount = 0
  let deletedCount = 0
  let hasFoundNewest = false
  let latestDeleteTs: Timestamp | undefined

  let version = yield* wait(reader.seekWrite(key, safePoint))
  while (version !== undefined) {
    if (txn.writeBytes >= maxWriteBytes) return { foundCount, deletedCount, isComplete: false }
    foundCount++
    const { commitTs, write } = version
    if (commitTs === safePoint && (isProtectedRollback(write) || write.hasOverlappedRollback)) {
      hasFoundNewest = write.kind === 'put' || write.kind === 'delete'
    } else if (hasFoundNewest || write.kind === 'lock' || write.kind === 'rollback') {
      removeVersion(txn, key, version)
      deletedCount++
    } else {
      hasFoundNewest = true
      if (write.kind === 'delete') latestDeleteTs = commitTs
    }
    version = yield* wait(reader.nextWrite(key))
  }

  if (latestDeleteTs !== undefined) {
    txn.deleteWrite(key, latestDeleteTs)
    deletedCount++
  }
  return { foundCount, deletedCount, isComplete: true }
}

function removeVersion(txn: MvccTxn, key: Uint8Array, { commitTs, write }: VersionedWrite): void {
  txn.deleteWrite(key, commitTs)
  if (write.kind === 'put' && write.shortValue === undefined) txn.deleteValue(key, write.startTs)
}
