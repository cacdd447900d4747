// A scan returns each key whose newest put or delete at or below `readTs` is a put, and reports the locks that could
// change that result. It streams the write column family through one iterator, examines the records in the engine's own
// buffer (version-stream.ts), and copies only what is visible into a *window* of rows, whose memory it reuses:
//
// 1. Skip the known deleted ranges at the current position, and open the write stream up to the next one.
// 2. Find the visible versions of the next keys (version-finder.ts). The window ends after the last key that was examined,
//    or, if the stream has ended, at the stream's bound. Decode all its keys in one call of the WebAssembly kernel.
// 3. Open a lock cursor on exactly that window, unless the source knows that it has no lock. Every transaction leaves tombstones
//    in the lock column family, and an unbounded cursor would step over all of them.
//    Report the runs of deleted keys before the first lock to the source.
// 4. Merge the rows and the locks in key order, load the long values (long-values.ts), and return the offsets of the pairs.
//    A key can have a lock without a row.
//
// Invariants:
// - The windows and the skipped ranges cover the scan's range without gaps or overlaps, so no lock is missed.
// - Each window begins where the unread range does (unread-range.ts).
// - An error of one key is thrown only after the pairs in front of it have been returned. Reading ahead must not fail a
//   caller that stops before that key.

import {
  chain,
  compareBytes,
  copyPairs,
  type EngineIterator,
  type EngineReader,
  emptyBytes,
  isPromise,
  type KeyRange,
  KiB,
  type MaybePromise,
  type PairBatch,
  runSteps,
  type Steps,
  wait,
} from '@stratakv/core'
import { assert, awaitPromise } from '@stratakv/core/internal'
import { compareRanges } from './byte-buffer.ts'
import type { CachingReader } from './caching-reader.ts'
import { DeletedRuns } from './deleted-runs.ts'
import { KeyIsLockedError, type MvccError } from './errors.ts'
import { checkLockConflict, type LockCheckResult, type ReadView } from './isolation.ts'
import { decodeKey } from './key.ts'
import { decodeLock, type Lock } from './lock-record.ts'
import { LongValues } from './long-values.ts'
import { maxWindowRows, rowKind, ScanWindow } from './scan-window.ts'
import { AscendingRange, DescendingRange, type UnreadRange } from './unread-range.ts'
import { loadValue } from './value.ts'
import { VersionFinder } from './version-finder.ts'
import { VersionRecords } from './version-stream.ts'

export interface ScanOptions extends ReadView {
  /** Encoded key, inclusive; empty or omitted is unbounded. */
  readonly lowerBound?: Uint8Array
  /** Encoded key, exclusive; empty or omitted is unbounded. */
  readonly upperBound?: Uint8Array
  /** A `descending` scan starts at the last key below `upperBound`. */
  readonly order: 'ascending' | 'descending'
  /** Returns an empty `value` in every entry, which avoids loading the values. */
  readonly keysOnly?: boolean
  /** Number of entries that the caller expects to read, as a hint for read-ahead. */
  readonly expectedCount?: number
  /** False if the data is unlikely to be read again, and should not displace other data from the engine's cache. Default: true. */
  readonly fillCache?: boolean | undefined
}

/**
 * A key and its value, or a key and the error that prevented reading it. The scan continues after an error entry. Keys
 * are raw (not memcomparable-encoded) and are owned by the caller.
 */
export type ScanEntry =
  | { readonly key: Uint8Array; readonly value: Uint8Array; readonly error?: never }
  | { readonly key: Uint8Array; readonly value?: never; readonly error: MvccError }

export interface ScanLimits {
  /** Maximum number of entries, locked keys included. */
  readonly limit: number
}

/** The result of {@link Scanner.read}. It is valid until the next call on its scanner. */
export interface ScanBatch extends PairBatch {
  /** The locked key that follows the pairs. The scan can continue after it. */
  readonly locked: KeyIsLockedError | undefined
  /** True if nothing follows. The last batch may be empty. */
  readonly isLast: boolean
}

const defaultWindowRows = 16
/** The source remembers that a window of this many rows has no lock. For smaller ones, that costs more than it saves. */
const minLockFreeRowCount = 256
/** A batch ends after the pair with which its long values exceed this size. */
const maxLongValueBytes = KiB(256)
const endBatch: ScanBatch = { count: 0, bytes: emptyBytes, offsets: new Int32Array(), locked: undefined, isLast: true }

/**
 * Opens a scan over `source`. Close the scanner when you are done, and before you close `source`. Nothing is read
 * before the first call.
 */
export function openScanner(source: EngineReader, options: ScanOptions): Scanner {
  return new Scanner(source, options)
}

/** Transitions: `new` -> `open`, back to `new` after each deleted range, and either -> `last-window`. */
type ScanState =
  /** The next window needs a new write stream. */
  | 'new'
  /** The next window continues the write stream. */
  | 'open'
  /** No window follows the current one. */
  | 'last-window'

/** A transactional scan of one key range. Its calls must not run concurrently. */
export class Scanner {
  readonly #source: CachingReader
  readonly #options: ScanOptions
  readonly #isAscending: boolean
  readonly #window = ScanWindow.acquire()
  readonly #versions: VersionFinder
  /** Ends where `#nextDeletedRange` begins. */
  #writes: VersionRecords | undefined
  /** The locks of the window. Always `undefined` at isolation level `rc` (read committed), which ignores locks. */
  #locks: EngineIterator | undefined
  #longValues: LongValues | undefined
  /** The first row of the window that has not been returned. */
  #nextRow = 0
  /** The length of the window's data, without what a batch adds. */
  #windowBytes = 0
  /** The number of pairs in the batch that is being built. */
  #pairCount = 0
  readonly #unread: UnreadRange
  #nextDeletedRange: KeyRange | undefined
  #followsDeletedRange = false
  #state: ScanState = 'new'
  #hasSeenLock = false
  #failure: { readonly error: unknown } | undefined
  #isReading = false
  #isClosed = false

  constructor(source: EngineReader, options: ScanOptions) {
    const { lowerBound = emptyBytes, upperBound = emptyBytes } = options
    this.#source = source
    this.#options = options
    this.#isAscending = options.order === 'ascending'
    this.#versions = new VersionFinder(source, options, this.#window)
    const Range = this.#isAscending ? AscendingRange : DescendingRange
    this.#unread = new Range(new Uint8Array(lowerBound), new Uint8Array(upperBound))
  }

  /** False if the scan has met no lock and no newer version, so that the same data gives the same result at any later timestamp. */
  get mayHaveNewerData(): boolean {
    return this.#hasSeenLock || this.#versions.hasSeenNewer || this.#options.isolation === 'rc'
  }

  /**
   * Returns up to `limit` further pairs, a locked key included, without an object for each. One call does a bounded amount of
   * work, so a batch may be empty although more follows.
   * @param readAheadCount how many pairs are worth finding at once. Each such step has a fixed cost of some dozen pairs.
   * @throws MvccWriteConflictError, DefaultNotFoundError, MvccCorruptionError. Later calls throw the same error.
   */
  read(limit: number, readAheadCount = 0): MaybePromise<ScanBatch> {
    return runSteps(this.#read(limit, Math.max(limit, readAheadCount)))
  }

  /** Returns the next entry, or `undefined` at the end. Throws the same errors as `read`. */
  next(): MaybePromise<ScanEntry | undefined> {
    return chain(runSteps(this.#readEntries(1, this.#options.expectedCount || defaultWindowRows)), ([entry]) => entry)
  }

  /**
   * Returns `limit` further entries, or fewer at the end. Throws the same errors as `read`, in which case the entries
   * read by this call are discarded.
   */
  scan({ limit }: ScanLimits): MaybePromise<ScanEntry[]> {
    return runSteps(this.#readEntries(limit, 0))
  }

  /** Idempotent. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#closeCursors()
    // A read that is waiting for the engine would write into the window of another scan.
    if (!this.#isReading) this.#window.release()
  }

  #closeCursors(): void {
    this.#writes?.close()
    this.#locks?.close()
    this.#longValues?.close()
  }

  *#readEntries(limit: number, minWindowRows: number): Steps<ScanEntry[]> {
    const entries: ScanEntry[] = []
    for (let isLast = false; !isLast && entries.length < limit;) {
      const wantedCount = limit - entries.length
      const batch = yield* this.#read(wantedCount, Math.max(wantedCount, minWindowRows))
      entries.push(...entriesOf(batch))
      isLast = batch.isLast
    }
    return entries
  }

  *#read(limit: number, windowRows: number): Steps<ScanBatch> {
    assert(!this.#isReading, 'the calls of a scanner must not overlap')
    if (this.#isClosed) return endBatch
    if (this.#failure !== undefined) throw this.#failure.error
    const window = this.#window
    let locked: KeyIsLockedError | undefined
    this.#pairCount = 0
    this.#isReading = true
    try {
      if (this.#isWindowRead && this.#state !== 'last-window')
        yield* this.#readWindow(Math.min(windowRows, maxWindowRows))
      window.data.length = this.#windowBytes
      locked = yield* this.#merge(Math.min(limit, maxWindowRows))
    } catch (error) {
      this.#failure = { error }
      if (this.#pairCount === 0) throw error
    } finally {
      this.#isReading = false
      if (this.#isClosed) this.#closeCursors()
    }
    const isLast = this.#isWindowRead && this.#state === 'last-window' && this.#failure === undefined
    return { count: this.#pairCount, bytes: window.data.bytes, offsets: window.batchOffsets, locked, isLast }
  }

  get #isWindowRead(): boolean {
    return this.#nextRow === this.#window.count && !this.#locks?.valid
  }

  /** Step 4. Returns the error of a locked key, which ends the batch. */
  *#merge(limit: number): Steps<KeyIsLockedError | undefined> {
    const window = this.#window
    const locks = this.#locks
    let lockKey = locks?.valid ? locks.key : undefined
    while (this.#pairCount < limit && window.data.length - this.#windowBytes < maxLongValueBytes) {
      const row = this.#nextRow
      if (row === window.count && lockKey === undefined) break
      // Negative: the key has a row and no lock. Zero: both. Positive: a lock and no row.
      const order = lockKey === undefined ? -1 : row === window.count ? 1 : this.#compareRow(row, lockKey)
      if (order <= 0) this.#nextRow++
      if (order >= 0) {
        const key = lockKey!
        const lock = decodeLock(locks!.value)
        lockKey = (yield* wait(this.#isAscending ? locks!.next() : locks!.prev())) ? locks!.key : undefined
        const conflict = yield* this.#readLock(key, lock)
        if (conflict instanceof KeyIsLockedError) return conflict
        if (conflict === 'read-through' || order > 0) continue
      }
      const added = this.#addRow(row)
      if (isPromise(added)) yield* awaitPromise(added)
    }
    return undefined
  }

  /** Negative if the row comes before the encoded `key` in scan order. */
  #compareRow(row: number, key: Uint8Array): number {
    const { keys, keyBounds } = this.#window
    const order = compareRanges(keys.bytes, keyBounds[row]!, keyBounds[row + 1]!, key, 0, key.length)
    return this.#isAscending ? order : -order
  }

  /** Adds the pair of a lock whose transaction is known to have committed. @throws MvccWriteConflictError */
  *#readLock(key: Uint8Array, lock: Lock): Steps<LockCheckResult> {
    const conflict = checkLockConflict(key, lock, this.#options)
    if (conflict === 'ignore' || conflict instanceof KeyIsLockedError) return conflict
    if (conflict !== 'read-through') throw conflict
    const rawKey = decodeKey(key)
    if (lock.kind === 'delete') return conflict
    const value = this.#options.keysOnly ? emptyBytes : yield* wait(loadValue(this.#source, key, lock))
    const { data } = this.#window
    const keyStart = data.length
    data.append(rawKey)
    data.append(value)
    this.#addPair(keyStart, keyStart + rawKey.length, keyStart + rawKey.length, data.length)
    return conflict
  }

  #addRow(row: number): MaybePromise<void> {
    const window = this.#window
    const { offsets, data } = window
    const keyStart = offsets[4 * row]!
    const keyEnd = offsets[4 * row + 1]!
    const kind = window.kinds[row]
    if (kind === rowKind.value) return this.#addPair(keyStart, keyEnd, offsets[4 * row + 2]!, offsets[4 * row + 3]!)
    if (kind === rowKind.error) throw window.error
    this.#longValues ??= new LongValues(this.#source, window, this.#isAscending, this.#options.fillCache ?? true)
    const valueStart = data.length
    const appended = this.#longValues.append(row)
    if (isPromise(appended)) return this.#addPairAfter(appended, row, valueStart)
    this.#addPair(keyStart, keyEnd, valueStart, data.length)
  }

  async #addPairAfter(appended: Promise<void>, row: number, valueStart: number): Promise<void> {
    await appended
    const { offsets, data } = this.#window
    this.#addPair(offsets[4 * row]!, offsets[4 * row + 1]!, valueStart, data.length)
  }

  #addPair(keyStart: number, keyEnd: number, valueStart: number, valueEnd: number): void {
    const offsets = this.#window.batchOffsets
    const at = 4 * this.#pairCount++
    offsets[at] = keyStart
    offsets[at + 1] = keyEnd
    offsets[at + 2] = valueStart
    offsets[at + 3] = valueEnd
  }

  /** Steps 1 to 3: fills the window, removes it from the unread range, and positions the lock cursor. */
  *#readWindow(maxRows: number): Steps<void> {
    const { readTs, isolation } = this.#options
    const unread = this.#unread
    const window = this.#window
    this.#longValues?.close()
    this.#longValues = undefined
    this.#nextRow = this.#windowBytes = 0
    window.clear()
    if (this.#state === 'new' && !this.#openWrites()) return

    const runs = new DeletedRuns(this.#isAscending, unread.entryOf(unread), this.#followsDeletedRange)
    const hasEnded = yield* this.#versions.fill(this.#writes!, maxRows, runs)
    window.decodeKeys()
    this.#windowBytes = window.data.length

    const deleted = hasEnded ? this.#nextDeletedRange : undefined
    this.#followsDeletedRange = runs.end(deleted && unread.entryOf(deleted))
    let covered: KeyRange
    if (!hasEnded) covered = unread.takeThrough(window.currentKey.copy())
    else if (deleted !== undefined) {
      covered = unread.before(deleted)
      this.#passDeletedRange(deleted)
    } else {
      covered = unread
      this.#state = 'last-window'
    }

    if (isolation === 'rc') return
    const firstLockKey = yield* this.#openLocks(covered)
    this.#hasSeenLock ||= firstLockKey !== undefined
    for (const range of runs.rangesBefore(firstLockKey)) this.#source.addDeletedRange?.('txn', range, readTs)
  }

  /** Positions the lock cursor at the first lock of the window, and returns its key. */
  *#openLocks({ start, end }: KeyRange): Steps<Uint8Array | undefined> {
    const source = this.#source
    const isCacheable = this.#window.count >= minLockFreeRowCount && end.length > 0
    this.#locks?.close()
    this.#locks = undefined
    const free = isCacheable ? source.findDeletedRange?.('lock', { start, end }, 0n, false) : undefined
    if (free !== undefined && compareBytes(free.start, start) <= 0 && compareBytes(free.end, end) >= 0) return undefined
    const locks = source.iterate('lock', { lowerBound: start, upperBound: end, expectedCount: 1 })
    this.#locks = locks
    if (yield* wait(this.#isAscending ? locks.seekToFirst() : locks.seekToLast())) return locks.key
    if (isCacheable) source.addDeletedRange?.('lock', { start, end }, 0n)
    return undefined
  }

  /** Returns false if nothing is left to read. */
  #openWrites(): boolean {
    const range = this.#skipDeletedRanges()
    this.#state = range === undefined ? 'last-window' : 'open'
    if (range === undefined) return false
    const { expectedCount, readTs, fillCache = true } = this.#options
    const cursor = this.#source.iterate('write', {
      lowerBound: range.start,
      upperBound: range.end,
      // Descending, a key is finished only by the record after it.
      expectedCount: expectedCount && expectedCount + Number(!this.#isAscending),
      fillCache,
      reusesBuffer: true,
    })
    this.#writes?.close()
    const { currentKey, writeRecord } = this.#window
    this.#writes = new VersionRecords(
      cursor,
      { isReverse: !this.#isAscending, timestamp: readTs },
      currentKey,
      writeRecord,
    )
    return true
  }

  /** Returns the rest of the scan's range up to the next deleted range, or `undefined` if nothing is left. */
  #skipDeletedRanges(): KeyRange | undefined {
    const isAscending = this.#isAscending
    for (;;) {
      const { start, end } = this.#unread
      const deleted = this.#source.findDeletedRange?.('txn', { start, end }, this.#options.readTs, !isAscending)
      this.#nextDeletedRange = deleted
      if (deleted === undefined) return { start, end }
      if (!this.#unread.beginsIn(deleted)) return this.#unread.before(deleted)
      if (this.#unread.endsIn(deleted)) return undefined
      this.#passDeletedRange(deleted)
    }
  }

  #passDeletedRange(deleted: KeyRange): void {
    this.#state = this.#unread.endsIn(deleted) ? 'last-window' : 'new'
    this.#unread.skip(deleted)
    this.#followsDeletedRange = true
  }
}

/** Copies the pairs of a batch, and its locked key, into entries that the caller owns. */
export function entriesOf(batch: ScanBatch): ScanEntry[] {
  const entries: ScanEntry[] = copyPairs(batch)
  if (batch.locked !== undefined) entries.push({ key: batch.locked.lockInfo.key, error: batch.locked })
  return entries
}
