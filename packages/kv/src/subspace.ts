import type { StandardSchemaV1 } from '@standard-schema/spec'
import { DiskFullError, type ImportOptions } from '@stratakv/client'
import { InvalidArgumentError, sleep, type Timestamp } from '@stratakv/core'
import { captureContext, checkArgument, is, type Shape } from '@stratakv/core/internal'
import type { Attempt } from './attempt.ts'
import { clock } from './clock.ts'
import { type Codec, codecCheck, type UniversalCodec } from './codec.ts'
import type { Connection, SnapshotView, Transact } from './connection.ts'
import { VersionMismatchError } from './errors.ts'
import { importEntries } from './import.ts'
import type { Key, KeyPrefix } from './key.ts'
import { type Entry, Layout } from './layout.ts'
import { type CallOptions, callOptionsCheck, callShape, Reader, type ReadView } from './reader.ts'
import { isExpired, versionOf } from './record.ts'
import { type Watch, type WatchOptions, watch, watchOptionsCheck } from './watch.ts'

/** How a subspace encodes and validates its values. */
export interface SubspaceOptions<Value = unknown> {
  /** Converts values to bytes. Default: that of the parent, which for a database is JSON. */
  readonly codec?: Codec<Value> | UniversalCodec | undefined
  /**
   * A synchronous [Standard Schema](https://standardschema.dev), such as one of Zod, Valibot or ArkType. It validates
   * each value that is written or read, and its output replaces the value, so it must leave its own output unchanged.
   * Default: that of the parent.
   */
  readonly schema?: StandardSchemaV1<unknown, Value> | undefined
}

/** The TTL of a key that is being set. */
export interface SetOptions {
  /**
   * The value expires this many milliseconds after the start of its transaction, by PD's clock. It must be an integer
   * of at least 1. Default: it never expires, even if the value that it replaces had a TTL.
   */
  readonly ttlMs?: number | undefined
}

/** Options of a single write, such as the version that the key must have. */
export interface WriteOptions extends CallOptions {
  /**
   * Writes only if the key has this version, or with `null`, only if it does not exist. Otherwise the call fails with
   * VersionMismatchError. Default: no condition.
   */
  readonly ifVersion?: string | null | undefined
}

/** Keeps the expiry a safe integer. */
const maxTtlMs = 2 ** 52
/** Keys per transaction of `clear`. */
const clearBatchSize = 256
const diskFullRetry = { count: 300, delayMs: 100 }

const setShape: Shape<SetOptions> = { ttlMs: is.integer(1, maxTtlMs) }
const setOptionsCheck = is.options<SetOptions>(setShape)
const versionCheck = is.satisfying(
  'null, or the version of an entry',
  (value) => value === null || (typeof value === 'string' && /^[\da-f]{16}$/.test(value)),
)
const writeShape: Shape<WriteOptions> = { ...callShape, ifVersion: versionCheck }
const writeOptionsCheck = is.options<WriteOptions>(writeShape)
const setWriteOptionsCheck = is.options<SetOptions & WriteOptions>({ ...setShape, ...writeShape })
const incrementOptionsCheck = is.options<SetOptions & CallOptions>({ ...setShape, ...callShape })
const amountCheck = is.integer(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)
const subspaceOptionsCheck = is.options<SubspaceOptions>({
  codec: codecCheck,
  schema: is.satisfying(
    'a Standard Schema',
    (schema) => typeof (schema as Partial<StandardSchemaV1> | null)?.['~standard']?.validate === 'function',
  ),
})

/** Returns the layout of a subspace, which must belong to `connection`. */
let layoutOf: <Value, K extends Key>(subspace: Subspace<Value, K>, connection: Connection) => Layout<Value, K>

/**
 * The keys under one prefix, with the type, codec and schema of their values. Its methods take and return keys without
 * that prefix. `K` and, without a schema, `Value` are checked only by the compiler.
 *
 * Reads see every write that was acknowledged before the call, by any process. A write is durable when its promise
 * resolves.
 *
 * **Order.** The writes of one database and its subspaces to one key take effect in call order, even if the caller does
 * not await them. That includes `clear`, and transactions with a synchronous callback. A transaction with an
 * asynchronous callback commits after earlier writes of those kinds, but later calls may overtake it, as they may an `import`. Reads do not wait.
 *
 * **Errors.** Besides those of {@link Reader}, a write may fail with EntryTooLargeError,
 * TransactionTooLargeError, KeyLockedError, ReadOnlyError or, in memory and on disk, DiskFullError. After UndeterminedCommitError it may or may not have been committed. After any other error
 * it has not.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { open } from '@stratakv/kv'
 *
 * await using db = await open(':memory:')
 * const users = db.subspace<{ name: string }>(['users'])
 * await users.set([42], { name: 'Ada' })
 * assert.equal((await users.get([42]))?.name, 'Ada')
 * assert.deepEqual(await db.get(['users', 42]), { name: 'Ada' })
 * ```
 */
export class Subspace<Value = unknown, K extends Key = Key> extends Reader<Value, K> {
  readonly #connection: Connection

  static {
    layoutOf = (subspace, connection) => {
      if (subspace instanceof Subspace && subspace.#connection === connection) return subspace.layout
      throw new InvalidArgumentError('subspace', 'must be a subspace of the same database')
    }
  }

  /** @internal */
  constructor(connection: Connection, layout: Layout<Value, K>) {
    super(layout)
    this.#connection = connection
  }

  /** @internal */
  protected view(signal: AbortSignal | undefined): Promise<ReadView> {
    return this.#connection.backend.snapshot(signal && { signal }).then(this.#connection.viewOf)
  }

  /** Sets `key` to `value`, and resolves to the new version. Both are copied before the call returns. */
  set(key: K, value: Value, options?: SetOptions & WriteOptions): Promise<string> {
    // An async function would double the memory of a write that waits for a slot.
    try {
      const bytes = this.layout.encodeKey('key', key)
      const payload = this.encodeValue(value)
      checkArgument('options', options, setWriteOptionsCheck)
      return this.#write(bytes, payload, options)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  /** Deletes `key`, but not the keys that extend it. A missing key is not an error. */
  async delete(key: K, options?: WriteOptions): Promise<void> {
    const bytes = this.layout.encodeKey('key', key)
    checkArgument('options', options, writeOptionsCheck)
    await this.#write(bytes, undefined, options)
  }

  /** Validates and copies a value for `Transaction.setEncoded`. @internal */
  encodeValue(value: Value): Buffer {
    return Buffer.from(this.layout.encodeValue(value))
  }

  /** @throws ClosedError, ReadOnlyError */
  get #writable(): Connection {
    this.#connection.checkWritable()
    return this.#connection
  }

  /** Deletes the key if there is no payload. Resolves to the version. */
  #write(key: Buffer, payload: Buffer | undefined, options: SetOptions & WriteOptions = {}): Promise<string> {
    const { signal, ifVersion, ttlMs } = options
    return this.#writable.write([key], { signal, sizeBytes: payload?.length ?? 0 }, (transact) => {
      const write = (attempt: Attempt) => {
        if (payload === undefined) attempt.delete(key)
        else attempt.set(key, payload, ttlMs)
        return attempt.version
      }
      if (ifVersion === undefined) return transact(write)

      return transact(async (attempt) => {
        const stored = await attempt.source.get(key, { signal })
        const version = stored === undefined || isExpired(stored, attempt.nowMs) ? null : versionOf(stored)
        if (version !== ifVersion) throw new VersionMismatchError(ifVersion, version)
        return write(attempt)
      })
    })
  }

  /** Atomically sets the keys that have a `value` property, and deletes the others. All is copied at the call. @internal */
  async writeBatch(writes: readonly ({ readonly key: K; readonly value?: Value } & SetOptions)[]): Promise<void> {
    const encoded = writes.map((write) => {
      const { ttlMs } = write
      checkArgument('options', { ttlMs }, setOptionsCheck)
      const payload = 'value' in write ? this.encodeValue(write.value as Value) : undefined
      return { key: this.layout.encodeKey('key', write.key), payload, ttlMs }
    })
    const keys = encoded.map(({ key }) => key)
    const sizeBytes = encoded.reduce((sum, { payload }) => sum + (payload?.length ?? 0), 0)

    await this.#writable.write(keys, { sizeBytes }, (transact) =>
      transact((attempt) => {
        for (const { key, payload, ttlMs } of encoded) {
          if (payload === undefined) attempt.delete(key)
          else attempt.set(key, payload, ttlMs)
        }
      }),
    )
  }

  /**
   * Atomically adds `amount` to the integer at `key`, and resolves to the sum. A missing key counts as 0. Concurrent calls
   * wait for each other instead of conflicting, and those of one database share a commit.
   *
   * `options.ttlMs` applies only if the key has no expiry yet, so a counter expires that long after its first increment.
   *
   * @throws InvalidArgumentError also if the value or the sum is not a safe integer
   */
  async increment(key: K, amount = 1, options?: SetOptions & CallOptions): Promise<number> {
    const bytes = this.layout.encodeKey('key', key)
    checkArgument('amount', amount, amountCheck)
    checkArgument('options', options, incrementOptionsCheck)
    const layout = this.layout as Layout<unknown, Key>
    const { ttlMs, signal } = options ?? {}
    return await this.#writable.increment(bytes, { layout, amount, ttlMs, context: captureContext() }, signal)
  }

  /**
   * Deletes all keys that start with `prefix`; pass `[]` for the whole subspace. It uses one transaction per 256 keys, so
   * it is not atomic, and keys that other processes write meanwhile may remain. After an error, call it again.
   * On a full disk, it pauses whenever the space of the keys deleted so far has to be freed first.
   */
  async clear(prefix: KeyPrefix<K>, options?: CallOptions): Promise<void> {
    checkArgument('prefix', prefix, is.array)
    const { start, end } = this.layout.range(prefix)
    checkArgument('options', options, callOptionsCheck)
    const signal = options?.signal
    const deleteBatch = async (attempt: Attempt, start: Buffer) => {
      const keys: Buffer[] = []
      const pairs = attempt.source.scan({ start, end }, { limit: clearBatchSize, keyOnly: true, signal })
      for await (const { key } of pairs) keys.push(Buffer.from(key))
      for (const key of keys) attempt.delete(key)
      return keys[clearBatchSize - 1]
    }
    const deleteAll = async (transact: Transact) => {
      for (let position: Buffer | undefined = start; position !== undefined;) {
        const from: Buffer = position
        position = await retryWhileDiskFull(() => transact((attempt) => deleteBatch(attempt, from)))
      }
    }
    await this.#writable.write({ start, end }, { signal }, deleteAll)
  }

  /**
   * Sets any number of keys, much faster than transactions on unsorted keys would, and resolves to the number of entries
   * read. They may be in any order, and the last value of a key wins. The result of a `list` is a valid input: `expiresAtMs`
   * is kept, and each key gets a new `version`.
   *
   * **An import is not atomic.** It commits up to 2,048 keys at a time, in no particular order. Readers see it in part,
   * and an error leaves it in part. Repeating it is harmless. Later writes can overtake it, so await it before them.
   * An array is copied at the call, and any other input is read as the import proceeds.
   * It fails with ClosedError if it is still running 5 seconds after `close`.
   */
  async import(
    entries: Iterable<Omit<Entry<Value, K>, 'version'>> | AsyncIterable<Omit<Entry<Value, K>, 'version'>>,
    options?: Omit<ImportOptions, 'commit'>,
  ): Promise<number> {
    return await importEntries(this.#connection, this.layout, entries, options)
  }

  /**
   * Runs `body` in call order with the other writes to these keys, or to `[start, end)`. It must write only through
   * its argument. Its writes of other keys are not ordered.
   * @internal
   */
  async inOrder<T>(
    target: readonly K[] | { readonly start: Key; readonly end: Key },
    body: (transaction: <R>(work: (tx: Transaction<Value, K>) => R | Promise<R>) => Promise<R>) => Promise<T>,
  ): Promise<T> {
    const connection = this.#writable
    const { layout } = this
    const encoded =
      'start' in target
        ? { start: layout.prefixed('start', target.start), end: layout.prefixed('end', target.end) }
        : target.map((key) => layout.encodeKey('key', key))
    return await connection.write(encoded, {}, (transact) =>
      body((work) => transact((attempt) => work(new Transaction(connection, layout, attempt)))),
    )
  }

  /**
   * Runs `work` in a transaction, commits it, and returns the result of `work`. If `work` throws, nothing is written.
   * After a conflict `work` runs again, so it must have no effects outside `tx`. After two, it runs with the keys of the
   * previous attempt locked, for which it waits its turn. If that takes 50 seconds, it fails with KeyLockedError.
   * Each attempt runs in the `AsyncLocalStorage` context of this call.
   *
   * The isolation level is snapshot isolation, plus a check at commit that no key that was read has changed. That
   * includes keys that `get` found missing, but not keys that are inserted into a listed range (phantoms).
   */
  async transaction<T>(work: (tx: Transaction<Value, K>) => T | Promise<T>, options?: CallOptions): Promise<T> {
    checkArgument('work', work, is.function)
    checkArgument('options', options, callOptionsCheck)
    const connection = this.#connection
    const signal = options?.signal
    connection.checkOpen()
    return await connection.transaction((attempt) => work(new Transaction(connection, this.layout, attempt)), signal)
  }

  /** Like `transaction`, but it waits for no other call, and still works during `close`. @internal */
  urgentTransaction<T>(work: (tx: Transaction<Value, K>) => Promise<T>): Promise<T> {
    const connection = this.#connection
    return connection.urgentTransaction((attempt) => work(new Transaction(connection, this.layout, attempt)))
  }

  /**
   * Registers a queue's consumer until the result is called. The database's `close` waits for `onClose`.
   * @throws ClosedError, ReadOnlyError
   * @internal
   */
  addConsumer(onClose: () => Promise<unknown>, onFault: (error: unknown) => void): () => void {
    const { closeListeners, embedded } = this.#writable
    closeListeners.add(onClose)
    embedded?.faultListeners.add(onFault)
    return () => {
      closeListeners.delete(onClose)
      embedded?.faultListeners.delete(onFault)
    }
  }

  /** Returns a read-only view of the current data. It is readable for the GC life time, and needs no closing. */
  async snapshot(options?: CallOptions): Promise<Snapshot<Value, K>> {
    checkArgument('options', options, callOptionsCheck)
    const source = await this.#connection.snapshot(options?.signal)
    return new Snapshot(this.#connection, this.layout, this.#connection.viewOf(source))
  }

  /** Streams the changes that any process makes to the keys that start with `prefix`, including `prefix` itself. */
  watch(prefix?: KeyPrefix<K>, options?: WatchOptions): Watch<Value, K> {
    checkArgument('options', options, watchOptionsCheck)
    return watch(this.#connection, this.layout, prefix, options)
  }

  /** Returns the subspace of the keys that start with `prefix`. It stores nothing, and needs no closing. */
  subspace<SubValue, SubKey extends Key = Key>(
    prefix: Key,
    options: SubspaceOptions<NoInfer<SubValue>> & { readonly schema: StandardSchemaV1<unknown, SubValue> },
  ): Subspace<SubValue, SubKey>
  /** Without a schema, the type of the values is that of the codec or the parent, unless you specify it. */
  subspace<SubValue = Value, SubKey extends Key = Key>(
    prefix: Key,
    options?: SubspaceOptions<SubValue>,
  ): Subspace<SubValue, SubKey>
  subspace<SubValue, SubKey extends Key>(prefix: Key, options?: SubspaceOptions<SubValue>): Subspace<SubValue, SubKey> {
    const bytes = this.layout.prefixed('prefix', prefix)
    checkArgument('options', options, subspaceOptionsCheck)
    const { codec = this.layout.codec, schema = this.layout.schema } = options ?? {}
    const layout = new Layout<unknown, SubKey>(bytes, codec, schema) as Layout<SubValue, SubKey>
    return new Subspace(this.#connection, layout)
  }
}

/**
 * Reads and writes that commit atomically.
 *
 * Reads see the data as of the transaction's start, and its own writes. Writes are buffered until the commit. After it,
 * every call fails with TransactionFinishedError.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { open } from '@stratakv/kv'
 *
 * await using db = await open<number>(':memory:')
 * const increment = () =>
 *   db.transaction(async (tx) => {
 *     tx.set(['visits'], ((await tx.get(['visits'])) ?? 0) + 1)
 *   })
 * await Promise.all([increment(), increment()]) // a conflict is retried
 * assert.equal(await db.get(['visits']), 2)
 * ```
 */
export class Transaction<Value = unknown, K extends Key = Key> extends Reader<Value, K> {
  readonly #connection: Connection
  readonly #attempt: Attempt

  /** @internal */
  constructor(connection: Connection, layout: Layout<Value, K>, attempt: Attempt) {
    super(layout, attempt.readKeys)
    this.#connection = connection
    this.#attempt = attempt
  }

  /** @internal */
  protected view(): ReadView {
    return this.#attempt
  }

  /** The time of the transaction's start, in Unix milliseconds by PD's clock. TTLs count from it. */
  get startedAtMs(): number {
    return this.#attempt.nowMs
  }

  /** The version that the entries of this transaction get. It changes if the transaction runs again. */
  get version(): string {
    return this.#attempt.version
  }

  /** Sets `key` to `value`. Both are copied. If it throws, the transaction is unchanged. */
  set(key: K, value: Value, options?: SetOptions): void {
    const bytes = this.layout.encodeKey('key', key)
    checkArgument('options', options, setOptionsCheck)
    this.#attempt.set(bytes, this.layout.encodeValue(value), options?.ttlMs)
  }

  /** Like `set`, for the result of `Subspace.encodeValue`. @internal */
  setEncoded(key: K, payload: Uint8Array): void {
    this.#attempt.set(this.layout.encodeKey('key', key), payload, undefined)
  }

  /** Deletes `key`. A missing key is not an error. */
  delete(key: K): void
  delete(key: K, second?: unknown): void {
    if (Array.isArray(second)) throw new InvalidArgumentError('key', 'must be the only key: call delete for each')
    if (Object(second).ifVersion !== undefined)
      throw new InvalidArgumentError(
        'options.ifVersion',
        'does not apply in a transaction: compare the result of getEntry',
      )
    this.#attempt.delete(this.layout.encodeKey('key', key))
  }

  /** Returns this transaction with the keys and values of another subspace of the same database. */
  in<OtherValue, OtherKey extends Key>(subspace: Subspace<OtherValue, OtherKey>): Transaction<OtherValue, OtherKey> {
    return new Transaction(this.#connection, layoutOf(subspace, this.#connection), this.#attempt)
  }
}

/** The data at one timestamp. */
export class Snapshot<Value = unknown, K extends Key = Key> extends Reader<Value, K> {
  readonly #connection: Connection
  readonly #view: SnapshotView

  /** @internal */
  constructor(connection: Connection, layout: Layout<Value, K>, view: SnapshotView) {
    super(layout)
    this.#connection = connection
    this.#view = view
  }

  /** @internal */
  protected view(): ReadView {
    this.#connection.checkOpen()
    return this.#view
  }

  /** The time by which this snapshot judges expiry, in Unix milliseconds. @internal */
  get nowMs(): number {
    return this.#view.nowMs
  }

  /** Pass it to `watch` as `from` to get exactly the changes that this snapshot lacks. */
  get timestamp(): Timestamp {
    return this.#view.source.timestamp
  }

  /** Returns this snapshot with the keys and values of another subspace of the same database. */
  in<OtherValue, OtherKey extends Key>(subspace: Subspace<OtherValue, OtherKey>): Snapshot<OtherValue, OtherKey> {
    return new Snapshot(this.#connection, layoutOf(subspace, this.#connection), this.#view)
  }
}

/** Repeats a transaction that deletes keys, until the space of those that were deleted before it has been freed. @internal */
export async function retryWhileDiskFull<T>(run: () => Promise<T>): Promise<T> {
  for (let count = 0; ; count++) {
    try {
      return await run()
    } catch (error) {
      if (!(error instanceof DiskFullError) || count === diskFullRetry.count) throw error
    }
    await sleep(clock, diskFullRetry.delayMs)
  }
}
