import { lstat, rmdir } from 'node:fs/promises'
import { FileLockedError, FileNotFoundError, physicalMs, type Timestamp } from '@stratakv/core'
import { checkArgument, is, releaseAll } from '@stratakv/core/internal'
import { systemDeps } from '../system-deps.ts'
import { BackupError } from './backup-error.ts'
import { openStorage } from './backup-location.ts'
import { type BackupStorage, isS3 } from './backup-storage.ts'
import {
  type ChangeLog,
  fullPageFileNames,
  logFileName,
  logLockFileName,
  pageName,
  readChangeLog,
} from './change-log.ts'
import {
  isDataFileName,
  lockFileName,
  type Manifest,
  manifestFileName,
  progressFileName,
  readManifest,
} from './manifest.ts'
import { formatScope } from './scope.ts'

/** Options of {@link pruneBackups}. */
export interface PruneOptions {
  /** The retention period. Whatever time in it can be restored now can still be restored afterwards. */
  readonly keepSeconds: number
  /** Called before anything is deleted. Return false for a dry run. */
  readonly confirm?: ((plan: readonly PruneDecision[]) => boolean | Promise<boolean>) | undefined
}

/** What happens to one backup. */
export interface PruneDecision {
  /** The name of its directory. */
  readonly name: string
  /** The last timestamp that it covers. */
  readonly ts: Timestamp
  /** Why it is kept, such as `tuesday continues it`. `undefined` if it is deleted. */
  readonly keptBecause: string | undefined
}

interface FoundBackup {
  readonly name: string
  readonly latest: Manifest
  readonly parentId: string | undefined
  /** The first timestamp that it covers, with its parents. */
  readonly firstTs: Timestamp
  readonly isUnfinished: boolean
  readonly isLink: boolean
  readonly hasAllFiles: boolean
}

const optionsCheck = is.object<PruneOptions>({ keepSeconds: is.integer(1), confirm: is.optional(is.function) })

/**
 * Deletes the backups in the subdirectories of `directory` that the retention period no longer needs. For each cluster and
 * selection of keys, it keeps the backups that end within the period, the last one before it, unfinished ones, symbolic
 * links, and all that those continue. It cannot know of a backup elsewhere that continues one of these. Repeating it resumes it.
 *
 * @param directory a directory or S3 URL
 * @returns the decisions, oldest first, or `undefined` if `options.confirm` has declined
 * @throws InvalidArgumentError, BACKUP_MISSING; BackupCorruptedError or BACKUP_TOO_NEW for any manifest, before anything
 * is deleted; S3RequestError, or an error of the file system
 */
export async function pruneBackups(directory: string, options: PruneOptions): Promise<PruneDecision[] | undefined> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, optionsCheck)

  const system = systemDeps()
  using storage = openStorage(system)
  const { fs } = storage
  const root = storage.pathOf('directory', directory)

  const cutoffMs = system.clock.unixMs() - 1000 * options.keepSeconds
  const planned = await findBackups(fs, root)
  if (planned.length === 0) throw new BackupError('BACKUP_MISSING', `no subdirectory of ${directory} contains a backup`)
  const reasons = chooseKept(planned, cutoffMs)
  const decisions = () => planned.map(({ name, latest }) => ({ name, ts: latest.ts, keptBecause: reasons.get(name) }))
  if (options.confirm !== undefined && !(await options.confirm(decisions()))) return undefined

  // A backup may have been started or continued meanwhile.
  const backups = await findBackups(fs, root)
  for (const [name, reason] of chooseKept(backups, cutoffMs)) if (!reasons.has(name)) reasons.set(name, reason)

  // A backup goes before those that it continues, so that an interruption leaves no chain without its start.
  const childrenFirst = backups.toSorted(
    (left, right) => ancestorsOf(right, backups).length - ancestorsOf(left, backups).length,
  )
  for (const backup of childrenFirst) {
    if (reasons.has(backup.name) || !planned.some(({ name }) => name === backup.name)) continue
    if (!(await deleteUnlessLocked(fs, `${root}/${backup.name}`))) keep(reasons, backup, 'it is in use', backups)
  }
  return decisions()
}

/** Oldest first. */
async function findBackups(fs: BackupStorage, root: string): Promise<FoundBackup[]> {
  const entries = await listIfPresent(fs, root)
  const found: FoundBackup[] = []
  for (const { name } of entries.filter(({ kind }) => kind === 'directory')) {
    const path = `${root}/${name}`
    const [full, log] = [await readManifest(fs, path, manifestFileName), await readChangeLog(fs, path)]
    const progress = full ? undefined : await readManifest(fs, path, progressFileName)
    const latest = log ?? full ?? progress
    if (latest === undefined) continue
    const isUnfinished = progress !== undefined || (log?.until !== undefined && log.ts < log.until)
    found.push({
      name,
      latest,
      parentId: log?.parent?.id,
      firstTs: full?.ts ?? log?.since ?? latest.ts,
      isUnfinished,
      isLink: !isS3(path) && (await lstat(path)).isSymbolicLink(),
      hasAllFiles: await hasAllFiles(fs, path, full, log),
    })
  }
  return found.sort((left, right) => Number(left.latest.ts - right.latest.ts))
}

function listIfPresent(fs: BackupStorage, directory: string) {
  return fs.list(directory).catch((error) => (error instanceof FileNotFoundError ? [] : Promise.reject(error)))
}

/** Reads no data. A log has too many files to ask for the size of each. */
async function hasAllFiles(fs: BackupStorage, path: string, full?: Manifest, log?: ChangeLog): Promise<boolean> {
  if (full === undefined && log?.parent === undefined) return false
  for (const { name, sizeBytes } of full?.files ?? [])
    if ((await fs.stat(`${path}/${name}`))?.sizeBytes !== sizeBytes) return false
  for (let index = 0; log !== undefined && index <= log.fullPageCount; index++) {
    const present = new Set((await listIfPresent(fs, `${path}/${pageName(index + 1)}`)).map(({ name }) => name))
    const needed = index < log.fullPageCount ? fullPageFileNames : log.files.map(({ name }) => name)
    if (!needed.every((name) => present.has(name))) return false
  }
  return true
}

/** Returns the reason to keep each backup that has one, by name. */
function chooseKept(backups: readonly FoundBackup[], cutoffMs: number): Map<string, string> {
  const reasons = new Map<string, string>()
  const sourceOf = ({ latest }: FoundBackup) => `${latest.clusterId} ${latest.storeId} ${formatScope(latest.scope)}`
  const timeOf = (ts: Timestamp, { latest }: FoundBackup) => physicalMs(ts) - latest.clockOffsetMs

  for (const backup of backups) {
    if (backup.isLink) reasons.set(backup.name, 'it is a symbolic link')
    else if (backup.isUnfinished) reasons.set(backup.name, 'it is unfinished')
    else if (timeOf(backup.latest.ts, backup) >= cutoffMs) reasons.set(backup.name, 'it is within the period')
  }
  for (const backup of backups.filter(({ name }) => reasons.has(name))) keep(reasons, backup, '', backups)

  const isRestorable = (backup: FoundBackup) => {
    const chain = [backup, ...ancestorsOf(backup, backups)]
    return chain.some(({ parentId }) => parentId === undefined) && chain.every(({ hasAllFiles }) => hasAllFiles)
  }
  for (const source of new Set(backups.map(sourceOf))) {
    const reaching = backups.filter(
      (each) => sourceOf(each) === source && !each.isUnfinished && timeOf(each.firstTs, each) <= cutoffMs,
    )
    // A backup does not replace an older one that is better.
    const restorable = reaching.filter(isRestorable)
    const complete = restorable.filter(({ latest }) => latest.missing.length === 0)
    const consistent = complete.filter(({ latest }) => latest.consistent)
    for (const backup of [reaching, restorable, complete, consistent].map((kind) => kind.at(-1)))
      if (backup) keep(reasons, backup, 'it is the last one before the period', backups)
  }
  return reasons
}

function keep(reasons: Map<string, string>, backup: FoundBackup, reason: string, all: readonly FoundBackup[]): void {
  if (!reasons.has(backup.name)) reasons.set(backup.name, reason)
  // They may be two names of one directory.
  for (const { name, latest } of all)
    if (latest.id === backup.latest.id && !reasons.has(name)) reasons.set(name, `it is the same as ${backup.name}`)
  for (const { name } of ancestorsOf(backup, all))
    if (!reasons.has(name)) reasons.set(name, `${backup.name} continues it`)
}

/** Copies of a backup share its ID, so all of them count. */
function ancestorsOf(backup: FoundBackup, all: readonly FoundBackup[]): FoundBackup[] {
  const chain = new Set([backup])
  for (const { parentId } of chain) for (const each of all) if (each.latest.id === parentId) chain.add(each)
  return [...chain].slice(1)
}

/** Removes only the files of the backup, and its manifests last, so that another run still finds it. */
async function deleteUnlessLocked(fs: BackupStorage, path: string): Promise<boolean> {
  const locks = []
  try {
    for (const name of [logLockFileName, lockFileName]) locks.push(await fs.lock(`${path}/${name}`))

    const remove = async (directory: string, isOurs: (name: string) => boolean) => {
      for (const { name } of await fs.list(directory))
        if (isOurs(name.replace(/\.new$/, ''))) await fs.remove(`${directory}/${name}`)
    }
    for (const { name, kind } of await fs.list(path)) {
      if (kind !== 'directory' || !/^log-\d{6,}$/.test(name)) continue
      await remove(`${path}/${name}`, (each) => isDataFileName(each) || each === 'index.json')
      await removeIfEmpty(`${path}/${name}`)
    }

    await remove(path, isDataFileName)
    await fs.syncDirectory(path)
    await remove(path, (name) => [manifestFileName, logFileName, progressFileName].includes(name))
  } catch (error) {
    if (error instanceof FileLockedError) return false
    throw error
  } finally {
    await releaseAll(locks)
  }

  for (const name of [logLockFileName, lockFileName])
    if (await fs.stat(`${path}/${name}`)) await fs.remove(`${path}/${name}`)
  await removeIfEmpty(path)
  return true
}

async function removeIfEmpty(directory: string): Promise<void> {
  if (isS3(directory)) return
  // It may hold other files.
  await rmdir(directory).catch((error) =>
    ['ENOTEMPTY', 'EEXIST', 'ENOTDIR'].includes(error.code) ? undefined : Promise.reject(error),
  )
}
