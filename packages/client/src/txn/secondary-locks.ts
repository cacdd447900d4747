import type { Timestamp } from '@stratakv/core'
import type { CheckSecondaryLocksResponse, LockInfo } from '@stratakv/proto/kvrpcpb'
import { ProtocolViolationError } from './errors.ts'
import type { FinalTxnStatus } from './txn-status.ts'

/** `not-async` means that one of the locks is a regular 2PC lock, so the primary alone determines the status. */
export type AsyncCommitStatus = FinalTxnStatus | { readonly type: 'not-async' }

/**
 * Determines the status of an async commit transaction from its secondary keys. Responses may arrive in any order.
 * - If every key is locked, the transaction is committed at the maximum min_commit_ts of the locks.
 * - If a key is committed, the transaction is committed at that key's commit timestamp.
 * - If a key is neither locked nor committed, the transaction is rolled back. CheckSecondaryLocks itself prevents the
 *   key from being locked later.
 */
export class SecondaryLocks {
  readonly #startTs: Timestamp
  #commitTs: Timestamp
  #status: AsyncCommitStatus | undefined

  constructor(primaryLock: LockInfo) {
    this.#startTs = primaryLock.lockVersion
    this.#commitTs = primaryLock.minCommitTs
  }

  /**
   * Adds the response to a request for `requestedCount` keys.
   * @throws ProtocolViolationError if it contradicts an earlier response
   */
  add(requestedCount: number, { locks, commitTs }: CheckSecondaryLocksResponse): void {
    if (locks.length >= requestedCount) {
      for (const lock of locks) this.#addLock(lock)
      return
    }
    const status: FinalTxnStatus = commitTs === 0n ? { type: 'rolled-back' } : { type: 'committed', commitTs }
    if (status.type === 'committed' && status.commitTs < this.#commitTs) {
      throw new ProtocolViolationError(
        `transaction ${this.#startTs} has a key committed at ${status.commitTs}, below min_commit_ts ${this.#commitTs}`,
      )
    }
    const previousStatus = this.#status
    if (previousStatus !== undefined && previousStatus.type !== 'not-async' && !isSameStatus(previousStatus, status)) {
      throw new ProtocolViolationError(`transaction ${this.#startTs}: its keys have conflicting commit statuses`)
    }
    // A committed or rolled-back key takes precedence over a regular 2PC lock (`not-async`), because the primary would
    // report the same final status.
    this.#status = status
  }

  outcome(): AsyncCommitStatus {
    return this.#status ?? { type: 'committed', commitTs: this.#commitTs }
  }

  #addLock(lock: LockInfo): void {
    if (lock.lockVersion !== this.#startTs) {
      throw new ProtocolViolationError(
        `requested the locks of transaction ${this.#startTs}, but got a lock of transaction ${lock.lockVersion}`,
      )
    }
    if (!lock.useAsyncCommit) this.#status ??= { type: 'not-async' }
    else if (lock.minCommitTs > this.#commitTs) this.#commitTs = lock.minCommitTs
  }
}

function isSameStatus(left: FinalTxnStatus, right: FinalTxnStatus): boolean {
  if (left.type === 'committed' && right.type === 'committed') return left.commitTs === right.commitTs
  return left.type === right.type
}
