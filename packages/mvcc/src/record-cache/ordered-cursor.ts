import {
  assert,
  ClosedError,
  chain,
  type EngineIterator,
  emptyBytes,
  type IterateOptions,
  type MaybePromise,
} from '@stratakv/core'
import { isVersionOf, keyOf, versionsEnd } from '../key.ts'
import type { VersionOrder } from './version-order.ts'

/**
 * Number of keys that a cursor buffers before inserting them into the `SortedKeyIndex`. This bounds the cursor's
 * memory.
 */
const maxPendingKeys = 256

export interface OrderedCursorDeps {
  readonly order: VersionOrder
  /** The snapshot includes all writes up to this sequence number. */
  readonly snapshotSequence: number
  /** False when the snapshot or the cache is closed. */
  isOpen(): boolean
  /** Opens an engine cursor with the same iterate options. */
  openEngine(): EngineIterator
}

/**
 * A keys-only cursor over versioned keys, for callers that need only the newest version of each key. It iterates over
 * the cached key index while that covers the range, then falls back to the engine, where it also sees older versions.
 * Keys found in the engine are added to the index.
 */
export class OrderedCursor implements EngineIterator {
  readonly #deps: OrderedCursorDeps
  readonly #start: Uint8Array
  readonly #end: Uint8Array
  #isClosed = false
  /** The current entry, if it came from the cache. */
  #known: Uint8Array | undefined
  #engineCursor: EngineIterator | undefined
  /** True if the current position comes from the engine cursor, not the cache. */
  #isOnEngine = false
  /**
   * The newest versions of consecutive keys that were read from the engine and are not indexed yet, in iteration order.
   */
  #found: Uint8Array[] = []
  #isDescending = false
  #hasSkipped = false

  constructor(deps: OrderedCursorDeps, { lowerBound = emptyBytes, upperBound = emptyBytes }: IterateOptions) {
    this.#deps = deps
    this.#start = lowerBound
    this.#end = upperBound
  }

  get hasSkippedVersions(): boolean {
    return this.#hasSkipped
  }

  get valid(): boolean {
    if (this.#isOnEngine) return this.#engineCursor!.valid
    return this.#known !== undefined && this.#isOpen
  }

  get key(): Uint8Array {
    this.#checkOpen()
    assert(this.valid, 'the iterator is valid')
    return this.#known ?? this.#engineCursor!.key
  }

  get value(): Uint8Array {
    this.#checkOpen()
    assert(this.valid, 'the iterator is valid')
    return emptyBytes
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    return this.#engine().seek(key)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    return this.#engine().seekForPrev(key)
  }

  seekToFirst(): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    this.#isDescending = false
    const { order, snapshotSequence } = this.#deps
    const first = order.first(this.#start, this.#end, snapshotSequence)
    if (first !== 'unknown') return this.#setCachedPosition(first)
    return this.#ascend(this.#engine().seekToFirst(), undefined)
  }

  seekToLast(): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    const { order, snapshotSequence } = this.#deps
    const last = this.#end.length === 0 ? 'unknown' : order.before(this.#end, this.#start, snapshotSequence)
    return last === 'unknown' ? this.#engine().seekToLast() : this.#setCachedPosition(last)
  }

  next(): MaybePromise<boolean> {
    const { key } = this
    if (this.#isDescending) this.#flushToIndex()
    this.#isDescending = false
    if (this.#isOnEngine) return this.#ascend(this.#engineCursor!.next(), key)
    const { order, snapshotSequence } = this.#deps
    const next = order.after(key, this.#end, snapshotSequence)
    if (next !== 'unknown') return this.#setCachedPosition(next)
    this.#found = [key]
    return this.#ascend(this.#engine().seek(versionsEnd(keyOf(key))), key)
  }

  prev(): MaybePromise<boolean> {
    const { key } = this
    if (!this.#isDescending) this.#flushToIndex()
    this.#isDescending = true
    if (this.#isOnEngine) {
      const cursor = this.#engineCursor!
      return chain(cursor.prev(), (isFound) => {
        // If stepping back reached a different key, the entry just left was the newest version of its key.
        if (!isFound || !isVersionOf(cursor.key, keyOf(key))) this.#add(key)
        return isFound
      })
    }
    const { order, snapshotSequence } = this.#deps
    const previous = order.before(keyOf(key), this.#start, snapshotSequence)
    if (previous !== 'unknown') return this.#setCachedPosition(previous)
    this.#found = [key]
    return this.#engine().seekForPrev(keyOf(key))
  }

  close(): void {
    if (this.#isClosed) return
    this.#flushToIndex()
    this.#isClosed = true
    this.#known = undefined
    this.#engineCursor?.close()
  }

  get #isOpen(): boolean {
    return !this.#isClosed && this.#deps.isOpen()
  }

  #checkOpen(): void {
    if (!this.#isOpen) throw new ClosedError('engine iterator')
  }

  #setCachedPosition(version: Uint8Array | 'none'): boolean {
    this.#hasSkipped = true
    this.#isOnEngine = false
    this.#known = version === 'none' ? undefined : version
    return version !== 'none'
  }

  /** Switches to the engine cursor and returns it. */
  #engine(): EngineIterator {
    this.#engineCursor ??= this.#deps.openEngine()
    this.#known = undefined
    this.#isOnEngine = true
    return this.#engineCursor
  }

  /** Records the entry that the engine cursor reached moving forward, if it belongs to a new key. */
  #ascend(moved: MaybePromise<boolean>, before: Uint8Array | undefined): MaybePromise<boolean> {
    return chain(moved, (isFound) => {
      const { key } = isFound ? this.#engineCursor! : { key: undefined }
      if (key !== undefined && (before === undefined || !isVersionOf(key, keyOf(before)))) this.#add(key)
      return isFound
    })
  }

  #add(version: Uint8Array): void {
    this.#found.push(version)
    if (this.#found.length < maxPendingKeys) return
    this.#flushToIndex()
    this.#found = [version]
  }

  #flushToIndex(): void {
    const found = this.#found
    this.#found = []
    if (found.length < 2) return
    this.#deps.order.insert(this.#isDescending ? found.reverse() : found, this.#deps.snapshotSequence)
  }
}
