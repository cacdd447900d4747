import {
  assert,
  ClosedError,
  type ColumnFamily,
  checkBytes,
  compareBytes,
  type EngineIterator,
  emptyBytes,
  type IterateOptions,
  KiB,
  type MaybePromise,
} from '@stratakv/core'
import type { Iterator } from 'classic-level'
import { fromDiskKey, keyAfter, maxKey, toDiskKey, toDiskLowerBound, toDiskUpperBound } from './key-space.ts'
import { fromLevelError } from './level-errors.ts'
import type { LevelVersion } from './level-version.ts'
import type { LevelDatabase } from './write-queue.ts'

type NativeIterator = Iterator<LevelDatabase, Uint8Array, Uint8Array>
type Entry = [key: Uint8Array, value: Uint8Array]
type Direction = 'forward' | 'backward'

/**
 * Default number of entries in the first read after a seek. The fixed overhead of a read equals the cost of reading
 * about 20 entries.
 */
const defaultFirstReadCount = 16

/**
 * Growth factor of the read size between consecutive reads after a seek, so that long scans quickly reach full speed.
 */
const readGrowthFactor = 4

/**
 * Maximum entries per read. Receiving this many entries from the native binding occupies the event loop for about 2 ms.
 */
const maxReadCount = 1000

/**
 * Soft limit on the size of one read; the last entry may exceed it. An iterator keeps only the entries of its last read
 * in memory.
 */
const maxReadBytes = KiB(256)

export interface LevelIteratorDeps {
  readonly db: LevelDatabase
  readonly path: string
  /** The version to read. The caller has acquired it, and the iterator releases it. */
  readonly version: LevelVersion
  /** With `inline`, every seek except the first may block the event loop on a disk read. */
  readonly reads: 'inline' | 'threaded'
  onClose(iterator: LevelIterator): void
}

/**
 * A cursor over a buffer of entries prefetched from LevelDB. `next` and `prev` are synchronous within the buffer.
 * Moving past either end refills the buffer from one of two LevelDB iterators, one per direction.
 */
export class LevelIterator implements EngineIterator {
  readonly #deps: LevelIteratorDeps
  readonly #cf: ColumnFamily
  /** The bounds as disk keys. The end is exclusive. */
  readonly #start: Uint8Array
  readonly #end: Uint8Array
  readonly #options: IterateOptions
  #closed = false
  /** The LevelDB iterators for the two directions, created lazily. */
  #forward: NativeIterator | undefined
  #backward: NativeIterator | undefined
  /**
   * The keys at which the two LevelDB iterators were created: the lower bound of the forward iterator and the upper
   * bound of the backward iterator. A seek outside an iterator's bounds must recreate that iterator.
   */
  #forwardLowerBound: Uint8Array = emptyBytes
  #backwardUpperBound: Uint8Array = emptyBytes
  /**
   * The entries of the last read, in the order of `#direction`. The LevelDB iterator for this direction is positioned
   * directly after them.
   */
  #entries: Entry[] = []
  #direction: Direction = 'forward'
  #index = -1
  #valid = false
  #readCount = 0
  /** Number of entries of the last read that the cursor has consumed (its high-water mark). */
  #usedCount = 0
  /** Number of entries in the first read after the next seek. */
  #firstReadCount: number

  constructor(deps: LevelIteratorDeps, cf: ColumnFamily, options: IterateOptions) {
    this.#deps = deps
    this.#cf = cf
    this.#options = options
    this.#firstReadCount = this.#expectedCount
    this.#start = toDiskLowerBound(cf, options.lowerBound)
    this.#end = toDiskUpperBound(cf, options.upperBound)
  }

  get valid(): boolean {
    return this.#valid
  }

  get key(): Uint8Array {
    return fromDiskKey(this.#current()[0])
  }

  get value(): Uint8Array {
    const entry = this.#current()
    return this.#options.keysOnly === true ? emptyBytes : entry[1]
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    checkBytes('key', key)
    this.#checkOpen()
    const target = maxKey(toDiskKey(this.#cf, key), this.#start)
    return this.#seekInBuffer(target) || this.#seekForward(target)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    checkBytes('key', key)
    this.#checkOpen()
    const target = toDiskKey(this.#cf, key)
    if (compareBytes(target, this.#end) >= 0) return this.#seekBackward(this.#end, false)
    return this.#seekBackward(target, true)
  }

  seekToFirst(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#seekForward(this.#start)
  }

  seekToLast(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#seekBackward(this.#end, false)
  }

  next(): MaybePromise<boolean> {
    return this.#step('forward')
  }

  prev(): MaybePromise<boolean> {
    return this.#step('backward')
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#valid = false
    this.#entries = []
    // Not awaited: `close` itself waits for any in-flight read, and cannot fail.
    void this.#forward?.close()
    void this.#backward?.close()
    this.#deps.version.release()
    this.#deps.onClose(this)
  }

  #step(direction: Direction): MaybePromise<boolean> {
    this.#checkOpen()
    assert(this.#valid, 'iterator must be valid')
    if (direction === this.#direction) {
      if (this.#index + 1 < this.#entries.length) return this.#moveTo(this.#index + 1)
      return this.#read(direction === 'forward' ? this.#forward! : this.#backward!)
    }
    if (this.#index > 0) {
      this.#index--
      return true
    }
    const from = this.#entries[0]![0]
    return direction === 'forward' ? this.#seekForward(keyAfter(from)) : this.#seekBackward(from, false)
  }

  /**
   * Seeks within the entries of the last read. MVCC readers often seek only a few entries away. Returns false if the
   * target is outside them.
   */
  #seekInBuffer(target: Uint8Array): boolean {
    const entries = this.#entries
    if (entries.length === 0) return false
    const isForward = this.#direction === 'forward'
    const first = isForward ? 0 : entries.length - 1
    const last = entries.length - 1 - first
    if (compareBytes(entries[first]![0], target) > 0 || compareBytes(entries[last]![0], target) < 0) return false
    // Search in key order, regardless of the direction of the read.
    let low = 0
    let high = entries.length - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      const entry = entries[isForward ? middle : first - middle]!
      if (compareBytes(entry[0], target) < 0) low = middle + 1
      else high = middle
    }
    this.#moveTo(isForward ? low : first - low)
    return true
  }

  #moveTo(index: number): boolean {
    this.#index = index
    this.#valid = true
    this.#usedCount = Math.max(this.#usedCount, index + 1)
    return true
  }

  /** Moves to the first entry >= `target`. `target` must not be below the lower bound. */
  #seekForward(target: Uint8Array): MaybePromise<boolean> {
    this.#resetBuffer('forward')
    if (compareBytes(target, this.#end) >= 0) return false
    const reusable = this.#iteratorIfReusable(this.#forward)
    if (reusable !== undefined && compareBytes(target, this.#forwardLowerBound) >= 0) {
      reusable.seek(target)
      return this.#read(reusable)
    }
    void this.#forward?.close()
    // The range begins at the target, so that the first read, which runs on another thread, also does the seek.
    this.#forward = this.#createNativeIterator({ gte: target, lt: this.#end })
    this.#forwardLowerBound = target
    return this.#read(this.#forward)
  }

  /** Moves to the last entry <= `target` if `inclusive`, else to the last entry < `target`. `target` must not be above the upper bound. */
  #seekBackward(target: Uint8Array, inclusive: boolean): MaybePromise<boolean> {
    this.#resetBuffer('backward')
    if (compareBytes(target, this.#start) < 0) return false
    const reusable = this.#iteratorIfReusable(this.#backward)
    if (reusable !== undefined && compareBytes(target, this.#backwardUpperBound) < 0) {
      reusable.seek(target)
      return this.#read(reusable, inclusive ? undefined : target)
    }
    void this.#backward?.close()
    this.#backward = this.#createNativeIterator({
      reverse: true,
      gte: this.#start,
      ...(inclusive ? { lte: target } : { lt: target }),
    })
    this.#backwardUpperBound = target
    return this.#read(this.#backward)
  }

  /**
   * Returns the LevelDB iterator if it may be reused for another seek. Reuse avoids creating an iterator, but the seek
   * then blocks the event loop, so it is allowed only in `inline` mode.
   */
  #iteratorIfReusable(native: NativeIterator | undefined): NativeIterator | undefined {
    return this.#deps.reads === 'inline' ? native : undefined
  }

  #resetBuffer(direction: Direction): void {
    this.#valid = false
    if (this.#entries.length > 0) {
      // If the caller used only part of the last read, for example because it seeks past old versions of a key, it
      // will probably do so again. Size the next read according to the number of entries used.
      this.#firstReadCount = Math.min(this.#expectedCount, Math.max(2 * this.#usedCount, defaultFirstReadCount))
    }
    this.#entries = []
    this.#index = -1
    this.#direction = direction
    this.#readCount = 0
  }

  #createNativeIterator(range: object): NativeIterator {
    const snapshot = this.#deps.version.snapshot
    return this.#deps.db.iterator<Uint8Array, Uint8Array>({
      ...range,
      // The native binding allocates a value for each entry even with `values: false`. An empty string is much cheaper
      // than an empty buffer.
      ...(this.#options.keysOnly === true && { values: false, valueEncoding: 'utf8' }),
      // Long scans do not fill the block cache, because they would evict everything else.
      fillCache: this.#expectedCount <= maxReadCount,
      highWaterMarkBytes: maxReadBytes,
      ...(snapshot === undefined ? {} : { snapshot }),
    })
  }

  /**
   * Reads the next entries and moves to the first one. If the first entry's key equals `excludedKey`, that entry is
   * dropped.
   */
  async #read(native: NativeIterator, excludedKey?: Uint8Array): Promise<boolean> {
    this.#valid = false
    this.#readCount = this.#nextReadCount()
    let entries: Entry[]
    try {
      entries = await native.nextv(this.#readCount + (excludedKey === undefined ? 0 : 1))
    } catch (thrown) {
      this.#checkOpen()
      throw fromLevelError(this.#deps.path, 'read', thrown)
    }
    this.#checkOpen()
    this.#entries = entries
    this.#index = 0
    this.#usedCount = 1
    if (excludedKey !== undefined && entries.length > 0 && compareBytes(entries[0]![0], excludedKey) === 0) {
      entries.shift()
      // The read may have returned only the skipped entry, if that entry alone exceeded `maxReadBytes`.
      if (entries.length === 0) return this.#read(native)
    }
    this.#valid = entries.length > 0
    return this.#valid
  }

  get #expectedCount(): number {
    return this.#options.expectedCount ?? defaultFirstReadCount
  }

  #nextReadCount(): number {
    const count = this.#readCount === 0 ? this.#firstReadCount : this.#readCount * readGrowthFactor
    return Math.min(Math.max(count, 1), maxReadCount)
  }

  #current(): Entry {
    this.#checkOpen()
    assert(this.#valid, 'iterator must be valid')
    return this.#entries[this.#index]!
  }

  #checkOpen(): void {
    if (this.#closed) throw new ClosedError('engine iterator')
  }
}
