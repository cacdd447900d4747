import { type EngineIterator, emptyBytes, isPromise, type MaybePromise } from '@stratakv/core'
import type { ByteBuffer, ByteSource } from './byte-buffer.ts'

const emptyView = new DataView(emptyBytes.buffer)

/**
 * Presents an iterator as batches of records in one direction, which are read in place by their offsets.
 *
 * A batch is what the iterator's `peek` returns. An iterator that cannot peek yields batches of one record, which is
 * copied to `scratch`. The reader advances `index` to `end`, and then calls `refill`, which invalidates the batch.
 */
export class RecordStream implements ByteSource {
  bytes: Uint8Array = emptyBytes
  view: DataView = emptyView
  /** See `PackedEntries`. */
  offsets: readonly number[] = []
  keyPrefixBytes = 0
  index = 0
  end = 0
  protected readonly cursor: EngineIterator
  protected readonly isReverse: boolean
  readonly #scratch: ByteBuffer
  readonly #scratchOffsets = [0, 0, 0]
  /** The size of the batch. The cursor is at its first record. It is 0 before the first batch. */
  #count = 0

  /** Takes over `cursor`. `scratch` is in use until the next batch is loaded. */
  constructor(cursor: EngineIterator, isReverse: boolean, scratch: ByteBuffer) {
    this.cursor = cursor
    this.isReverse = isReverse
    this.#scratch = scratch
  }

  /** Loads the first or the next batch. Returns false at the end, after which it must not be called again. */
  refill(): MaybePromise<boolean> {
    const cursor = this.cursor
    const count = this.#count
    this.#dropBatch()
    if (count === 0) return this.#load(this.isReverse ? cursor.seekToLast() : cursor.seekToFirst())
    if (count > 1) cursor.skip!(count - 1)
    return this.#load(this.isReverse ? cursor.prev() : cursor.next())
  }

  /** Like `refill`, but continues at `target`, or at the next key in the stream's direction. */
  protected seek(target: Uint8Array): MaybePromise<boolean> {
    this.#dropBatch()
    return this.#load(this.isReverse ? this.cursor.seekForPrev(target) : this.cursor.seek(target))
  }

  /** True if the batch is a copy of the cursor's current record. */
  protected get isCopy(): boolean {
    return this.offsets === this.#scratchOffsets
  }

  get hasSkippedVersions(): boolean {
    return this.cursor.hasSkippedVersions === true
  }

  close(): void {
    // A reader's statistics count what it has skipped, and not what it has only peeked at.
    const readCount = Math.min(this.index - (this.end - this.#count), this.#count - 1)
    if (readCount > 0 && this.cursor.valid) this.cursor.skip!(readCount)
    this.#dropBatch()
    this.cursor.close()
  }

  /** Call it before the cursor moves, because a move that throws loses the batch too. */
  #dropBatch(): void {
    this.index = this.end = this.#count = 0
  }

  #load(moved: MaybePromise<boolean>): MaybePromise<boolean> {
    if (isPromise(moved)) return moved.then((isValid) => this.#load(isValid))
    if (!moved) return false
    const entries = this.cursor.peek?.()
    if (entries === undefined || (entries.isReverse ?? false) !== this.isReverse) this.#packCurrent()
    else {
      if (entries.buffer !== this.view.buffer) {
        this.bytes = new Uint8Array(entries.buffer)
        this.view = new DataView(entries.buffer)
      }
      this.offsets = entries.offsets
      this.keyPrefixBytes = entries.keyPrefixBytes
      this.index = entries.start
      this.end = entries.end
    }
    this.#count = this.end - this.index
    return true
  }

  #packCurrent(): void {
    const scratch = this.#scratch
    const offsets = this.#scratchOffsets
    scratch.length = 0
    scratch.append(this.cursor.key)
    offsets[1] = scratch.length
    scratch.append(this.cursor.value)
    offsets[2] = scratch.length
    this.bytes = scratch.bytes
    this.view = scratch.view
    this.offsets = offsets
    this.keyPrefixBytes = 0
    this.end = 1
  }
}
