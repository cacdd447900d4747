import { CodedError } from '@stratakv/core'

/** A backup, its verification or a restore has failed. */
export class BackupError extends CodedError<
  /** The backup was written by a newer release, in an unsupported format version. */
  | 'BACKUP_TOO_NEW'
  /** The target directory already contains a complete backup or unrelated files. Nothing was changed. */
  | 'BACKUP_DIRECTORY'
  /** There is no complete backup in the directory. */
  | 'BACKUP_MISSING'
  /** The private key of an encrypted backup is missing or wrong, or the backup is not encrypted. Nothing was written. */
  | 'BACKUP_KEY'
  /** The directory contains an interrupted backup that was started with different options. */
  | 'BACKUP_RESUME'
  /**
   * The GC safe point has passed the backup timestamp, so versions that the backup needs may have been garbage-collected.
   */
  | 'BACKUP_SNAPSHOT_LOST'
  /** The requested timestamp is in the future, so later writes could still change the snapshot. */
  | 'BACKUP_FUTURE_TIMESTAMP'
  /** The cluster returned keys out of order. This is a bug in the cluster, not disk corruption. */
  | 'BACKUP_SCAN_ORDER'
  /** The restore would have to change or delete something that the cluster has. */
  | 'RESTORE_TARGET_NOT_EMPTY'
  /** The cluster's API version or keyspaces cannot take the backup's keys, or TiDB is using them. Nothing was written. */
  | 'RESTORE_TARGET'
  /**
   * The restored data differs from the backup. Either another client wrote to the range during the restore, or there is a
   * bug.
   */
  | 'RESTORE_MISMATCH'
  /** Backups do not form a chain: one is missing, or they are of different data. Nothing was written. */
  | 'BACKUP_CHAIN'
  /** A range deletion may have removed data of the backup. The checkpoints that were already durable remain valid. */
  | 'BACKUP_RANGE_DELETED'
  /** The cluster has lost writes that the backup may have. The checkpoints that were already durable remain valid. */
  | 'BACKUP_HISTORY_FORKED'
  /** The change feed may not show all changes of the keys. The checkpoints that were already durable remain valid. */
  | 'BACKUP_CHANGES_NOT_CAPTURED'
  /** A keyspace could not be backed up. The backup, or the restore, is complete except for the keyspaces that it names. */
  | 'BACKUP_INCOMPLETE'
  /** The requested time is outside of those that can be restored. Nothing was written. */
  | 'RESTORE_TIME'
> {}
