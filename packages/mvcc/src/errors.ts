import { StrataError, type Timestamp, type WaitForEdge } from '@stratakv/core'
import type { LockInfo } from './lock-info.ts'

/**
 * Formats bytes as `[1, 2, 3]`, like TiKV's error messages. TiDB relies on the brackets to extract the key from a
 * `TxnLockNotFound` message.
 */
function formatBytes(bytes: Uint8Array): string {
  return `[${bytes.join(', ')}]`
}

/**
 * Base class of errors that a transaction's client has to act on. Keys in the fields are raw. In the comments on the
 * subclasses, "Protocol:" names the field of kvrpcpb.KeyError that carries the error.
 *
 * The message has the form `variant { fields }`, as in TiKV's `src/storage/errors.rs`: clients search the `abort` and
 * `retryable` strings of KeyError for the variant's name.
 */
export abstract class MvccError extends StrataError {
  /** TiKV's name of the error. */
  abstract readonly variant: string
}

/** The key is locked by another transaction. Protocol: `locked`. */
export class KeyIsLockedError extends MvccError {
  readonly code = 'MVCC_KEY_IS_LOCKED'
  readonly variant = 'KeyIsLocked'
  readonly lockInfo: LockInfo

  constructor(lockInfo: LockInfo) {
    super(
      `KeyIsLocked { key: ${formatBytes(lockInfo.key)}, lock_version: ${lockInfo.startTs}, ttl: ${lockInfo.ttlMs} }`,
    )
    this.lockInfo = lockInfo
  }
}

/** A status check was sent to a key whose lock names another key as the primary. Protocol: `primary_mismatch`. */
export class PrimaryMismatchError extends MvccError {
  readonly code = 'MVCC_PRIMARY_MISMATCH'
  readonly variant = 'PrimaryMismatch'
  readonly lockInfo: LockInfo

  constructor(lockInfo: LockInfo) {
    super(
      `PrimaryMismatch { key: ${formatBytes(lockInfo.key)}, lock_version: ${lockInfo.startTs}, primary_lock: ${formatBytes(lockInfo.primary)} }`,
    )
    this.lockInfo = lockInfo
  }
}

/** The key has a newer version, or this same transaction was already rolled back on it. Protocol: `conflict` and `retryable`. */
export class MvccWriteConflictError extends MvccError {
  readonly code = 'MVCC_WRITE_CONFLICT'
  readonly variant = 'WriteConflict'
  readonly startTs: Timestamp
  readonly conflictStartTs: Timestamp
  /** 0 when the conflict is with a lock, which happens only under isolation level `rc-check-ts`. */
  readonly conflictCommitTs: Timestamp
  readonly key: Uint8Array
  readonly primary: Uint8Array

  constructor(
    startTs: Timestamp,
    conflictStartTs: Timestamp,
    conflictCommitTs: Timestamp,
    key: Uint8Array,
    primary: Uint8Array,
  ) {
    super(
      `WriteConflict { start_ts: TimeStamp(${startTs}), conflict_start_ts: TimeStamp(${conflictStartTs}), conflict_commit_ts: TimeStamp(${conflictCommitTs}), key: ${formatBytes(key)}, primary: ${formatBytes(primary)} }`,
    )
    this.startTs = startTs
    this.conflictStartTs = conflictStartTs
    this.conflictCommitTs = conflictCommitTs
    this.key = key
    this.primary = primary
  }
}

/** The key has a value, but the request inserts it or requires that it does not exist. Protocol: `already_exist`. */
export class AlreadyExistError extends MvccError {
  readonly code = 'MVCC_ALREADY_EXIST'
  readonly variant = 'AlreadyExist'
  readonly key: Uint8Array

  constructor(key: Uint8Array) {
    super(`AlreadyExist { key: ${formatBytes(key)} }`)
    this.key = key
  }
}

/**
 * The key to commit has neither the transaction's lock nor its commit record: it was rolled back, or never
 * prewritten. Protocol: `retryable`.
 */
export class TxnLockNotFoundError extends MvccError {
  readonly code = 'MVCC_TXN_LOCK_NOT_FOUND'
  readonly variant = 'TxnLockNotFound'
  readonly startTs: Timestamp
  readonly commitTs: Timestamp
  readonly key: Uint8Array

  constructor(startTs: Timestamp, commitTs: Timestamp, key: Uint8Array) {
    super(
      `TxnLockNotFound { start_ts: TimeStamp(${startTs}), commit_ts: TimeStamp(${commitTs}), key: ${formatBytes(key)} }`,
    )
    this.startTs = startTs
    this.commitTs = commitTs
    this.key = key
  }
}

/**
 * The transaction has no lock on the primary key. A status check throws this only if there is no write record of the
 * transaction either. Protocol: `txn_not_found`.
 */
export class TxnNotFoundError extends MvccError {
  readonly code = 'MVCC_TXN_NOT_FOUND'
  readonly variant = 'TxnNotFound'
  readonly startTs: Timestamp
  readonly key: Uint8Array

  constructor(startTs: Timestamp, key: Uint8Array) {
    super(`TxnNotFound { start_ts: TimeStamp(${startTs}), key: ${formatBytes(key)} }`)
    this.startTs = startTs
    this.key = key
  }
}

/** The commit timestamp is below the lock's `minCommitTs`, which a reader has pushed. Protocol: `commit_ts_expired`. */
export class CommitTsExpiredError extends MvccError {
  readonly code = 'MVCC_COMMIT_TS_EXPIRED'
  readonly variant = 'CommitTsExpired'
  readonly startTs: Timestamp
  readonly commitTs: Timestamp
  readonly key: Uint8Array
  readonly minCommitTs: Timestamp

  constructor(startTs: Timestamp, commitTs: Timestamp, key: Uint8Array, minCommitTs: Timestamp) {
    super(
      `CommitTsExpired { start_ts: TimeStamp(${startTs}), commit_ts: TimeStamp(${commitTs}), key: ${formatBytes(key)}, min_commit_ts: TimeStamp(${minCommitTs}) }`,
    )
    this.startTs = startTs
    this.commitTs = commitTs
    this.key = key
    this.minCommitTs = minCommitTs
  }
}

/** Whether the client expects the key to exist before the mutation; `none`: no assertion. */
export type MutationAssertion = 'none' | 'exist' | 'not-exist'

/** The client's assertion about the key's existence does not hold. Protocol: `assertion_failed`. */
export class AssertionFailedError extends MvccError {
  readonly code = 'MVCC_ASSERTION_FAILED'
  readonly variant = 'AssertionFailed'
  readonly startTs: Timestamp
  readonly key: Uint8Array
  readonly assertion: MutationAssertion
  /** Start timestamp of the newest put or delete of the key; 0 when there is none. */
  readonly existingStartTs: Timestamp
  readonly existingCommitTs: Timestamp

  constructor(
    startTs: Timestamp,
    key: Uint8Array,
    assertion: MutationAssertion,
    existingStartTs: Timestamp,
    existingCommitTs: Timestamp,
  ) {
    super(
      `AssertionFailed { start_ts: TimeStamp(${startTs}), key: ${formatBytes(key)}, assertion: ${assertion === 'exist' ? 'Exist' : 'NotExist'}, existing_start_ts: TimeStamp(${existingStartTs}), existing_commit_ts: TimeStamp(${existingCommitTs}) }`,
    )
    this.startTs = startTs
    this.key = key
    this.assertion = assertion
    this.existingStartTs = existingStartTs
    this.existingCommitTs = existingCommitTs
  }
}

/** The transaction has lost its pessimistic lock on the key, and the key was locked or written since. Protocol: `abort`. */
export class PessimisticLockNotFoundError extends MvccError {
  readonly code = 'MVCC_PESSIMISTIC_LOCK_NOT_FOUND'
  readonly variant = 'PessimisticLockNotFound'
  readonly startTs: Timestamp
  readonly key: Uint8Array

  constructor(startTs: Timestamp, key: Uint8Array) {
    super(`PessimisticLockNotFound { start_ts: TimeStamp(${startTs}), key: ${formatBytes(key)} }`)
    this.startTs = startTs
    this.key = key
  }
}

/** A pessimistic lock was requested for a transaction that is already rolled back on the key. Protocol: `abort`. */
export class PessimisticLockRolledBackError extends MvccError {
  readonly code = 'MVCC_PESSIMISTIC_LOCK_ROLLED_BACK'
  readonly variant = 'PessimisticLockRolledBack'
  readonly startTs: Timestamp
  readonly key: Uint8Array

  constructor(startTs: Timestamp, key: Uint8Array) {
    super(`PessimisticLockRolledBack { start_ts: TimeStamp(${startTs}), key: ${formatBytes(key)} }`)
    this.startTs = startTs
    this.key = key
  }
}

/** The transaction is part of a cycle of lock waits and must abort. Protocol: `deadlock`. */
export class MvccDeadlockError extends MvccError {
  readonly code = 'MVCC_DEADLOCK'
  readonly variant = 'Deadlock'
  readonly startTs: Timestamp
  /** Start timestamp of the transaction that has the lock on `key`. */
  readonly lockTs: Timestamp
  /** The key that the transaction tried to lock. */
  readonly key: Uint8Array
  /** Hash of a key that this transaction has locked and that another transaction in the cycle is waiting for. */
  readonly deadlockKeyHash: bigint
  /**
   * The wait chain. The first edge is the wait of the transaction that holds the lock on `key`; the last edge is this
   * transaction waiting for that lock.
   */
  readonly chain: readonly WaitForEdge[]

  constructor(
    startTs: Timestamp,
    lockTs: Timestamp,
    key: Uint8Array,
    deadlockKeyHash: bigint,
    chain: readonly WaitForEdge[],
  ) {
    const edges = chain.map(
      ({ startTs, waitsForTs, key }) => `${startTs} waits for ${waitsForTs} on ${formatBytes(key)}`,
    )
    super(
      `Deadlock { start_ts: TimeStamp(${startTs}), lock_ts: TimeStamp(${lockTs}), lock_key: ${formatBytes(key)}, deadlock_key_hash: ${deadlockKeyHash}, wait_chain: [${edges.join(', ')}] }`,
    )
    this.startTs = startTs
    this.lockTs = lockTs
    this.key = key
    this.deadlockKeyHash = deadlockKeyHash
    this.chain = chain
  }
}

/** The transaction's own lock has a type that the request does not expect. Protocol: `abort`. */
export class LockTypeNotMatchError extends MvccError {
  readonly code = 'MVCC_LOCK_TYPE_NOT_MATCH'
  readonly variant = 'LockTypeNotMatch'
  readonly startTs: Timestamp
  readonly key: Uint8Array
  /** True if the existing lock is pessimistic. */
  readonly pessimistic: boolean

  constructor(startTs: Timestamp, key: Uint8Array, pessimistic: boolean) {
    super(`LockTypeNotMatch { start_ts: TimeStamp(${startTs}), key: ${formatBytes(key)}, pessimistic: ${pessimistic} }`)
    this.startTs = startTs
    this.key = key
    this.pessimistic = pessimistic
  }
}

/**
 * A rollback was requested for a transaction that is committed. Protocol: `abort`, or `commit_version` where the response has that field.
 */
export class CommittedError extends MvccError {
  readonly code = 'MVCC_COMMITTED'
  readonly variant = 'Committed'
  readonly startTs: Timestamp
  readonly commitTs: Timestamp
  readonly key: Uint8Array

  constructor(startTs: Timestamp, commitTs: Timestamp, key: Uint8Array) {
    super(`Committed { start_ts: TimeStamp(${startTs}), commit_ts: TimeStamp(${commitTs}), key: ${formatBytes(key)} }`)
    this.startTs = startTs
    this.commitTs = commitTs
    this.key = key
  }
}

/** A write record points to a value that is not in the default column family: data is lost. Protocol: `abort`. */
export class DefaultNotFoundError extends MvccError {
  readonly code = 'MVCC_DEFAULT_NOT_FOUND'
  readonly variant = 'DefaultNotFound'
  readonly key: Uint8Array
  readonly startTs: Timestamp

  constructor(key: Uint8Array, startTs: Timestamp) {
    super(`DefaultNotFound { key: ${formatBytes(key)}, start_ts: TimeStamp(${startTs}) }`)
    this.key = key
    this.startTs = startTs
  }
}

/** A commit timestamp that is not above the start timestamp. Protocol: `abort`. */
export class InvalidTxnTsoError extends MvccError {
  readonly code = 'MVCC_INVALID_TXN_TSO'
  readonly variant = 'InvalidTxnTso'
  readonly startTs: Timestamp
  readonly commitTs: Timestamp

  constructor(startTs: Timestamp, commitTs: Timestamp) {
    super(`InvalidTxnTso { start_ts: TimeStamp(${startTs}), commit_ts: TimeStamp(${commitTs}) }`)
    this.startTs = startTs
    this.commitTs = commitTs
  }
}

/** The encoded key is longer than `storage.max-key-size`. Protocol: `abort`. */
export class MvccKeyTooLargeError extends MvccError {
  readonly code = 'MVCC_KEY_TOO_LARGE'
  readonly variant = 'KeyTooLarge'
  readonly keyBytes: number
  readonly limitBytes: number

  constructor(keyBytes: number, limitBytes: number) {
    super(`KeyTooLarge { size: ${keyBytes}, limit: ${limitBytes} }`)
    this.keyBytes = keyBytes
    this.limitBytes = limitBytes
  }
}

/**
 * The request is invalid. TiKV responds to such a request with a free-form message, or does not respond at all.
 * Protocol: `abort`.
 */
export class InvalidTxnRequestError extends MvccError {
  readonly code = 'MVCC_INVALID_TXN_REQUEST'
  readonly variant = 'Other'

  constructor(detail: string) {
    super(`Other(${detail})`)
  }
}
