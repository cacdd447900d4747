import { is } from './arguments.ts'
import { StrataError } from './errors.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { MemoryReporter } from './memory-tracker.ts'
import { RaftLogError } from './raft-log-error.ts'
import type { LogIndex, RegionId } from './region.ts'

/** The optional guarantees of a {@link RaftLogEngine}. */
export interface RaftLogEngineSupports {
  /** True when a write with `sync` survives a crash of the process and of the machine. */
  readonly durable: boolean
}

/**
 * One change to a region's log or to the key-value pairs stored with it. Entries, keys and values are arbitrary bytes,
 * but keys must not be empty.
 */
export type RaftLogChange =
  /**
   * Appends entries: `entries[i]` gets the index `firstIndex + i`. All existing entries from `firstIndex` on are
   * truncated, including those after the last new one. Does nothing if `entries` is empty.
   */
  | {
      readonly type: 'append'
      readonly regionId: RegionId
      readonly firstIndex: LogIndex
      readonly entries: readonly Uint8Array[]
    }
  /** Stores a value, e.g. the hard state. Values should be small, because the engine keeps them in memory. */
  | { readonly type: 'put'; readonly regionId: RegionId; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'delete'; readonly regionId: RegionId; readonly key: Uint8Array }
  /** Drops the entries below `index`. If that empties the log, the next append may start at any index. */
  | { readonly type: 'compact'; readonly regionId: RegionId; readonly index: LogIndex }
  /** Drops the region with all its log entries and key-value pairs. */
  | { readonly type: 'clean'; readonly regionId: RegionId }

/** Whether a write to a {@link RaftLogEngine} must be durable before it resolves. */
export interface RaftLogWriteOptions {
  /** If true, the write resolves only once it and all earlier writes are durable. */
  readonly sync: boolean
}

/** A limit on the size of the entries that one read returns. */
export interface RaftLogReadOptions {
  /** Maximum total size of the returned entries. The first entry is returned even if it is larger. */
  readonly maxBytes?: number
}

/** A key range for scanning a region's key-value pairs. */
export interface RaftLogValueRange {
  /** Inclusive. Unbounded if omitted. */
  readonly start?: Uint8Array
  /** Exclusive. Unbounded if omitted. */
  readonly end?: Uint8Array
  readonly reverse?: boolean
}

/** A key-value pair stored with a region's log. */
export type RaftLogValue = readonly [key: Uint8Array, value: Uint8Array]

/**
 * Stores the Raft logs of all regions of a store, plus a few small key-value pairs per region.
 *
 * A region's log indexes run from `firstIndex` to `lastIndex` without gaps. A region exists from its first append or
 * put until `clean`. If it has no entries or key-value pairs left, it may disappear when the engine is reopened.
 *
 * Reads see every write that has resolved, and never a partial write. Returned bytes never change, and the caller must
 * not modify them. After `close`, every call throws ClosedError.
 */
export interface RaftLogEngine extends MemoryReporter {
  readonly supports: RaftLogEngineSupports
  /**
   * Applies the changes in order and atomically, even across a crash. Writes take effect in call order. Calls that
   * arrive while the disk is busy share one disk write and one sync (group commit). Resolves to the number of bytes
   * that the changes occupy in the log. This number is an estimate if the call was grouped with others, and 0 if there
   * are no changes.
   *
   * The engine owns the buffers until the promise settles. If any change is invalid for the log, nothing is written.
   * After a failed sync, or a failed write that could not be undone, the engine rejects all further writes with
   * RAFT_LOG_POISONED but still serves reads.
   * @throws RAFT_LOG_GAP, RAFT_LOG_COMPACTED, RAFT_LOG_BATCH_TOO_LARGE, NoSpaceError, FileIoError,
   * RAFT_LOG_POISONED
   */
  write(changes: readonly RaftLogChange[], options: RaftLogWriteOptions): Promise<number>
  /** Resolves when every write that resolved before this call is durable. */
  sync(): Promise<void>
  get(regionId: RegionId, key: Uint8Array): MaybePromise<Uint8Array | undefined>
  /** Returns a region's key-value pairs in bytewise key order. */
  values(regionId: RegionId, range?: RaftLogValueRange): MaybePromise<readonly RaftLogValue[]>
  /** The entry at `index`, or `undefined` when the log has none there. @throws RaftLogCorruptionError */
  entry(regionId: RegionId, index: LogIndex): MaybePromise<Uint8Array | undefined>
  /**
   * The entries with indexes in `[from, to)`. An empty range always returns an empty list.
   * @throws RAFT_LOG_COMPACTED when `from` is below the first index
   * @throws RAFT_LOG_UNAVAILABLE when the range extends beyond the last index, or the region has no entries
   * @throws RaftLogCorruptionError
   */
  entries(
    regionId: RegionId,
    from: LogIndex,
    to: LogIndex,
    options?: RaftLogReadOptions,
  ): MaybePromise<readonly Uint8Array[]>
  /** Index of the first entry; `undefined` while the region has no entries. */
  firstIndex(regionId: RegionId): LogIndex | undefined
  lastIndex(regionId: RegionId): LogIndex | undefined
  /** The IDs of all regions, in ascending order. */
  regions(): RegionId[]
  /**
   * Reclaims disk space that no region needs any more. Call it periodically (every 10 s in TiKV). Resolves to the
   * regions that should compact their logs because their old entries prevent a lot of space from being reclaimed. If a
   * purge is already running, resolves immediately to an empty list.
   *
   * @param options with `isSpaceShort`, an engine that puts off this work until its files reach some size does it now
   */
  purge(options?: { readonly isSpaceShort?: boolean }): Promise<RegionId[]>
  /** Approximate size of all logs on disk, in bytes. */
  usedBytes(): number
  /** Waits for in-flight calls and makes all writes durable. Idempotent. */
  close(): Promise<void>
}

export function raftLogGapError(regionId: RegionId, firstIndex: LogIndex, expectedIndex: LogIndex): RaftLogError {
  return new RaftLogError(
    'RAFT_LOG_GAP',
    `region ${regionId}: an append at index ${firstIndex} would leave a gap, the next index of the log is ${expectedIndex}`,
  )
}

export function raftLogCompactedError(regionId: RegionId, index: LogIndex, firstIndex: LogIndex): RaftLogError {
  return new RaftLogError(
    'RAFT_LOG_COMPACTED',
    `region ${regionId}: entry ${index} is compacted, the first index is ${firstIndex}`,
  )
}

export function raftLogUnavailableError(
  regionId: RegionId,
  index: LogIndex,
  lastIndex: LogIndex | undefined,
): RaftLogError {
  return new RaftLogError(
    'RAFT_LOG_UNAVAILABLE',
    `region ${regionId}: entry ${index} is unavailable, ${lastIndex === undefined ? 'the log is empty' : `the log ends at ${lastIndex}`}`,
  )
}

export function raftLogBatchTooLargeError(sizeBytes: number, limitBytes: number): RaftLogError {
  return new RaftLogError(
    'RAFT_LOG_BATCH_TOO_LARGE',
    `Raft log batch is too large: ${sizeBytes} bytes of entries exceed the limit of ${limitBytes}`,
  )
}

/** A Raft log file is corrupt. */
export class RaftLogCorruptionError extends StrataError {
  readonly code = 'RAFT_LOG_CORRUPTION'
  readonly path: string
  /** Offset of the corruption in the file, in bytes; undefined if unknown. */
  readonly offset: number | undefined
  constructor(path: string, offset: number | undefined, detail: string, options?: ErrorOptions) {
    super(`${path} is corrupted${offset === undefined ? '' : ` at byte ${offset}`}: ${detail}`, options)
    this.path = path
    this.offset = offset
  }
}

export function raftLogPoisonedError(options?: ErrorOptions): RaftLogError {
  return new RaftLogError(
    'RAFT_LOG_POISONED',
    'an earlier Raft log write failed partway: reopen the log to accept writes again',
    options,
  )
}

/** Run-time check for arguments of type {@link RaftLogChange}. */
export const raftLogChangeCheck = is.variant<RaftLogChange['type']>('type', {
  append: { regionId: is.unsigned, firstIndex: is.unsigned, entries: is.byteArrays },
  put: { regionId: is.unsigned, key: is.bytes, value: is.bytes },
  delete: { regionId: is.unsigned, key: is.bytes },
  compact: { regionId: is.unsigned, index: is.unsigned },
  clean: { regionId: is.unsigned },
})
/** Run-time check for arguments of type {@link RaftLogWriteOptions}. */
export const raftLogWriteOptionsCheck = is.object<RaftLogWriteOptions>({ sync: is.boolean })
