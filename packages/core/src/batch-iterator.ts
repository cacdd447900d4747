import { assert } from './assert.ts'
import { KiB } from './byte-count.ts'
import { compareBytes, emptyBytes } from './byte-order.ts'
import type { ColumnFamily } from './column-family.ts'
import { EntryBatch } from './entry-batch.ts'
import { ClosedError } from './errors.ts'
import type { EngineIterator, IterateOptions, PackedEntries } from './kv-engine.ts'
import { isPromise, type MaybePromise } from './maybe-promise.ts'

const defaultBatchCount = 8
/** Batches grow fourfold up to this size and twofold beyond it, so that a short scan reads little more than it needs. */
const smallBatchCount = 32
const maxBatchCount = 1024
const maxBatchBytes = KiB(256)

const emptyBatch = new EntryBatch()

/** A range to read in one batch. */
export interface ScanRequest {
  readonly cf: ColumnFamily
  /** Inclusive; empty is unbounded. */
  readonly lower: Uint8Array
  /** Exclusive; empty is unbounded. */
  readonly upper: Uint8Array
  readonly isReverse: boolean
  readonly keysOnly: boolean
  readonly maxCount: number
  /** The entry that exceeds this size is still read. */
  readonly maxBytes: number
  readonly fillCache?: boolean
  /** True if the batch may overwrite the previous one of its iterator. */
  readonly reusesBuffer?: boolean
  /** True if the range is the rest of the previous request of its iterator, so the cursor of that request can go on. */
  readonly isContinuation?: boolean
}

export interface IteratorSource {
  scan(request: ScanRequest, iterator: BatchIterator): MaybePromise<EntryBatch>
  onClose(iterator: BatchIterator): void
}

/** An iterator for an engine whose own cursors cannot seek or change direction. Each batch is a scan of the same snapshot. */
export class BatchIterator implements EngineIterator {
  readonly #source: IteratorSource
  readonly #cf: ColumnFamily
  readonly #lower: Uint8Array
  readonly #upper: Uint8Array
  readonly #keysOnly: boolean
  readonly #fillCache: boolean
  readonly #reusesBuffer: boolean
  readonly #suffixBytes: number | undefined
  readonly #firstBatchCount: number
  /** The request that returned `#batch`. */
  #request: ScanRequest | undefined
  #batch = emptyBatch
  #index = 0
  /** Of the current entry, once they have been accessed. */
  #key: Uint8Array | undefined
  #value: Uint8Array | undefined
  #isClosed = false

  constructor(source: IteratorSource, cf: ColumnFamily, options: IterateOptions) {
    const { lowerBound = emptyBytes, upperBound = emptyBytes, expectedCount = defaultBatchCount } = options
    this.#source = source
    this.#cf = cf
    this.#lower = new Uint8Array(lowerBound)
    this.#upper = new Uint8Array(upperBound)
    this.#keysOnly = options.keysOnly ?? false
    this.#suffixBytes = options.prefixSeekSuffixBytes
    this.#fillCache = options.fillCache ?? this.#suffixBytes !== undefined
    this.#reusesBuffer = options.reusesBuffer ?? false
    this.#firstBatchCount =
      this.#suffixBytes === undefined ? Math.min(Math.max(Math.ceil(expectedCount), 1), maxBatchCount) : 1
  }

  get valid(): boolean {
    return this.#index >= 0 && this.#index < this.#batch.count
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get key(): Uint8Array {
    this.#checkValid()
    this.#key ??= this.#toStable(this.#batch.keyAt(this.#index))
    return this.#key
  }

  get value(): Uint8Array {
    this.#checkValid()
    this.#value ??= this.#toStable(this.#batch.valueAt(this.#index))
    return this.#value
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    const lower = compareBytes(key, this.#lower) > 0 ? key : this.#lower
    const suffixBytes = this.#suffixBytes
    if (suffixBytes === undefined || key.length <= suffixBytes)
      return this.#seekInBatch(lower) || this.#read(lower, this.#upper, false)
    // Without this bound, a seek to a missing key would step over every tombstone up to the next live key.
    const versionsEnd = new Uint8Array(key.length + 1).fill(0xff, 0, key.length)
    versionsEnd.set(key.subarray(0, key.length - suffixBytes))
    return this.#read(lower, this.#limitUpper(versionsEnd), false)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#read(this.#lower, this.#limitUpper(successor(key)), true)
  }

  seekToFirst(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#read(this.#lower, this.#upper, false)
  }

  seekToLast(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#read(this.#lower, this.#upper, true)
  }

  next(): MaybePromise<boolean> {
    return this.#step(false)
  }

  prev(): MaybePromise<boolean> {
    return this.#step(true)
  }

  peek(): PackedEntries | undefined {
    return this.valid ? this.#batch.packedFrom(this.#index, this.#request!.isReverse) : undefined
  }

  skip(count: number): void {
    this.#moveTo(this.#index + count)
    this.#checkValid()
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#batch = emptyBatch
    this.#source.onClose(this)
  }

  #toStable(field: Uint8Array): Uint8Array {
    return this.#reusesBuffer && field.buffer === this.#batch.buffer ? new Uint8Array(field) : field
  }

  #step(isReverse: boolean): MaybePromise<boolean> {
    this.#checkValid()
    const index = this.#index
    const request = this.#request!
    const isSameDirection = isReverse === request.isReverse
    this.#moveTo(index + (isSameDirection ? 1 : -1))
    if (this.valid) return true
    if (isSameDirection && this.#batch.isComplete) return false
    // A batch that ran out of time does not grow, or the read pool would prefetch the same entries again and again.
    const length = this.#batch.count
    const key = this.#batch.keyAt(index)
    const growth = length < request.maxCount ? 1 : length < smallBatchCount ? 4 : 2
    const count = isSameDirection ? Math.min(length * growth, maxBatchCount) : 1
    return isReverse
      ? this.#read(this.#lower, this.#toStable(key), true, count, isSameDirection)
      : this.#read(successor(key), isSameDirection ? request.upper : this.#upper, false, count, isSameDirection)
  }

  /** Moves to the first key >= `key` if the current batch shows which one that is. */
  #seekInBatch(key: Uint8Array): boolean {
    const batch = this.#batch
    if (batch.count === 0 || this.#request!.isReverse || this.#suffixBytes !== undefined) return false
    if (compareBytes(key, batch.keyAt(0)) < 0 || compareBytes(key, batch.keyAt(batch.count - 1)) > 0) return false
    let [low, high] = [0, batch.count - 1]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareBytes(batch.keyAt(middle), key) < 0) low = middle + 1
      else high = middle
    }
    this.#moveTo(low)
    return true
  }

  #moveTo(index: number): void {
    this.#index = index
    this.#key = undefined
    this.#value = undefined
  }

  #read(
    lower: Uint8Array,
    upper: Uint8Array,
    isReverse: boolean,
    maxCount = this.#firstBatchCount,
    isContinuation = false,
  ): MaybePromise<boolean> {
    this.#batch = emptyBatch
    if (upper.length > 0 && compareBytes(lower, upper) >= 0) return false
    this.#request = {
      cf: this.#cf,
      lower,
      upper,
      isReverse,
      keysOnly: this.#keysOnly,
      maxCount,
      maxBytes: maxBatchBytes,
      fillCache: this.#fillCache,
      reusesBuffer: this.#reusesBuffer,
      isContinuation,
    }
    const batch = this.#source.scan(this.#request, this)
    return isPromise(batch) ? batch.then((read) => this.#setBatch(read)) : this.#setBatch(batch)
  }

  #setBatch(batch: EntryBatch): boolean {
    this.#checkOpen()
    this.#batch = batch
    this.#moveTo(0)
    return batch.count > 0
  }

  #limitUpper(upper: Uint8Array): Uint8Array {
    return this.#upper.length > 0 && compareBytes(this.#upper, upper) < 0 ? this.#upper : upper
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new ClosedError('engine iterator')
  }

  #checkValid(): void {
    this.#checkOpen()
    assert(this.valid, 'iterator must be valid')
  }
}

/** The smallest key that is greater than `key`. */
function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}
