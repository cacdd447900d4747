import type { Timestamp } from '@stratakv/core'
import { type ChainLink, checkFilesExist, readLink } from './backup-chain.ts'
import { referenceTo } from './backup-location.ts'
import { BackupSafePoint } from './backup-safe-point.ts'
import { createDurableDirectory } from './backup-storage.ts'
import { captureChanges } from './capture-changes.ts'
import { type ChangeLog, ChangeLogWriter, logFileName, logLockFileName, readChangeLog } from './change-log.ts'
import type { ClusterHistory } from './cluster.ts'
import {
  BackupChainError,
  BackupDirectoryError,
  BackupResumeError,
  ChangesNotCapturedError,
  RangeDeletedError,
} from './errors.ts'
import { findSourceDifference, isSnapshot, type Manifest, manifestFileName, progressFileName } from './manifest.ts'
import { type BackupDeps, type BackupTaskOptions, createManifest, emptyLog, takeBackup } from './take-backup.ts'

export interface IncrementalDeps extends BackupDeps {
  readonly history: ClusterHistory
}

export interface IncrementalTaskOptions extends BackupTaskOptions {
  /** The backup to continue, or its timestamp. If omitted, that is the backup in `directory`, which may be taken first. */
  readonly since: ChainLink | Timestamp | undefined
  /** Continues until `signal` is aborted, instead of ending at `at`. */
  readonly follow: boolean
  readonly flushIntervalMs: number
}

/**
 * Backs up the changes since an earlier backup, or resumes doing so.
 *
 * @throws BackupChainError, ChangesNotCapturedError, and the errors of {@link takeBackup}
 */
export async function takeIncrementalBackup(
  deps: IncrementalDeps,
  options: IncrementalTaskOptions,
): Promise<ChangeLog> {
  const { fs, cluster, history } = deps
  const { directory, mode, since, follow, signal } = options
  if (mode === 'raw' && cluster.keyspace === undefined) {
    throw new ChangesNotCapturedError(
      'raw-v1',
      'raw keys have timestamps only in API V2. Pass --keyspace, or take a full backup',
    )
  }
  if (since === undefined && !(await hasBackup(deps, directory))) {
    // The full backup may take hours, so first find out whether it could be followed.
    await history.checkChanges(options, await cluster.timestamp())
    await takeBackup(deps, { ...options, retainSeconds: options.gcTtlSeconds })
  }
  await createDurableDirectory(fs, directory)
  const lock = await fs.lock(`${directory}/${logLockFileName}`)
  try {
    const log = await prepareLog(deps, options)
    await checkFilesExist(fs, directory, log)
    const safePoint = new BackupSafePoint(deps, log.id, options.gcTtlSeconds)
    const check = async (ts: Timestamp) => {
      try {
        await history.checkChanges(log, ts)
      } catch (error) {
        // The log can never continue, so it must not hold back GC.
        if (error instanceof RangeDeletedError || error instanceof ChangesNotCapturedError) await safePoint.release(ts)
        throw error
      }
    }
    await safePoint.hold(log.ts)
    await check(log.ts)
    await using writer = await ChangeLogWriter.open(deps, options, log)
    await captureChanges({ ...deps, writer, safePoint, check }, { ...options, until: log.until })
    const { ts } = writer.log
    if (log.until !== undefined && ts < log.until) signal?.throwIfAborted()
    const retainSeconds = options.retainSeconds ?? (follow ? options.gcTtlSeconds : undefined)
    await (retainSeconds === undefined ? safePoint.release(ts) : safePoint.hold(ts, retainSeconds))
    return writer.log
  } finally {
    await lock.release()
  }
}

/** True if the directory has a complete full backup, or a log that is not part of an interrupted one. */
async function hasBackup({ fs }: IncrementalDeps, directory: string): Promise<boolean> {
  const has = async (name: string) => (await fs.stat(`${directory}/${name}`)) !== undefined
  return (await has(manifestFileName)) || ((await has(logFileName)) && !(await has(progressFileName)))
}

/** Returns the log to append to, which may not be written yet. */
async function prepareLog(deps: IncrementalDeps, options: IncrementalTaskOptions): Promise<ChangeLog> {
  const { fs } = deps
  const { directory, since, follow, at } = options
  const requested = await createManifest(deps, options)
  const requireContinuation = ({ directory: parent, latest }: ChainLink) => {
    const difference = findSourceDifference(latest, requested)
    if (difference !== undefined) {
      const { property, expected, found } = difference
      throw new BackupChainError(directory, `it would have ${property} ${found}, but ${parent} has ${expected}`)
    }
    if (!isSnapshot(latest)) throw new BackupChainError(directory, `${parent} is not a snapshot at one timestamp`)
  }
  if (since === undefined) {
    const link = await readLink(fs, directory)
    requireContinuation(link)
    if (at !== undefined && at !== link.full?.ts)
      throw new BackupResumeError(directory, 'timestamp', `${link.full?.ts}`, `${at}`)
    return { ...(link.log ?? emptyLog(link.latest, link.latest.ts, '.')), until: undefined }
  }
  if (typeof since !== 'bigint') requireContinuation(since)
  const parent = typeof since === 'bigint' ? '' : referenceTo(directory, since.directory)
  const existing = await readChangeLog(fs, directory)
  if (existing !== undefined) return checkResumable(existing, requested, parent, options)
  const names = (await fs.list(directory)).map(({ name }) => name)
  const unexpectedName = names.find((name) => name !== logLockFileName && name !== `${logFileName}.new`)
  if (unexpectedName !== undefined) throw new BackupDirectoryError(directory, `it contains ${unexpectedName}`)
  const sinceTs = typeof since === 'bigint' ? since : since.latest.ts
  if (sinceTs > requested.ts)
    throw new BackupChainError(directory, `it would end at ${requested.ts}, before its start at ${sinceTs}`)
  return { ...emptyLog(requested, sinceTs, parent), until: follow ? undefined : requested.ts }
}

function checkResumable(
  log: ChangeLog,
  requested: Manifest,
  parent: string,
  options: IncrementalTaskOptions,
): ChangeLog {
  const { directory, since, follow, at } = options
  if (log.parent === '.' || (!follow && (log.until === undefined || log.ts >= log.until)))
    throw new BackupDirectoryError(directory, 'it already contains a complete backup')
  const difference = findSourceDifference(log, requested)
  if (difference !== undefined)
    throw new BackupResumeError(directory, difference.property, difference.expected, difference.found)
  // A parent that is being followed has a later timestamp by now, so it is compared by location.
  if (typeof since === 'bigint' ? since !== log.since : parent !== log.parent)
    throw new BackupResumeError(directory, '--since', log.parent || `${log.since}`, parent || `${since}`)
  if (at !== undefined && at !== log.until) throw new BackupResumeError(directory, 'timestamp', `${log.until}`, `${at}`)
  return follow ? { ...log, until: undefined } : log
}
