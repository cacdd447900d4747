import type { Timestamp } from '@stratakv/core'
import { type Steps, wait } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import { CommitTsExpiredError, InvalidTxnRequestError, TxnLockNotFoundError } from '../errors.ts'
import { decodeKey, isEncodedFrom } from '../key.ts'
import { maxRollbackTsCount } from '../lock-record.ts'
import type { MvccTxn } from '../mvcc-txn.ts'
import type { MvccReader } from '../reader.ts'
import { createWrite, withOverlappedRollback, writeKindOf } from '../write-record.ts'
import { maxTimestampOf } from './prewrite.ts'

/**
 * Commits one key: replaces its lock with a write record. Idempotent.
 *
 * If the lock is pessimistic, it is removed and no write record is created: the key was never prewritten, so it is not
 * part of the commit (tikv#14557).
 *
 * A client that fetched `commitTs` before the prewrite may ask to commit at or below the lock's `closedTs`. For the primary,
 * that is rejected. A secondary must follow its primary, so it commits just above `closedTs`, where backups and change
 * feeds still see it.
 * @throws CommitTsExpiredError, TxnLockNotFoundError; InvalidTxnRequestError only for such a primary
 */
export function* commitKey(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  commitTs: Timestamp,
): Steps<'committed' | 'already-committed' | 'unlocked'> {
  const { startTs } = txn
  const lock = yield* wait(reader.loadLock(key))
  if (lock === undefined || lock.startTs !== startTs) {
    const record = yield* reader.commitRecordSteps(key, startTs)
    if (record.type === 'record' && record.write.kind !== 'rollback') return 'already-committed'
    throw new TxnLockNotFoundError(startTs, commitTs, decodeKey(key))
  }
  if (lock.kind === 'pessimistic') {
    txn.unlock(key)
    return 'unlocked'
  }
  // At or below `forUpdateTs`, the new record could replace that of another transaction, or end up beneath it.
  const minCommitTs = maxTimestampOf(lock.minCommitTs, lock.forUpdateTs + 1n)
  if (commitTs < minCommitTs) throw new CommitTsExpiredError(startTs, commitTs, decodeKey(key), minCommitTs)
  const recordTs = commitTs > lock.closedTs ? commitTs : lock.closedTs + 1n
  if (recordTs !== commitTs && isEncodedFrom(key, lock.primary))
    throw overLimit(
      'backdated-commit',
      new InvalidTxnRequestError(
        `commit timestamp ${commitTs} is older than the prewrite, and a backup or watch may have passed it: fetch it from PD after the prewrite`,
      ),
    )

  const overlapsRollback =
    lock.rollbackTs.length < maxRollbackTsCount
      ? lock.rollbackTs.includes(recordTs)
      : (yield* wait(reader.seekWrite(key, recordTs)))?.commitTs === recordTs
  const lastChangeTs = lock.kind === 'lock' ? yield* reader.lastChangeSteps(key) : undefined
  const write = createWrite(writeKindOf(lock.kind), startTs, lock.shortValue, lastChangeTs)
  // A GC fence guards against rewriting a record that GC has already removed. This record is new, so it needs no
  // fence.
  txn.putWrite(key, recordTs, overlapsRollback ? withOverlappedRollback(write, undefined) : write)
  txn.unlock(key)
  return 'committed'
}
