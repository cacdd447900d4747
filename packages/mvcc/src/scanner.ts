import { type EngineIterator, type EngineReader, is, isPromise, type MaybePromise } from '@stratakv/core'
import { KeyIsLockedError, type MvccError } from './errors.ts'
import { checkLockConflict, isolationLevelCheck, type ReadView } from './isolation.ts'
import { decodeKey } from './key.ts'
import { decodeLock } from './lock-record.ts'
import { awaitPromise, runSteps, type Steps, wait } from './steps.ts'
import { loadValue, type ValueLocator } from './value.ts'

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

const emptyValue = new Uint8Array(0)

/**
 * Iterates over the lock and write column families in lockstep. The subclass for each direction defines the key order
 * and how to find the visible version of a key.
 */
export abstract class Scanner {
  protected readonly source: EngineReader
  protected readonly options: ScanOptions
  protected readonly writeCursor: EngineIterator
  /** `undefined` at isolation level `rc` (read committed), which ignores locks. */
  protected readonly lockCursor: EngineIterator | undefined
  private state: 'new' | 'open' | 'closed' = 'new'

  constructor(source: EngineReader, options: ScanOptions) {
    this.source = source
    this.options = options
    const bounds = {
      ...(options.lowerBound === undefined ? {} : { lowerBound: options.lowerBound }),
      ...(options.upperBound === undefined ? {} : { upperBound: options.upperBound }),
    }
    const hint = options.expectedCount === undefined ? {} : { expectedCount: options.expectedCount }
    this.writeCursor = source.iterate('write', { ...bounds, ...hint })
    // Locks are sparse, so readahead would fetch locks far beyond the keys that the scan reads.
    this.lockCursor = options.isolation === 'rc' ? undefined : source.iterate('lock', { ...bounds, expectedCount: 1 })
  }

  /**
   * Returns the next entry, or `undefined` at the end. A locked key is returned as an entry with `error` set, and does
   * not throw.
   * @throws WriteConflictError, DefaultNotFoundError, MvccCorruptionError
   */
  next(): MaybePromise<ScanEntry | undefined> {
    return runSteps(this.step())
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
    this.writeCursor.close()
    this.lockCursor?.close()
  }

  private *scanSteps({ limit }: ScanLimits): Steps<ScanEntry[]> {
    const entries: ScanEntry[] = []
    while (entries.length < limit) {
      const entry = yield* this.step()
      if (entry === undefined) break
      entries.push(entry)
    }
    return entries
  }

  private *step(): Steps<ScanEntry | undefined> {
    if (this.state === 'closed') return undefined
    if (this.state === 'new') {
      this.state = 'open'
      yield* this.start()
    }
    for (;;) {
      const advanced = this.advanceWriteCursor()
      if (isPromise(advanced)) yield* awaitPromise(advanced)
      const writeKey = this.currentKey()
      const lockKey = this.lockCursor?.valid ? this.lockCursor.key : undefined
      if (writeKey === undefined && lockKey === undefined) return undefined
      // Negative: the key has versions and no lock. Zero: both. Positive: a lock and no versions.
      const order = lockKey === undefined ? -1 : writeKey === undefined ? 1 : this.compare(writeKey, lockKey)
      const key = (order <= 0 ? writeKey : lockKey)!
      const entry = order >= 0 ? yield* this.readLocked(key, order === 0) : yield* this.readUnlocked(key)
      if (entry !== undefined) return entry
    }
  }

  private *readLocked(key: Uint8Array, hasVersions: boolean): Steps<ScanEntry | undefined> {
    const lockCursor = this.lockCursor!
    const lock = decodeLock(lockCursor.value)
    const moved = this.nextLock()
    if (isPromise(moved)) yield* awaitPromise(moved)
    const conflict = checkLockConflict(key, lock, this.options)
    if (conflict === 'ignore') return hasVersions ? yield* this.readUnlocked(key) : undefined
    if (hasVersions) this.skip(key)
    if (conflict === 'read-through') {
      if (lock.kind === 'delete') return undefined
      const value = this.options.keysOnly ? emptyValue : yield* wait(loadValue(this.source, key, lock))
      return { key: decodeKey(key), value }
    }
    if (!(conflict instanceof KeyIsLockedError)) throw conflict
    return { key: decodeKey(key), error: conflict }
  }

  private *readUnlocked(key: Uint8Array): Steps<ScanEntry | undefined> {
    const write = yield* this.findVisibleVersion(key)
    if (write === undefined) return undefined
    if (this.options.keysOnly) return { key: decodeKey(key), value: emptyValue }
    const value = loadValue(this.source, key, write)
    return { key: decodeKey(key), value: isPromise(value) ? yield* awaitPromise(value) : value }
  }

  /** Positions both cursors at the first entry in scan order. */
  protected abstract start(): Steps<void>
  /**
   * Moves the write cursor past the key that was read last. The move is deferred until the next read, so that the
   * cursor is not advanced needlessly after the last entry that the caller reads.
   */
  protected abstract advanceWriteCursor(): MaybePromise<unknown>
  /** The encoded key at the write cursor; `undefined` at the end. Called only after `advanceWriteCursor`. */
  protected abstract currentKey(): Uint8Array | undefined
  /** Compares two encoded keys: negative when `left` comes first in scan order. */
  protected abstract compare(left: Uint8Array, right: Uint8Array): number
  /**
   * Finds the visible put of `key`. The write cursor must be at the first version of the key in scan order. Also marks
   * the key as done, like `skip`.
   */
  protected abstract findVisibleVersion(key: Uint8Array): Steps<ValueLocator | undefined>
  /** Marks `key` as done, so that `advanceWriteCursor` moves past it. */
  protected abstract skip(key: Uint8Array): void
  protected abstract nextLock(): MaybePromise<boolean>
}

export const scanOptionsCheck = is.object<ScanOptions>({
  lowerBound: is.optional(is.bytes),
  upperBound: is.optional(is.bytes),
  order: is.oneOf('ascending', 'descending'),
  keysOnly: is.optional(is.boolean),
  expectedCount: is.optional(is.nonNegative),
  readTs: is.bigint,
  isolation: isolationLevelCheck,
  resolvedLocks: is.optional(is.iterable),
  committedLocks: is.optional(is.iterable),
})
