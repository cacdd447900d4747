import {
  checkArgument,
  compareBytes,
  emptyBytes,
  InvalidArgumentError,
  is,
  type KeyRange,
  type Timestamp,
  withDefaults,
} from '@stratakv/core'
import { productVersion } from '@stratakv/server'
import { systemDeps } from '../system-deps.ts'
import type { BackupProgress } from './backup-progress.ts'
import { type ClusterAccess, clusterAccessCheck, connectCluster, type KeyspaceOptions } from './cluster-connection.ts'
import { type BackupMode, type Manifest, totalChecksum } from './manifest.ts'
import type { PairChecksum } from './pair-checksum.ts'
import { defaultRestoreOptions, restoreBackup } from './restore-backup.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from './take-backup.ts'
import { verifyBackupFiles } from './verify-backup.ts'

/** The manifest of a complete backup, with the count, size and checksum of all its pairs. */
export interface BackupSummary extends Manifest, PairChecksum {}

/** Options of {@link verifyBackup}. {@link backUpCluster} and {@link restoreCluster} accept them too. */
export interface VerifyOptions {
  /** Called at most once a second, and at the end of each phase. */
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined
  /** Stops the operation, which then rejects with the signal's reason. A backup or restore can be resumed. */
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link backUpCluster}. */
export interface BackupOptions extends VerifyOptions, KeyspaceOptions {
  /** The one kind of data that the backup holds: transactional keys or raw keys. Default: `txn`. */
  readonly mode?: BackupMode | undefined
  /** The keys to back up. An omitted or empty bound means unbounded. */
  readonly range?: Partial<KeyRange> | undefined
  /** Timestamp of a transactional backup. It must not be older than the GC safe point. Default: now. */
  readonly at?: Timestamp | undefined
  /** Compresses the data files with DEFLATE. Default: true. */
  readonly compress?: boolean | undefined
  /** Target size of a data file, from 1 MiB to 4 GiB. A resumed backup rewrites at most one. Default: 128 MiB. */
  readonly maxFileBytes?: number | undefined
  /** How long GC keeps the snapshot of an interrupted transactional backup, so that it can resume. Default: 3600. */
  readonly gcTtlSeconds?: number | undefined
}

/** Options of {@link restoreCluster}. */
export interface RestoreOptions extends VerifyOptions, KeyspaceOptions {
  /** Allows a non-empty target range. Keys that the backup has are overwritten; others are kept. Default: false. */
  readonly overwrite?: boolean | undefined
  /** Reads everything back at the end and compares it with the backup. Default: true. */
  readonly compare?: boolean | undefined
  /** Maximum number of concurrent writes. Default: 4. */
  readonly concurrency?: number | undefined
  /** Write rate limit. Default: no limit. */
  readonly maxBytesPerSecond?: number | undefined
  /** Directory for the progress journal. Default: the backup directory, which must then be writable. */
  readonly journalDirectory?: string | undefined
}

const verifyChecks = { onProgress: is.function, signal: is.abortSignal }
const clusterChecks = { ...verifyChecks, keyspace: is.nonEmptyString, ttl: is.boolean }
const verifyOptionsCheck = is.options<VerifyOptions>(verifyChecks)
const backupOptionsCheck = is.options<BackupOptions>({
  ...clusterChecks,
  mode: is.keyOf<BackupMode>({ txn: true, raw: true }),
  range: is.options<KeyRange>({ start: is.bytes, end: is.bytes }),
  at: is.uint64,
  compress: is.boolean,
  maxFileBytes: is.integer(fileBytesLimits.min, fileBytesLimits.max),
  gcTtlSeconds: is.integer(1),
})
const restoreOptionsCheck = is.options<RestoreOptions>({
  ...clusterChecks,
  overwrite: is.boolean,
  compare: is.boolean,
  concurrency: is.integer(1),
  maxBytesPerSecond: is.number(1),
  journalDirectory: is.nonEmptyString,
})

/**
 * Backs up a running cluster. The backup is durable when the promise resolves.
 *
 * **One backup holds one kind of data.** By default it has only the transactional keys, and with `mode: 'raw'` only the
 * raw keys. Back up a cluster that has both twice, into two directories. If the cluster has no keys of the chosen kind,
 * the backup succeeds with a `count` of 0.
 *
 * @param directory a new or empty directory, or one with an interrupted backup, which is resumed at its timestamp
 * @throws InvalidArgumentError, BackupDirectoryError, BackupResumeError, FutureTimestampError,
 * SnapshotBelowSafePointError, TtlDetectionError, ScanOrderError, or an error of the client or the file system
 */
export async function backUpCluster(
  cluster: ClusterAccess,
  directory: string,
  options: BackupOptions = {},
): Promise<BackupSummary> {
  checkArgument('cluster', cluster, clusterAccessCheck)
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, backupOptionsCheck)
  const { mode = 'txn', range: { start = emptyBytes, end = emptyBytes } = {}, onProgress } = options
  if (end.length > 0 && compareBytes(start, end) >= 0)
    throw new InvalidArgumentError('options.range', 'must have a start key less than its end key')
  for (const name of ['at', 'gcTtlSeconds'] as const) {
    if (mode === 'raw' && options[name] !== undefined)
      throw new InvalidArgumentError(`options.${name}`, 'does not apply to a raw backup, which has no timestamp')
  }
  const deps = { ...systemDeps(), onProgress }
  await using connection = await connectCluster(deps, cluster, options)
  const settings = withDefaults(defaultBackupOptions, options as object)
  const task = { ...settings, directory, mode, range: { start, end }, version: productVersion }
  return summarize(await takeBackup({ ...deps, cluster: connection.cluster }, task))
}

/**
 * Verifies a backup and writes it into a running cluster, not necessarily the one that was backed up. After an
 * interruption, the same call resumes from the last checkpoint. Restored keys get new timestamps.
 *
 * @throws InvalidArgumentError, the errors of {@link verifyBackup}, RestoreApiVersionError, TargetNotEmptyError,
 * TtlDetectionError, RestoreMismatchError, or an error of the client or the file system
 */
export async function restoreCluster(
  cluster: ClusterAccess,
  directory: string,
  options: RestoreOptions = {},
): Promise<BackupSummary> {
  checkArgument('cluster', cluster, clusterAccessCheck)
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, restoreOptionsCheck)
  const deps = { ...systemDeps(), onProgress: options.onProgress }
  await using connection = await connectCluster(deps, cluster, options)
  const task = withDefaults({ ...defaultRestoreOptions, directory, journalDirectory: directory }, options as object)
  return summarize(await restoreBackup({ ...deps, cluster: connection.cluster }, task))
}

/**
 * Reads and verifies every byte of a complete backup. It needs no cluster and writes nothing.
 *
 * @throws InvalidArgumentError, BackupNotFoundError, BackupTooNewError, BackupCorruptedError
 */
export async function verifyBackup(directory: string, options: VerifyOptions = {}): Promise<BackupSummary> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, verifyOptionsCheck)
  const { onProgress, signal } = options
  return summarize(await verifyBackupFiles({ ...systemDeps(), onProgress }, directory, signal))
}

function summarize(manifest: Manifest): BackupSummary {
  return { ...manifest, ...totalChecksum(manifest) }
}
