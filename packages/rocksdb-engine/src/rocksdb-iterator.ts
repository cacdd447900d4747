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
import { fromDiskKey, maxKey, toDiskKey, toDiskLowerBound, toDiskUpperBound } from './key-space.ts'
import { type Entry, RangeRead } from './range-read.ts'
import type { RocksdbRange } from './rocksdb-binding.ts'
import { fromRocksdbError } from './rocksdb-errors.ts'
import type { RocksdbSharedSnapshot } from './rocksdb-shared-snapshot.ts'

type Direction = 'forward' | 'backward'

/**
 * Default number of entries in the first read after a seek. The fixed overhead of a read equals the cost of about 100
 * entries.
 */
const initialReadLimit = 64

/**
 * Growth factor of the read size between consecutive reads after a seek, so that long scans quickly reach full speed.
 */
const readGrowthFactor = 4

/** Maximum entries per read. A read of this size blocks the event loop for about 2 ms. */
const maxReadLimit = 1000

/** Target size of each read after the first. Its entry limit is derived from the previous read's average entry size. */
const readBytesTarget = KiB(256)

export interface RocksdbIteratorDeps {
  readonly path: string
  /** The snapshot to read from. The caller has acquired it, and the iterator releases it. */
  readonly sharedSnapshot: RocksdbSharedSnapshot
  onClose(iterator: RocksdbIterator): void
}

/**
 * A cursor over a buffer of entries prefetched from RocksDB. Moving within the buffer is synchronous, in both
 * directions. Moving or seeking outside it needs a new RocksDB iterator, because the binding's iterators cannot seek or
 * change direction.
 */
export class RocksdbIterator implements EngineIterator {
  readonly #deps: RocksdbIteratorDeps
  readonly #cf: ColumnFamily
  /** The bounds as disk keys. The end is exclusive. */
  readonly #start: Uint8Array
  readonly #end: Uint8Array
  readonly #options: IterateOptions
  #closed = false
  #pendingRead: RangeRead | undefined
  /** The entries of the last read, in the order of `#direction`. */
  #entries: Entry[] = []
  #direction: Direction = 'forward'
  /** True if there are no more entries after the last of `#entries`. */
  #exhausted = false
  #index = -1
  #valid = false
  #readLimit = 0

  constructor(deps: RocksdbIteratorDeps, cf: ColumnFamily, options: IterateOptions) {
    this.#deps = deps
    this.#cf = cf
    this.#options = options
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
    return this.#current()[1] ?? emptyBytes
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    checkBytes('key', key)
    this.#checkOpen()
    const target = maxKey(toDiskKey(this.#cf, key), this.#start)
    return this.#seekInBuffer(target) || this.#restart('forward', { gte: target, lt: this.#end })
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    checkBytes('key', key)
    this.#checkOpen()
    const target = toDiskKey(this.#cf, key)
    if (compareBytes(target, this.#end) >= 0) return this.seekToLast()
    return this.#restart('backward', { gte: this.#start, lte: target })
  }

  seekToFirst(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#restart('forward', { gte: this.#start, lt: this.#end })
  }

  seekToLast(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#restart('backward', { gte: this.#start, lt: this.#end })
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
    this.#pendingRead?.cancel()
    this.#deps.sharedSnapshot.release()
    this.#deps.onClose(this)
  }

  #step(direction: Direction): MaybePromise<boolean> {
    this.#checkOpen()
    assert(this.#valid, 'iterator must be valid')
    if (direction !== this.#direction) {
      if (this.#index > 0) {
        this.#index--
        return true
      }
      return this.#restart(direction, this.#rangeBeyond(direction, this.#entries[0]![0]))
    }
    this.#index++
    if (this.#index < this.#entries.length) return true
    if (this.#exhausted) {
      this.#valid = false
      return false
    }
    return this.#read(this.#rangeBeyond(direction, this.#entries.at(-1)![0]))
  }

  #rangeBeyond(direction: Direction, key: Uint8Array): RocksdbRange {
    return direction === 'forward' ? { gt: key, lt: this.#end } : { gte: this.#start, lt: key }
  }

  /**
   * Seeks within the prefetched entries, if they were read in the forward direction. This helps MVCC readers, which
   * often seek only a few entries ahead. Returns false if the target is outside the prefetched entries.
   */
  #seekInBuffer(target: Uint8Array): boolean {
    const entries = this.#entries
    if (this.#direction !== 'forward' || entries.length === 0) return false
    if (compareBytes(entries[0]![0], target) > 0 || compareBytes(entries.at(-1)![0], target) < 0) return false
    let low = 0
    let high = entries.length - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareBytes(entries[middle]![0], target) < 0) low = middle + 1
      else high = middle
    }
    this.#index = low
    this.#valid = true
    return true
  }

  #restart(direction: Direction, range: RocksdbRange): MaybePromise<boolean> {
    this.#direction = direction
    this.#readLimit = 0
    this.#valid = false
    this.#entries = []
    const start = range.gte ?? range.gt!
    const end = range.lt ?? range.lte!
    // An empty range needs no read, and RocksDB rejects a range that ends before it starts.
    if (compareBytes(start, end) > 0) return false
    return this.#read(range)
  }

  /** Reads entries of `range` and moves to the first one. */
  async #read(range: RocksdbRange): Promise<boolean> {
    this.#readLimit = this.#nextReadLimit()
    this.#valid = false
    this.#entries = []
    this.#index = 0
    const reverse = this.#direction === 'backward'
    const values = this.#options.keysOnly !== true
    const pendingRead = new RangeRead(this.#deps.sharedSnapshot.session, { ...range, reverse, values }, this.#readLimit)
    this.#pendingRead = pendingRead
    let entries: Entry[]
    try {
      entries = await pendingRead.entries
    } catch (thrown) {
      this.#checkOpen()
      throw fromRocksdbError(this.#deps.path, 'read', thrown)
    } finally {
      this.#pendingRead = undefined
    }
    this.#checkOpen()
    this.#entries = entries
    this.#exhausted = entries.length < this.#readLimit
    this.#valid = entries.length > 0
    return this.#valid
  }

  #nextReadLimit(): number {
    if (this.#readLimit === 0)
      return Math.min(Math.max(this.#options.expectedCount ?? initialReadLimit, 1), maxReadLimit)
    let bytes = 0
    for (const [key, value] of this.#entries) bytes += key.length + (value?.length ?? 0)
    const countForTargetBytes = Math.floor((readBytesTarget * this.#entries.length) / Math.max(bytes, 1))
    return Math.max(Math.min(this.#readLimit * readGrowthFactor, maxReadLimit, countForTargetBytes), 1)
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
