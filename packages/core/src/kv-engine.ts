import { checkArgument, checkBytes, is } from './arguments.ts'
import type { ColumnFamily } from './column-family.ts'
import { StrataError } from './errors.ts'
import type { FlowControlFactors } from './flow-control-factors.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { MemoryReporter } from './memory-tracker.ts'

/** A put or delete of one key. */
export type KeyChange =
  | {
      readonly type: 'put'
      readonly cf: ColumnFamily
      readonly key: Uint8Array
      readonly value: Uint8Array
      /**
       * An optional hint: the caller guarantees that the key has no value. An engine may then drop this put together
       * with a later delete, as RocksDB does for SingleDelete.
       */
      readonly isInsert?: boolean
    }
  | { readonly type: 'delete'; readonly cf: ColumnFamily; readonly key: Uint8Array }

/** The optional guarantees of a {@link KvEngine}. */
export interface KvEngineSupports {
  /** True when a write with `sync` survives a crash of the process and of the machine. */
  readonly durable: boolean
}

/** Whether a write to a {@link KvEngine} must be durable before it resolves. */
export interface EngineWriteOptions {
  /** If true, the write resolves only once it, all earlier batches and all completed range deletions are durable. */
  readonly sync: boolean
}

/** The bounds of an iterator, and hints on how it will be used. */
export interface IterateOptions {
  /** Inclusive. Unbounded if empty or omitted. */
  readonly lowerBound?: Uint8Array
  /** Exclusive. Unbounded if empty or omitted. */
  readonly upperBound?: Uint8Array
  /** If true, values are not read and `value` is always empty. */
  readonly keysOnly?: boolean
  /** Number of entries that the caller expects to visit after a seek, 1 for a point lookup. A hint for read-ahead. */
  readonly expectedCount?: number | undefined
  /**
   * A hint that enables a prefix seek, as in RocksDB. The value is the length in bytes of each key's timestamp suffix.
   * Set it if the caller reads only MVCC versions of the seek key (keys that differ from the seek key only in the
   * timestamp). If there is no such version, or no further one, the iterator may land on a later key or become invalid.
   * An engine may ignore this hint.
   */
  readonly prefixSeekSuffixBytes?: number
  /**
   * A hint that the caller needs only the newest MVCC version of each key (the first of the keys that differ only in
   * the timestamp). The value is the length in bytes of each key's timestamp suffix. If it is set, `lowerBound` and
   * `upperBound` must have no timestamp suffix. An engine may skip the older versions, or ignore this hint.
   */
  readonly newestOnlySuffixBytes?: number
  /** A hint that the entries may be read again soon, and are worth caching. Default: true only for a prefix seek. */
  readonly fillCache?: boolean | undefined
  /** If true, a result of `peek` is valid only until the next seek, `next`, `prev` or `close`, so one buffer can hold them all. */
  readonly reusesBuffer?: boolean
}

/** Entries that lie back to back in one buffer. They never change, unless {@link IterateOptions.reusesBuffer} is set. */
export interface PackedEntries {
  readonly buffer: ArrayBuffer
  /** The key of entry `i` begins at `offsets[2 * i]`, and its value at `offsets[2 * i + 1]`. Each ends where the next begins. */
  readonly offsets: readonly number[]
  /** The index of the first entry, and the index after the last. */
  readonly start: number
  readonly end: number
  /** The number of bytes in front of each key that do not belong to it. */
  readonly keyPrefixBytes: number
  /** True if the entries are those that `prev` visits, in descending order. Default: those that `next` visits. */
  readonly isReverse?: boolean | undefined
}

/**
 * An iterator over one column family, as of the time it was created. It is invalid until the first seek. The seeks,
 * `next` and `prev` return whether it is positioned on an entry. Moving past either end returns false, after which only
 * a seek makes it valid again. Calls on one iterator must not run concurrently. After `close`, `valid` is false and
 * every other call throws ClosedError.
 */
export interface EngineIterator {
  /** True while the iterator is positioned on an entry. */
  readonly valid: boolean
  /**
   * True if the iterator has skipped versions, as {@link IterateOptions.newestOnlySuffixBytes} allows. Omitted if the
   * iterator never skips versions.
   */
  readonly hasSkippedVersions?: boolean
  /**
   * Key of the current entry; may be read only while `valid`. The bytes stay intact when the iterator moves. Do not
   * modify them.
   */
  readonly key: Uint8Array
  /** Value of the current entry. The same rules apply as for `key`. */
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
  /**
   * Returns the current entry and those beyond it that the iterator has already read, or `undefined` if it does not have
   * them in this form. Scans then need no object for each entry. An iterator with this method must also have `skip`.
   */
  peek?(): PackedEntries | undefined
  /** Moves on by `count` entries, to one of those that `peek` has just returned. */
  skip?(count: number): void
  /** Idempotent. */
  close(): void
}

/**
 * Read access to an engine or a snapshot. Returned values never change, and the caller must not modify them. The caller
 * may reuse key and bound buffers once the call has completed (for `iterate`, once it has returned).
 */
export interface EngineReader {
  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined>
  /** Returns one value for each key, in the order of `keys`. */
  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]>
  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator
}

/**
 * A point-in-time view of the engine. It holds resources until `release`, which is idempotent and closes its iterators.
 */
export interface EngineSnapshot extends EngineReader {
  release(): void
}

/**
 * An ordered key-value engine with column families. Keys are ordered bytewise, and have 1 to 73,746 bytes: the largest
 * `storage.max-key-size` after encoding.
 *
 * Batches are applied in the order of the `write` calls, and each is atomic, even across a crash. A batch is visible to
 * reads no later than when its promise resolves, and is never partially visible. If a failed write may have left
 * unknown bytes on disk, the engine rejects all further writes with EnginePoisonedError but still serves reads. After
 * `close`, every call throws ClosedError.
 */
export interface KvEngine extends EngineReader, MemoryReporter {
  readonly supports: KvEngineSupports
  /**
   * Applies a batch atomically. The engine owns the key and value buffers until the promise settles.
   * @throws NoSpaceError, EnginePoisonedError, EngineCorruptionError
   */
  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void>
  /** Resolves when every write that resolved before this call is durable. */
  syncWal(): Promise<void>
  /** The snapshot contains every write that has resolved, and none that starts later. */
  snapshot(): EngineSnapshot
  /**
   * Deletes all keys in `[start, end)`; an empty `end` is unbounded. It comes after all earlier writes, and before later
   * writes into the range. Other writes may overtake it, so await it before a write that records its completion. It is
   * not atomic: reads may see a partial deletion, and a crash may leave some keys behind. Calling it again deletes the
   * rest. With `sync`, the deletion is durable when the promise resolves.
   */
  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void>
  /**
   * Compacts `[start, end)` to reclaim the disk space of deleted keys; an empty `end` is unbounded. This rewrites the
   * remaining keys in the range, so it is slow and needs some free space. Reads and writes continue meanwhile. Omitted
   * if the engine has no manual compaction and reclaims space only on its own schedule.
   */
  compactRange?(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void>
  /**
   * Estimates the size of `[start, end)`, before or after compression. For a whole column family it is the size on disk.
   * Recent writes may not be counted yet.
   */
  approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number>
  /**
   * Reports the engine's compaction backlog. Omitted if the engine has no compaction (e.g. an in-memory engine) or
   * cannot report its backlog.
   */
  readonly flowControlFactors?: FlowControlFactors
  /**
   * Estimates the number of keys in `[start, end)` without reading them. Deleted keys may still be counted. Omitted if
   * the engine has no estimate.
   */
  approximateKeyCount?(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): number
  /** Returns current statistics. Cheap enough to call every few seconds. Omitted if the engine has none. */
  stats?(): EngineStats
  /**
   * Resolves with the first corruption that a read, a write or a compaction finds. Omitted if the engine cannot detect
   * corruption.
   */
  readonly corrupted?: Promise<EngineCorruptionError>
  /** Waits for in-flight writes and releases all snapshots and iterators. Idempotent. */
  close(): Promise<void>
}

/** The result of {@link KvEngine.stats}. */
export interface EngineStats {
  readonly columnFamilies: Readonly<Record<ColumnFamily, ColumnFamilyStats>>
  /** Memory in use by the block cache. */
  readonly blockCacheBytes: number
}

/** Statistics of the LSM tree of one column family. */
export interface ColumnFamilyStats {
  /** Entries in memtables and SST files, including overwritten values and tombstones. */
  readonly entryCount: number
  readonly tombstoneCount: number
  readonly memtableBytes: number
  /** Memory for the indexes and filters of open SST files. */
  readonly tableReaderBytes: number
  /** Number of SST files at each level, from level 0. */
  readonly fileCounts: readonly number[]
  /** How often the engine has started to delay or stop writes for this column family since it was opened. */
  readonly writeStallCount: number
}

/** An engine file is corrupt. */
export class EngineCorruptionError extends StrataError {
  readonly code = 'ENGINE_CORRUPTION'
  /** The corrupt file, or the engine's directory if the file is unknown. */
  readonly path: string
  constructor(path: string, detail: string, options?: ErrorOptions) {
    super(`${path} is corrupted: ${detail}`, options)
    this.path = path
  }
}

const corruptionAdvice =
  'replace this store with an empty one, or restore a backup if its regions have no other replicas'

/** The database can be opened, but lacks writes that were synced, or may lack them. See the engine's `resetSyncMarker`. */
export class SyncedWritesLostError extends EngineCorruptionError {
  constructor(path: string, detail: string) {
    super(
      path,
      `${detail}; run \`stratakv doctor --repair\` to replay the writes from the Raft log, or else ${corruptionAdvice}`,
    )
  }
}

/** Creates an EngineCorruptionError whose message includes recovery steps. */
export function createCorruptionError(path: string, detail: string, cause?: unknown): EngineCorruptionError {
  return new EngineCorruptionError(path, `${detail}; ${corruptionAdvice}`, cause === undefined ? undefined : { cause })
}

/**
 * An earlier write failed partway, so the engine rejects all writes until it is reopened. A batch that is rejected
 * with this error was not written.
 */
export class EnginePoisonedError extends StrataError {
  readonly code = 'ENGINE_POISONED'
}

/** Run-time check for arguments of type {@link KeyChange}. */
export const keyChangeCheck = is.variant<KeyChange['type']>('type', {
  put: { cf: is.columnFamily, key: is.bytes, value: is.bytes, isInsert: is.optional(is.boolean) },
  delete: { cf: is.columnFamily, key: is.bytes },
})
/** Run-time check for arguments of type {@link EngineWriteOptions}. */
export const engineWriteOptionsCheck = is.object<EngineWriteOptions>({ sync: is.boolean })

/** Checks the arguments of a {@link KvEngine} method that takes a range. */
export function checkEngineRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): void {
  checkArgument('cf', cf, is.columnFamily)
  checkBytes('start', start)
  checkBytes('end', end)
}
