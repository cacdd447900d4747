import { is } from './arguments.ts'
import type { ColumnFamily } from './column-family.ts'
import { StrataError } from './errors.ts'
import type { FlowSignals } from './flow-signals.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** One change of one key. */
export type KeyChange =
  | { readonly type: 'put'; readonly cf: ColumnFamily; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'delete'; readonly cf: ColumnFamily; readonly key: Uint8Array }

export interface KvEngineSupports {
  /** True when a write with `sync` survives a crash of the process and of the machine. */
  readonly durable: boolean
}

export interface EngineWriteOptions {
  /** True: the write resolves only when it and all writes before it are durable. */
  readonly sync: boolean
}

export interface IterateOptions {
  /** Inclusive; empty or absent is unbounded. */
  readonly lowerBound?: Uint8Array
  /** Exclusive; empty or absent is unbounded. */
  readonly upperBound?: Uint8Array
  /** True when the caller needs no values. `value` is then always empty. */
  readonly keysOnly?: boolean
  /** Number of entries that the caller expects to visit after a seek, 1 for a point lookup. A hint for read-ahead. */
  readonly expectedCount?: number
  /**
   * Length of the timestamp at the end of each key. Given when the caller looks, after a seek, only at versions of the sought key: keys that
   * equal it up to the timestamp. If there are none, the cursor may stand on a later key or on none. An engine may ignore this.
   */
  readonly versionBytes?: number
  /**
   * Length of the timestamp at the end of each key. Given when the caller needs only the newest version of each key: the first of the keys that
   * are equal up to the timestamp. The bounds then have no timestamps. An engine may leave out other versions, or ignore this.
   */
  readonly newestVersionBytes?: number
}

/**
 * A cursor over one column family as it was when the cursor was made. It has no position until the first seek. Seeks and steps return
 * whether the cursor stands on an entry. A step past either end returns false, and then only a seek gives the cursor a position again.
 * Calls on one iterator must not overlap. After `close`, `valid` is false and every other call throws ClosedError.
 */
export interface EngineIterator {
  /** True while the cursor stands on an entry. */
  readonly valid: boolean
  /** True when the cursor has left out versions, as {@link IterateOptions.newestVersionBytes} allows. Absent: it leaves out nothing. */
  readonly leavesOut?: boolean
  /** Key of the current entry; may be read only while `valid`. The bytes stay the same when the cursor moves on. Do not write to them. */
  readonly key: Uint8Array
  /** Value of the current entry. The rules for `key` hold here too. */
  readonly value: Uint8Array
  /** Moves to the first key >= `key`. */
  seek(key: Uint8Array): MaybePromise<boolean>
  /** Moves to the last key <= `key`. */
  seekForPrev(key: Uint8Array): MaybePromise<boolean>
  seekToFirst(): MaybePromise<boolean>
  seekToLast(): MaybePromise<boolean>
  /** Moves to the next key. Like `prev`, it may be called only while `valid`. */
  next(): MaybePromise<boolean>
  prev(): MaybePromise<boolean>
  /** Idempotent. */
  close(): void
}

/**
 * Reads from an engine or a snapshot. Values that are returned never change, and the caller must not write to them. The caller may reuse
 * keys and bounds that it passed in once the call has been answered (for `iterate`: once it has returned).
 */
export interface EngineReader {
  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined>
  /** Returns one value for each key, in the order of `keys`. */
  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]>
  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator
}

/** The engine as it was when the snapshot was taken. It holds resources until `release`, which is idempotent and closes its iterators. */
export interface EngineSnapshot extends EngineReader {
  release(): void
}

/**
 * An ordered key-value engine with column families. Keys are non-empty and ordered bytewise.
 *
 * Batches take effect in the order of the `write` calls, and each of them entirely or not at all, even if there is a crash. Reads see a
 * batch at the latest when its promise resolves, and never only a part of it. If a failed write may have left unknown bytes on
 * disk, the engine refuses all further writes with EnginePoisonedError but still answers reads. After `close` every call throws
 * ClosedError.
 */
export interface KvEngine extends EngineReader {
  readonly supports: KvEngineSupports
  /** Keys and values belong to the engine until the promise settles. @throws NoSpaceError, EnginePoisonedError, EngineCorruptionError */
  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void>
  /** Resolves when every write that resolved before this call is durable. */
  syncWal(): Promise<void>
  /** The snapshot contains every write that has resolved, and none that starts later. */
  snapshot(): EngineSnapshot
  /**
   * Removes all keys in `[start, end)`; an empty `end` is unbounded. Keeps its place in the order of the writes, but is not atomic:
   * reads may see some of the keys gone before others, and a crash may leave some of them. Calling it again removes the rest. With
   * `sync`, the removal is durable when the promise resolves.
   */
  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void>
  /**
   * Frees the disk space that deleted keys in `[start, end)` still take; an empty `end` is unbounded. This rewrites the keys that are
   * left in the range, so it takes long and needs some free space. Reads and writes go on meanwhile. Absent: the caller cannot speed
   * this up, and the engine frees such space in its own time.
   */
  compactRange?(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void>
  /** Estimates how many bytes `[start, end)` takes on disk. Recent writes may not be counted yet. */
  approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number>
  /** What the engine says about its debt. Absent: it has none, like an engine in memory, or it cannot tell. */
  readonly flowSignals?: FlowSignals
  /** Waits for running writes and releases all snapshots and iterators. Idempotent. */
  close(): Promise<void>
}

/** A file of the engine is damaged. */
export class EngineCorruptionError extends StrataError {
  readonly code = 'ENGINE_CORRUPTION'
  /** The damaged file, or the engine's directory if the file is not known. */
  readonly path: string
  constructor(path: string, detail: string, options?: ErrorOptions) {
    super(`${path} is corrupted: ${detail}`, options)
    this.path = path
  }
}

/** An earlier write failed half-way, so the engine refuses all writes until it is opened again. The refused batch was not written. */
export class EnginePoisonedError extends StrataError {
  readonly code = 'ENGINE_POISONED'
}

/** Run-time check for arguments of type {@link IterateOptions}. */
export const iterateOptionsCheck = is.options<IterateOptions>({
  lowerBound: is.bytes,
  upperBound: is.bytes,
  keysOnly: is.boolean,
  expectedCount: is.nonNegative,
  versionBytes: is.nonNegative,
  newestVersionBytes: is.nonNegative,
})
/** Run-time check for arguments of type {@link KeyChange}. */
export const keyChangeCheck = is.variant<KeyChange['type']>('type', {
  put: { cf: is.columnFamily, key: is.bytes, value: is.bytes },
  delete: { cf: is.columnFamily, key: is.bytes },
})
/** Run-time check for arguments of type {@link EngineWriteOptions}. */
export const engineWriteOptionsCheck = is.object<EngineWriteOptions>({ sync: is.boolean })
