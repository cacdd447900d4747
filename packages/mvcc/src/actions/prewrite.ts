import { maxTimestamp, type Steps, type Timestamp, wait } from '@stratakv/core'
import {
  AlreadyExistError,
  AssertionFailedError,
  InvalidTxnRequestError,
  KeyIsLockedError,
  LockTypeNotMatchError,
  type MutationAssertion,
  MvccWriteConflictError,
  PessimisticLockNotFoundError,
} from '../errors.ts'
import { decodeKey } from '../key.ts'
import { lockInfo } from '../lock-info.ts'
import { createLock, type Lock, type LockKind, maxShortValueBytes } from '../lock-record.ts'
import type { MvccTxn } from '../mvcc-txn.ts'
import type { MvccReader } from '../reader.ts'
import type { VersionedWrite } from '../write-record.ts'

// Prewrite is the first phase of a Percolator commit (TiKV src/storage/txn/actions/prewrite.rs). For one key, whose
// latch the caller holds:
//
// 1. Check the lock. That of another transaction is a conflict. The transaction's own prewrite lock means a duplicate
//    request, which changes nothing. Its own pessimistic lock will be replaced.
// 2. Check the write records. An optimistic transaction conflicts with any record after `startTs`, and with its own
//    rollback. A pessimistic lock has already ruled out conflicts. If it was lost, the key must have no record since
//    `startTs`.
// 3. Check whether the key exists, for an insert or an assertion.
// 4. Write the lock. A short value goes into the lock, and a long one into the `default` column family at `startTs`.
//
// `commitKey` later replaces the lock with a write record at the commit timestamp, which makes the value visible.
//
// A transaction must not commit at or below the timestamp of a read that has missed its lock. Two-phase commit ensures
// that by fetching the commit timestamp after all locks are written. Async and one-phase commit instead set a memory
// lock in step 4, which stops later readers until the write is applied, and defer the lock itself. The caller then
// calculates a commit timestamp above all earlier reads, and completes the `MvccTxn` with it.

/** `insert` is a put of a key that must not exist; `check-not-exists` makes the same check without writing. */
export type MutationKind = 'put' | 'delete' | 'lock' | 'insert' | 'check-not-exists'

export interface KeyMutation {
  readonly kind: MutationKind
  /** Encoded key. */
  readonly key: Uint8Array
  /** New value for a put or an insert; ignored otherwise. */
  readonly value: Uint8Array
  readonly assertion: MutationAssertion
  /** The client claims that the transaction holds a pessimistic lock on the key. */
  readonly isPessimisticLock: boolean
  /**
   * In a pessimistic transaction, true means that the key has no pessimistic lock and gets the same conflict and
   * constraint checks as in an optimistic transaction (DO_CONSTRAINT_CHECK). Default: false.
   */
  readonly checksConstraints?: boolean | undefined
  /**
   * If the key's pessimistic lock has a different for_update_ts, the lock is treated as lost
   * (PrewriteRequest.for_update_ts_constraints). Default: not checked.
   */
  readonly expectedForUpdateTs?: Timestamp | undefined
}

/** `fast` checks an assertion only where that costs no extra read. */
export type AssertionLevel = 'off' | 'fast' | 'strict'

/**
 * How the commit timestamp is determined: by the client from PD (two-phase commit), or calculated during prewrite
 * (async and one-phase commit).
 */
export type CommitKind = 'two-phase' | 'async' | 'one-phase'

/** Properties shared by all keys of one prewrite request. */
export interface PrewriteProperties {
  readonly startTs: Timestamp
  /** Raw key. */
  readonly primary: Uint8Array
  readonly lockTtlMs: number
  readonly txnSize: number
  readonly minCommitTs: Timestamp
  /** See `Lock.closedTs`. Default: 0. */
  readonly closedTs?: Timestamp
  readonly mode: PrewriteMode
  readonly assertionLevel: AssertionLevel
  readonly commitKind: CommitKind
}

export type PrewriteMode =
  | { readonly type: 'optimistic'; readonly skipsConstraintCheck: boolean }
  | { readonly type: 'pessimistic'; readonly forUpdateTs: Timestamp; readonly isRetryRequest: boolean }

/** The concurrency manager methods that async and one-phase commit need. */
export interface TxnConcurrencyControl {
  updateMaxTs(timestamp: Timestamp): void
  /** Must make the lock visible to readers immediately. */
  setMemoryLock(key: Uint8Array, lock: Lock): void
}

/**
 * Prewrites one key. With async or one-phase commit it returns the smallest commit timestamp that this key allows,
 * apart from reads, and defers the lock in `txn`. It returns 0 when the key has to be committed in a second phase.
 *
 * @param secondaries raw keys to be stored in the lock; `undefined` if this key does not use async commit
 * @throws KeyIsLockedError, MvccWriteConflictError, AlreadyExistError, PessimisticLockNotFoundError, LockTypeNotMatchError,
 * AssertionFailedError, InvalidTxnRequestError
 */
export function* prewriteKey(
  reader: MvccReader,
  txn: MvccTxn,
  properties: PrewriteProperties,
  concurrencyControl: TxnConcurrencyControl,
  mutation: KeyMutation,
  secondaries: readonly Uint8Array[] | undefined,
): Steps<Timestamp> {
  const { startTs, mode } = properties
  const mustNotExist = mutation.kind === 'insert' || mutation.kind === 'check-not-exists'
  if (mutation.kind === 'check-not-exists' && mode.type === 'pessimistic') {
    throw new InvalidTxnRequestError('cannot handle checkNotExists in pessimistic prewrite')
  }
  // The existence check counts as a read at `startTs`, so later async or one-phase commits must get a higher commit
  // timestamp.
  if (mustNotExist) concurrencyControl.updateMaxTs(startTs)

  const existingLock = yield* wait(reader.loadLock(mutation.key))
  let newest: VersionedWrite | undefined | 'not-loaded' = 'not-loaded'
  if (existingLock !== undefined) {
    checkExistingLock(existingLock, properties, mutation)
    if (existingLock.kind !== 'pessimistic') return minCommitTsForDuplicate(existingLock, properties)
    if (mutation.expectedForUpdateTs !== undefined && mutation.expectedForUpdateTs !== existingLock.forUpdateTs) {
      throw new PessimisticLockNotFoundError(startTs, decodeKey(mutation.key))
    }
  }
  let forUpdateTs = mode.type === 'pessimistic' ? maxTimestampOf(mode.forUpdateTs, existingLock?.forUpdateTs ?? 0n) : 0n
  // Only the conflict check of an optimistic transaction rules out all records after `startTs`. In the other modes, the
  // transaction must still commit only once, and above those records.
  if (mode.type === 'pessimistic' || mode.skipsConstraintCheck) {
    const latest = yield* wait(reader.seekWrite(mutation.key, maxTimestamp))
    const latestTs = latest?.commitTs ?? 0n
    if (existingLock === undefined && mutation.isPessimisticLock) {
      // The lock was lost: it was only in memory, or its write failed. The transaction may proceed if the key has not
      // been written since it started. The lost lock's for_update_ts would be more precise, but is unknown.
      if (latestTs >= startTs) throw new PessimisticLockNotFoundError(startTs, decodeKey(mutation.key))
      newest = latest
    } else if (existingLock === undefined && latestTs >= startTs) {
      yield* checkNoCommitRecord(reader, properties, mutation.key)
    }
    if (latestTs > maxTimestampOf(startTs, forUpdateTs)) {
      forUpdateTs = latestTs
      txn.newerWriteTs = maxTimestampOf(txn.newerWriteTs, latestTs)
    }
  }
  if (!skipsConstraintCheck(mode, mutation))
    newest = yield* checkForNewerVersion(reader, properties, mutation, mustNotExist)
  yield* checkAssertion(reader, properties, mutation, mustNotExist, newest)
  if (mutation.kind === 'check-not-exists') return minCommitTsForCheckNotExists(properties, secondaries)
  const commitsLockRecord = mutation.kind === 'lock' && properties.commitKind === 'one-phase'
  const lastChangeTs = commitsLockRecord ? yield* reader.lastChangeSteps(mutation.key) : undefined
  return putLock(txn, properties, concurrencyControl, mutation, existingLock, forUpdateTs, secondaries, lastChangeTs)
}

function checkExistingLock(lock: Lock, { startTs, mode }: PrewriteProperties, mutation: KeyMutation): void {
  if (lock.startTs !== startTs) {
    if (mutation.isPessimisticLock) throw new PessimisticLockNotFoundError(startTs, decodeKey(mutation.key))
    const info = lockInfo(mutation.key, lock)
    // A pessimistic transaction must not wait in its prewrite. A TTL of 0 makes the client resolve the lock
    // immediately.
    throw new KeyIsLockedError(mode.type === 'pessimistic' ? { ...info, ttlMs: 0 } : info)
  }
  if (lock.kind === 'pessimistic' && mode.type !== 'pessimistic') {
    throw new LockTypeNotMatchError(startTs, decodeKey(mutation.key), true)
  }
}

/**
 * Returns the `minCommitTs` for a duplicate prewrite, which is that of the existing async-commit lock. For one-phase
 * commit it returns 0 to force a fallback to two-phase commit. Without the fallback, every other key would be committed
 * while this key kept its already persisted lock.
 */
function minCommitTsForDuplicate(lock: Lock, { commitKind }: PrewriteProperties): Timestamp {
  return lock.useAsyncCommit && commitKind !== 'one-phase' ? lock.minCommitTs : 0n
}

/**
 * Returns the minimum commit timestamp for a `check-not-exists` mutation. The commit does not change the key, so the
 * commit timestamp does not have to exceed the timestamps of earlier reads (`maxTs`).
 */
function minCommitTsForCheckNotExists(
  { startTs, minCommitTs, commitKind }: PrewriteProperties,
  secondaries: readonly Uint8Array[] | undefined,
): Timestamp {
  return needsMinCommitTs(commitKind, secondaries) ? maxTimestampOf(minCommitTs, startTs + 1n) : 0n
}

/** True when the prewrite has to calculate the smallest commit timestamp. */
function needsMinCommitTs(commitKind: CommitKind, secondaries: readonly Uint8Array[] | undefined): boolean {
  return commitKind === 'one-phase' || (commitKind === 'async' && secondaries !== undefined)
}

/**
 * Rejects a late prewrite of a key without a pessimistic lock if the transaction is already committed or rolled back on
 * that key. A new lock could commit the key a second time. Both records would then share one value, which GC removes with
 * the older one. `is_retry_request` cannot detect this, because the first attempt may arrive last (tikv#15658).
 */
function* checkNoCommitRecord(
  reader: MvccReader,
  { startTs, primary }: PrewriteProperties,
  key: Uint8Array,
): Steps<void> {
  const record = yield* reader.commitRecordSteps(key, startTs)
  if (record.type !== 'none')
    throw new MvccWriteConflictError(startTs, startTs, record.commitTs, decodeKey(key), primary)
}

function skipsConstraintCheck(mode: PrewriteMode, mutation: KeyMutation): boolean {
  if (mode.type === 'optimistic') return mode.skipsConstraintCheck
  if (mutation.checksConstraints) return false
  // A key without a pessimistic lock (such as a non-unique index key) is normally protected by the lock on another
  // key, so it needs no check. A retried request must be checked, because that other lock may have been lost in the
  // meantime.
  return mutation.isPessimisticLock || !mode.isRetryRequest
}

function* checkForNewerVersion(
  reader: MvccReader,
  { startTs, primary, mode }: PrewriteProperties,
  mutation: KeyMutation,
  mustNotExist: boolean,
): Steps<VersionedWrite | undefined> {
  let newest = yield* wait(reader.seekWrite(mutation.key, maxTimestamp))
  const checksForUpdateTs = mode.type === 'pessimistic' && !mutation.checksConstraints
  // In a pessimistic transaction, only commits after for_update_ts are conflicts (tikv#12613). Rollback records are
  // skipped because they change no data (tikv#13426).
  while (checksForUpdateTs && newest !== undefined && newest.commitTs > mode.forUpdateTs) {
    if (newest.write.kind !== 'rollback') throw new PessimisticLockNotFoundError(startTs, decodeKey(mutation.key))
    newest = yield* wait(reader.nextWrite(mutation.key))
  }
  if (newest === undefined) return undefined

  const { commitTs, write } = newest
  const isOwnRollback = commitTs === startTs && (write.kind === 'rollback' || write.hasOverlappedRollback)
  if ((commitTs > startTs && !checksForUpdateTs) || isOwnRollback) {
    throw new MvccWriteConflictError(startTs, write.startTs, commitTs, decodeKey(mutation.key), primary)
  }

  if (mustNotExist && (yield* reader.newestDataSteps(mutation.key, newest))?.write.kind === 'put') {
    throw new AlreadyExistError(decodeKey(mutation.key))
  }
  return newest
}

function* checkAssertion(
  reader: MvccReader,
  properties: PrewriteProperties,
  mutation: KeyMutation,
  mustNotExist: boolean,
  newest: VersionedWrite | undefined | 'not-loaded',
): Steps<void> {
  const { startTs, assertionLevel } = properties
  const { assertion, key } = mutation
  if (assertion === 'none' || assertionLevel === 'off') return
  if (newest === 'not-loaded' && assertionLevel === 'fast') return

  let dataWrite: VersionedWrite | undefined
  if (newest === 'not-loaded') dataWrite = yield* reader.dataWriteSteps(key, maxTimestamp)
  else if (newest !== undefined) dataWrite = yield* reader.newestDataSteps(key, newest)
  const exists = dataWrite !== undefined && dataWrite.write.kind === 'put'
  if (exists === (assertion === 'exist')) return

  // If a conflict or a rollback is the reason for the failed assertion, the client should get that error instead.
  if (newest === 'not-loaded') yield* checkForNewerVersion(reader, properties, mutation, mustNotExist)
  throw new AssertionFailedError(
    startTs,
    decodeKey(key),
    assertion,
    dataWrite?.write.startTs ?? 0n,
    dataWrite?.commitTs ?? 0n,
  )
}

function lockKindOf(kind: MutationKind): LockKind {
  return kind === 'delete' || kind === 'lock' ? kind : 'put'
}

function putLock(
  txn: MvccTxn,
  properties: PrewriteProperties,
  concurrencyControl: TxnConcurrencyControl,
  mutation: KeyMutation,
  pessimisticLock: Lock | undefined,
  forUpdateTs: Timestamp,
  secondaries: readonly Uint8Array[] | undefined,
  lastChangeTs: Timestamp | undefined,
): Timestamp {
  const { startTs, primary, commitKind, txnSize, closedTs = 0n } = properties
  const kind = lockKindOf(mutation.kind)
  const isShort = mutation.value.length <= maxShortValueBytes
  if (kind === 'put' && !isShort) txn.putValue(mutation.key, startTs, mutation.value)
  const baseLock = createLock({
    kind,
    primary,
    startTs,
    // Heartbeats and readers may have raised the pessimistic lock's TTL and `minCommitTs` without the client's
    // knowledge.
    ttlMs: Math.max(properties.lockTtlMs, pessimisticLock?.ttlMs ?? 0),
    minCommitTs: maxTimestampOf(properties.minCommitTs, pessimisticLock?.minCommitTs ?? 0n),
    shortValue: kind === 'put' && isShort ? mutation.value : undefined,
    forUpdateTs,
    txnSize,
    closedTs: closedTs > startTs ? closedTs : 0n,
  })

  if (!needsMinCommitTs(commitKind, secondaries)) {
    txn.putLock(mutation.key, baseLock)
    return 0n
  }
  const minCommitTs = maxTimestampOf(maxTimestampOf(startTs, forUpdateTs) + 1n, baseLock.minCommitTs)
  const lock: Lock = secondaries === undefined ? baseLock : { ...baseLock, useAsyncCommit: true, secondaries }
  concurrencyControl.setMemoryLock(mutation.key, lock.minCommitTs === minCommitTs ? lock : { ...lock, minCommitTs })
  txn.deferLock(mutation.key, lock, pessimisticLock !== undefined, lastChangeTs)
  return minCommitTs
}

export function maxTimestampOf(left: Timestamp, right: Timestamp): Timestamp {
  return left > right ? left : right
}
