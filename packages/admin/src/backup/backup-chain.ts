import { composeTimestamp, FileNotFoundError, type Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { BackupError } from './backup-error.ts'
import { resolveReference } from './backup-location.ts'
import type { BackupStorage } from './backup-storage.ts'
import { type ChangeLog, fullPageFileNames, type LogSpan, logFileName, pageName, readChangeLog } from './change-log.ts'
import {
  BackupCorruptedError,
  backupChainError,
  backupNotFoundError,
  formatTimestamp,
  restoreTimeError,
} from './errors.ts'
import { isSnapshot, type Manifest, manifestFileName, progressFileName, readManifest } from './manifest.ts'
import type { Scope } from './scope.ts'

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
  /** The keys that the chain has at `ts`. A log may cover fewer than its parent. */
  readonly scope: Scope
  /** The keyspaces that the chain lacks at `ts`. */
  readonly missing: Manifest['missing']
  /** ID of the newest backup. */
  readonly lastId: string
}

/** PD's time can be 3 s ahead after a crash or a change of its leader. */
export const negligibleOffsetMs = 5000

/** Reads the manifests in a directory. @throws BACKUP_MISSING, BackupCorruptedError, BACKUP_TOO_NEW */
export async function readLink(fs: BackupStorage, directory: string): Promise<ChainLink> {
  const missing = (name: string) => new BackupCorruptedError(`${directory}/${name}`, 0, 'file is missing')
  const full = await readManifest(fs, directory, manifestFileName)
  if (full === undefined && (await fs.stat(`${directory}/${progressFileName}`)) !== undefined)
    throw backupNotFoundError(directory, true)
  const log = await readChangeLog(fs, directory)
  if (log === undefined) {
    if (full?.since !== undefined || (await hasPages(fs, directory))) throw missing(logFileName)
    if (full === undefined) throw backupNotFoundError(directory, false)
    return { directory, full, log, latest: full }
  }
  if (full === undefined && log.parent === undefined) throw missing(manifestFileName)
  if (full !== undefined && full.id !== log.id)
    throw new BackupCorruptedError(`${directory}/${logFileName}`, 0, 'it belongs to another backup')
  if (log.until !== undefined && log.ts < log.until) throw backupNotFoundError(directory, true)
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
 * @param directories in any order. Parents that are not listed are looked up where their children recorded them
 * @param to default: the end of the newest backup
 * @throws BACKUP_CHAIN, RESTORE_TIME, and the errors of {@link readLink}
 */
export async function readChain(
  fs: BackupStorage,
  directories: readonly string[],
  to?: Timestamp | Date,
): Promise<BackupChain> {
  const listed: ChainLink[] = []
  for (const directory of directories) listed.push(await readLink(fs, directory))

  const startOf = ({ full, log }: ChainLink) => (full === undefined ? log!.since : -1n)
  const isParent = ({ latest }: ChainLink) => listed.some(({ log }) => log?.parent?.id === latest.id)
  const childless = listed.filter((link) => !isParent(link))
  const last = childless.sort((left, right) => Number(startOf(left) - startOf(right))).at(-1) ?? listed[0]!

  // Each backup has checked that the cluster still had the history of its parent. Other backups may not share it.
  const links = [last]
  while (links[0]!.full === undefined) links.unshift(await readParent(fs, links, listed))
  const stray = listed.find((link) => !links.includes(link))
  if (stray !== undefined) throw backupChainError(stray.directory, `${last.directory} does not continue it`)

  const { directory } = links[0]!
  const full = links[0]!.full!
  const ts = typeof to === 'object' ? timestampAt(to, links) : (to ?? last.latest.ts)
  if (ts < full.ts || ts > last.latest.ts)
    throw restoreTimeError(ts, `the backup covers ${formatTimestamp(full.ts)} to ${formatTimestamp(last.latest.ts)}`)

  const spans: LogSpan[] = []
  let reached = full.since ?? full.ts
  for (const [index, { directory, log }] of links.entries()) {
    if (log === undefined || reached >= ts) continue
    if (log.since > reached)
      throw backupChainError(directory, `the changes from ${reached} to ${log.since} are missing`)
    // A followed parent goes on after its child has started, but maybe in a history that was rolled back later.
    let end = log.ts
    for (const limit of [ts, links[index + 1]?.log?.since ?? ts]) if (limit < end) end = limit
    if (end > reached) spans.push({ directory, log, after: reached, to: end })
    reached = end
  }
  assertContiguous(spans, full.since ?? full.ts, ts)

  const { scope } = spans.at(-1)?.log ?? full
  if (to !== undefined && !isSnapshot({ ...full, scope }))
    throw restoreTimeError(ts, 'the backup is not a snapshot at one timestamp')

  const gaps = [...full.missing, ...spans.flatMap(({ log, to }) => log.missing.filter(({ since }) => since < to))]
  const missing = gaps.filter(({ owner }, index) => gaps.findIndex((each) => each.owner === owner) === index)
  return { directory, full, spans, ts, scope, missing, lastId: last.latest.id }
}

/** A restore would not notice the changes that a gap leaves out. */
function assertContiguous(spans: readonly LogSpan[], start: Timestamp, end: Timestamp): void {
  let reached = start
  for (const { log, after, to } of spans) {
    assert(after === reached, 'each span of a backup chain must begin where the previous one ends')
    assert(log.since <= after && to <= log.ts, 'a span must lie within its log')
    reached = to
  }
  assert(reached === end, 'a backup chain must end at the timestamp to restore')
}

/** @throws RESTORE_TIME if PD's clock was ahead, because `time` could then mean either clock */
function timestampAt(time: Date, links: readonly ChainLink[]): Timestamp {
  const ts = composeTimestamp(time.getTime(), 0)
  const offsetMs = Math.max(...links.flatMap(({ full, log }) => [full, log].map((each) => each?.maxClockOffsetMs ?? 0)))
  if (offsetMs <= negligibleOffsetMs) return ts
  throw restoreTimeError(
    ts,
    `PD's clock was up to ${Math.round(offsetMs / 1000)} s ahead during the backup, so pass a TSO timestamp instead of a time. ` +
      `That time is ${ts} if the offset arose later, and at most ${composeTimestamp(time.getTime() + offsetMs, 0)}. ` +
      'A restore with --into lets you look at the data first',
  )
}

async function readParent(
  fs: BackupStorage,
  links: readonly ChainLink[],
  listed: readonly ChainLink[],
): Promise<ChainLink> {
  const { directory, log } = links[0]!
  const { id, location } = log!.parent!
  const gap = (detail: string, cause?: unknown) =>
    backupChainError(
      directory,
      `it needs a backup that reaches ${log!.since}, but ${detail}. List the directories of all earlier backups too`,
      { cause },
    )
  if (links.some(({ latest }) => latest.id === id)) throw gap('its parents form a cycle')
  const parent =
    listed.find(({ latest }) => latest.id === id) ??
    (await readLink(fs, resolveReference(directory, location)).catch((error: unknown) => {
      throw error instanceof BackupError && error.code === 'BACKUP_MISSING' ? gap(error.message, error) : error
    }))
  if (parent.latest.id !== id) throw gap(`${parent.directory} has been replaced by another backup`)
  return parent
}
