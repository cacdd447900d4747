import { type KeyRange, physicalMs, type StoreId, StrataError, type Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { BackupError } from './backup-error.ts'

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

export function backupTooNewError(path: string, found: number, supported: number): BackupError {
  return new BackupError(
    'BACKUP_TOO_NEW',
    `${path} has format version ${found}, but this release supports up to ${supported}: upgrade StrataKV`,
  )
}

export function backupDirectoryError(directory: string, detail: string): BackupError {
  return new BackupError('BACKUP_DIRECTORY', `cannot back up to ${directory}: ${detail}. Use a new or empty directory`)
}

export function backupNotFoundError(directory: string, isInterrupted: boolean): BackupError {
  return new BackupError(
    'BACKUP_MISSING',
    isInterrupted
      ? `${directory} contains an interrupted backup: run the same \`stratakv backup\` command again to finish it. If that keeps failing, delete it`
      : `no backup found in ${directory}`,
  )
}

export function backupResumeError(directory: string, option: string, original: string, requested: string): BackupError {
  return new BackupError(
    'BACKUP_RESUME',
    `cannot resume the interrupted backup in ${directory}: it has ${option} ${original}, but ${requested} was requested. Use the same options or an empty directory`,
  )
}

export function snapshotBelowSafePointError(ts: Timestamp, safePoint: Timestamp): BackupError {
  return new BackupError(
    'BACKUP_SNAPSHOT_LOST',
    `backup timestamp ${ts} is older than the GC safe point ${safePoint}: take a new full backup in an empty directory`,
  )
}

export function scanOrderError(previous: Uint8Array, key: Uint8Array): BackupError {
  return new BackupError('BACKUP_SCAN_ORDER', `scan returned keys out of order: ${toHex(key)} after ${toHex(previous)}`)
}

export function targetNotEmptyError(detail: string): BackupError {
  return new BackupError(
    'RESTORE_TARGET_NOT_EMPTY',
    `the target is not empty: ${detail}. Pass --replace to make it equal to the backup, or --overwrite to keep the keys that the backup lacks`,
  )
}

export function restoreTargetError(detail: string): BackupError {
  return new BackupError('RESTORE_TARGET', `cannot restore the backup into this cluster: ${detail}`)
}

export function restoreMismatchError(key: string, kind: 'missing' | 'different' | 'extra'): BackupError {
  const description = { missing: 'is missing', different: 'has a different value', extra: 'is not in the backup' }[kind]
  return new BackupError(
    'RESTORE_MISMATCH',
    `restore verification failed: ${key} ${description}. Stop the clients that write to the target, then restore again with --replace or --overwrite`,
  )
}

export function backupChainError(directory: string, detail: string, options?: ErrorOptions): BackupError {
  return new BackupError('BACKUP_CHAIN', `the backup chain is broken at ${directory}: ${detail}`, options)
}

export function rangeDeletedError(
  storeId: StoreId,
  { start, end }: KeyRange,
  ts: Timestamp,
  isOpen = false,
): BackupError {
  const when = isOpen ? ' once the deletion has ended. If the store has failed, restart or remove it first' : ''
  return new BackupError(
    'BACKUP_RANGE_DELETED',
    `store ${storeId} deleted keys in [${toHex(start)}, ${toHex(end)}) with DeleteRange or UnsafeDestroyRange after ${formatTimestamp(ts)}, which a backup cannot capture: take a new full backup in an empty directory${when}`,
  )
}

export function historyForkedError(detail: string): BackupError {
  return new BackupError(
    'BACKUP_HISTORY_FORKED',
    `the cluster's history has forked from the backup's, as happens when a data directory or VM is put back to an earlier copy: ${detail}. Take a new full backup in an empty directory`,
  )
}

export function changesNotCapturedError(detail: string, options?: ErrorOptions): BackupError {
  return new BackupError('BACKUP_CHANGES_NOT_CAPTURED', `cannot back up changes: ${detail}`, options)
}

export function restoreTimeError(ts: Timestamp, reason: string): BackupError {
  return new BackupError('RESTORE_TIME', `cannot restore to ${formatTimestamp(ts)}: ${reason}`)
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
