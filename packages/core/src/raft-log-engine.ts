import { is } from './arguments.ts'
import { StrataError } from './errors.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { LogIndex, RegionId } from './region.ts'

export interface RaftLogEngineSupports {
  /** True when a write with `sync` survives a crash of the process and of the machine. */
  readonly durable: boolean
}

/**
 * One change of a region's log, or of the key-value pairs that are stored beside the log. Entries, keys and values are any bytes; only
 * a key must not be empty.
 */
export type RaftLogChange =
  /**
   * Appends entries: `entries[i]` gets the index `firstIndex + i`. All older entries from `firstIndex` on are dropped, also those after
   * the last new one. Does nothing when `entries` is empty.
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
  /** Drops the entries below `index`. If that empties the log, its next entry may have any index. */
  | { readonly type: 'compact'; readonly regionId: RegionId; readonly index: LogIndex }
  /** Drops the region with all its entries and values. */
  | { readonly type: 'clean'; readonly regionId: RegionId }

export interface RaftLogWriteOptions {
  /** True: the write resolves only when it and all writes before it are durable. */
  readonly sync: boolean
}

export interface RaftLogReadOptions {
  /** Largest total size of the entries that are returned, in bytes. The first entry is returned even if it is larger. */
  readonly maxBytes?: number
}

/** Selects values of a region by their keys. */
export interface RaftLogValueRange {
  /** Inclusive; absent is unbounded. */
  readonly start?: Uint8Array
  /** Exclusive; absent is unbounded. */
  readonly end?: Uint8Array
  readonly reverse?: boolean
}

/** A key of a region and its value. */
export type RaftLogValue = readonly [key: Uint8Array, value: Uint8Array]

/**
 * A log engine: stores the Raft logs of all regions of a store, and some small key-value pairs for each region.
 *
 * The indexes of a region's log run from `firstIndex` to `lastIndex` without a gap. A region exists from its first append or put until
 * `clean`. If it has neither entries nor values left, it may be gone when the engine is opened again.
 *
 * Reads see every write that has resolved, and never a part of one that has not. Bytes that are returned never change, and the caller
 * must not write to them. After `close` every call throws ClosedError.
 */
export interface RaftLogEngine {
  readonly supports: RaftLogEngineSupports
  /**
   * Makes all changes or none, in their order, even if there is a crash. Writes take effect in the order of the calls. Calls that come
   * while the disk is busy share one write to the disk and one sync. Resolves to the number of bytes that the changes take in the
   * log, which is an estimate when calls share a write, and 0 when there are no changes.
   *
   * Buffers belong to the engine until the promise settles. If one change does not fit the log, the call writes nothing at all. After a
   * failed sync, or a failed write that could not be undone, the engine refuses all further writes with RaftLogPoisonedError but still
   * answers reads.
   * @throws RaftLogGapError, RaftLogCompactedError, RaftLogBatchTooLargeError, NoSpaceError, FileIoError, RaftLogPoisonedError
   */
  write(changes: readonly RaftLogChange[], options: RaftLogWriteOptions): Promise<number>
  /** Resolves when every write that resolved before this call is durable. */
  sync(): Promise<void>
  get(regionId: RegionId, key: Uint8Array): MaybePromise<Uint8Array | undefined>
  /** A region's values with their keys, in byte order of the keys. */
  values(regionId: RegionId, range?: RaftLogValueRange): MaybePromise<readonly RaftLogValue[]>
  /** The entry at `index`, or `undefined` when the log has none there. @throws RaftLogCorruptionError */
  entry(regionId: RegionId, index: LogIndex): MaybePromise<Uint8Array | undefined>
  /**
   * The entries with indexes in `[from, to)`. An empty range gives an empty list, wherever it lies.
   * @throws RaftLogCompactedError when `from` is below the first index
   * @throws RaftLogUnavailableError when the range reaches beyond the last index, or the region has no entries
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
  /** The ids of all regions, in ascending order. */
  regions(): RegionId[]
  /**
   * Frees disk space that no region needs any more. The caller should do this regularly (TiKV: every 10 s). Resolves to the regions whose
   * old entries keep much space from being freed, and which should compact their logs. While a purge runs, another call resolves to
   * an empty list at once.
   */
  purge(): Promise<RegionId[]>
  /** Approximate size of all logs on disk, in bytes. */
  usedBytes(): number
  /** Waits for running calls and makes all writes durable. Idempotent. */
  close(): Promise<void>
}

/** An append would leave a gap between the log's last entry and the new ones. The whole write was refused. */
export class RaftLogGapError extends StrataError {
  readonly code = 'RAFT_LOG_GAP'
  readonly regionId: RegionId
  /** First index of the append. */
  readonly firstIndex: LogIndex
  /** The index that the log expects next. */
  readonly expectedIndex: LogIndex
  constructor(regionId: RegionId, firstIndex: LogIndex, expectedIndex: LogIndex) {
    super(
      `region ${regionId}: an append at ${firstIndex} would leave a gap, the next index of the log is ${expectedIndex}`,
    )
    this.regionId = regionId
    this.firstIndex = firstIndex
    this.expectedIndex = expectedIndex
  }
}

/** The log begins after this index, because older entries were compacted. They can be neither read nor written. */
export class RaftLogCompactedError extends StrataError {
  readonly code = 'RAFT_LOG_COMPACTED'
  readonly regionId: RegionId
  readonly index: LogIndex
  readonly firstIndex: LogIndex
  constructor(regionId: RegionId, index: LogIndex, firstIndex: LogIndex) {
    super(`region ${regionId}: entry ${index} is compacted, the log begins at ${firstIndex}`)
    this.regionId = regionId
    this.index = index
    this.firstIndex = firstIndex
  }
}

/** Entries were asked for that lie beyond the log's end. */
export class RaftLogUnavailableError extends StrataError {
  readonly code = 'RAFT_LOG_UNAVAILABLE'
  readonly regionId: RegionId
  /** The first missing index. */
  readonly index: LogIndex
  readonly lastIndex: LogIndex | undefined
  constructor(regionId: RegionId, index: LogIndex, lastIndex: LogIndex | undefined) {
    super(
      `region ${regionId}: entry ${index} is not there, ${lastIndex === undefined ? 'the log is empty' : `the log ends at ${lastIndex}`}`,
    )
    this.regionId = regionId
    this.index = index
    this.lastIndex = lastIndex
  }
}

/** One write has more bytes than the log can store in one piece. The whole write was refused. */
export class RaftLogBatchTooLargeError extends StrataError {
  readonly code = 'RAFT_LOG_BATCH_TOO_LARGE'
  readonly sizeBytes: number
  readonly limitBytes: number
  constructor(sizeBytes: number, limitBytes: number) {
    super(`a write has ${sizeBytes} bytes of entries, and the log takes at most ${limitBytes} at a time`)
    this.sizeBytes = sizeBytes
    this.limitBytes = limitBytes
  }
}

/** A file of the log is damaged. */
export class RaftLogCorruptionError extends StrataError {
  readonly code = 'RAFT_LOG_CORRUPTION'
  readonly path: string
  /** Offset of the damage in the file, in bytes; undefined if unknown. */
  readonly offset: number | undefined
  constructor(path: string, offset: number | undefined, detail: string, options?: ErrorOptions) {
    super(`${path} is corrupted${offset === undefined ? '' : ` at ${offset}`}: ${detail}`, options)
    this.path = path
    this.offset = offset
  }
}

/**
 * After an earlier failure it is not certain where the log ends on disk, so the engine refuses all writes until it is opened again. A
 * failed sync is never repeated: the system may have dropped what it could not write (Rebello et al., "Can Applications Recover from
 * fsync Failures?", USENIX ATC 2020).
 */
export class RaftLogPoisonedError extends StrataError {
  readonly code = 'RAFT_LOG_POISONED'
  constructor(options?: ErrorOptions) {
    super('an earlier write of the Raft log failed half-way: open it again to go on', options)
  }
}

/** Run-time check for arguments of type {@link RaftLogChange}. */
export const raftLogChangeCheck = is.variant<RaftLogChange['type']>('type', {
  append: { regionId: is.unsigned, firstIndex: is.unsigned, entries: is.byteArrays },
  put: { regionId: is.unsigned, key: is.bytes, value: is.bytes },
  delete: { regionId: is.unsigned, key: is.bytes },
  compact: { regionId: is.unsigned, index: is.unsigned },
  clean: { regionId: is.unsigned },
})
/** Run-time check for arguments of type {@link RaftLogValueRange}. */
export const raftLogValueRangeCheck = is.options<RaftLogValueRange>({
  start: is.bytes,
  end: is.bytes,
  reverse: is.boolean,
})
/** Run-time check for arguments of type {@link RaftLogReadOptions}. */
export const raftLogReadOptionsCheck = is.options<RaftLogReadOptions>({ maxBytes: is.nonNegative })
/** Run-time check for arguments of type {@link RaftLogWriteOptions}. */
export const raftLogWriteOptionsCheck = is.object<RaftLogWriteOptions>({ sync: is.boolean })
