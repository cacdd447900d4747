import { FileNotFoundError, type Timestamp } from '@stratakv/core'
import { resolveReference } from './backup-location.ts'
import type { BackupStorage } from './backup-storage.ts'
import { type ChangeLog, fullPageFileNames, type LogSpan, logFileName, pageName, readChangeLog } from './change-log.ts'
import { BackupChainError, BackupCorruptedError, BackupNotFoundError, RestoreTimeError } from './errors.ts'
import {
  findSourceDifference,
  isSnapshot,
  type Manifest,
  manifestFileName,
  progressFileName,
  readManifest,
} from './manifest.ts'

/** The contents of one directory: a full backup, a log of changes, or both. */
export interface ChainLink {
  readonly directory: string
  readonly full: Manifest | undefined
  readonly log: ChangeLog | undefined
  /** The log if there is one, otherwise the full backup. Its `ts` is the last timestamp that the directory covers. */
  readonly latest: Manifest
}

/** What a restore to `ts` needs: a full backup, and the changes that follow it without a gap. */
export interface BackupChain {
  readonly directory: string
  readonly full: Manifest
  readonly spans: readonly LogSpan[]
  readonly ts: Timestamp
  /** The latest timestamp that the backups cover. */
  readonly lastTs: Timestamp
}

/** Reads the manifests in a directory. @throws BackupNotFoundError, BackupCorruptedError, BackupTooNewError */
export async function readLink(fs: BackupStorage, directory: string): Promise<ChainLink> {
  const missing = (name: string) => new BackupCorruptedError(`${directory}/${name}`, 0, 'file is missing')
  const full = await readManifest(fs, directory, manifestFileName)
  if (full === undefined && (await fs.stat(`${directory}/${progressFileName}`)) !== undefined)
    throw new BackupNotFoundError(directory, true)
  const log = await readChangeLog(fs, directory)
  if (log === undefined) {
    if (full?.since !== undefined || (await hasPages(fs, directory))) throw missing(logFileName)
    if (full === undefined) throw new BackupNotFoundError(directory, false)
    return { directory, full, log, latest: full }
  }
  if (full === undefined && log.parent === '.') throw missing(manifestFileName)
  if (full !== undefined && full.id !== log.id)
    throw new BackupCorruptedError(`${directory}/${logFileName}`, 0, 'it belongs to another backup')
  if (log.until !== undefined && log.ts < log.until) throw new BackupNotFoundError(directory, true)
  return { directory, full, log, latest: log }
}

/**
 * Checks that no data file of the directory is missing, without reading them. A log must not be continued otherwise,
 * because its later checkpoints could not be restored. @throws BackupCorruptedError
 */
export async function checkFilesExist(fs: BackupStorage, directory: string, log: ChangeLog): Promise<void> {
  const check = async (path: string, expected: readonly string[]) => {
    if (expected.length === 0) return
    const entries = await fs
      .list(path)
      .catch((error) => (error instanceof FileNotFoundError ? [] : Promise.reject(error)))
    const names = new Set(entries.map(({ name }) => name))
    const missing = expected.find((name) => !names.has(name))
    if (missing !== undefined) throw new BackupCorruptedError(`${path}/${missing}`, 0, 'file is missing')
  }
  const namesOf = (manifest: Manifest | undefined) => manifest?.files.map(({ name }) => name) ?? []
  await check(directory, namesOf(await readManifest(fs, directory, manifestFileName)))
  for (let page = 1; page <= log.fullPageCount; page++) await check(`${directory}/${pageName(page)}`, fullPageFileNames)
  await check(`${directory}/${pageName(log.fullPageCount + 1)}`, namesOf(log))
}

async function hasPages(fs: BackupStorage, directory: string): Promise<boolean> {
  try {
    return (await fs.list(directory)).some(({ name }) => name === pageName(1))
  } catch (error) {
    if (error instanceof FileNotFoundError) return false
    throw error
  }
}

/**
 * Finds the full backup and the changes that lead to `to`. Reads only manifests.
 *
 * @param directories in any order. If the oldest is incremental, its parents are looked up where it recorded them
 * @param to default: the last timestamp of `directories`
 * @throws BackupChainError, RestoreTimeError, and the errors of {@link readLink}
 */
export async function readChain(
  fs: BackupStorage,
  directories: readonly string[],
  to?: Timestamp,
): Promise<BackupChain> {
  const links: ChainLink[] = []
  for (const directory of directories) links.push(await readLink(fs, directory))
  let lastTs = 0n
  for (const { latest } of links) if (latest.ts > lastTs) lastTs = latest.ts
  const startOf = ({ full, log }: ChainLink) => (full === undefined ? log!.since : -1n)
  links.sort((left, right) => Number(startOf(left) - startOf(right)))
  while (links[0]!.full === undefined) links.unshift(await readParent(fs, links))
  const { directory } = links[0]!
  const full = links[0]!.full!
  const ts = to ?? lastTs
  for (const link of links.slice(1)) {
    if (link.full !== undefined)
      throw new BackupChainError(link.directory, `it is a full backup, and so is ${directory}`)
    if (!isSnapshot(full)) throw new BackupChainError(link.directory, `${directory} is not a snapshot at one timestamp`)
    const difference = findSourceDifference(full, link.latest)
    if (difference === undefined) continue
    const { property, expected, found } = difference
    throw new BackupChainError(link.directory, `it has ${property} ${found}, but ${directory} has ${expected}`)
  }
  if (full.ts > links.at(-1)!.latest.ts)
    throw new BackupChainError(links.at(-1)!.directory, `its parent ${directory} is newer, so it has been replaced`)
  if (ts < full.ts || ts > lastTs) throw new RestoreTimeError(ts, full.ts, lastTs)
  const spans: LogSpan[] = []
  let reached = full.since ?? full.ts
  for (const { directory, log } of links) {
    if (log === undefined || reached >= ts || log.ts <= reached) continue
    if (log.since > reached)
      throw new BackupChainError(directory, `the changes from ${reached} to ${log.since} are missing`)
    const after = reached
    reached = log.ts
    if (reached > ts) reached = ts
    spans.push({ directory, log, after, to: reached })
  }
  if (reached < ts) throw new BackupChainError(directory, `the changes from ${reached} to ${ts} are missing`)
  return { directory, full, spans, ts, lastTs }
}

async function readParent(fs: BackupStorage, links: readonly ChainLink[]): Promise<ChainLink> {
  const { directory, log } = links[0]!
  const gap = (detail: string, cause?: unknown) =>
    new BackupChainError(
      directory,
      `it needs a backup that reaches ${log!.since}${detail}. List the directories of all earlier backups too`,
      { cause },
    )
  if (log!.parent === '') throw gap('')
  let parent: ChainLink
  try {
    parent = await readLink(fs, resolveReference(directory, log!.parent))
  } catch (error) {
    throw error instanceof BackupNotFoundError ? gap(`, but ${error.message}`, error) : error
  }
  if (links.some(({ latest }) => latest.id === parent.latest.id)) throw gap(', but its parents form a cycle')
  return parent
}
