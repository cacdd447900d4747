import type { Timestamp } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type Bytes, bytesInputCheck } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import { BaseTransaction, defaultLockWaitTimeoutMs, type TransactionOptions } from './base-transaction.ts'
import { Committer } from './committer.ts'
import type { CommittingTxn } from './committing-txn.ts'
import { TransactionFinishedError } from './errors.ts'
import { HeldLocks } from './held-locks.ts'
import { isRetryableTxnError } from './key-error.ts'
import type { TxnCallOptions, TxnEnv } from './txn-env.ts'

/** Options for acquiring pessimistic locks, such as how long to wait. */
export interface LockOptions extends TxnCallOptions {
  /**
   * How long to wait for other transactions' locks, in milliseconds; 0 means no wait. Default: the transaction's
   * `lockWaitTimeoutMs`.
   */
  readonly lockWaitTimeoutMs?: number | undefined
}

const validLockOptions = is.options<LockOptions>({ signal: is.abortSignal, lockWaitTimeoutMs: is.number(0) })

/**
 * A pessimistic transaction, which locks keys before it changes them and waits while another transaction holds them.
 * `getForUpdate` and `lock` return the latest values, which later reads also see. No other transaction can change these
 * keys until this one finishes.
 *
 * Keys written without a lock are locked at commit. As in an optimistic transaction, the commit then fails with
 * WriteConflictError if another transaction has committed a write to one of them since this one started.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { PessimisticTransaction } from '@stratakv/client'
 * import { StorageNode } from '@stratakv/server'
 *
 * // An embedded node has the same methods as a client.
 * await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
 *
 * async function increment(txn: PessimisticTransaction) {
 *   const count = Number(new TextDecoder().decode(await txn.getForUpdate('count'))) + 1
 *   txn.put('count', String(count))
 *   return count
 * }
 * const calls = [1, 2, 3].map(() => node.txn(increment, { mode: 'pessimistic' }))
 * assert.deepEqual((await Promise.all(calls)).sort(), [1, 2, 3])
 * ```
 */
export class PessimisticTransaction extends BaseTransaction {
  readonly #locks: HeldLocks
  readonly #lockWaitTimeoutMs: number
  /** Aborted by a rollback, to end calls that wait for a lock. */
  readonly #rollbackAbort = new AbortController()

  /** Use `TikvClient.begin` to create one. */
  constructor(env: TxnEnv, txn: CommittingTxn, options: TransactionOptions) {
    super(env, txn, options)
    this.#locks = new HeldLocks(env, txn, this.buffer)
    this.#lockWaitTimeoutMs = options.lockWaitTimeoutMs ?? defaultLockWaitTimeoutMs
  }

  /** Locks one key and returns its latest value, or `undefined` if it does not exist. See `lock`. */
  async getForUpdate(key: Bytes, options?: LockOptions): Promise<Uint8Array | undefined> {
    checkArgument('key', key, bytesInputCheck)
    const [value] = await this.lock([key], options)
    return value
  }

  /**
   * Locks keys, whether or not they exist. Returns their latest values in the order of `keys`, with `undefined` for
   * missing keys. Use these values rather than values read earlier, which may be stale. Calls are serialized.
   *
   * @throws KeyLockedError if the wait times out, KeyExistsError if the transaction has inserted a key that exists,
   * BackoffExhaustedError, CallAbortedError, KeyRejectedError, TransactionTooLargeError. The transaction stays active
   * after these.
   * @throws DeadlockError, TransactionRolledBackError, or WriteConflictError for a key that was written before it was
   * locked. The transaction is rolled back after these.
   */
  async lock(keys: readonly Bytes[], options?: LockOptions): Promise<(Uint8Array | undefined)[]> {
    this.checkActive()
    const keyBytes = this.env.bytes.writeSlab.copyKeys(keys)
    checkArgument('options', options, validLockOptions)
    const { lockWaitTimeoutMs = this.#lockWaitTimeoutMs, signal } = options ?? {}
    const rollbackSignal = this.#rollbackAbort.signal
    const combinedSignal = signal === undefined ? rollbackSignal : AbortSignal.any([signal, rollbackSignal])
    try {
      await this.env.call(lockKind, combinedSignal, (scope) => this.#locks.lock(scope, keyBytes, lockWaitTimeoutMs))
    } catch (error) {
      // The transaction can no longer commit, and others may be waiting for its locks.
      if (this.state === 'active' && isRetryableTxnError(error, this.startTs)) await this.abort()
      throw error
    }
    return keyBytes.map((key) => {
      const value = this.buffer.read(key)
      return value instanceof Uint8Array ? new Uint8Array(value) : undefined
    })
  }

  protected override get hasNothingToCommit(): boolean {
    return super.hasNothingToCommit && this.#locks.isIdle
  }

  protected async commitBuffer(scope: CallScope): Promise<Timestamp | undefined> {
    try {
      await this.#locks.lockWrittenKeys(scope, this.#lockWaitTimeoutMs)
    } catch (error) {
      await this.#locks.release()
      throw error
    }
    const { txn, mutations } = this.#locks.transferToCommit() ?? { txn: this.txn, mutations: this.buffer.mutations() }
    // Nothing to commit: an in-flight lock call failed, and nothing was written.
    if (mutations.length === 0) return undefined
    return new Committer(this.env, txn, mutations, this.options).commit(scope)
  }

  protected releaseLocks(): Promise<void> {
    this.#rollbackAbort.abort(new TransactionFinishedError(this.startTs, 'rolled-back'))
    return this.#locks.release()
  }
}

const lockKind = { name: 'txn_lock', isWrite: false }
