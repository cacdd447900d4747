import { type EngineReader, emptyBytes, isPromise, type Steps, wait } from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { MvccCorruptionError } from './corruption-error.ts'
import type { DeletedRuns } from './deleted-runs.ts'
import { MvccWriteConflictError } from './errors.ts'
import type { ReadView } from './isolation.ts'
import { decodeKey, timestampBytes, tsOf } from './key.ts'
import { findPutOf } from './point-get.ts'
import { rowKind, type ScanWindow } from './scan-window.ts'
import { timestampSuffix } from './version-cursor.ts'
import type { VersionRecords } from './version-stream.ts'
import { decodeWrite, isFenced, kindBytes, lastChangeTag, shortValueTag, type Write } from './write-record.ts'

// Step 2 of the scanner's overview. The outcome of a key is set by its newest *deciding* record at or below `readTs`:
// a put, a delete, a record that its GC fence hides, or one that cannot be decoded. Ascending, the newest version comes
// first, so the first deciding record is final. Descending, each one replaces the outcome so far, and the key is finished
// when the next key begins. With `rc-check-ts`, a record above `readTs` decides too, as a conflict.

/** Limits how long one window blocks the event loop when few of its records are visible. */
const maxWindowRecords = 4096
/** A varint of up to this size cannot overflow 64 bits. */
const maxPlainVarintBytes = 9
/** The outcome of a key that yields no row. The others are values of `rowKind`. */
const absent = -1

export interface VersionFinderOptions extends ReadView {
  readonly order: 'ascending' | 'descending'
  readonly keysOnly?: boolean
}

/** Fills windows with the visible versions of a stream of write records. It allocates nothing for an ordinary record. */
export class VersionFinder {
  /** True once it has seen a record above `readTs`, or may have passed one. */
  hasSeenNewer = false
  readonly #source: EngineReader
  readonly #options: VersionFinderOptions
  readonly #window: ScanWindow
  readonly #isAscending: boolean
  // The state of `window.currentKey`.
  #isKeyOpen = false
  #outcome = absent
  #valueStart = 0
  #hasNewerVersion = false
  // The state of the window.
  #maxRowCount = 0
  #recordCount = 0
  #runs!: DeletedRuns
  #firstDeletedKey: Uint8Array | undefined
  #deletedCount = 0

  constructor(source: EngineReader, options: VersionFinderOptions, window: ScanWindow) {
    this.#source = source
    this.#options = options
    this.#window = window
    this.#isAscending = options.order === 'ascending'
  }

  /**
   * Adds rows to the window until it is full, and reports the deleted keys among them to `runs`.
   * @returns true if the stream has ended. Otherwise `window.currentKey` is the last key of the window.
   * @throws MvccCorruptionError for a key that is too short to be a version
   */
  *fill(stream: VersionRecords, maxRowCount: number, runs: DeletedRuns): Steps<boolean> {
    this.#maxRowCount = maxRowCount
    this.#recordCount = 0
    this.#runs = runs
    let hasEnded = false
    while (!hasEnded && !this.#readBatch(stream)) {
      if (stream.hasManyVersions && this.#isKeyOpen) {
        yield* this.#lookUpKey()
        if (this.#finishKey()) break
      }
      const moved = stream.skipKey()
      hasEnded = !(isPromise(moved) ? yield* awaitPromise(moved) : moved)
    }
    if (this.#isKeyOpen) this.#finishKey()
    this.#reportDeletedKeys()
    return hasEnded
  }

  /** Reads the rest of the stream's batch. Returns true if it has stopped because the window is full. */
  #readBatch(stream: VersionRecords): boolean {
    while (stream.hasRecord) {
      if (stream.isAtNextKey()) {
        if (this.#isKeyOpen && this.#finishKey()) return true
        stream.enterKey()
        this.#openKey()
      }
      stream.take()
      this.#recordCount++
      if (!this.#isKeyOpen) continue
      const decides = stream.isNewer() ? this.#readNewerRecord(stream) : this.#readRecord(stream)
      if (decides && this.#isAscending && this.#finishKey()) return true
    }
    return false
  }

  #openKey(): void {
    this.#isKeyOpen = true
    this.#outcome = absent
    this.#valueStart = this.#window.data.length
    this.#hasNewerVersion = false
  }

  /** Returns true if the window is full. */
  #finishKey(): boolean {
    const window = this.#window
    const outcome = this.#outcome
    this.#isKeyOpen = false
    if (outcome !== absent) window.addRow(outcome, this.#valueStart)
    if (outcome === absent && !this.#hasNewerVersion) {
      this.#firstDeletedKey ??= window.currentKey.copy()
      window.lastDeletedKey.setRange(window.currentKey, 0, window.currentKey.length)
      this.#deletedCount++
    } else {
      this.#reportDeletedKeys()
      this.#runs.end()
    }
    const hasRoom = window.count < this.#maxRowCount && window.hasRoomForKey && this.#recordCount < maxWindowRecords
    return !hasRoom || outcome === rowKind.error
  }

  #reportDeletedKeys(): void {
    if (this.#firstDeletedKey === undefined) return
    this.#runs.add(this.#firstDeletedKey, this.#window.lastDeletedKey.copy(), this.#deletedCount)
    this.#firstDeletedKey = undefined
    this.#deletedCount = 0
  }

  /** Replaces the outcome of the current key, and returns true. The caller then appends the value of the row. */
  #decide(outcome: number): true {
    this.#outcome = outcome
    this.#window.data.length = this.#valueStart
    return true
  }

  #fail(error: unknown): true {
    this.#window.error = error
    return this.#decide(rowKind.error)
  }

  /** Reads a record at or below `readTs` (see FORMAT.md), and returns whether it decides. */
  #readRecord(stream: VersionRecords): boolean {
    const { bytes, valueStart: start, valueEnd: end } = stream
    let varintEnd = start + 1
    while (varintEnd < end && bytes[varintEnd]! >= 0x80) varintEnd++
    varintEnd++
    const hasValue = varintEnd < end

    if (
      bytes[start] === kindBytes.lock &&
      varintEnd + 9 === end &&
      bytes[varintEnd] === lastChangeTag &&
      varintEnd - start - 1 <= maxPlainVarintBytes
    )
      return false

    const isPlain =
      varintEnd - start - 1 <= maxPlainVarintBytes &&
      (hasValue
        ? varintEnd + 2 <= end && bytes[varintEnd] === shortValueTag && varintEnd + 2 + bytes[varintEnd + 1]! === end
        : varintEnd === end)
    const kind = isPlain ? bytes[start] : undefined
    if (kind === kindBytes.lock || kind === kindBytes.rollback) return false
    if (kind === kindBytes.delete) return this.#decide(absent)
    if (kind !== kindBytes.put) return this.#readUnusualRecord(bytes.slice(start, end))

    if (this.#options.keysOnly) return this.#decide(rowKind.value)
    this.#decide(hasValue ? rowKind.value : rowKind.longValue)
    if (hasValue) this.#window.data.appendRange(stream, varintEnd + 2, end)
    else this.#appendSuffix(bytes, start + 1, varintEnd)
    return true
  }

  /** Appends the timestamp suffix for the varint in `bytes[start, end)`. */
  #appendSuffix(bytes: Uint8Array, start: number, end: number): void {
    let high = 0
    let low = 0
    for (let at = end - 1; at >= start; at--) {
      high = (high << 7) | (low >>> 25)
      low = (low << 7) | (bytes[at]! & 0x7f)
    }
    const { data } = this.#window
    data.reserve(timestampBytes)
    data.view.setInt32(data.length, ~high)
    data.view.setInt32(data.length + 4, ~low)
    data.length += timestampBytes
  }

  /** Reads a record that has further fields, or is malformed. */
  #readUnusualRecord(record: Uint8Array): boolean {
    let write: Write
    try {
      write = decodeWrite(record)
    } catch (error) {
      return this.#fail(error)
    }
    if (write.kind === 'delete' || isFenced(write, this.#options.readTs)) return this.#decide(absent)
    return write.kind === 'put' && this.#decidePut(write)
  }

  #decidePut({ shortValue, startTs }: Write): true {
    if (this.#options.keysOnly) return this.#decide(rowKind.value)
    this.#decide(shortValue === undefined ? rowKind.longValue : rowKind.value)
    this.#window.data.append(shortValue ?? timestampSuffix(startTs))
    return true
  }

  #readNewerRecord({ bytes, valueStart: start, valueEnd: end }: VersionRecords): boolean {
    this.hasSeenNewer = this.#hasNewerVersion = true
    const { isolation, readTs } = this.#options
    if (isolation !== 'rc-check-ts') return false
    try {
      const { startTs } = decodeWrite(bytes.slice(start, end))
      const commitTs = tsOf(bytes.subarray(start - timestampBytes, start))
      const key = decodeKey(this.#window.currentKey.copy())
      return this.#fail(new MvccWriteConflictError(readTs, startTs, commitTs, key, emptyBytes))
    } catch (error) {
      return this.#fail(error)
    }
  }

  /** Decides the current key as a point read does. */
  *#lookUpKey(): Steps<void> {
    this.hasSeenNewer = this.#hasNewerVersion = true
    try {
      const put = yield* wait(findPutOf(this.#source, this.#window.currentKey.copy(), this.#options))
      if (put === undefined) this.#decide(absent)
      else this.#decidePut(put)
    } catch (error) {
      if (!(error instanceof MvccWriteConflictError || error instanceof MvccCorruptionError)) throw error
      this.#fail(error)
    }
  }
}
