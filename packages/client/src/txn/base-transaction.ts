import type { KeyRange, Timestamp } from '@stratakv/core'
import { InvalidArgumentError } from '@stratakv/core'
import { checkArgument } from '@stratakv/core/internal'
import { type Bytes, type KeyRangeInput, toByteRange } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import { PageIterator } from '../page-iterator.ts'
import type { KeyValue } from '../raw-options.ts'
import { bufferedScan } from './buffered-scan.ts'
import type { CommitOptions } from './committer.ts'
import type { CommittingTxn } from './committing-txn.ts'
import { TransactionFinishedError, UndeterminedCommitError } from './errors.ts'
import { defaultMemBufferLimits, MemBuffer, type MemBufferLimits } from './mem-buffer.ts'
import { Snapshot } from './snapshot.ts'
import { SnapshotReads } from './snapshot-reads.ts'
import { scanPages, type TxnScanOptions, validScanOptions } from './snapshot-scan.ts'
import { type TxnCallOptions, type TxnEnv, validCallOptions } from './txn-env.ts'

/** Matches TiDB's default for `innodb_lock_wait_timeout`. */
export const defaultLockWaitTimeoutMs = 50_000

/** The commit protocols, size limits and lock timeouts of a transaction. */
export interface TransactionOptions extends CommitOptions, Partial<MemBufferLimits> {
  /**
   * Pessimistic transactions only: how long one call may wait for other transactions' locks, in milliseconds. Default:
   * 50,000.
   */
  readonly lockWaitTimeoutMs?: number | undefined
  /**
   * Pessimistic transactions only: the initial TTL of their locks, in milliseconds, which is how long a crashed client
   * blocks others. Heartbeats extend it. Default: 20,000.
   */
  readonly lockTtlMs?: number | undefined
}

/**
 * The stage that a transaction has reached.
 *
 * Only an `active` transaction accepts calls. `committing` is followed by `committed`, `undetermined` or `rolled-back`,
 * which are final.
 */
export type TransactionState = 'active' | 'committing' | 'committed' | 'undetermined' | 'rolled-back'

/**
 * Base class of optimistic and pessimistic transactions. Reads see the snapshot at the start timestamp, plus the
 * transaction's own writes. Writes are buffered in the client until `commit`. With `await using`, the transaction is
 * rolled back at the end of its scope unless it was committed. Calls may run concurrently.
 *
 * Strings are encoded as UTF-8. Arguments are copied before the call returns, and the caller owns the results.
 *
 * **Errors.** Any call may fail with InvalidArgumentError, which leaves the transaction unchanged, or
 * TransactionFinishedError. Reads may also fail with the errors of {@link Snapshot}.
 */
export abstract class BaseTransaction implements AsyncDisposable {
  protected readonly env: TxnEnv
  protected readonly txn: CommittingTxn
  protected readonly options: TransactionOptions
  protected readonly buffer: MemBuffer
  /** The stored data, without the buffered writes. */
  protected snapshot: Snapshot
  #reads: SnapshotReads
  #state: TransactionState = 'active'

  constructor(env: TxnEnv, txn: CommittingTxn, options: TransactionOptions) {
    this.env = env
    this.txn = txn
    this.options = options
    this.buffer = new MemBuffer({ ...defaultMemBufferLimits, ...limitsOf(options) })
    this.#reads = new SnapshotReads(env, txn.startTs, {})
    this.snapshot = new Snapshot(env, this.#reads)
  }

  get startTs(): Timestamp {
    return this.txn.startTs
  }

  /** The timestamp of the snapshot that reads see. It equals `startTs`, except with `lockAfterConflicts`. */
  get readTs(): Timestamp {
    return this.#reads.timestamp
  }

  /** The keys that the transaction has written or locked. @internal */
  usedKeys(): Uint8Array[] {
    return this.buffer.mutations().map(({ key }) => key)
  }

  get state(): TransactionState {
    return this.#state
  }

  /** Returns the value of `key`, or `undefined` if it does not exist. */
  async get(key: Bytes, options?: TxnCallOptions): Promise<Uint8Array | undefined> {
    this.checkActive()
    const buffered = this.buffer.read(this.env.bytes.callSlab.copyArgument('key', key))
    checkArgument('options', options, validCallOptions)
    if (buffered === undefined) return await this.snapshot.get(key, options)
    return buffered === 'deleted' ? undefined : new Uint8Array(buffered)
  }

  /** Returns the values in the order of `keys`, with `undefined` for missing keys. */
  async batchGet(keys: readonly Bytes[], options?: TxnCallOptions): Promise<(Uint8Array | undefined)[]> {
    this.checkActive()
    const buffered = this.env.bytes.callSlab.copyKeys(keys).map((key) => this.buffer.read(key))
    checkArgument('options', options, validCallOptions)
    const missing = keys.filter((_, index) => buffered[index] === undefined)
    const stored = missing.length === 0 ? [] : await this.snapshot.batchGet(missing, options)
    let next = 0
    return buffered.map((bufferedValue) => {
      if (bufferedValue === undefined) return stored[next++]
      return bufferedValue === 'deleted' ? undefined : new Uint8Array(bufferedValue)
    })
  }

  /**
   * Iterates over the pairs in `range` in ascending key order, including the writes that the transaction has made by
   * the time iteration starts. Pages are fetched lazily, and stopping the iteration ends the scan.
   */
  scan(range: KeyRangeInput = {}, options?: TxnScanOptions): AsyncGenerator<KeyValue, void, undefined> {
    const keyRange = toByteRange(this.env.bytes.callSlab, range)
    checkArgument('options', options, validScanOptions)
    return new PageIterator(this.#scanPages(keyRange, { reverse: false, ...options }), this.env.bytes.toOwnedPair)
  }

  /** Like `scan`, but iterates over `[start, end)` in descending key order. */
  reverseScan(range: KeyRangeInput = {}, options?: TxnScanOptions): AsyncGenerator<KeyValue, void, undefined> {
    const keyRange = toByteRange(this.env.bytes.callSlab, range)
    checkArgument('options', options, validScanOptions)
    return new PageIterator(this.#scanPages(keyRange, { reverse: true, ...options }), this.env.bytes.toOwnedPair)
  }

  /**
   * Sets `key` to `value`.
   *
   * @throws EntryTooLargeError, TransactionTooLargeError. Both leave the transaction unchanged.
   */
  put(key: Bytes, value: Bytes): void
  put(key: Bytes, value: Bytes, options?: { readonly ttlSeconds?: unknown }): void {
    // The raw client's `put` has this option. To ignore it here would keep the key forever.
    if (options?.ttlSeconds !== undefined)
      throw new InvalidArgumentError('options.ttlSeconds', 'is not supported: transactional keys have no TTL')
    this.checkActive()
    const { writeSlab } = this.env.bytes
    this.buffer.put(writeSlab.copyArgument('key', key), writeSlab.copyArgument('value', value))
  }

  /**
   * Writes a key that must not exist. If it exists, the commit fails with KeyExistsError.
   *
   * @throws KeyExistsError when this transaction itself has written the key, and the errors of `put`
   */
  insert(key: Bytes, value: Bytes): void {
    this.checkActive()
    const { writeSlab } = this.env.bytes
    this.buffer.insert(writeSlab.copyArgument('key', key), writeSlab.copyArgument('value', value))
  }

  /** Deletes `key`. A missing key is not an error. @throws the errors of `put` */
  delete(key: Bytes): void
  delete(key: Bytes, second?: unknown): void {
    if (typeof second === 'string' || second instanceof Uint8Array)
      throw new InvalidArgumentError('key', 'must be the only key: call delete for each')
    this.checkActive()
    this.buffer.delete(this.env.bytes.writeSlab.copyArgument('key', key))
  }

  /**
   * Commits all writes atomically. Resolves to the commit timestamp, or `undefined` if there was nothing to write.
   *
   * @throws WriteConflictError, TransactionRolledBackError, KeyExistsError, KeyRejectedError, BackoffExhaustedError,
   * CallAbortedError if the transaction had no effect
   * @throws UndeterminedCommitError if it may or may not have been committed
   * @throws TransactionFinishedError
   */
  async commit(options?: TxnCallOptions): Promise<Timestamp | undefined> {
    checkArgument('options', options, validCallOptions)
    this.checkActive()
    if (this.hasNothingToCommit) {
      this.#state = 'committed'
      return undefined
    }
    this.#state = 'committing'
    try {
      const commitTs = await this.env.call(commitKind, options?.signal, (scope) => this.commitBuffer(scope))
      this.#state = 'committed'
      return commitTs
    } catch (error) {
      this.#state = error instanceof UndeterminedCommitError ? 'undetermined' : 'rolled-back'
      throw error
    }
  }

  /**
   * Discards the buffered writes and releases the locks. Idempotent.
   * @throws TransactionFinishedError if `commit` has been called
   */
  async rollback(): Promise<void> {
    if (this.#state === 'rolled-back') return
    this.checkActive()
    await this.abort()
  }

  /** Rolls the transaction back unless `commit` or `rollback` was called. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#state === 'active') await this.abort()
  }

  /** True if the transaction has nothing to commit. */
  protected get hasNothingToCommit(): boolean {
    return this.buffer.entryCount === 0
  }

  /**
   * Commits the buffered writes. After a failure, the transaction's locks have been rolled back or are left for other
   * clients to resolve.
   */
  protected abstract commitBuffer(scope: CallScope): Promise<Timestamp | undefined>

  /** Releases the locks acquired before the commit. Never rejects. */
  protected abstract releaseLocks(): Promise<void>

  /** Rolls back an active transaction. */
  protected abort(): Promise<void> {
    this.#state = 'rolled-back'
    return this.releaseLocks()
  }

  /** Replaces the snapshot, from which nothing may have been read. */
  protected readAt(readTs: Timestamp): void {
    this.#reads = new SnapshotReads(this.env, readTs, {})
    this.snapshot = new Snapshot(this.env, this.#reads)
  }

  protected checkActive(): void {
    if (this.#state !== 'active') throw new TransactionFinishedError(this.startTs, this.#state)
  }

  async *#scanPages(
    keyRange: KeyRange,
    options: TxnScanOptions & { readonly reverse: boolean },
  ): AsyncGenerator<readonly KeyValue[], void, undefined> {
    this.checkActive()
    yield* bufferedScan(this.buffer, keyRange, options, (scanOptions) =>
      scanPages(this.env, this.#reads, keyRange, scanOptions, options.reverse),
    )
  }
}

/**
 * `isWrite` would mark a failed call as undetermined if any attempt got no response. It is false here because the
 * errors of a commit already state whether the commit took effect.
 */
const commitKind = { name: 'txn_commit', isWrite: false }

function limitsOf({ maxEntries, maxEntryBytes, maxTransactionBytes }: TransactionOptions): Partial<MemBufferLimits> {
  return {
    ...(maxEntries === undefined ? {} : { maxEntries }),
    ...(maxEntryBytes === undefined ? {} : { maxEntryBytes }),
    ...(maxTransactionBytes === undefined ? {} : { maxTransactionBytes }),
  }
}
