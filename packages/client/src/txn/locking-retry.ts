import { compareBytes, type Timestamp } from '@stratakv/core'
import type { CallScope } from '../call-scope.ts'
import { defaultLockWaitTimeoutMs, type TransactionOptions } from './base-transaction.ts'
import { managedLockTtlMs } from './commit-plan.ts'
import { Committer } from './committer.ts'
import type { CommittingTxn } from './committing-txn.ts'
import { KeyExistsError, TransactionRolledBackError, WriteConflictError } from './errors.ts'
import { fetchTimestamp } from './fetch-timestamp.ts'
import { HeldLocks } from './held-locks.ts'
import { keyToString } from './key-to-string.ts'
import { mustNotExist } from './mem-buffer.ts'
import { Transaction } from './transaction.ts'
import type { TxnEnv } from './txn-env.ts'

/** A larger transaction locks only the keys on which it has conflicted. */
const maxLockedKeyCount = 16_384

/** What the failed attempts of one `txn()` call have shown. */
export class ConflictHistory {
  count = 0
  /** Grows when the locks expire, because a callback that blocks the event loop also blocks the heartbeats. */
  lockTtlMs: number | undefined
  readonly #hotKeys = new Map<string, Uint8Array>()
  #usedKeys: readonly Uint8Array[] = []

  constructor(lockTtlMs: number | undefined) {
    this.lockTtlMs = lockTtlMs
  }

  add(error: Error, usedKeys: readonly Uint8Array[]): void {
    if (error instanceof TransactionRolledBackError) this.lockTtlMs &&= Math.min(2 * this.lockTtlMs, managedLockTtlMs)
    if (!(error instanceof WriteConflictError)) return
    this.count++
    this.#hotKeys.set(keyToString(error.key), new Uint8Array(error.key))
    this.#usedKeys = usedKeys.length > maxLockedKeyCount ? [] : usedKeys
  }

  /** The keys to lock, in key order. A key that has conflicted is alone, because only such a request waits its turn. */
  batches(): Uint8Array[][] {
    const others = this.#usedKeys.filter((key) => !this.#hotKeys.has(keyToString(key)))
    const batches: Uint8Array[][] = [[]]
    for (const key of [...this.#hotKeys.values(), ...others].sort(compareBytes)) {
      if (this.#hotKeys.has(keyToString(key))) batches.push([key], [])
      else batches.at(-1)!.push(key)
    }
    return batches.filter((batch) => batch.length > 0)
  }
}

/**
 * The retry of an optimistic transaction that keeps conflicting. It takes pessimistic locks on the keys of the previous
 * attempt, and only then its snapshot, so those keys cannot conflict again. Other keys are checked against that snapshot.
 */
export class LockingRetry extends Transaction {
  readonly #locks: HeldLocks
  readonly #waitMs: number

  constructor(env: TxnEnv, txn: CommittingTxn, options: TransactionOptions) {
    super(env, txn, options)
    this.#locks = new HeldLocks(env, txn, this.buffer)
    this.#waitMs = options.lockWaitTimeoutMs ?? defaultLockWaitTimeoutMs
  }

  /** Call it once, before any other method. If it fails, the transaction is rolled back. */
  async lockFirst(history: ConflictHistory, signal: AbortSignal | undefined): Promise<void> {
    this.txn.onLockWait?.()
    try {
      await this.env.call(lockKind, signal, async (scope) => {
        for (const keys of history.batches()) await this.#locks.lockUnread(scope, keys, this.#waitMs)
        const readTs = await fetchTimestamp(this.env, scope)
        this.readAt(readTs)
        this.#locks.checkWritesFrom(readTs)
      })
    } catch (error) {
      await this.abort()
      throw error
    }
  }

  /** Even without writes, there are locks to release. */
  protected override get hasNothingToCommit(): boolean {
    return false
  }

  protected override async commitBuffer(scope: CallScope): Promise<Timestamp | undefined> {
    if (this.buffer.entryCount === 0) {
      await this.#locks.release()
      return undefined
    }
    try {
      await this.#checkInserts(scope)
      await this.#locks.lockWrittenKeys(scope, this.#waitMs)
      this.buffer.lock(this.#locks.keys)
    } catch (error) {
      await this.#locks.release()
      throw error
    }
    const { txn, mutations } = this.#locks.transferToCommit()!
    return new Committer(this.env, txn, mutations, this.options).commit(scope)
  }

  protected override releaseLocks(): Promise<void> {
    return this.#locks.release()
  }

  /** Locking a key usually checks that it does not exist, but some were locked before they were inserted. */
  async #checkInserts({ signal }: CallScope): Promise<void> {
    const keys = this.buffer.mutations().flatMap((mutation) => (mustNotExist(mutation) ? [mutation.key] : []))
    if (keys.length === 0) return
    const values = await this.snapshot.batchGet(keys, { signal })
    const existing = keys.find((_, index) => values[index] !== undefined)
    if (existing !== undefined) throw new KeyExistsError(existing)
  }
}

const lockKind = { name: 'txn_lock', isWrite: false }
