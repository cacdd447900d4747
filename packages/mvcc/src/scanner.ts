import {
  compareBytes,
  type EngineIterator,
  type EngineReader,
  emptyBytes,
  isPromise,
  type KeyRange,
  type MaybePromise,
  runSteps,
  type Steps,
  wait,
} from '@stratakv/core'
import { assert, awaitPromise } from '@stratakv/core/internal'
import { decodeBatch, minKernelKeyCount } from '@stratakv/wasm/internal'
import { DeletedRuns } from './deleted-runs.ts'
import { KeyIsLockedError, type MvccError, MvccWriteConflictError } from './errors.ts'
import { checkLockConflict, type ReadView } from './isolation.ts'
import { appendTs, decodeKey, encodeKey, keyOf, versionsEnd } from './key.ts'
import { decodeLock } from './lock-record.ts'
import { loadValue, type ValueLocator } from './value.ts'
import { stepsBeforeSeek } from './version-cursor.ts'

// A scan returns each key whose newest put or delete at or below `readTs` is a put, and reports the locks that could
// change that result. It reads one window of keys at a time:
//
// 1. Skip the known deleted ranges at the current position, and open the write cursor up to the next one.
// 2. Find the visible versions of the next keys. The window ends after the last key that was examined, or, if the
//    cursor is exhausted, at the cursor's bound.
// 3. Open a lock cursor on exactly that window. Report the runs of deleted keys before its first lock to the source.
// 4. Merge the versions and the locks in key order (`step`). A key can have a lock without a version.
//
// Invariants:
// - The windows and the skipped ranges cover the scan's range without gaps or overlaps, so no lock is missed.
// - `[lowerBound, upperBound)` is what no window has covered yet. An ascending scan raises the lower bound, and a
//   descending scan lowers the upper bound.
// - A write conflict from step 2 is thrown only when step 4 reaches its key. Reading ahead must not fail a caller that
//   stops before that key.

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

/** A window holds at most this many visible keys, and spans at most this many keys. */
const maxWindowEntries = 256
const maxWindowKeys = 4096
const defaultWindowEntries = 16
/** Fewer long values in a window are looked up one by one, which the record cache can serve. */
const minValueCursorEntries = 8

/** The visible put of a key, or the conflict that reading the key runs into unless its lock decides the outcome. */
export interface Version {
  /** The encoded and the raw key. At least one is set. Most versions need only the raw key. */
  key: Uint8Array | undefined
  rawKey: Uint8Array | undefined
  readonly found: ValueLocator | MvccWriteConflictError
}

function encodedKeyOf(version: Version): Uint8Array {
  version.key ??= encodeKey(version.rawKey!)
  return version.key
}

/** Decodes the keys that have not been decoded yet in one batch. A malformed key is left for the call that reaches it. */
function decodeKeysOf(versions: readonly Version[]): void {
  if (versions.length < minKernelKeyCount) return
  const pending = versions.filter(({ rawKey }) => rawKey === undefined)
  const rawKeys = pending.length < minKernelKeyCount ? undefined : decodeBatch(pending.map(({ key }) => key!))
  for (let index = 0; index < (rawKeys?.length ?? 0); index++) pending[index]!.rawKey = rawKeys![index]
}

/**
 * Merges the lock and write column families. The subclass for each direction defines the key order and how to find the
 * visible version of a key.
 *
 * It proceeds in windows: it finds the next visible versions first, and then reads the locks in just their key range.
 * Every transaction leaves tombstones in the lock column family, and an unbounded lock cursor would step over all of them
 * up to the next live lock.
 *
 * It skips the ranges that the source knows to have only deleted keys, and reports those that it finds.
 */
export abstract class Scanner {
  protected readonly source: EngineReader
  protected readonly options: ScanOptions
  /** Ends where `nextDeletedRange` begins. It is set unless the scan has nothing left to read. */
  protected writeCursor!: EngineIterator
  /** Set by `findVisibleVersion` if the key may have a record above the read timestamp. */
  protected mayHaveNewerVersion = false
  /** The locks of the current window. Always `undefined` at isolation level `rc` (read committed), which ignores locks. */
  private lockCursor: EngineIterator | undefined
  /** Steps over the long values of the current window, as long as they are close to each other. */
  private valueCursor: EngineIterator | undefined
  /** The versions of the current window that have not been returned yet, the next one last. */
  private versions: Version[] = []
  /** The range after the current window. */
  private lowerBound: Uint8Array
  private upperBound: Uint8Array
  private nextDeletedRange: KeyRange | undefined
  private followsDeletedRange = false
  /** `new` while there is no write cursor, at the start and in front of a deleted range. */
  private state: 'new' | 'open' | 'last-window' | 'closed' = 'new'

  constructor(source: EngineReader, options: ScanOptions) {
    const { lowerBound = emptyBytes, upperBound = emptyBytes } = options
    this.source = source
    this.options = options
    this.lowerBound = new Uint8Array(lowerBound)
    this.upperBound = new Uint8Array(upperBound)
  }

  /**
   * Returns the next entry, or `undefined` at the end. A locked key is returned as an entry with `error` set, and does
   * not throw.
   * @throws MvccWriteConflictError, DefaultNotFoundError, MvccCorruptionError
   */
  next(): MaybePromise<ScanEntry | undefined> {
    return runSteps(this.step(this.options.expectedCount || defaultWindowEntries))
  }

  /**
   * Returns up to `limit` further entries. Throws the same errors as `next`, in which case the entries read by this
   * call are discarded.
   */
  scan(limits: ScanLimits): MaybePromise<ScanEntry[]> {
    return runSteps(this.scanSteps(limits))
  }

  /** Idempotent. */
  close(): void {
    this.state = 'closed'
    this.writeCursor?.close()
    this.lockCursor?.close()
    this.closeValueCursor()
  }

  private closeValueCursor(): void {
    this.valueCursor?.close()
    this.valueCursor = undefined
  }

  private *scanSteps({ limit }: ScanLimits): Steps<ScanEntry[]> {
    const entries: ScanEntry[] = []
    while (entries.length < limit) {
      const entry = this.takePlainVersion() ?? (yield* this.step(limit - entries.length))
      if (entry === undefined) break
      entries.push(entry)
    }
    return entries
  }

  /** Most entries have no lock in front of them and need no further read, and so need no generator. */
  private takePlainVersion(): ScanEntry | undefined {
    const found = this.versions.at(-1)?.found
    if (found === undefined || found instanceof MvccWriteConflictError) return undefined
    const value = this.options.keysOnly ? emptyBytes : found.shortValue
    if (value === undefined || this.state === 'closed' || this.lockCursor?.valid) return undefined
    const { key, rawKey } = this.versions.pop()!
    return { key: rawKey ?? decodeKey(key!), value }
  }

  /** @param wantedCount how many entries the caller is going to read */
  private *step(wantedCount: number): Steps<ScanEntry | undefined> {
    while (this.state !== 'closed') {
      const version = this.versions.at(-1)
      const lockKey = this.lockCursor?.valid ? this.lockCursor.key : undefined
      if (version === undefined && lockKey === undefined) {
        if (this.state === 'last-window') break
        yield* this.readWindow(Math.min(wantedCount, maxWindowEntries))
        continue
      }
      // Negative: the key has a version and no lock. Zero: both. Positive: a lock and no visible version.
      const order =
        lockKey === undefined ? -1 : version === undefined ? 1 : this.compare(encodedKeyOf(version), lockKey)
      const key = order <= 0 ? encodedKeyOf(this.versions.pop()!) : lockKey!
      let found = order <= 0 ? version!.found : undefined
      if (order >= 0) {
        const lock = decodeLock(this.lockCursor!.value)
        yield* wait(this.options.order === 'ascending' ? this.lockCursor!.next() : this.lockCursor!.prev())
        const conflict = checkLockConflict(key, lock, this.options)
        if (conflict instanceof KeyIsLockedError) return { key: decodeKey(key), error: conflict }
        if (conflict === 'read-through') found = lock.kind === 'delete' ? undefined : lock
        else if (conflict !== 'ignore') throw conflict
      }
      if (found === undefined) continue
      if (found instanceof MvccWriteConflictError) throw found
      const value = this.options.keysOnly ? emptyBytes : (found.shortValue ?? (yield* this.loadLongValue(key, found)))
      return { key: (order <= 0 && version!.rawKey) || decodeKey(key), value }
    }
    return undefined
  }

  private *loadLongValue(key: Uint8Array, put: ValueLocator): Steps<Uint8Array> {
    const cursor = this.valueCursor
    if (cursor !== undefined) {
      const target = appendTs(key, put.startTs)
      for (let step = 0; cursor.valid && step <= stepsBeforeSeek; step++) {
        const order = this.compare(cursor.key, target)
        if (order === 0) return cursor.value
        if (order > 0) break
        const moved = this.options.order === 'ascending' ? cursor.next() : cursor.prev()
        if (isPromise(moved)) yield* awaitPromise(moved)
      }
      // Stepping over many old versions would read all of their values.
      this.closeValueCursor()
    }
    return yield* wait(loadValue(this.source, key, put))
  }

  /** @param versions those of the window, in scan order */
  private *openValueCursor(versions: readonly Version[]): Steps<void> {
    this.closeValueCursor()
    if (this.options.keysOnly || versions.length < minValueCursorEntries) return
    const long = versions.filter(
      ({ found }) => !(found instanceof MvccWriteConflictError) && found.shortValue === undefined,
    )
    if (long.length < minValueCursorEntries) return
    const isAscending = this.options.order === 'ascending'
    const [first, last] = isAscending ? [long[0]!, long.at(-1)!] : [long.at(-1)!, long[0]!]
    const cursor = this.source.iterate('default', {
      lowerBound: encodedKeyOf(first),
      upperBound: versionsEnd(encodedKeyOf(last)),
    })
    this.valueCursor = cursor
    yield* wait(isAscending ? cursor.seekToFirst() : cursor.seekToLast())
  }

  /** Returns the rest of the scan's range up to the next deleted range, or `undefined` if nothing is left. */
  private skipDeletedRanges(): KeyRange | undefined {
    const isAscending = this.options.order === 'ascending'
    for (;;) {
      const { lowerBound: start, upperBound: end } = this
      const deleted = this.source.findDeletedRange?.('txn', { start, end }, this.options.readTs, !isAscending)
      this.nextDeletedRange = deleted
      if (deleted === undefined) return { start, end }
      const coversStart = compareBytes(deleted.start, start) <= 0
      const coversEnd = end.length > 0 && compareBytes(deleted.end, end) >= 0
      if (coversStart && coversEnd) return undefined
      if (isAscending ? !coversStart : !coversEnd)
        return isAscending ? { start, end: deleted.start } : { start: deleted.end, end }
      this.passDeletedRange(deleted)
    }
  }

  private passDeletedRange({ start, end }: KeyRange): void {
    const isAscending = this.options.order === 'ascending'
    const isLast = isAscending
      ? this.upperBound.length > 0 && compareBytes(end, this.upperBound) >= 0
      : compareBytes(start, this.lowerBound) <= 0
    const isAhead = isAscending
      ? compareBytes(end, this.lowerBound) > 0
      : this.upperBound.length === 0 || compareBytes(start, this.upperBound) < 0
    assert(isAhead, 'skipping a deleted range must move the scan forward')
    if (isAscending) this.lowerBound = end
    else this.upperBound = start
    this.followsDeletedRange = true
    this.state = isLast ? 'last-window' : 'new'
  }

  /** Steps 1 to 3 of the overview: fills `versions`, moves the bounds past the window, and positions `lockCursor`. */
  private *readWindow(maxEntries: number): Steps<void> {
    const { order, readTs, isolation, expectedCount } = this.options
    const isAscending = order === 'ascending'
    if (this.state === 'new') {
      const range = this.skipDeletedRanges()
      this.state = range === undefined ? 'last-window' : 'open'
      if (range === undefined) return
      this.writeCursor?.close()
      this.writeCursor = this.source.iterate('write', { lowerBound: range.start, upperBound: range.end, expectedCount })
      yield* wait(isAscending ? this.writeCursor.seekToFirst() : this.writeCursor.seekToLast())
    }
    const versions: Version[] = []
    const runs = new DeletedRuns(isAscending, isAscending ? this.lowerBound : this.upperBound, this.followsDeletedRange)
    let key: Uint8Array | undefined
    for (let keyCount = 0; keyCount < maxWindowKeys && versions.length < maxEntries; keyCount++) {
      const advanced = this.advanceWriteCursor()
      if (isPromise(advanced)) yield* awaitPromise(advanced)
      const entryCount = this.readBatch?.(maxEntries - versions.length, versions, runs) ?? 0
      key = this.writeCursor.valid ? keyOf(this.writeCursor.key) : undefined
      if (key === undefined) break
      keyCount += entryCount
      if (entryCount > 0) continue
      try {
        this.mayHaveNewerVersion = false
        const result = this.findVisibleVersion(key)
        const found = isPromise(result) ? yield* awaitPromise(result) : result
        if (found !== undefined) versions.push({ key, rawKey: undefined, found })
        if (found === undefined && !this.mayHaveNewerVersion) runs.add(key)
        else runs.end()
      } catch (error) {
        if (!(error instanceof MvccWriteConflictError)) throw error
        versions.push({ key, rawKey: undefined, found: error })
        runs.end()
        break
      }
    }
    if (this.state === 'open') yield* this.openValueCursor(versions)
    decodeKeysOf(versions)
    this.versions = versions.reverse()
    const window = { lowerBound: this.lowerBound, upperBound: this.upperBound, expectedCount: 1 }
    if (this.state !== 'open') return
    // `key` is the last key of the window. Without one, the cursor has reached a deleted range or the end of the scan.
    const deleted = key === undefined ? this.nextDeletedRange : undefined
    this.followsDeletedRange = runs.end(isAscending ? deleted?.start : deleted?.end)
    if (deleted !== undefined) {
      if (isAscending) window.upperBound = deleted.start
      else window.lowerBound = deleted.end
      this.passDeletedRange(deleted)
    } else if (key === undefined) this.state = 'last-window'
    else if (isAscending) this.lowerBound = window.upperBound = versionsEnd(key)
    else this.upperBound = window.lowerBound = key
    if (isolation === 'rc') return
    this.lockCursor?.close()
    const locks = this.source.iterate('lock', window)
    this.lockCursor = locks
    const hasLock = yield* wait(isAscending ? locks.seekToFirst() : locks.seekToLast())
    for (const range of runs.rangesBefore(hasLock ? locks.key : undefined))
      this.source.addDeletedRange?.('txn', range, readTs)
  }

  /**
   * Moves the write cursor past the key that was read last. The move is deferred until the next read, so that the
   * cursor is not advanced needlessly after the last entry that the caller reads.
   */
  protected abstract advanceWriteCursor(): MaybePromise<unknown>
  /**
   * Does the work of `findVisibleVersion` for many keys at once if it can, and returns the number of entries read. If that is
   * not 0, the write cursor is at a version of the last key.
   */
  protected readBatch?(maxCount: number, versions: Version[], runs: DeletedRuns): number
  /** Compares two encoded keys: negative when `left` comes first in scan order. */
  protected abstract compare(left: Uint8Array, right: Uint8Array): number
  /**
   * Finds the visible put of `key`. The write cursor must be at the first version of the key in scan order. Also marks
   * the key as done, so that `advanceWriteCursor` moves past it.
   */
  protected abstract findVisibleVersion(key: Uint8Array): MaybePromise<ValueLocator | undefined>
}
