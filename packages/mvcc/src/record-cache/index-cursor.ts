import {
  ClosedError,
  chain,
  type EngineIterator,
  emptyBytes,
  type IterateOptions,
  type MaybePromise,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { isVersionOf, keyOf, versionsEnd } from '../key.ts'
import type { SortedKeyIndex } from './sorted-key-index.ts'

/**
 * Number of keys that a cursor buffers before inserting them into the `SortedKeyIndex`. This bounds the cursor's
 * memory.
 */
const maxPendingKeys = 256

export interface IndexCursorDeps {
  readonly index: SortedKeyIndex
  /** The snapshot includes all writes up to this sequence number. */
  readonly snapshotSequence: number
  /** False when the snapshot or the cache is closed. */
  isOpen(): boolean
  /** Opens an engine cursor with the same iterate options. */
  openEngineCursor(): EngineIterator
}

/**
 * A keys-only cursor over versioned keys, for callers that need only the newest version of each key. It iterates over
 * the cached key index as long as the index covers the range, then falls back to the engine, where it also sees older
 * versions. Keys found in the engine are added to the index.
 */
export class IndexCursor implements EngineIterator {
  readonly #deps: IndexCursorDeps
  readonly #start: Uint8Array
  readonly #end: Uint8Array
  #isClosed = false
  /** The current versioned key, if it came from the cache. */
  #cachedKey: Uint8Array | undefined
  #engineCursor: EngineIterator | undefined
  /** True if the current position comes from the engine cursor, not the cache. */
  #usesEngineCursor = false
  /**
   * The newest versions of consecutive keys that were read from the engine and are not indexed yet, in iteration order.
   */
  #pendingKeys: Uint8Array[] = []
  #isDescending = false
  #hasSkippedVersions = false

  constructor(deps: IndexCursorDeps, { lowerBound = emptyBytes, upperBound = emptyBytes }: IterateOptions) {
    this.#deps = deps
    this.#start = lowerBound
    this.#end = upperBound
  }

  get hasSkippedVersions(): boolean {
    return this.#hasSkippedVersions
  }

  get valid(): boolean {
    if (this.#usesEngineCursor) return this.#engineCursor!.valid
    return this.#cachedKey !== undefined && this.#isOpen
  }

  get key(): Uint8Array {
    this.#checkOpen()
    assert(this.valid, 'iterator must be valid')
    return this.#cachedKey ?? this.#engineCursor!.key
  }

  get value(): Uint8Array {
    this.#checkOpen()
    assert(this.valid, 'iterator must be valid')
    return emptyBytes
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    return this.#switchToEngine().seek(key)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    return this.#switchToEngine().seekForPrev(key)
  }

  seekToFirst(): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    this.#isDescending = false
    const { index, snapshotSequence } = this.#deps
    const first = index.first(this.#start, this.#end, snapshotSequence)
    if (first !== 'unknown') return this.#setCachedPosition(first)
    return this.#recordForwardStep(this.#switchToEngine().seekToFirst(), undefined)
  }

  seekToLast(): MaybePromise<boolean> {
    this.#checkOpen()
    this.#flushToIndex()
    const { index, snapshotSequence } = this.#deps
    const last = this.#end.length === 0 ? 'unknown' : index.before(this.#end, this.#start, snapshotSequence)
    return last === 'unknown' ? this.#switchToEngine().seekToLast() : this.#setCachedPosition(last)
  }

  next(): MaybePromise<boolean> {
    const { key } = this
    if (this.#isDescending) this.#flushToIndex()
    this.#isDescending = false
    if (this.#usesEngineCursor) return this.#recordForwardStep(this.#engineCursor!.next(), key)
    const { index, snapshotSequence } = this.#deps
    const next = index.after(key, this.#end, snapshotSequence)
    if (next !== 'unknown') return this.#setCachedPosition(next)
    this.#pendingKeys = [key]
    return this.#recordForwardStep(this.#switchToEngine().seek(versionsEnd(keyOf(key))), key)
  }

  prev(): MaybePromise<boolean> {
    const { key } = this
    if (!this.#isDescending) this.#flushToIndex()
    this.#isDescending = true
    if (this.#usesEngineCursor) {
      const cursor = this.#engineCursor!
      return chain(cursor.prev(), (isFound) => {
        // Moving backward visits versions from oldest to newest. So if this step left the user key, the entry before
        // the step was that key's newest version.
        if (!isFound || !isVersionOf(cursor.key, keyOf(key))) this.#addPendingKey(key)
        return isFound
      })
    }
    const { index, snapshotSequence } = this.#deps
    const previous = index.before(keyOf(key), this.#start, snapshotSequence)
    if (previous !== 'unknown') return this.#setCachedPosition(previous)
    this.#pendingKeys = [key]
    return this.#switchToEngine().seekForPrev(keyOf(key))
  }

  close(): void {
    if (this.#isClosed) return
    this.#flushToIndex()
    this.#isClosed = true
    this.#cachedKey = undefined
    this.#engineCursor?.close()
  }

  get #isOpen(): boolean {
    return !this.#isClosed && this.#deps.isOpen()
  }

  #checkOpen(): void {
    if (!this.#isOpen) throw new ClosedError('engine iterator')
  }

  #setCachedPosition(version: Uint8Array | 'none'): boolean {
    this.#hasSkippedVersions = true
    this.#usesEngineCursor = false
    this.#cachedKey = version === 'none' ? undefined : version
    return version !== 'none'
  }

  /** Switches to the engine cursor and returns it. */
  #switchToEngine(): EngineIterator {
    this.#engineCursor ??= this.#deps.openEngineCursor()
    this.#cachedKey = undefined
    this.#usesEngineCursor = true
    return this.#engineCursor
  }

  /**
   * After the engine cursor has moved forward, queues its entry for the index if the entry is the first (newest)
   * version of a different key than `previousKey`.
   */
  #recordForwardStep(moved: MaybePromise<boolean>, previousKey: Uint8Array | undefined): MaybePromise<boolean> {
    return chain(moved, (isFound) => {
      const { key } = isFound ? this.#engineCursor! : { key: undefined }
      if (key !== undefined && (previousKey === undefined || !isVersionOf(key, keyOf(previousKey))))
        this.#addPendingKey(key)
      return isFound
    })
  }

  #addPendingKey(version: Uint8Array): void {
    this.#pendingKeys.push(version)
    if (this.#pendingKeys.length < maxPendingKeys) return
    this.#flushToIndex()
    this.#pendingKeys = [version]
  }

  #flushToIndex(): void {
    const pendingKeys = this.#pendingKeys
    this.#pendingKeys = []
    if (pendingKeys.length < 2) return
    this.#deps.index.insert(this.#isDescending ? pendingKeys.reverse() : pendingKeys, this.#deps.snapshotSequence)
  }
}
