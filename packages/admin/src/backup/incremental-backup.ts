import { apiVersionNamed, keyModeOf } from '@stratakv/api-v2'
import { type ChainLink, checkFilesExist, readLink } from './backup-chain.ts'
import { BackupError } from './backup-error.ts'
import { referenceTo } from './backup-location.ts'
import { BackupSafePoint } from './backup-safe-point.ts'
import { createDurableDirectory } from './backup-storage.ts'
import { captureChanges } from './capture-changes.ts'
import { type ChangeLog, ChangeLogWriter, logFileName, logLockFileName, readChangeLog } from './change-log.ts'
import type { ClusterHistory } from './cluster.ts'
import { backupChainError, backupDirectoryError, backupResumeError, changesNotCapturedError } from './errors.ts'
import { FollowerRecord } from './follower-record.ts'
import { findSourceDifference, type Manifest, manifestFileName, progressFileName } from './manifest.ts'
import { describeMissing, incompleteError, withoutMissing } from './missing-keyspaces.ts'
import { rangesOf, type Scope } from './scope.ts'
import {
  type BackupDeps,
  type BackupTaskOptions,
  checkSameEncryption,
  createManifest,
  emptyLog,
  takeBackup,
} from './take-backup.ts'

const finalErrorCodes: readonly BackupError['code'][] = [
  'BACKUP_RANGE_DELETED',
  'BACKUP_CHANGES_NOT_CAPTURED',
  'BACKUP_HISTORY_FORKED',
]

export interface IncrementalDeps extends BackupDeps {
  readonly history: ClusterHistory
}

export interface IncrementalTaskOptions extends BackupTaskOptions {
  /** The backup to continue, which covers `scope`. If omitted, it is the one in `directory`, which may be taken first. */
  readonly since: ChainLink | undefined
  /** Continues until `signal` is aborted, instead of ending at `at`. */
  readonly follow: boolean
  readonly flushIntervalMs: number
}

/**
 * Backs up the changes since an earlier backup, or resumes doing so.
 *
 * @throws BACKUP_CHAIN, BACKUP_CHANGES_NOT_CAPTURED, and the errors of {@link takeBackup}
 */
export async function takeIncrementalBackup(deps: IncrementalDeps, task: IncrementalTaskOptions): Promise<void> {
  const { fs, cluster, history } = deps
  const { directory, since, follow, signal } = task
  if (await history.isTikv())
    throw changesNotCapturedError(
      'that needs StrataKV stores, which record their range deletions. On TiKV, take full backups',
    )

  const isNew = since === undefined && !(await hasBackup(deps, directory))
  const parent = isNew ? undefined : (since ?? (await readLink(fs, directory)))
  const options = { ...task, scope: await capturedScope(deps, task.scope, parent) }
  const ranges = rangesOf(cluster.apiVersion, options.scope)
  if (isNew) {
    // The full backup may take hours, so first find out whether it could be followed.
    await history.checkChanges(ranges, await cluster.timestamp())
    await takeBackup(deps, { ...options, retainSeconds: options.gcTtlSeconds })
  }

  await createDurableDirectory(fs, directory)
  const lock = await fs.lock(`${directory}/${logLockFileName}`)
  try {
    let log = await prepareLog(deps, options)
    await checkFilesExist(fs, directory, log)
    const safePoint = new BackupSafePoint(deps, log.id, options.gcTtlSeconds)
    const record = follow ? new FollowerRecord({ ...deps, records: cluster.records }, task.flushIntervalMs) : undefined

    try {
      await safePoint.hold(log.ts)
      const isStarting = log.markTs === 0n
      log = { ...log, ...(await history.mark(log)) }
      const check = (ts: bigint) => history.checkChanges(withoutMissing(ranges, log.missing), ts)
      await check(log.ts)
      // From here on, the log's own mark stands for that of its parent.
      if (isStarting && since !== undefined) await history.checkMark(since.latest)

      await using writer = await ChangeLogWriter.open(deps, options, log)
      const onFlush = async () => {
        log = writer.log
        await record?.report(log, 'running')
      }
      await captureChanges({ ...deps, writer, safePoint, check, onFlush }, { ...options, until: log.until })
      log = writer.log
    } catch (error) {
      // The log can never continue, so it must not hold back GC.
      if (error instanceof BackupError && finalErrorCodes.includes(error.code)) await safePoint.release(log.ts)
      throw error
    } finally {
      await record?.report(log, 'stopped')
    }

    if (log.until !== undefined && log.ts < log.until) signal?.throwIfAborted()
    const retainSeconds = options.retainSeconds ?? (follow ? options.gcTtlSeconds : undefined)
    await (retainSeconds === undefined ? safePoint.release(log.ts) : safePoint.hold(log.ts, retainSeconds))
  } finally {
    await lock.release()
  }
}

/**
 * Raw keys of API V1 have no changes to capture. They are left out without being asked only if there are none.
 * @throws BACKUP_CHANGES_NOT_CAPTURED
 */
async function capturedScope({ cluster }: IncrementalDeps, scope: Scope, parent?: ChainLink): Promise<Scope> {
  const { apiVersion } = cluster
  const [range] = rangesOf(apiVersion, scope).filter(({ start }) => keyModeOf(start) === 'raw')
  const { rawVersions, hasTransactions } = apiVersionNamed(apiVersion)
  if (rawVersions !== undefined || range === undefined) return scope
  const hasRawKeys = async () => {
    if (parent !== undefined) return parent.full?.files.some(({ firstKey }) => keyModeOf(firstKey) === 'raw')
    for await (const pairs of cluster.scan({ range })) if (pairs.length > 0) return true
    return false
  }
  if (hasTransactions && scope.mode === undefined && !(await hasRawKeys())) return { ...scope, mode: 'txn' }
  throw changesNotCapturedError(
    'raw keys have timestamps only in API V2. Take full backups of them, and pass --txn to leave them out here',
  )
}

/** True if the directory has a complete full backup, or a log that is not part of an interrupted one. */
async function hasBackup({ fs }: IncrementalDeps, directory: string): Promise<boolean> {
  const has = async (name: string) => (await fs.stat(`${directory}/${name}`)) !== undefined
  return (await has(manifestFileName)) || ((await has(logFileName)) && !(await has(progressFileName)))
}

/** Returns the log to append to, which may not be written yet. */
async function prepareLog(deps: IncrementalDeps, options: IncrementalTaskOptions): Promise<ChangeLog> {
  const { fs } = deps
  const { directory, since, follow, at, scope } = options
  const requested = await createManifest(deps, options)
  const requireContinuation = (parent: string, latest: Manifest) => {
    const difference = findSourceDifference(latest, requested)
    if (difference !== undefined) {
      const { property, expected, found } = difference
      throw backupChainError(directory, `it would have ${property} ${found}, but ${parent} has ${expected}`)
    }
    if (latest.consistent === false) throw backupChainError(directory, `${parent} is not a snapshot at one timestamp`)
  }

  if (since === undefined) {
    const { full, log, latest } = await readLink(fs, directory)
    // With API V1, the log has only the transactional keys of the full backup.
    const { rawVersions, hasTransactions } = apiVersionNamed(latest.apiVersion)
    const isNarrowed =
      log === undefined && hasTransactions && rawVersions === undefined && latest.scope.mode === undefined
    requireContinuation(directory, isNarrowed ? { ...latest, scope: { ...latest.scope, mode: 'txn' } } : latest)
    checkSameEncryption(directory, latest, requested)
    if (at !== undefined && at !== full?.ts) throw backupResumeError(directory, 'timestamp', `${full?.ts}`, `${at}`)
    return { ...(log ?? emptyLog({ ...latest, scope }, latest.ts)), until: undefined }
  }

  requireContinuation(since.directory, { ...since.latest, scope })
  if (since.latest.recipients !== undefined && requested.recipients === undefined)
    throw backupChainError(
      directory,
      `it would be in clear text, but ${since.directory} is encrypted: pass --recipient`,
    )

  const existing = await readChangeLog(fs, directory)
  if (existing !== undefined) return checkResumable(existing, requested, since, options)
  const names = (await fs.list(directory)).map(({ name }) => name)
  const unexpectedName = names.find((name) => name !== logLockFileName && name !== `${logFileName}.new`)
  if (unexpectedName !== undefined) throw backupDirectoryError(directory, `it contains ${unexpectedName}`)

  const { id, ts } = since.latest
  if (at !== undefined && ts > at) throw backupChainError(directory, `it would end at ${at}, before its start at ${ts}`)
  const parent = { id, location: referenceTo(directory, since.directory) }
  const missing = since.latest.missing.filter(({ owner }) => (scope.owner ?? owner) === owner)
  if (scope.owner !== undefined && missing.length > 0)
    throw incompleteError(describeMissing({ ...since.latest, missing }), 'It cannot be continued for those keys')
  return { ...emptyLog(requested, ts), missing, parent, until: follow ? undefined : requested.ts }
}

function checkResumable(
  log: ChangeLog,
  requested: Manifest,
  since: ChainLink,
  { directory, follow, at }: IncrementalTaskOptions,
): ChangeLog {
  if (log.parent === undefined || (!follow && (log.until === undefined || log.ts >= log.until)))
    throw backupDirectoryError(directory, 'it already contains a complete backup')
  const difference = findSourceDifference(log, requested)
  if (difference !== undefined)
    throw backupResumeError(directory, difference.property, difference.expected, difference.found)
  checkSameEncryption(directory, log, requested)
  if (log.parent.id !== since.latest.id)
    throw backupResumeError(directory, '--since', log.parent.location, `another backup in ${since.directory}`)
  if (at !== undefined && at !== log.until) throw backupResumeError(directory, 'timestamp', `${log.until}`, `${at}`)
  return follow ? { ...log, until: undefined } : log
}
