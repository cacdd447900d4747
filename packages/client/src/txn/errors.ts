import { type Timestamp, toHex } from '@stratakv/core'
import { ClientError } from '../errors.ts'

/**
 * Another transaction has written, or is writing, a key that this one writes too. This transaction has no effect. Run it
 * again with a new start timestamp, as `txn()` does.
 */
export class WriteConflictError extends ClientError {
  readonly code = 'CLIENT_WRITE_CONFLICT'
  readonly startTs: Timestamp
  readonly key: Uint8Array
  readonly conflictStartTs: Timestamp
  /** 0: the other transaction has not committed. */
  readonly conflictCommitTs: Timestamp
  constructor(startTs: Timestamp, key: Uint8Array, conflictStartTs: Timestamp, conflictCommitTs: Timestamp) {
    const other = conflictCommitTs === 0n ? 'runs' : `committed at ${conflictCommitTs}`
    super(`transaction ${startTs}: key ${toHex(key)} is written by transaction ${conflictStartTs}, which ${other}`)
    this.startTs = startTs
    this.key = key
    this.conflictStartTs = conflictStartTs
    this.conflictCommitTs = conflictCommitTs
  }
}

/** One transaction waits for another, because that one has locked the key. */
export interface LockWaitEdge {
  readonly startTs: Timestamp
  readonly waitsForTs: Timestamp
  readonly key: Uint8Array
}

/**
 * Pessimistic transactions waited for each other's locks in a circle. This one was rolled back, so that the others can go on. Run it again,
 * as `txn()` does.
 */
export class DeadlockError extends ClientError {
  readonly code = 'CLIENT_DEADLOCK'
  readonly startTs: Timestamp
  /** The key that this transaction waited for. */
  readonly key: Uint8Array
  /** The circle: each transaction waits for that of the next entry, and the last one for that of the first. Empty if the store is silent. */
  readonly circle: readonly LockWaitEdge[]
  constructor(startTs: Timestamp, key: Uint8Array, lockStartTs: Timestamp, circle: readonly LockWaitEdge[]) {
    super(
      `transaction ${startTs} was rolled back: key ${toHex(key)} is locked by transaction ${lockStartTs}, which waits for this one`,
    )
    this.startTs = startTs
    this.key = key
    this.circle = circle
  }
}

/** The transaction's locks expired, and another client rolled it back. It has no effect. Run it again, as `txn()` does. */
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

/** A key that `insert` was to create exists already. The transaction has no effect. */
export class KeyExistsError extends ClientError {
  readonly code = 'CLIENT_KEY_EXISTS'
  readonly key: Uint8Array
  constructor(key: Uint8Array) {
    super(`key ${toHex(key)} exists`)
    this.key = key
  }
}

/**
 * The transaction may or may not be committed: the request that decides was sent, and no answer came (`cause`). Read
 * the keys that it wrote before you repeat the work.
 */
export class UndeterminedCommitError extends ClientError {
  readonly code = 'CLIENT_UNDETERMINED_COMMIT'
  override readonly isUndetermined = true
  readonly startTs: Timestamp
  constructor(startTs: Timestamp, cause: unknown) {
    const detail = cause instanceof Error ? ` (${cause.message})` : ''
    super(
      `transaction ${startTs} may or may not be committed, now or later: no answer came to the request that decides${detail}. ` +
        'Read what it wrote before you do the same work again',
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
    super(`key ${toHex(key)} and its value take ${entryBytes} bytes; maxEntryBytes is ${maxEntryBytes}`)
    this.key = key
    this.entryBytes = entryBytes
    this.maxEntryBytes = maxEntryBytes
  }
}

/** The write would exceed a limit of the transaction. It was not added; the transaction is unchanged. */
export class TransactionTooLargeError extends ClientError {
  readonly code = 'CLIENT_TRANSACTION_TOO_LARGE'
  readonly limit: 'maxEntryCount' | 'maxTransactionBytes'
  readonly wanted: number
  readonly max: number
  constructor(limit: 'maxEntryCount' | 'maxTransactionBytes', wanted: number, max: number) {
    super(`the transaction is too large: with this write it would reach ${wanted}, and ${limit} is ${max}`)
    this.limit = limit
    this.wanted = wanted
    this.max = max
  }
}

/** The transaction was committed or rolled back, or its commit is running. It takes no more calls. */
export class TransactionFinishedError extends ClientError {
  readonly code = 'CLIENT_TRANSACTION_FINISHED'
  readonly startTs: Timestamp
  readonly state: 'committing' | 'committed' | 'undetermined' | 'rolled-back'
  constructor(startTs: Timestamp, state: TransactionFinishedError['state']) {
    super(`transaction ${startTs} takes no more calls: it is ${state}`)
    this.startTs = startTs
    this.state = state
  }
}

/** Versions that a read at this timestamp needs may have been dropped. Read at a newer timestamp. */
export class SnapshotTooOldError extends ClientError {
  readonly code = 'CLIENT_SNAPSHOT_TOO_OLD'
  readonly readTs: Timestamp
  readonly safePoint: Timestamp
  constructor(readTs: Timestamp, safePoint: Timestamp) {
    super(`timestamp ${readTs} is older than the safe point ${safePoint}: what it would read may be gone`)
    this.readTs = readTs
    this.safePoint = safePoint
  }
}

/** A store refused a key or a transaction, and would refuse it again: the key is too large, the API version is wrong, and so on. */
export class KeyRefusedError extends ClientError {
  readonly code = 'CLIENT_KEY_REFUSED'
  /** The store's error text, for people to read. */
  readonly detail: string
  constructor(detail: string) {
    super(`the store refused: ${detail}`)
    this.detail = detail
  }
}

/**
 * Another transaction has locked the key, and the wait for it is over. A pessimistic transaction goes on without the keys that it wanted to
 * lock. For other calls this is the cause when they have used up their budget.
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

/** A store's answer contradicts the protocol. The answer was not used. */
export class ProtocolViolationError extends ClientError {
  readonly code = 'CLIENT_PROTOCOL_VIOLATION'
}

/** The placement driver gave no timestamp or safe point, so a retry had to wait. `cause` is the placement driver's own error. */
export class TimestampUnavailableError extends ClientError {
  readonly code = 'CLIENT_TIMESTAMP_UNAVAILABLE'
  constructor(what: 'timestamp' | 'safe point', cause: unknown) {
    super(`the placement driver gave no ${what}: ${cause instanceof Error ? cause.message : String(cause)}`, {
      cause,
    })
  }
}
