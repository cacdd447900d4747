import type { Timestamp } from '@stratakv/core'
import { type Steps, wait } from '@stratakv/core'
import { CommittedError, KeyIsLockedError, TxnNotFoundError } from '../errors.ts'
import { decodeKey, isEncodedFrom } from '../key.ts'
import { lockInfo } from '../lock-info.ts'
import { type Lock, maxRollbackTsCount } from '../lock-record.ts'
import type { MvccTxn } from '../mvcc-txn.ts'
import type { MvccReader, OverlappedWrite } from '../reader.ts'
import { isExpired } from '../time-to-live.ts'
import { createRollback, isProtectedRollback, type Write, withOverlappedRollback } from '../write-record.ts'

/**
 * What to do if a key has neither a lock nor a write record of the transaction: write a rollback record, or throw
 * TxnNotFoundError.
 */
export type MissingLockAction = 'rollback' | 'protected-rollback' | 'throw'

/** The status of a transaction that holds no lock on the key. */
export type MissingLockStatus =
  | { readonly type: 'committed'; readonly commitTs: Timestamp }
  | { readonly type: 'rolled-back' }
  /** Neither a lock nor a write record was found, and this call wrote a rollback record. */
  | { readonly type: 'lock-not-exist' }
  /** Neither a lock nor a write record was found, and this call wrote nothing. */
  | { readonly type: 'lock-not-exist-do-nothing' }

/** The rollback record to write at `startTs`, merged with `overlapped`; `undefined` if none is needed. */
function rollbackRecord(
  startTs: Timestamp,
  isProtected: boolean,
  overlapped: OverlappedWrite | undefined,
): Write | undefined {
  if (overlapped === undefined) return createRollback(startTs, isProtected)
  // Another transaction committed at `startTs`, and its record must not be overwritten. A protected rollback is
  // recorded as a flag on that record; an unprotected rollback may be omitted.
  return isProtected ? withOverlappedRollback(overlapped.write, overlapped.gcFence) : undefined
}

/**
 * Removes the next older record of the key if it is an unprotected rollback, so that rollbacks do not pile up on a hot
 * key. The transaction must not have a record of its own on the key yet.
 */
export function* collapseOlderRollback(reader: MvccReader, txn: MvccTxn, key: Uint8Array): Steps<void> {
  const older = yield* wait(reader.seekWrite(key, txn.startTs))
  if (older === undefined || older.write.kind !== 'rollback' || isProtectedRollback(older.write)) return
  txn.deleteWrite(key, older.commitTs)
}

/** Rolls the transaction back on `key`, where it holds `lock`. */
export function* rollbackLock(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  lock: Lock,
  isProtected: boolean,
): Steps<void> {
  const record = yield* reader.commitRecordSteps(key, txn.startTs)
  if (record.type === 'record' && record.write.kind !== 'rollback') {
    // The key has a lock and a commit record of the same transaction. The commit record takes precedence.
    throw new CommittedError(txn.startTs, record.commitTs, decodeKey(key))
  }
  if (record.type === 'none') {
    if (lock.kind === 'put' && lock.shortValue === undefined) txn.deleteValue(key, lock.startTs)
    // Rolling back the primary decides the transaction's outcome, so it must always be recorded, and is therefore
    // protected. An unprotected rollback is omitted if another transaction has committed at `startTs`, and a duplicate
    // prewrite could then lock the primary again (tikv#16621).
    const mustProtect = isProtected || isEncodedFrom(key, lock.primary)
    const write = rollbackRecord(txn.startTs, mustProtect, record.overlapped)
    if (write !== undefined) txn.putWrite(key, txn.startTs, write)
    if (!isProtected) yield* collapseOlderRollback(reader, txn, key)
  }
  txn.unlock(key)
}

/**
 * Determines the status of a transaction that has no lock on `key`. If it has no write record either, `action` decides
 * whether to write a rollback record.
 * @param otherLock another transaction's lock on the key
 * @param resolvesPessimisticLock never write a rollback record, because the caller is only resolving a pessimistic lock
 * @throws TxnNotFoundError if there is no write record and `action` is `throw`
 */
export function* checkMissingLock(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  otherLock: Lock | undefined,
  action: MissingLockAction,
  resolvesPessimisticLock: boolean,
): Steps<MissingLockStatus> {
  const record = yield* reader.commitRecordSteps(key, txn.startTs)
  if (record.type === 'overlapped-rollback') return { type: 'rolled-back' }
  if (record.type === 'record') {
    return record.write.kind === 'rollback' ? { type: 'rolled-back' } : { type: 'committed', commitTs: record.commitTs }
  }
  if (action === 'throw') throw new TxnNotFoundError(txn.startTs, decodeKey(key))
  if (resolvesPessimisticLock) return { type: 'lock-not-exist-do-nothing' }
  const isProtected = action === 'protected-rollback'
  if (!isProtected) yield* collapseOlderRollback(reader, txn, key)
  putRollbackForMissingLock(txn, key, otherLock, isProtected, record.overlapped)
  return { type: 'lock-not-exist' }
}

/**
 * Writes the rollback record of a transaction that has no lock on `key`. If committing `otherLock` could overwrite that
 * record, the rollback is also recorded in `otherLock`.
 */
export function putRollbackForMissingLock(
  txn: MvccTxn,
  key: Uint8Array,
  otherLock: Lock | undefined,
  isProtected: boolean,
  overlapped: OverlappedWrite | undefined,
): void {
  // If a write record already exists at `txn.startTs`, `otherLock` cannot commit at that timestamp, so it need not be
  // marked.
  if (otherLock !== undefined && overlapped === undefined && isProtected) markRollbackOnLock(txn, key, otherLock)
  const write = rollbackRecord(txn.startTs, isProtected, overlapped)
  if (write !== undefined) txn.putWrite(key, txn.startTs, write)
}

/**
 * Records this rollback in the lock of another transaction, whose commit record could otherwise overwrite the rollback
 * record. A calculated commit timestamp may equal this transaction's start timestamp, and a faulty client may choose it.
 * Listing the start timestamp in the lock's `rollbackTs` makes that commit record carry the overlapped rollback flag.
 */
function markRollbackOnLock(txn: MvccTxn, key: Uint8Array, lock: Lock): void {
  // The prewrite that replaces a pessimistic lock finds the rollback record itself, and so does the commit of a lock
  // whose list is full.
  if (lock.kind === 'pessimistic' || lock.rollbackTs.length >= maxRollbackTsCount) return
  if (txn.startTs < lock.startTs || txn.startTs < lock.minCommitTs) return
  txn.putLock(key, { ...lock, rollbackTs: [...lock.rollbackTs, txn.startTs] })
}

/** Whether this call rolled the transaction back, or it was already rolled back. */
export type CleanupOutcome = 'rolled-back' | 'already-rolled-back'

/**
 * Rolls the transaction back on one key.
 * @param currentTs the current time, used to check the lock's TTL. An unexpired lock is kept. Pass 0 to roll back
 * unconditionally
 * @throws KeyIsLockedError if the TTL has not expired, CommittedError
 */
export function* cleanupKey(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  currentTs: Timestamp,
  protection: 'protected' | 'collapsible',
): Steps<CleanupOutcome> {
  const isProtected = protection === 'protected'
  const lock = yield* wait(reader.loadLock(key))
  if (lock !== undefined && lock.startTs === txn.startTs) {
    if (currentTs !== 0n && !isExpired(lock, currentTs)) throw new KeyIsLockedError(lockInfo(key, lock))
    yield* rollbackLock(reader, txn, key, lock, isProtected)
    return 'rolled-back'
  }
  const action = isProtected ? 'protected-rollback' : 'rollback'
  const status = yield* checkMissingLock(reader, txn, key, lock, action, false)
  if (status.type === 'committed') throw new CommittedError(txn.startTs, status.commitTs, decodeKey(key))
  return status.type === 'rolled-back' ? 'already-rolled-back' : 'rolled-back'
}

/**
 * Removes the transaction's own pessimistic lock from a key if it was taken at or before `forUpdateTs`. Any other lock
 * is left in place, which is not an error.
 */
export function* rollbackPessimisticLock(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  forUpdateTs: Timestamp,
): Steps<'unlocked' | 'left'> {
  const lock = yield* wait(reader.loadLock(key))
  if (lock === undefined || lock.kind !== 'pessimistic') return 'left'
  if (lock.startTs !== txn.startTs || lock.forUpdateTs > forUpdateTs) return 'left'
  txn.unlock(key)
  return 'unlocked'
}
