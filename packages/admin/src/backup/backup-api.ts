import { tmpdir } from 'node:os'
import { types } from 'node:util'
import { apiVersionNamed } from '@stratakv/api-v2'
import { BackoffExhaustedError } from '@stratakv/client'
import {
  type ApiVersionName,
  compareBytes,
  emptyBytes,
  InvalidArgumentError,
  type KeyRange,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import { checkArgument, is, withDefaults } from '@stratakv/core/internal'
import { productVersion } from '@stratakv/server'
import { systemDeps } from '../system-deps.ts'
import { readChain, readLink } from './backup-chain.ts'
import { openStorage } from './backup-location.ts'
import type { BackupProgress } from './backup-progress.ts'
import { type BackupSummary, summarizeChain, summarizeLink } from './backup-summary.ts'
import { type ClusterAccess, clusterAccessCheck, connectCluster, resolveAccess } from './cluster-connection.ts'
import { keysCheck, parseIdentities, parseRecipients } from './encryption.ts'
import { S3RequestError } from './errors.ts'
import { type IncrementalDeps, type IncrementalTaskOptions, takeIncrementalBackup } from './incremental-backup.ts'
import { allKeys, contains } from './key-ranges.ts'
import { keyspaceNamePattern } from './keyspace-catalog.ts'
import { incompleteError, isDataError } from './missing-keyspaces.ts'
import { defaultRestoreOptions, type RestorePlan, type RestoreSummary, restoreBackup } from './restore-backup.ts'
import { type BackupMode, type KeySelection, modesOf, type Scope, selectScope, wholeCluster } from './scope.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from './take-backup.ts'
import { verifyChain } from './verify-backup.ts'

/** Options of {@link verifyBackup}. {@link restoreCluster} accepts them too, and {@link backUpCluster} all but `identities`. */
export interface VerifyOptions {
  /** The private keys of an encrypted backup. Each string is a key, or the text of an age identity file. */
  readonly identities?: readonly string[] | undefined
  /** Called at most once a second, at each flush of captured changes, and at the end of each phase. */
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined
  /** Stops the operation, which then rejects with the signal's reason. A backup or restore can be resumed. */
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link backUpCluster}. */
export interface BackupOptions extends Omit<VerifyOptions, 'identities'>, KeySelection {
  /**
   * Encrypts the backup to these age public keys, so that the private key of any one of them can read it. It cannot be
   * combined with `range`, whose keys would be in the manifest. An interrupted scan starts over. The keys must be either
   * all post-quantum or all classic. Default: no encryption.
   */
  readonly recipients?: readonly string[] | undefined
  /**
   * Timestamp of the backup. It must not be older than the GC safe point. Raw keys cannot be read in the past, so a full
   * backup then needs `mode: 'txn'`. Default: now.
   */
  readonly at?: Timestamp | undefined
  /** Compresses the data files with DEFLATE. Default: true. */
  readonly compress?: boolean | undefined
  /** Target size of a data file, from 1 MiB to 4 GiB. A resumed backup rewrites at most one. Default: 128 MiB. */
  readonly maxFileBytes?: number | undefined
  /** How long GC keeps what an interrupted backup needs to resume. Default: 3600, or 86,400 with `follow`. */
  readonly gcTtlSeconds?: number | undefined
  /**
   * Takes an incremental backup: of the changes after the backup in this directory. It covers the same keys, unless fewer
   * are selected. GC must not have passed that backup's timestamp: see `retainSeconds`.
   */
  readonly since?: string | undefined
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
   * How long a transaction may hold back the checkpoint of a backup of all keyspaces. Then its keyspace is given up, so that
   * the others still get their backup. Default: 60, or 600 with `follow`.
   */
  readonly lockTimeoutSeconds?: number | undefined
  /** With `follow`, called with each error after which the backup starts over from its checkpoint, as in an outage of S3. */
  readonly onRetry?: ((error: Error) => void) | undefined
  /** With false, a full backup needs no change feed and no records of range deletions, but is no snapshot. Default: true. */
  readonly consistent?: boolean | undefined
}

/** Options of {@link restoreCluster}. */
export interface RestoreOptions extends VerifyOptions, KeySelection {
  /** The point in time to restore, as a TSO timestamp or a time. Default: the latest in the backup. */
  readonly to?: Timestamp | Date | undefined
  /**
   * The API V2 keyspace to restore into, which is created if it does not exist. The selected keys must be in one keyspace,
   * or from API V1. Default: for a `Database` its own keyspace. Otherwise, each keyspace is restored under its own name.
   */
  readonly into?: string | undefined
  /** Allows a target with data. Keys that the backup has are overwritten; others are kept. Default: false. */
  readonly overwrite?: boolean | undefined
  /**
   * Makes the selected keys of the target equal to the backup: overwrites those that differ, and **deletes those that the
   * backup lacks**, also in keyspaces that it does not have. Default: false.
   */
  readonly replace?: boolean | undefined
  /** Called before the first write, at the cost of another pass over the backup and the target. Return false for a dry run. */
  readonly confirm?: ((plan: RestorePlan) => boolean | Promise<boolean>) | undefined
  /** Reads everything back at the end and compares it with the backup. Default: true. */
  readonly compare?: boolean | undefined
  /** Maximum number of concurrent writes, up to 256. Default: 4. */
  readonly concurrency?: number | undefined
  /** Write rate limit. Default: no limit. */
  readonly maxBytesPerSecond?: number | undefined
}

/** A follower may be down over night without breaking its chain. TiCDC has the same default. */
const followerGcTtlSeconds = 24 * 3600

/** The delay doubles up to this many seconds. */
const maxRetryDelaySeconds = 16

const dateCheck = is.satisfying(
  'a valid Date',
  (value) => types.isDate(value) && value.getTime() >= 0 && value.getTime() < 2 ** 46,
)
const directoriesCheck = is.satisfying('a non-empty string or a non-empty array of them', (value) => {
  const all: unknown[] = Array.isArray(value) ? value : [value]
  return all.length > 0 && all.every((each) => typeof each === 'string' && each !== '')
})
const verifyChecks = { onProgress: is.function, signal: is.abortSignal }
const clusterChecks = {
  ...verifyChecks,
  keyspace: is.nonEmptyString,
  tidb: is.boolean,
  mode: is.keyOf<BackupMode>({ txn: true, raw: true }),
  range: is.options<KeyRange>({ start: is.bytes, end: is.bytes }),
}
const verifyOptionsCheck = is.options<VerifyOptions>({ ...verifyChecks, identities: keysCheck })
const backupOptionsCheck = is.options<BackupOptions>({
  ...clusterChecks,
  recipients: keysCheck,
  at: is.uint64,
  compress: is.boolean,
  maxFileBytes: is.integer(fileBytesLimits.min, fileBytesLimits.max),
  gcTtlSeconds: is.integer(1),
  since: is.nonEmptyString,
  follow: is.boolean,
  flushIntervalMs: is.number(1, 60_000),
  retainSeconds: is.integer(1),
  consistent: is.boolean,
  lockTimeoutSeconds: is.integer(1),
  onRetry: is.function,
})
const restoreOptionsCheck = is.options<RestoreOptions>({
  ...clusterChecks,
  identities: keysCheck,
  to: is.anyOf(is.uint64, dateCheck),
  into: is.satisfying(
    '1 to 20 letters, digits, - and _',
    (name) => typeof name === 'string' && keyspaceNamePattern.test(name),
  ),
  overwrite: is.boolean,
  replace: is.boolean,
  confirm: is.function,
  compare: is.boolean,
  concurrency: is.integer(1, 256),
  maxBytesPerSecond: is.number(1),
})

/**
 * Backs up a running cluster at one timestamp: by default, all keyspaces with their settings, raw and transactional keys,
 * and TiDB's keys. The backup is durable when the promise resolves.
 *
 * @param directory a new or empty directory, or one with an interrupted backup, which is resumed at its timestamp. It
 * may be a URL `s3://BUCKET/PREFIX`, with the optional parameters `endpoint`, `region` and `force-path-style`
 * @throws InvalidArgumentError, BACKUP_DIRECTORY, BACKUP_RESUME, BACKUP_FUTURE_TIMESTAMP,
 * BACKUP_SNAPSHOT_LOST, BACKUP_HISTORY_FORKED, BACKUP_SCAN_ORDER, BACKUP_CHAIN, BACKUP_RANGE_DELETED,
 * BACKUP_CHANGES_NOT_CAPTURED, S3RequestError, or an error of the client or the file system; BACKUP_INCOMPLETE at the end, if
 * it had to give up a keyspace
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { backUpCluster, verifyBackup } from '@stratakv/admin'
 * import { StorageNode } from '@stratakv/server'
 *
 * await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
 * await node.txn((txn) => txn.put('city', 'Ulm'))
 * // The source can also be { endpoints: ['127.0.0.1:2379'] }.
 * await backUpCluster(node, './monday')
 * assert.equal((await verifyBackup('./monday')).count, 1)
 * ```
 */
export async function backUpCluster(
  cluster: ClusterAccess,
  directory: string,
  options: BackupOptions = {},
): Promise<BackupSummary> {
  checkArgument('cluster', cluster, clusterAccessCheck)
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, backupOptionsCheck)
  checkSelection(options)
  const { follow = false, since: parent, consistent, onProgress, signal } = options
  const isFull = parent === undefined && !follow
  rejectOptions(options, follow && parent !== undefined, ['at'], 'a backup that follows another one')
  rejectOptions(options, consistent === false, ['retainSeconds'], 'a backup that is not a snapshot')
  rejectOptions(options, consistent === false, ['lockTimeoutSeconds'], 'a backup that is not a snapshot')
  rejectOptions(options, isFull, ['flushIntervalMs'], 'a full backup')
  rejectOptions(options, !isFull && consistent === false, ['consistent'], 'an incremental backup')

  const recipients = await parseRecipients(options.recipients)
  const system = systemDeps()
  using storage = openStorage(system)
  const path = storage.pathOf('directory', directory)
  const since = parent === undefined ? undefined : await readLink(storage.fs, storage.pathOf('options.since', parent))

  const waitsForPd = () => follow && !signal?.aborted
  const origin = resolveAccess(cluster)
  await using connection = await connectCluster({ ...system, waitsForPd }, origin.cluster)

  const { apiVersion } = connection.cluster
  const keyspaces = await connection.cluster.keyspaces()
  const source = since ? { name: parent!, ...since.latest } : { name: 'the cluster', apiVersion, scope: wholeCluster }
  const keyspace = options.tidb ? undefined : (options.keyspace ?? origin.keyspace)
  const scope = selectScope({ ...source, keyspaces }, { ...options, keyspace })
  checkRawOptions(options, apiVersion, scope)
  if (recipients !== undefined && !contains(scope.range, allKeys))
    throw new InvalidArgumentError('options.recipients', 'cannot hide the bounds of a backup of a key range')

  const deps = { ...system, ...connection, fs: storage.fs, onProgress }
  const lockTimeoutMs = 1000 * (options.lockTimeoutSeconds ?? (follow ? 600 : 60))
  const defaults = follow ? { ...defaultBackupOptions, gcTtlSeconds: followerGcTtlSeconds } : defaultBackupOptions
  const settings = withDefaults<
    Record<'maxFileBytes' | 'gcTtlSeconds' | 'flushIntervalMs', number> & { compress: boolean }
  >(defaults, options as object)
  const task = { ...settings, directory: path, scope, recipients, lockTimeoutMs, version: productVersion }

  if (isFull) await takeBackup(deps, task)
  else if (follow) await followThroughOutages(deps, { ...task, since, follow }, options.onRetry)
  else await takeIncrementalBackup(deps, { ...task, since, follow })

  const summary = summarizeLink(await readLink(storage.fs, path))
  if (summary.missing.length > 0) throw incompleteError(summary.missing, 'It has all other keys, which can be restored')
  return summary
}

/** An error before the first progress is not retried, because a wrong address looks like an outage. */
async function followThroughOutages(
  deps: IncrementalDeps,
  task: IncrementalTaskOptions,
  onRetry: BackupOptions['onRetry'],
): Promise<void> {
  let hasStarted = false
  let delaySeconds = 1
  const onProgress = (progress: BackupProgress) => {
    hasStarted = true
    delaySeconds = 1
    deps.onProgress?.(progress)
  }

  for (;;) {
    try {
      return await takeIncrementalBackup({ ...deps, onProgress }, task)
    } catch (error) {
      if (!hasStarted || !isOutage(error) || task.signal?.aborted) throw error
      onRetry?.(error)
    }

    for (let count = 0; count < delaySeconds; count++) {
      await sleep(deps.clock, 1000)
      task.signal?.throwIfAborted()
    }
    delaySeconds = Math.min(2 * delaySeconds, maxRetryDelaySeconds)
  }
}

function isOutage(error: unknown): error is Error {
  if (error instanceof S3RequestError) return error.status === undefined || error.status === 429 || error.status >= 500
  return error instanceof BackoffExhaustedError && !isDataError(error)
}

/** @throws InvalidArgumentError for an option that a backup with raw keys would ignore */
function checkRawOptions(options: BackupOptions, apiVersion: ApiVersionName, scope: Scope): void {
  const modes = modesOf(apiVersion, scope)
  const readsRawKeys = modes.includes('raw') && options.since === undefined
  rejectOptions(
    options,
    readsRawKeys,
    ['at'],
    'raw keys, which cannot be read in the past: select only transactional keys',
  )
  const isRawV1 = !apiVersionNamed(apiVersion).rawVersions && !modes.includes('txn')
  rejectOptions(options, isRawV1, ['retainSeconds'], 'raw keys of API V1, which no backup can continue')
  rejectOptions(options, isRawV1 && options.consistent === true, ['consistent'], 'raw keys of API V1')
}

function checkSelection(options: KeySelection): void {
  const { start = emptyBytes, end = emptyBytes } = options.range ?? {}
  if (end.length > 0 && compareBytes(start, end) >= 0)
    throw new InvalidArgumentError('options.range', 'must have a start key less than its end key')
  rejectOptions(options, options.tidb === true, ['keyspace'], "TiDB's keys")
}

function rejectOptions<T>(options: T, condition: boolean, names: readonly (keyof T & string)[], subject: string): void {
  const name = names.find((each) => options[each] !== undefined)
  if (condition && name !== undefined) throw new InvalidArgumentError(`options.${name}`, `does not apply to ${subject}`)
}

/**
 * Verifies a backup and writes it into a running cluster, not necessarily the one that was backed up. It creates the
 * keyspaces that the cluster lacks. After an interruption, the same call resumes. Restored keys get new timestamps.
 *
 * @param directory a directory or S3 URL. An incremental backup finds those that it continues, unless they were moved. In
 * that case, list them all
 * @returns what was restored, or `undefined` if `options.confirm` has declined
 * @throws InvalidArgumentError, the errors of {@link verifyBackup}, RESTORE_TARGET, RESTORE_TARGET_NOT_EMPTY,
 * RESTORE_TIME, RESTORE_MISMATCH, or an error of the client or the file system; BACKUP_INCOMPLETE if the backup lacks a
 * selected keyspace, after all others have been restored
 */
export async function restoreCluster(
  cluster: ClusterAccess,
  directory: string | readonly string[],
  options: RestoreOptions = {},
): Promise<RestoreSummary | undefined> {
  checkArgument('cluster', cluster, clusterAccessCheck)
  checkArgument('directory', directory, directoriesCheck)
  checkArgument('options', options, restoreOptionsCheck)
  checkSelection(options)
  const { overwrite = false, replace = false, onProgress } = options
  rejectOptions(options, overwrite && replace, ['overwrite'], 'a restore that replaces')

  const identities = await parseIdentities(options.identities)
  const system = systemDeps()
  using storage = openStorage(system)
  const directories = [directory].flat().map((each) => storage.pathOf('directory', each))

  const origin = resolveAccess(cluster)
  if (origin.isReadOnly)
    throw new InvalidArgumentError('cluster', 'cannot be restored to, because it was opened with readOnly')
  await using connection = await connectCluster({ ...system, mayWrite: true }, origin.cluster)

  // An embedded database would not see the keys of another keyspace.
  const ownKeyspace =
    'embedded' in origin.cluster && apiVersionNamed(connection.cluster.apiVersion).hasKeyspaces
      ? 'DEFAULT'
      : origin.keyspace
  const temporary = { fs: system.fs, directory: tmpdir() }
  return await restoreBackup(
    { ...system, fs: storage.fs, temporary, cluster: connection.cluster, identities, onProgress },
    {
      ...withDefaults(defaultRestoreOptions, options as object),
      directories,
      selection: options,
      into: options.tidb ? options.into : (options.into ?? ownKeyspace),
      policy: replace ? 'replace' : overwrite ? 'overwrite' : 'keep',
    },
  )
}

/**
 * Reads and verifies every byte that a restore needs: of this backup, and of those that it continues. It needs no
 * cluster and writes nothing.
 *
 * @param directory as for {@link restoreCluster}
 * @throws InvalidArgumentError, BACKUP_MISSING, BACKUP_TOO_NEW, BackupCorruptedError, BACKUP_CHAIN, BACKUP_KEY,
 * S3RequestError
 */
export async function verifyBackup(
  directory: string | readonly string[],
  options: VerifyOptions = {},
): Promise<BackupSummary> {
  checkArgument('directory', directory, directoriesCheck)
  checkArgument('options', options, verifyOptionsCheck)
  const { onProgress, signal } = options
  const identities = await parseIdentities(options.identities)
  const system = systemDeps()
  using storage = openStorage(system)
  const chain = await readChain(
    storage.fs,
    [directory].flat().map((each) => storage.pathOf('directory', each)),
  )
  return summarizeChain(await verifyChain({ ...system, fs: storage.fs, identities, onProgress }, chain, signal))
}

/**
 * Reads only the manifests in one directory. For a followed backup, `ts` is the follower's durable checkpoint.
 *
 * @throws InvalidArgumentError, BACKUP_MISSING, BACKUP_TOO_NEW, BackupCorruptedError, S3RequestError
 */
export async function describeBackup(directory: string): Promise<BackupSummary> {
  checkArgument('directory', directory, is.nonEmptyString)
  using storage = openStorage(systemDeps())
  return summarizeLink(await readLink(storage.fs, storage.pathOf('directory', directory)))
}
