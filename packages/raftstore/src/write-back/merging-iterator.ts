import {
  ClosedError,
  chain,
  compareBytes,
  type EngineIterator,
  emptyBytes,
  type IterateOptions,
  isPromise,
  keyInRange,
  type MaybePromise,
  type PackedEntries,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type BufferedWrite, hasKeyAt, lowerBound, type SortedWrites, visibleVersion } from './buffered-writes.ts'

/** 1 is ascending, -1 is descending. */
type Direction = 1 | -1

/** The buffered writes of one column family, as a snapshot sees them. */
export interface BufferedView {
  readonly table: SortedWrites
  readonly sequence: number
  readonly snapshot: { readonly isOpen: boolean }
}

/** Iterates over an engine iterator and the buffered writes, which take precedence. */
export class MergingIterator implements EngineIterator {
  /** On the current key, or on the first key beyond it in `#direction`. */
  readonly #base: EngineIterator
  readonly #view: BufferedView
  readonly #lower: Uint8Array
  readonly #upper: Uint8Array
  readonly #keysOnly: boolean
  #direction: Direction = 1
  /** The buffered write of the current key, or the first one beyond it in `#direction`. */
  #write: BufferedWrite | undefined
  #source: 'none' | 'base' | 'buffer' | 'closed' = 'none'

  constructor(base: EngineIterator, view: BufferedView, options: IterateOptions) {
    this.#base = base
    this.#view = view
    this.#lower = new Uint8Array(options.lowerBound ?? emptyBytes)
    this.#upper = new Uint8Array(options.upperBound ?? emptyBytes)
    this.#keysOnly = options.keysOnly ?? false
  }

  get valid(): boolean {
    return (this.#source === 'base' || this.#source === 'buffer') && this.#view.snapshot.isOpen
  }

  get key(): Uint8Array {
    this.#checkValid()
    return this.#source === 'base' ? this.#base.key : this.#write!.key
  }

  get value(): Uint8Array {
    this.#checkValid()
    if (this.#source === 'base') return this.#base.value
    return this.#keysOnly ? emptyBytes : this.#write!.value!
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    const target = compareBytes(key, this.#lower) < 0 ? this.#lower : key
    return this.#start(1, lowerBound(this.#view.table, target), this.#base.seek(key))
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    const { table } = this.#view
    const index = lowerBound(table, key)
    const last = Math.min(hasKeyAt(table, index, key) ? index : index - 1, this.#lastIndex)
    return this.#start(-1, last, this.#base.seekForPrev(key))
  }

  seekToFirst(): MaybePromise<boolean> {
    return this.#start(1, lowerBound(this.#view.table, this.#lower), this.#base.seekToFirst())
  }

  seekToLast(): MaybePromise<boolean> {
    return this.#start(-1, this.#lastIndex, this.#base.seekToLast())
  }

  next(): MaybePromise<boolean> {
    const { key } = this
    return this.#direction === 1 ? this.#step() : chain(this.seek(key), () => this.#step())
  }

  prev(): MaybePromise<boolean> {
    const { key } = this
    return this.#direction === -1 ? this.#step() : chain(this.seekForPrev(key), () => this.#step())
  }

  /** Returns the engine's entries in front of the next buffered write. */
  peek(): PackedEntries | undefined {
    const entries = this.#source === 'base' ? this.#base.peek?.() : undefined
    if (entries === undefined || (entries.isReverse ? -1 : 1) !== this.#direction) return undefined
    if (this.#write === undefined) return entries
    const { buffer, offsets, start, keyPrefixBytes, isReverse } = entries
    let [low, high] = [start + 1, entries.end]
    while (low < high) {
      const middle = (low + high) >>> 1
      const keyStart = offsets[2 * middle]! + keyPrefixBytes
      const key = new Uint8Array(buffer, keyStart, offsets[2 * middle + 1]! - keyStart)
      if (compareBytes(key, this.#write.key) * this.#direction < 0) low = middle + 1
      else high = middle
    }
    return { buffer, offsets, start, end: low, keyPrefixBytes, isReverse }
  }

  skip(count: number): void {
    this.#base.skip!(count)
  }

  close(): void {
    this.#source = 'closed'
    this.#base.close()
  }

  /** The index of the last key below the upper bound. */
  get #lastIndex(): number {
    const { table } = this.#view
    return (this.#upper.length === 0 ? table.length : lowerBound(table, this.#upper)) - 1
  }

  #start(direction: Direction, index: number, baseMoved: MaybePromise<boolean>): MaybePromise<boolean> {
    this.#direction = direction
    this.#write = this.#firstVisible(index)
    return this.#settle(baseMoved)
  }

  #step(): MaybePromise<boolean> {
    return this.#settle(this.#source === 'base' ? this.#stepBase() : this.#skipWrite())
  }

  #stepBase(): MaybePromise<boolean> {
    return this.#direction === 1 ? this.#base.next() : this.#base.prev()
  }

  /** Moves past `#write`, and past the engine's entry that it hides. */
  #skipWrite(): MaybePromise<boolean> {
    const { key } = this.#write!
    // An index cannot be kept between calls, because later writes insert keys.
    this.#write = this.#firstVisible(lowerBound(this.#view.table, key) + this.#direction)
    return this.#base.valid && compareBytes(this.#base.key, key) === 0 && this.#stepBase()
  }

  #firstVisible(from: number): BufferedWrite | undefined {
    const { table, sequence } = this.#view
    for (let index = from; index >= 0 && index < table.length; index += this.#direction) {
      if (!keyInRange(table[index]!.key, this.#lower, this.#upper)) break
      const write = visibleVersion(table[index]!, sequence)
      if (write !== undefined) return write
    }
    return undefined
  }

  /** Chooses the current entry once the engine iterator has moved. */
  #settle(baseMoved: MaybePromise<boolean>): MaybePromise<boolean> {
    for (let moved = baseMoved; ; moved = this.#skipWrite()) {
      this.#checkOpen()
      this.#source = 'none'
      if (isPromise(moved)) return moved.then((found) => this.#settle(found))
      const write = this.#write
      const { valid } = this.#base
      if (write === undefined || (valid && compareBytes(this.#base.key, write.key) * this.#direction < 0)) {
        if (valid) this.#source = 'base'
        return valid
      }
      if (write.value === undefined) continue
      this.#source = 'buffer'
      return true
    }
  }

  #checkOpen(): void {
    if (this.#source === 'closed' || !this.#view.snapshot.isOpen) throw new ClosedError('engine iterator')
  }

  #checkValid(): void {
    this.#checkOpen()
    assert(this.#source !== 'none', 'iterator must be valid')
  }
}
