import {
  checkArgument,
  compareBytes,
  composeTimestamp,
  emptyBytes,
  InvalidArgumentError,
  is,
  type KeyRange,
  type Timestamp,
  withDefaults,
} from '@stratakv/core'
import { productVersion } from '@stratakv/server'
import { systemDeps } from '../system-deps.ts'
import { readChain, readLink } from './backup-chain.ts'
import { type OpenStorage, openStorage } from './backup-location.ts'
import type { BackupProgress } from './backup-progress.ts'
import {
  type ClusterAccess,
  clusterAccessCheck,
  connectCluster,
  defaultKeyspace,
  type KeyspaceOptions,
} from './cluster-connection.ts'
import { takeIncrementalBackup } from './incremental-backup.ts'
import { type BackupMode, type Manifest, totalChecksum } from './manifest.ts'
import type { PairChecksum } from './pair-checksum.ts'
import { defaultRestoreOptions, restoreBackup } from './restore-backup.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from './take-backup.ts'
import { type VerifiedChain, verifyChain } from './verify-backup.ts'

/**
 * A backup at `ts`. `files`, `count`, `bytes` and `crc64Xor` describe the pairs of the full backup, so a directory with
 * only an incremental backup has none. The changes from `since` to `ts` come on top of them.
 */
export interface BackupSummary extends Manifest, PairChecksum {
  /** Number of puts and deletions after `since`. Omitted if `since` is. */
  readonly changeCount?: number
  /** The earliest timestamp to which the changes can restore. Omitted if `since` is. */
  readonly earliestTs?: Timestamp
}

/** Options of {@link verifyBackup}. {@link backUpCluster} and {@link restoreCluster} accept them too. */
export interface VerifyOptions {
  /** Called at most once a second, at each flush of captured changes, and at the end of each phase. */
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
  /** Timestamp of the backup. It must not be older than the GC safe point. Not for a full raw backup. Default: now. */
  readonly at?: Timestamp | undefined
  /** Compresses the data files with DEFLATE. Default: true. */
  readonly compress?: boolean | undefined
  /** Target size of a data file, from 1 MiB to 4 GiB. A resumed backup rewrites at most one. Default: 128 MiB. */
  readonly maxFileBytes?: number | undefined
  /** How long GC keeps what an interrupted backup needs to resume. Default: 3600, or 86,400 with `follow`. */
  readonly gcTtlSeconds?: number | undefined
  /**
   * Takes an incremental backup: of the changes after the backup in this directory, or after this time. With a
   * directory, `mode`, `keyspace` and `range` default to those of that backup. GC must not have passed that backup's
   * timestamp: see `retainSeconds`.
   */
  readonly since?: string | Timestamp | Date | undefined
  /**
   * Keeps appending changes until `signal` is aborted, and then resolves. Without `since`, it continues the backup in the
   * directory, and first takes a full backup if there is none. Default: false.
   */
  readonly follow?: boolean | undefined
  /** Time between two writes of captured changes, at most 60,000. A follower lags about 1 s more. Default: 4000. */
  readonly flushIntervalMs?: number | undefined
  /**
   * How long GC keeps the changes after this backup, so that an incremental backup can continue it. Default: the
   * cluster's GC life time, or `gcTtlSeconds` with `follow`.
   */
  readonly retainSeconds?: number | undefined
  /**
   * With false, a full backup needs no change feed and tolerates range deletions, but may not be a snapshot. Default:
   * true, except for raw keys of API V1, which have no timestamps.
   */
  readonly consistent?: boolean | undefined
}

/** Options of {@link restoreCluster}. */
export interface RestoreOptions extends VerifyOptions, KeyspaceOptions {
  /** The point in time to restore, as a TSO timestamp or a time on PD's clock. Default: the latest in the backup. */
  readonly to?: Timestamp | Date | undefined
  /** Allows a non-empty target range. Keys that the backup has are overwritten; others are kept. Default: false. */
  readonly overwrite?: boolean | undefined
  /** Reads everything back at the end and compares it with the backup. Default: true. */
  readonly compare?: boolean | undefined
  /** Maximum number of concurrent writes. Default: 4. */
  readonly concurrency?: number | undefined
  /** Write rate limit. Default: no limit. */
  readonly maxBytesPerSecond?: number | undefined
  /** Directory for the progress journal. Default: the (last) backup directory, which must then be writable. */
  readonly journalDirectory?: string | undefined
}

/** A follower may be down over night without breaking its chain. TiCDC has the same default. */
const followerGcTtlSeconds = 24 * 3600

const dateCheck = is.satisfying(
  'a valid Date',
  (value) => value instanceof Date && value.getTime() >= 0 && value.getTime() < 2 ** 46,
)
const directoriesCheck = is.satisfying('a non-empty string or a non-empty array of them', (value) => {
  const all: unknown[] = Array.isArray(value) ? value : [value]
  return all.length > 0 && all.every((each) => typeof each === 'string' && each !== '')
})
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
  since: is.anyOf(is.nonEmptyString, is.uint64, dateCheck),
  follow: is.boolean,
  flushIntervalMs: is.number(1, 60_000),
  retainSeconds: is.integer(1),
  consistent: is.boolean,
})
const restoreOptionsCheck = is.options<RestoreOptions>({
  ...clusterChecks,
  to: is.anyOf(is.uint64, dateCheck),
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
 * @param directory a new or empty directory, or one with an interrupted backup, which is resumed at its timestamp. It
 * may be a URL `s3://BUCKET/PREFIX`, with the optional parameters `endpoint`, `region` and `force-path-style`
 * @throws InvalidArgumentError, BackupDirectoryError, BackupResumeError, FutureTimestampError,
 * SnapshotBelowSafePointError, TtlDetectionError, ScanOrderError, BackupChainError, RangeDeletedError,
 * ChangesNotCapturedError, S3RequestError, or an error of the client or the file system
 */
export async function backUpCluster(
  cluster: ClusterAccess,
  directory: string,
  options: BackupOptions = {},
): Promise<BackupSummary> {
  checkArgument('cluster', cluster, clusterAccessCheck)
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, backupOptionsCheck)
  const { follow = false, onProgress, signal } = options
  const system = systemDeps()
  using storage = openStorage(system)
  const path = storage.pathOf('directory', directory)
  const since =
    typeof options.since === 'string'
      ? await readLink(storage.fs, storage.pathOf('options.since', options.since))
      : toTimestamp(options.since)
  const parent = typeof since === 'object' ? since.latest : undefined
  const { mode = parent?.mode ?? 'txn', keyspace = parent ? parent.keyspace || undefined : defaultKeyspace(cluster) } =
    options
  const { start = emptyBytes, end = emptyBytes } = options.range ?? parent?.range ?? {}
  if (end.length > 0 && compareBytes(start, end) >= 0)
    throw new InvalidArgumentError('options.range', 'must have a start key less than its end key')
  checkApplicable({ ...options, mode, keyspace })
  const waitsForPd = () => follow && !signal?.aborted
  await using connection = await connectCluster({ ...system, waitsForPd }, cluster, { ...options, keyspace })
  const deps = { ...system, ...connection, fs: storage.fs, onProgress }
  const defaults = follow ? { ...defaultBackupOptions, gcTtlSeconds: followerGcTtlSeconds } : defaultBackupOptions
  const settings = withDefaults<
    Record<'maxFileBytes' | 'gcTtlSeconds' | 'flushIntervalMs', number> & { compress: boolean }
  >(defaults, options as object)
  const task = { ...settings, directory: path, mode, range: { start, end }, version: productVersion }
  if (since === undefined && !follow) await takeBackup(deps, task)
  else await takeIncrementalBackup(deps, { ...task, since, follow })
  return summarizeDirectory(storage, path)
}

/** @throws InvalidArgumentError for an option that this kind of backup would ignore */
function checkApplicable(options: BackupOptions): void {
  const { mode, keyspace, since, follow, consistent } = options
  const reject = (condition: boolean | undefined, names: readonly (keyof BackupOptions)[], kind: string) => {
    const name = names.find((each) => options[each] !== undefined)
    if (condition && name !== undefined) throw new InvalidArgumentError(`options.${name}`, `does not apply to ${kind}`)
  }
  const isFull = since === undefined && !follow
  const hasNoTimestamp = isFull && mode === 'raw' && (keyspace === undefined || consistent === false)
  reject(hasNoTimestamp, ['at', 'gcTtlSeconds', 'retainSeconds'], 'a raw backup that has no timestamp')
  reject(mode === 'raw' && since === undefined, ['at'], 'a full backup of raw keys, which cannot read the past')
  reject(follow && since !== undefined, ['at'], 'a backup that follows another one')
  reject(consistent === false, ['retainSeconds'], 'a backup that is not a snapshot')
  reject(isFull, ['flushIntervalMs'], 'a full backup')
  reject(!isFull && consistent === false, ['consistent'], 'an incremental backup')
  reject(mode === 'raw' && keyspace === undefined && consistent, ['consistent'], 'raw keys of API V1')
}

/**
 * Verifies a backup and writes it into a running cluster, not necessarily the one that was backed up. After an
 * interruption, the same call resumes from the last checkpoint. Restored keys get new timestamps.
 *
 * @param directory a directory or S3 URL. An incremental backup finds those that it continues, unless they were moved
 * or it was taken since a timestamp. In that case, list them all
 * @throws InvalidArgumentError, the errors of {@link verifyBackup}, RestoreApiVersionError, TargetNotEmptyError,
 * RestoreTimeError, TtlDetectionError, RestoreMismatchError, or an error of the client or the file system
 */
export async function restoreCluster(
  cluster: ClusterAccess,
  directory: string | readonly string[],
  options: RestoreOptions = {},
): Promise<BackupSummary> {
  checkArgument('cluster', cluster, clusterAccessCheck)
  checkArgument('directory', directory, directoriesCheck)
  checkArgument('options', options, restoreOptionsCheck)
  const system = systemDeps()
  using storage = openStorage(system)
  const directories = [directory].flat().map((each) => storage.pathOf('directory', each))
  const { journalDirectory: journal, onProgress } = options
  const journalDirectory =
    journal === undefined ? directories.at(-1)! : storage.pathOf('options.journalDirectory', journal)
  const { keyspace = defaultKeyspace(cluster) } = options
  await using connection = await connectCluster(system, cluster, { ...options, keyspace })
  const settings = withDefaults(defaultRestoreOptions, options as object)
  const task = { ...settings, directories, journalDirectory, to: toTimestamp(options.to) }
  return summarizeChain(
    await restoreBackup({ ...system, fs: storage.fs, cluster: connection.cluster, onProgress }, task),
  )
}

/**
 * Reads and verifies every byte that a restore needs: of this backup, and of those that it continues. It needs no
 * cluster and writes nothing.
 *
 * @param directory as for {@link restoreCluster}
 * @throws InvalidArgumentError, BackupNotFoundError, BackupTooNewError, BackupCorruptedError, BackupChainError,
 * S3RequestError
 */
export async function verifyBackup(
  directory: string | readonly string[],
  options: VerifyOptions = {},
): Promise<BackupSummary> {
  checkArgument('directory', directory, directoriesCheck)
  checkArgument('options', options, verifyOptionsCheck)
  const { onProgress, signal } = options
  const system = systemDeps()
  using storage = openStorage(system)
  const chain = await readChain(
    storage.fs,
    [directory].flat().map((each) => storage.pathOf('directory', each)),
  )
  return summarizeChain(await verifyChain({ ...system, fs: storage.fs, onProgress }, chain, signal))
}

/**
 * Reads only the manifests in one directory. For a followed backup, `ts` is the follower's durable checkpoint.
 *
 * @throws InvalidArgumentError, BackupNotFoundError, BackupTooNewError, BackupCorruptedError, S3RequestError
 */
export async function describeBackup(directory: string): Promise<BackupSummary> {
  checkArgument('directory', directory, is.nonEmptyString)
  using storage = openStorage(systemDeps())
  return await summarizeDirectory(storage, storage.pathOf('directory', directory))
}

async function summarizeDirectory({ fs }: OpenStorage, directory: string): Promise<BackupSummary> {
  const { full, log } = await readLink(fs, directory)
  if (log === undefined) return { ...full!, ...totalChecksum(full!) }
  const { until, parent, fullPageCount, ...described } = log
  const manifest = { ...described, files: full?.files ?? [] }
  return { ...manifest, ...totalChecksum(manifest), earliestTs: full?.ts ?? log.since }
}

function summarizeChain({ full, spans, ts, changeCount }: VerifiedChain): BackupSummary {
  const changes = spans.length === 0 ? {} : { ts, since: spans[0]!.after, earliestTs: full.ts, changeCount }
  return { ...full, ...totalChecksum(full), ...changes }
}

function toTimestamp(time: Timestamp | Date | undefined): Timestamp | undefined {
  return time instanceof Date ? composeTimestamp(time.getTime(), 0) : time
}
