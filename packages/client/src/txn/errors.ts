import type { Timestamp } from '@stratakv/core'
import { errorMessage, isError, toHex } from '@stratakv/core/internal'
import { ClientError } from '../errors.ts'

/**
 * Another transaction has written, or is writing, a key that this one also writes. This transaction had no effect.
 * Retry it with a new start timestamp, as `txn()` does.
 */
export class WriteConflictError extends ClientError {
  readonly code = 'CLIENT_WRITE_CONFLICT'
  readonly startTs: Timestamp
  readonly key: Uint8Array
  readonly conflictStartTs: Timestamp
  /** 0 if the other transaction has not committed. */
  readonly conflictCommitTs: Timestamp
  constructor(startTs: Timestamp, key: Uint8Array, conflictStartTs: Timestamp, conflictCommitTs: Timestamp) {
    const other = conflictCommitTs === 0n ? 'is still running' : `committed at ${conflictCommitTs}`
    super(
      `write conflict in transaction ${startTs}: key ${toHex(key)} was written by transaction ${conflictStartTs}, which ${other}`,
    )
    this.startTs = startTs
    this.key = key
    this.conflictStartTs = conflictStartTs
    this.conflictCommitTs = conflictCommitTs
  }
}

/** An edge of the wait-for graph: one transaction waits for another's lock on `key`. */
export interface LockWaitEdge {
  readonly startTs: Timestamp
  readonly waitsForTs: Timestamp
  readonly key: Uint8Array
}

/**
 * Pessimistic transactions deadlocked on each other's locks. This one was rolled back so that the others can proceed.
 * Retry it, as `txn()` does.
 */
export class DeadlockError extends ClientError {
  readonly code = 'CLIENT_DEADLOCK'
  readonly startTs: Timestamp
  /** The key that this transaction waited for. */
  readonly key: Uint8Array
  /**
   * The wait-for cycle, in order: the transaction of each entry waits for that of the next entry, and the last
   * transaction waits for the first. Empty if the store does not report it.
   */
  readonly waitChain: readonly LockWaitEdge[]
  constructor(startTs: Timestamp, key: Uint8Array, lockStartTs: Timestamp, waitChain: readonly LockWaitEdge[]) {
    super(
      `deadlock: transaction ${startTs} was rolled back because key ${toHex(key)} is locked by transaction ${lockStartTs}, which is waiting for this transaction`,
    )
    this.startTs = startTs
    this.key = key
    this.waitChain = waitChain
  }
}

/**
 * The transaction's locks expired and another client rolled it back, so it had no effect. Retry it, as `txn()` does.
 */
export class TransactionRolledBackError extends ClientError {
  readonly code = 'CLIENT_TRANSACTION_ROLLED_BACK'
  readonly startTs: Timestamp
  /** The store's error text. */
  readonly detail: string
  constructor(startTs: Timestamp, detail: string) {
    super(`transaction ${startTs} was rolled back by another client: ${detail}`)
    this.startTs = startTs
    this.detail = detail
  }
}

/** A key passed to `insert` already exists. The transaction had no effect. */
export class KeyExistsError extends ClientError {
  readonly code = 'CLIENT_KEY_EXISTS'
  readonly key: Uint8Array
  constructor(key: Uint8Array) {
    super(`key ${toHex(key)} already exists`)
    this.key = key
  }
}

/**
 * The transaction may or may not have been committed: the commit request was sent, but no response arrived (see
 * `cause`). Read the keys that it wrote before retrying.
 */
export class UndeterminedCommitError extends ClientError {
  readonly code = 'CLIENT_UNDETERMINED_COMMIT'
  override readonly isUndetermined = true
  readonly startTs: Timestamp
  constructor(startTs: Timestamp, cause: unknown) {
    const detail = isError(cause) ? ` (${cause.message})` : ''
    super(
      `transaction ${startTs} may or may not be committed, now or later: the commit request got no response${detail}. ` +
        'Read the keys that it wrote before retrying',
      { cause },
    )
    this.startTs = startTs
  }
}

/** A key and its value are larger than `maxEntryBytes`. The write was not added; the transaction is unchanged. */
export class EntryTooLargeError extends ClientError {
  readonly code = 'CLIENT_ENTRY_TOO_LARGE'
  readonly key: Uint8Array
  readonly entryBytes: number
  readonly maxEntryBytes: number
  constructor(key: Uint8Array, entryBytes: number, maxEntryBytes: number) {
    super(
      `entry is too large: key ${toHex(key)} and its value have ${entryBytes} bytes, but maxEntryBytes is ${maxEntryBytes}`,
    )
    this.key = key
    this.entryBytes = entryBytes
    this.maxEntryBytes = maxEntryBytes
  }
}

/** The write would exceed a limit of the transaction. It was not added; the transaction is unchanged. */
export class TransactionTooLargeError extends ClientError {
  readonly code = 'CLIENT_TRANSACTION_TOO_LARGE'
  readonly limit: 'maxEntries' | 'maxTransactionBytes'
  readonly requested: number
  readonly max: number
  constructor(limit: 'maxEntries' | 'maxTransactionBytes', requested: number, max: number) {
    const size = `${requested} ${limit === 'maxEntries' ? 'entries' : 'bytes'}`
    super(`the transaction is too large: this write would bring it to ${size}, but ${limit} is ${max}`)
    this.limit = limit
    this.requested = requested
    this.max = max
  }
}

/** The transaction is committing, committed or rolled back, and accepts no more calls. */
export class TransactionFinishedError extends ClientError {
  readonly code = 'CLIENT_TRANSACTION_FINISHED'
  readonly startTs: Timestamp
  readonly state: 'committing' | 'committed' | 'undetermined' | 'rolled-back'
  constructor(startTs: Timestamp, state: TransactionFinishedError['state']) {
    super(`transaction ${startTs} is no longer active: its state is ${state}`)
    this.startTs = startTs
    this.state = state
  }
}

/**
 * The read timestamp is below the GC safe point, so the versions it needs may have been deleted. Read at a newer
 * timestamp.
 */
export class SnapshotTooOldError extends ClientError {
  readonly code = 'CLIENT_SNAPSHOT_TOO_OLD'
  readonly readTs: Timestamp
  readonly safePoint: Timestamp
  constructor(readTs: Timestamp, safePoint: Timestamp) {
    super(`timestamp ${readTs} is older than the safe point ${safePoint}: its data may have been garbage collected`)
    this.readTs = readTs
    this.safePoint = safePoint
  }
}

/** A store rejected a key or a transaction with a non-retryable error, e.g. because the key is too large. */
export class KeyRejectedError extends ClientError {
  readonly code = 'CLIENT_KEY_REJECTED'
  /** The store's human-readable error message. */
  readonly detail: string
  constructor(detail: string) {
    super(`the store rejected the request: ${detail}`)
    this.detail = detail
  }
}

/**
 * The wait for another transaction's lock timed out. After a failed pessimistic lock call, the transaction stays active
 * but gains no locks from that call. Other calls fail with BackoffExhaustedError, with this error as its `cause`.
 */
export class KeyLockedError extends ClientError {
  readonly code = 'CLIENT_KEY_LOCKED'
  readonly key: Uint8Array
  readonly lockStartTs: Timestamp
  constructor(key: Uint8Array, lockStartTs: Timestamp) {
    super(`key ${toHex(key)} is locked by transaction ${lockStartTs}`)
    this.key = key
    this.lockStartTs = lockStartTs
  }
}

/** A store's response violates the protocol and was discarded. */
export class ProtocolViolationError extends ClientError {
  readonly code = 'CLIENT_PROTOCOL_VIOLATION'
}

/** A timestamp or safe point could not be fetched from PD, so the client backed off. `cause` is PD's error. */
export class TimestampUnavailableError extends ClientError {
  readonly code = 'CLIENT_TIMESTAMP_UNAVAILABLE'
  constructor(what: 'timestamp' | 'safe point', cause: unknown) {
    super(`failed to get a ${what} from PD: ${errorMessage(cause)}`, {
      cause,
    })
  }
}
