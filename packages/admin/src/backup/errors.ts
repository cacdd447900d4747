import { type KeyRange, physicalMs, type StoreId, StrataError, type Timestamp, toHex } from '@stratakv/core'

/** A backup file is corrupted or missing. */
export class BackupCorruptedError extends StrataError {
  readonly code = 'BACKUP_CORRUPTED'
  readonly path: string
  /** Byte offset in the file, or 0 if the error concerns the whole file. */
  readonly offset: number
  readonly reason: string
  constructor(path: string, offset: number, reason: string, options?: ErrorOptions) {
    super(`${path} is corrupted${offset > 0 ? ` at byte ${offset}` : ''}: ${reason}`, options)
    this.path = path
    this.offset = offset
    this.reason = reason
  }
}

/** The backup was written by a newer release, in an unsupported format version. */
export class BackupTooNewError extends StrataError {
  readonly code = 'BACKUP_TOO_NEW'
  readonly path: string
  readonly found: number
  readonly supported: number
  constructor(path: string, found: number, supported: number) {
    super(`${path} has format version ${found}, but this release supports up to ${supported}: upgrade StrataKV`)
    this.path = path
    this.found = found
    this.supported = supported
  }
}

/** The target directory already contains a complete backup or unrelated files. Nothing was changed. */
export class BackupDirectoryError extends StrataError {
  readonly code = 'BACKUP_DIRECTORY'
  readonly directory: string
  constructor(directory: string, detail: string) {
    super(`cannot back up to ${directory}: ${detail}. Use a new or empty directory`)
    this.directory = directory
  }
}

/** There is no complete backup in the directory. */
export class BackupNotFoundError extends StrataError {
  readonly code = 'BACKUP_MISSING'
  readonly directory: string
  constructor(directory: string, isInterrupted: boolean) {
    super(
      isInterrupted
        ? `${directory} contains an interrupted backup: run the same \`stratakv backup\` command again to finish it. If that keeps failing, delete it`
        : `no backup found in ${directory}`,
    )
    this.directory = directory
  }
}

/** The directory contains an interrupted backup that was started with different options. */
export class BackupResumeError extends StrataError {
  readonly code = 'BACKUP_RESUME'
  readonly directory: string
  constructor(directory: string, option: string, original: string, requested: string) {
    super(
      `cannot resume the interrupted backup in ${directory}: it has ${option} ${original}, but ${requested} was requested. Use the same options or an empty directory`,
    )
    this.directory = directory
  }
}

/**
 * The GC safe point has passed the backup timestamp, so versions that the backup needs may have been garbage-collected.
 */
export class SnapshotBelowSafePointError extends StrataError {
  readonly code = 'BACKUP_SNAPSHOT_LOST'
  readonly ts: Timestamp
  readonly safePoint: Timestamp
  constructor(ts: Timestamp, safePoint: Timestamp) {
    super(
      `backup timestamp ${ts} is older than the GC safe point ${safePoint}: take a new full backup in an empty directory`,
    )
    this.ts = ts
    this.safePoint = safePoint
  }
}

/** The requested timestamp is in the future, so later writes could still change the snapshot. */
export class FutureTimestampError extends StrataError {
  readonly code = 'BACKUP_FUTURE_TIMESTAMP'
  readonly ts: Timestamp
  readonly now: Timestamp
  constructor(ts: Timestamp, now: Timestamp) {
    super(`backup timestamp ${ts} is in the future: the current cluster timestamp is ${now}`)
    this.ts = ts
    this.now = now
  }
}

/** The cluster returned keys out of order. This is a bug in the cluster, not disk corruption. */
export class ScanOrderError extends StrataError {
  readonly code = 'BACKUP_SCAN_ORDER'
  constructor(previous: Uint8Array, key: Uint8Array) {
    super(`scan returned keys out of order: ${toHex(key)} after ${toHex(previous)}`)
  }
}

/** The restore would have to change or delete something that the cluster has. */
export class TargetNotEmptyError extends StrataError {
  readonly code = 'RESTORE_TARGET_NOT_EMPTY'
  constructor(detail: string) {
    super(
      `the target is not empty: ${detail}. Pass --replace to make it equal to the backup, or --overwrite to keep the keys that the backup lacks`,
    )
  }
}

/** The cluster's API version or keyspaces cannot take the backup's keys. Nothing was written. */
export class RestoreTargetError extends StrataError {
  readonly code = 'RESTORE_TARGET'
  constructor(detail: string) {
    super(`cannot restore the backup into this cluster: ${detail}`)
  }
}

/**
 * The restored data differs from the backup. Either another client wrote to the range during the restore, or there is a
 * bug.
 */
export class RestoreMismatchError extends StrataError {
  readonly code = 'RESTORE_MISMATCH'
  readonly kind: 'missing' | 'different' | 'extra'
  constructor(key: string, kind: 'missing' | 'different' | 'extra') {
    const description = { missing: 'is missing', different: 'has a different value', extra: 'is not in the backup' }[
      kind
    ]
    super(
      `restore verification failed: ${key} ${description}. Stop the clients that write to the target, then restore again with --replace or --overwrite`,
    )
    this.kind = kind
  }
}

/** Backups do not form a chain: one is missing, or they are of different data. Nothing was written. */
export class BackupChainError extends StrataError {
  readonly code = 'BACKUP_CHAIN'
  /** The backup that does not continue the others. */
  readonly directory: string
  constructor(directory: string, detail: string, options?: ErrorOptions) {
    super(`the backup chain is broken at ${directory}: ${detail}`, options)
    this.directory = directory
  }
}

/** A range deletion may have removed data of the backup. The checkpoints that were already durable remain valid. */
export class RangeDeletedError extends StrataError {
  readonly code = 'BACKUP_RANGE_DELETED'
  readonly storeId: StoreId
  /** Covers the deleted keys, with their keyspace prefix. */
  readonly range: KeyRange
  /** The timestamp that the backup cannot get past. */
  readonly ts: Timestamp
  /** True if the deletion may still take effect, so that a new full backup would fail too. */
  readonly isOpen: boolean
  constructor(storeId: StoreId, { start, end }: KeyRange, ts: Timestamp, isOpen = false) {
    const when = isOpen ? ' once the deletion has ended. If the store has failed, restart or remove it first' : ''
    super(
      `store ${storeId} deleted keys in [${toHex(start)}, ${toHex(end)}) with DeleteRange or UnsafeDestroyRange after ${formatTimestamp(ts)}, which a backup cannot capture: take a new full backup in an empty directory${when}`,
    )
    this.storeId = storeId
    this.range = { start, end }
    this.ts = ts
    this.isOpen = isOpen
  }
}

/** The cluster has lost writes that the backup may have. The checkpoints that were already durable remain valid. */
export class HistoryForkedError extends StrataError {
  readonly code = 'BACKUP_HISTORY_FORKED'
  constructor(detail: string) {
    super(
      `the cluster's history has forked from the backup's, as happens when a data directory or VM is put back to an earlier copy: ${detail}. Take a new full backup in an empty directory`,
    )
  }
}

/** Why the change feed may not show all changes. */
export type ChangesNotCapturedReason = 'raw-v1' | 'no-change-feed' | 'unrecorded-store'

/** The change feed may not show all changes of the keys. The checkpoints that were already durable remain valid. */
export class ChangesNotCapturedError extends StrataError {
  readonly code = 'BACKUP_CHANGES_NOT_CAPTURED'
  readonly reason: ChangesNotCapturedReason
  constructor(reason: ChangesNotCapturedReason, detail: string, options?: ErrorOptions) {
    super(`cannot back up changes: ${detail}`, options)
    this.reason = reason
  }
}

/** The requested time is outside of those that can be restored. Nothing was written. */
export class RestoreTimeError extends StrataError {
  readonly code = 'RESTORE_TIME'
  readonly ts: Timestamp
  constructor(ts: Timestamp, reason: string) {
    super(`cannot restore to ${formatTimestamp(ts)}: ${reason}`)
    this.ts = ts
  }
}

/** A request to S3 failed, after retries if they could help. */
export class S3RequestError extends StrataError {
  readonly code = 'BACKUP_S3'
  readonly path: string
  /** The HTTP status, if the server responded. */
  readonly status: number | undefined
  constructor(path: string, operation: string, status: number | undefined, cause: unknown) {
    super(`cannot ${operation} ${path}: ${String(cause)}${status === undefined ? '' : ` (HTTP ${status})`}`, { cause })
    this.path = path
    this.status = status
  }
}

export function formatTimestamp(ts: Timestamp): string {
  return `${ts} (${new Date(physicalMs(ts)).toISOString()})`
}
