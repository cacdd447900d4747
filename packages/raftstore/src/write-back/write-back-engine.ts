import {
  type Clock,
  ClosedError,
  type ColumnFamily,
  chain,
  compareBytes,
  type EngineIterator,
  EnginePoisonedError,
  type EngineSnapshot,
  type EngineWriteOptions,
  emptyBytes,
  type IterateOptions,
  type KeyChange,
  type KvEngine,
  type MaybePromise,
  type MemoryUsage,
  MiB,
  type Timer,
} from '@stratakv/core'
import { assert, checkBytes } from '@stratakv/core/internal'
import { type BufferedWrite, BufferedWrites, lowerBound, visibleVersion } from './buffered-writes.ts'
import { MergingIterator } from './merging-iterator.ts'

/** The dependencies of {@link openWriteBackEngine}. */
export interface WriteBackEngineDeps {
  /** Once it is wrapped, all reads and writes must go through the wrapper. Closing the wrapper closes it. */
  readonly engine: KvEngine
  readonly clock: Clock
  /** True while the engine cannot keep up. Writes then bypass the buffer, which would only be a queue. Default: never. */
  readonly isOverloaded?: () => boolean
}

/** The options of {@link openWriteBackEngine}. */
export interface WriteBackEngineOptions {
  /** How long a write may stay in the buffer before its flush starts, in milliseconds. */
  readonly maxDelayMs: number
  /**
   * A flush starts at this size, which includes 512 bytes for each change. Beyond twice this size, writes wait for the
   * engine. Default 1 MiB, which takes a few milliseconds of the event loop.
   */
  readonly flushBytes?: number
}

/** Added to the size of each change, which limits the number of changes in a flush. */
const changeOverheadBytes = 512

/**
 * Wraps an engine with a write-back buffer of at most four times `flushBytes`. A small, unsynced write resolves at once and is visible to
 * all reads. Buffered writes reach the engine as one atomic batch that has only the last change of each key, which
 * saves a native commit and a thread switch per write.
 *
 * A crash of the process loses the buffer, as a power failure loses any unsynced write, so the writes must be
 * recoverable from a log. If a flush fails, the buffer stays readable, and later writes and syncs are rejected with
 * EnginePoisonedError.
 */
export function openWriteBackEngine(deps: WriteBackEngineDeps, options: WriteBackEngineOptions): KvEngine {
  return new WriteBackEngine(deps, options)
}

/** A call that waits until the buffered batches up to `sequence` are in the engine, or until a flush has failed. */
interface FlushWaiter {
  readonly sequence: number
  resume(): void
}

class WriteBackEngine implements KvEngine {
  readonly supports: KvEngine['supports']
  readonly compactRange?: NonNullable<KvEngine['compactRange']>
  readonly flowControlFactors?: NonNullable<KvEngine['flowControlFactors']>
  readonly approximateKeyCount?: NonNullable<KvEngine['approximateKeyCount']>
  readonly stats?: NonNullable<KvEngine['stats']>
  readonly corrupted?: NonNullable<KvEngine['corrupted']>
  readonly #engine: KvEngine
  readonly #clock: Clock
  readonly #isOverloaded: (() => boolean) | undefined
  readonly #maxDelayMs: number
  readonly #flushBytes: number
  readonly #buffer = new BufferedWrites()
  /** Size of the batches that no flush has taken yet. */
  #dirtyBytes = 0
  #isFlushing = false
  #timer: Timer | undefined
  /** In call order. */
  readonly #waiters: FlushWaiter[] = []
  /** Writes in flight that bypass the buffer. Later writes must bypass it too, or they would become visible first. */
  #bypassCount = 0
  #failure: { readonly cause: unknown; isReported: boolean } | undefined
  #closing: Promise<void> | undefined

  constructor(
    { engine, clock, isOverloaded }: WriteBackEngineDeps,
    { maxDelayMs, flushBytes = MiB(1) }: WriteBackEngineOptions,
  ) {
    this.#engine = engine
    this.#clock = clock
    this.#isOverloaded = isOverloaded
    this.#maxDelayMs = maxDelayMs
    this.#flushBytes = flushBytes
    this.supports = engine.supports
    if (engine.compactRange !== undefined)
      this.compactRange = (cf, start, end) => this.#afterFlush(() => engine.compactRange!(cf, start, end))
    if (engine.flowControlFactors !== undefined) this.flowControlFactors = engine.flowControlFactors
    if (engine.approximateKeyCount !== undefined) this.approximateKeyCount = engine.approximateKeyCount.bind(engine)
    if (engine.stats !== undefined) this.stats = engine.stats.bind(engine)
    if (engine.corrupted !== undefined) this.corrupted = engine.corrupted
  }

  get isOpen(): boolean {
    return this.#closing === undefined
  }

  memoryUsage(): MemoryUsage[] {
    const bytes = this.#buffer.measureBytes()
    return [...(this.#engine.memoryUsage?.() ?? []), { owner: 'engine-write_back', space: 'js', bytes }]
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return this.#view().get(cf, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    return this.#view().getMany(cf, keys)
  }

  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator {
    return this.#view().iterate(cf, options)
  }

  snapshot(): EngineSnapshot {
    this.#checkOpen()
    const snapshot = this.#engine.snapshot()
    return this.#isEmpty ? snapshot : new BufferedSnapshot(this, this.#buffer, snapshot)
  }

  async write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    let batchBytes = 0
    for (const change of batch) {
      checkBytes('key', change.key)
      if (change.type === 'put') checkBytes('value', change.value)
      assert(change.key.length > 0, 'key must not be empty')
      batchBytes += changeOverheadBytes + change.key.length + (change.type === 'put' ? change.value.length : 0)
    }
    const dirtyBytes = this.#dirtyBytes + batchBytes
    // A large batch gains nothing from buffering.
    const isTooLarge = batchBytes > this.#flushBytes / 2 || dirtyBytes > 2 * this.#flushBytes
    if (options.sync || this.#bypassCount > 0 || isTooLarge || this.#isOverloaded?.())
      return this.#bypass(() => this.#engine.write(batch, options))
    this.#checkOpen()
    this.#checkNotPoisoned()
    if (batch.length === 0) return
    this.#buffer.add(batch)
    this.#dirtyBytes = dirtyBytes
    this.#scheduleFlush()
  }

  syncWal(): Promise<void> {
    return this.#afterFlush(() => this.#engine.syncWal())
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    return this.#bypass(() => this.#engine.deleteRange(cf, start, end, options))
  }

  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    this.#checkOpen()
    return this.#engine.approximateSizeBytes(cf, start, end)
  }

  close(): Promise<void> {
    this.#closing ??= new Promise<void>((resolve) => this.#whenFlushed(resolve)).then(async () => {
      await this.#engine.close()
      if (this.#failure?.isReported === false) this.#checkNotPoisoned()
    })
    return this.#closing
  }

  get #isEmpty(): boolean {
    return this.#buffer.sequence === this.#buffer.flushedSequence
  }

  /** The current state, for one read. The engine fixes what a read sees when the read starts. */
  #view(): BufferedSnapshot {
    this.#checkOpen()
    const engine = this.#engine
    return new BufferedSnapshot(this, this.#buffer, {
      get: (cf, key) => engine.get(cf, key),
      getMany: (cf, keys) => engine.getMany(cf, keys),
      iterate: (cf, options) => engine.iterate(cf, options),
      release() {},
    })
  }

  /** Writes to the engine only once the buffer is empty, because buffered values would hide a part of the write. */
  #bypass(write: () => Promise<void>): Promise<void> {
    this.#bypassCount++
    return this.#afterFlush(write).finally(() => this.#bypassCount--)
  }

  #afterFlush(run: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#checkOpen()
      this.#whenFlushed(() => {
        try {
          this.#checkNotPoisoned()
          resolve(run())
        } catch (error) {
          reject(error)
        }
      })
    })
  }

  #whenFlushed(resume: () => void): void {
    if (this.#isEmpty || this.#failure !== undefined) {
      resume()
      return
    }
    this.#waiters.push({ sequence: this.#buffer.sequence, resume })
    this.#scheduleFlush()
  }

  #scheduleFlush(): void {
    if (this.#isFlushing || this.#isEmpty || this.#failure !== undefined) return
    if (this.#dirtyBytes >= this.#flushBytes || this.#waiters.length > 0) void this.#flush()
    else this.#timer ??= this.#clock.after(this.#maxDelayMs, () => void this.#flush())
  }

  async #flush(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#isFlushing = true
    this.#dirtyBytes = 0
    const { sequence } = this.#buffer
    try {
      await this.#engine.write(this.#buffer.toBatch(), { sync: false })
      this.#buffer.onFlushed(sequence)
    } catch (cause) {
      this.#failure = { cause, isReported: false }
    }
    this.#isFlushing = false
    // The waiters resume synchronously, so that no later write reaches the engine before theirs.
    const isReady = (waiter: FlushWaiter) => waiter.sequence <= sequence || this.#failure !== undefined
    while (this.#waiters.length > 0 && isReady(this.#waiters[0]!)) this.#waiters.shift()!.resume()
    this.#scheduleFlush()
  }

  #checkOpen(): void {
    if (!this.isOpen) throw new ClosedError('engine')
  }

  #checkNotPoisoned(): void {
    if (this.#failure === undefined) return
    this.#failure.isReported = true
    const { cause } = this.#failure
    if (cause instanceof EnginePoisonedError) throw cause
    throw new EnginePoisonedError(`the engine is read-only after a failed write (${cause})`, { cause })
  }
}

/** An engine snapshot, overlaid with the writes that were buffered when it was taken. */
class BufferedSnapshot implements EngineSnapshot {
  readonly #engine: { readonly isOpen: boolean }
  readonly #tables: BufferedWrites['tables']
  readonly #sequence: number
  readonly #base: EngineSnapshot
  #isReleased = false

  constructor(engine: { readonly isOpen: boolean }, buffer: BufferedWrites, base: EngineSnapshot) {
    this.#engine = engine
    this.#tables = buffer.tables
    this.#sequence = buffer.sequence
    this.#base = base
  }

  get isOpen(): boolean {
    return !this.#isReleased && this.#engine.isOpen
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    this.#checkOpen()
    const write = this.#find(cf, key)
    return write === undefined ? this.#base.get(cf, key) : write.value
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    this.#checkOpen()
    const writes = keys.map((key) => this.#find(cf, key))
    const otherKeys = keys.filter((_, index) => writes[index] === undefined)
    return chain(this.#base.getMany(cf, otherKeys), (values) => {
      let next = 0
      return writes.map((write) => (write === undefined ? values[next++] : write.value))
    })
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    this.#checkOpen()
    const table = this.#tables[cf].sorted()
    const { upperBound = emptyBytes } = options
    const first = table[lowerBound(table, options.lowerBound ?? emptyBytes)]
    if (first === undefined || (upperBound.length > 0 && compareBytes(first.key, upperBound) >= 0))
      return this.#base.iterate(cf, options)
    // The engine must not skip older versions, because the buffer may have deleted the newest.
    const { newestOnlySuffixBytes: _, ...baseOptions } = options
    const view = { table, sequence: this.#sequence, snapshot: this }
    return new MergingIterator(this.#base.iterate(cf, baseOptions), view, options)
  }

  release(): void {
    this.#isReleased = true
    this.#base.release()
  }

  #find(cf: ColumnFamily, key: Uint8Array): BufferedWrite | undefined {
    return visibleVersion(this.#tables[cf].find(key), this.#sequence)
  }

  #checkOpen(): void {
    if (!this.isOpen) throw new ClosedError('engine snapshot')
  }
}
