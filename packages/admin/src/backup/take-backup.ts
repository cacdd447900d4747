import { apiVersionNamed, keyModeOf, tenantRanges } from '@stratakv/api-v2'
import { BackoffExhaustedError } from '@stratakv/client'
import {
  type Checksum,
  type Clock,
  emptyBytes,
  GiB,
  type KeyRange,
  KiB,
  MiB,
  type Random,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import { BackupError } from './backup-error.ts'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import { BackupSafePoint } from './backup-safe-point.ts'
import { type BackupStorage, createDurableDirectory } from './backup-storage.ts'
import { captureChanges } from './capture-changes.ts'
import { type ChangeLog, ChangeLogWriter, readChangeLog } from './change-log.ts'
import type { Cluster, ClusterHistory } from './cluster.ts'
import { DataFileWriter, readDataFile } from './data-file.ts'
import { BackupCorruptedError, backupDirectoryError, backupResumeError, changesNotCapturedError } from './errors.ts'
import { clip, nextKey } from './key-ranges.ts'
import {
  type DataFileEntry,
  findSourceDifference,
  formatEncryption,
  isDataFileName,
  lockFileName,
  type Manifest,
  manifestFileName,
  progressFileName,
  randomId,
  readManifest,
  readPdMetadata,
  writeManifest,
} from './manifest.ts'
import { isDataError, liveRangesOf, mayOmitKeyspaces } from './missing-keyspaces.ts'
import type { Pair } from './pair-checksum.ts'
import { modesOf, rangesOf, type Scope } from './scope.ts'

export interface BackupDeps {
  readonly fs: BackupStorage
  readonly clock: Clock
  readonly random: Random
  readonly checksum: Checksum
  readonly cluster: Cluster
  /** Omitted if the source cannot change. */
  readonly history?: ClusterHistory
  readonly onProgress?: ProgressListener | undefined
}

export interface BackupTaskOptions {
  /** The backup directory. It must be new, empty, or contain an interrupted run of the same backup. */
  readonly directory: string
  readonly scope: Scope
  /** Timestamp of the transactional keys. Must not be older than the GC safe point. Default: now. */
  readonly at?: Timestamp | undefined
  /** StrataKV version to record in the manifest. */
  readonly version: string
  readonly compress: boolean
  /** As in the manifest. */
  readonly recipients?: readonly string[] | undefined
  /** Target size of a data file. After an interruption, at most one file is written again. */
  readonly maxFileBytes: number
  /**
   * TTL of the service safe point that protects the timestamp from GC. An interrupted backup must resume within this
   * time.
   */
  readonly gcTtlSeconds: number
  /** Keeps the service safe point for this long after the backup is complete. */
  readonly retainSeconds?: number | undefined
  /** If false, the backup uses neither the change feed nor the records of range deletions. */
  readonly consistent?: boolean | undefined
  /** See `CaptureOptions`. */
  readonly lockTimeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export const defaultBackupOptions = {
  compress: true,
  maxFileBytes: MiB(128),
  gcTtlSeconds: 3600,
  flushIntervalMs: 4000,
} as const

/**
 * Allowed range of `maxFileBytes`. With larger files, a resumed backup repeats more work; with smaller ones, there are
 * too many files.
 */
export const fileBytesLimits = { min: MiB(1), max: GiB(4) } as const

/**
 * Takes a backup. If the directory contains an interrupted backup, resumes it at its original timestamp.
 *
 * Files become durable in this order: the progress file with the timestamp, before anything is read; then each data
 * file, followed by the progress file that lists it; finally the manifest, after which the progress file is removed.
 * After a crash at any point, the directory therefore records the progress and lists only durable files.
 *
 * @throws BACKUP_DIRECTORY, BACKUP_RESUME, BACKUP_FUTURE_TIMESTAMP, BACKUP_SNAPSHOT_LOST, BACKUP_SCAN_ORDER,
 * BACKUP_RANGE_DELETED, BACKUP_HISTORY_FORKED, BACKUP_CHANGES_NOT_CAPTURED, BackupCorruptedError, FileLockedError, and any error from the cluster
 */
export async function takeBackup(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const { fs } = deps
  const { directory } = options
  await checkRawSnapshotIsPossible(deps, options)
  await createDurableDirectory(fs, directory)
  const lock = await fs.lock(`${directory}/${lockFileName}`)
  try {
    const interrupted = await findInterruptedBackup(deps, options)
    const manifest = interrupted ?? (await createFullManifest(deps, options))
    return await new BackupTask(deps, options, manifest).run(interrupted !== undefined)
  } finally {
    await lock.release()
  }
}

/** @throws BACKUP_CHANGES_NOT_CAPTURED */
async function checkRawSnapshotIsPossible(
  { cluster, history }: BackupDeps,
  { scope, consistent = true }: BackupTaskOptions,
) {
  const range = rangesOf(cluster.apiVersion, scope).find(({ start }) => keyModeOf(start) === 'raw')
  if (
    !consistent ||
    !apiVersionNamed(cluster.apiVersion).rawVersions ||
    range === undefined ||
    !(await history?.isTikv())
  )
    return
  for await (const pairs of cluster.scan({ range, withExpiry: false }))
    if (pairs.length > 0)
      throw changesNotCapturedError(
        'a snapshot of raw keys needs StrataKV stores. On TiKV, pass --no-consistent or --txn',
      )
}

/**
 * Returns the manifest of the interrupted backup, listing only the files that are still intact. Returns `undefined` if
 * the directory is empty.
 */
async function findInterruptedBackup(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest | undefined> {
  const { fs } = deps
  const { directory, at } = options
  const names = (await fs.list(directory)).map(({ name }) => name)
  if (names.includes(manifestFileName)) throw backupDirectoryError(directory, 'it already contains a complete backup')

  const interrupted = await readManifest(fs, directory, progressFileName)
  if (interrupted === undefined) {
    // An interruption can leave the first progress file under its temporary name.
    const unexpectedName = names.find((name) => name !== lockFileName && name !== `${progressFileName}.new`)
    if (unexpectedName !== undefined) throw backupDirectoryError(directory, `it contains ${unexpectedName}`)
    return undefined
  }

  const requested = await createManifest(deps, options)
  const difference = findSourceDifference(interrupted, requested)
  if (difference !== undefined)
    throw backupResumeError(directory, difference.property, difference.expected, difference.found)
  if (at !== undefined && at !== interrupted.ts)
    throw backupResumeError(directory, 'timestamp', `${interrupted.ts}`, `${at}`)
  checkSameEncryption(directory, interrupted, requested)
  const { consistent } = requested
  if (consistent ? !interrupted.consistent : interrupted.since !== undefined)
    throw backupResumeError(directory, 'consistency', consistent ? 'off' : 'on', consistent ? 'on' : 'off')

  // The last key of an encrypted file cannot be read here, so the scan starts over.
  const files = interrupted.recipients === undefined ? await findIntactFiles(deps, directory, interrupted.files) : []
  return { ...interrupted, consistent, files }
}

/** The keys in a manifest are never used unasked, because whoever can write there could add one. @throws BACKUP_RESUME */
export function checkSameEncryption(directory: string, existing: Manifest, requested: Manifest): void {
  const [original, changed] = [formatEncryption(existing), formatEncryption(requested)]
  if (original !== changed) throw backupResumeError(directory, 'encryption', original, changed)
}

/**
 * Returns the files that precede the first missing or corrupted file. The data of that file and of all later ones
 * is backed up again.
 */
async function findIntactFiles(
  deps: BackupDeps,
  directory: string,
  files: readonly DataFileEntry[],
): Promise<DataFileEntry[]> {
  const meter = new ProgressMeter(deps, 'verifying')
  const intact: DataFileEntry[] = []
  for (const entry of files) {
    try {
      for await (const _ of readDataFile(deps, directory, entry, intact.length + 1));
    } catch (error) {
      if (!(error instanceof BackupCorruptedError)) throw error
      break
    }
    meter.add(entry.sum.count, entry.sum.bytes)
    intact.push(entry)
  }
  return intact
}

async function createFullManifest(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const manifest = await createManifest(deps, options)
  const { apiVersion, scope, consistent, ts } = manifest
  const needsLog =
    apiVersionNamed(apiVersion).rawVersions !== undefined &&
    modesOf(apiVersion, scope).includes('raw') &&
    deps.history !== undefined
  return needsLog && consistent ? { ...manifest, since: ts } : manifest
}

/** A log of the changes after `since` to the data of `manifest`, in the same directory. */
export function emptyLog(manifest: Manifest, since: Timestamp): ChangeLog {
  const empty = { files: [], keyspaces: [], fullPageCount: 0, changeCount: 0 }
  return { ...manifest, ...empty, since, ts: since, until: undefined, parent: undefined }
}

/** Describes a new backup at `options.at` or now, without files. @throws BACKUP_FUTURE_TIMESTAMP */
export async function createManifest({ cluster, random }: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const { scope, at, version: createdBy, consistent = true, recipients } = options
  const { clusterId, storeId, apiVersion } = cluster
  const now = await cluster.timestamp()
  const ts = at ?? now
  if (ts > now)
    throw new BackupError(
      'BACKUP_FUTURE_TIMESTAMP',
      `backup timestamp ${ts} is in the future: the current cluster timestamp is ${now}`,
    )
  const empty = { markTs: 0n, clockOffsetMs: 0, maxClockOffsetMs: 0, keyspaces: [], missing: [], files: [], recipients }
  return { ...empty, id: randomId(random), clusterId, storeId, apiVersion, ts, consistent, scope, createdBy }
}

const minRawFileBytes = KiB(64)
const deletionWaitMs = 250
const maxDeletionWaitCount = 20

class BackupTask {
  readonly #deps: BackupDeps
  readonly #options: BackupTaskOptions
  #meter: ProgressMeter
  readonly #safePoint: BackupSafePoint
  #manifest: Manifest
  /**
   * The size limit of a file with raw keys. Such a file is written again after a store has disconnected, so the limit
   * shrinks until a file fits between two disconnects, and grows again afterwards.
   */
  #maxRawFileBytes = Number.POSITIVE_INFINITY

  constructor(deps: BackupDeps, options: BackupTaskOptions, manifest: Manifest) {
    this.#deps = deps
    this.#options = options
    this.#manifest = manifest
    this.#safePoint = new BackupSafePoint(deps, manifest.id, options.gcTtlSeconds)
    this.#meter = this.#createMeter()
  }

  /** Counts what the finished files hold. */
  #createMeter(): ProgressMeter {
    const meter = new ProgressMeter(this.#deps, 'backing up')
    for (const { sum } of this.#manifest.files) meter.add(sum.count, sum.bytes)
    return meter
  }

  /**
   * Raw keys cannot be read as of a timestamp. A snapshot that has them is therefore a scan, plus the log of all changes from
   * before the scan until after it. Applying the log corrects every key that changed meanwhile.
   */
  async run(isResumed: boolean): Promise<Manifest> {
    const { fs, cluster } = this.#deps
    const { directory, retainSeconds } = this.#options
    const existingLog = this.#manifest.since === undefined ? undefined : await readChangeLog(fs, directory)
    if (existingLog !== undefined) {
      const { ts, markTs } = existingLog
      this.#manifest = { ...this.#manifest, ts, ...(markTs > this.#manifest.markTs && { markTs }) }
    }

    await this.#safePoint.hold(this.#manifest.ts)
    await this.#mark()
    if (!isResumed && this.#options.at === undefined) await this.#startAfterDeletions()

    const { since } = this.#manifest
    // A resumed backup also rewrites the progress file here: the progress file must stop listing corrupted data files
    // before those data files are written again.
    await writeManifest(fs, directory, progressFileName, this.#manifest)
    if (isResumed) await this.#removeUnlistedFiles()

    const log = since === undefined ? undefined : (existingLog ?? emptyLog(this.#manifest, since))
    await using writer = log && (await ChangeLogWriter.open(this.#deps, this.#options, log))
    // Stores prefetch the timestamps of raw writes. Only when the feed has passed `since` have all earlier writes landed.
    if (writer !== undefined) await this.#captureChanges(writer, writer.log.since + 1n)

    this.#meter.start()
    while (!(await this.#writeDataFiles())) {
      await this.#removeUnlistedFiles()
      this.#meter = this.#createMeter()
    }
    if (writer !== undefined) await this.#captureChanges(writer, await cluster.timestamp())

    const { ts } = this.#manifest
    // Check that neither GC, a rollback nor a range deletion has altered the snapshot during the scan.
    await this.#safePoint.hold(ts)
    this.#manifest = { ...this.#manifest, ...(await readPdMetadata(cluster, this.#manifest, ts)) }
    await this.#mark()
    await this.#checkSnapshot()
    if (retainSeconds !== undefined) await this.#safePoint.hold(ts, retainSeconds)

    await writeManifest(fs, directory, manifestFileName, this.#manifest)
    await fs.remove(`${directory}/${progressFileName}`)
    await fs.syncDirectory(directory)

    this.#meter.finish()
    if (retainSeconds === undefined) await this.#safePoint.release(ts)
    return this.#manifest
  }

  /**
   * Once a backup has a mark, stores keep the history when they delete a range. This moves the snapshot behind the deletions
   * that have begun before. If one stays open, the check at the end reports it.
   */
  async #startAfterDeletions(): Promise<void> {
    for (let count = 0; count < maxDeletionWaitCount; count++) {
      try {
        return await this.#checkSnapshot()
      } catch (error) {
        if (!(error instanceof BackupError && error.code === 'BACKUP_RANGE_DELETED')) throw error
      }
      await sleep(this.#deps.clock, deletionWaitMs)
      const ts = await this.#deps.cluster.timestamp()
      this.#manifest = { ...this.#manifest, ts, ...(this.#manifest.since !== undefined && { since: ts }) }
    }
  }

  /** `undefined` unless the backup is to be a snapshot of a running cluster. */
  get #history(): ClusterHistory | undefined {
    return this.#manifest.consistent ? this.#deps.history : undefined
  }

  async #mark(): Promise<void> {
    if (this.#history === undefined) return
    this.#manifest = { ...this.#manifest, ...(await this.#history.mark(this.#manifest)) }
  }

  async #checkSnapshot(): Promise<void> {
    const { since, ts } = this.#manifest
    await this.#history?.checkSnapshot(liveRangesOf(this.#manifest), since ?? ts)
  }

  /** Removes data files, partial or complete, that an interruption left behind and the progress file does not list. */
  async #removeUnlistedFiles(): Promise<void> {
    const { fs } = this.#deps
    const { directory } = this.#options
    const listed = new Set(this.#manifest.files.map(({ name }) => name))
    for (const { name } of await fs.list(directory)) {
      if (isDataFileName(name) && !listed.has(name)) await fs.remove(`${directory}/${name}`)
    }
  }

  /** Scans the keys after the last file. Returns false if the keys of the unfinished file must be read again. */
  async #writeDataFiles(): Promise<boolean> {
    const { directory, maxFileBytes, signal } = this.#options
    const { ts, since, files } = this.#manifest
    const start = files.length === 0 ? emptyBytes : nextKey(files.at(-1)!.lastKey)
    const disconnectCount = this.#history?.disconnectCount
    let writer: DataFileWriter | undefined
    let hasRawKeys = false

    // Unlike a snapshot read, a raw read may have returned a write that a rollback has undone before the next mark.
    const mustRestart = () => {
      if (!hasRawKeys || this.#history?.disconnectCount === disconnectCount) return false
      this.#maxRawFileBytes = Math.max((writer?.sizeBytes ?? 0) / 2, minRawFileBytes)
      return true
    }

    const finishFile = async () => {
      await this.#mark()
      if (mustRestart()) return false
      this.#maxRawFileBytes *= 2
      if (writer !== undefined) await this.#recordFile(await writer.finish())
      writer = undefined
      return true
    }

    try {
      for (const range of clip(liveRangesOf(this.#manifest), { start, end: emptyBytes })) {
        const isRaw = since !== undefined && keyModeOf(range.start) === 'raw'
        hasRawKeys ||= isRaw
        for await (const pairs of this.#scan(range)) {
          signal?.throwIfAborted()
          await this.#safePoint.renewIfDue(ts)
          if (mustRestart()) return false

          for (const pair of pairs) {
            writer ??= await DataFileWriter.create(
              this.#deps,
              directory,
              this.#manifest.files.length + 1,
              this.#options,
            )
            await writer.add(pair)
            if (writer.sizeBytes < Math.min(maxFileBytes, hasRawKeys ? this.#maxRawFileBytes : maxFileBytes)) continue
            if (!(await finishFile())) return false
            hasRawKeys = isRaw
          }
          this.#meter.add(pairs.length, totalPairBytes(pairs))
        }
      }
      return await finishFile()
    } finally {
      // An incomplete file is removed before the next attempt.
      await writer?.close()
    }
  }

  /** After an error in the data, it goes on one keyspace at a time, to find out which ones it must give up. */
  async *#scan(range: KeyRange): AsyncGenerator<readonly Pair[]> {
    const { cluster } = this.#deps
    const { ts } = this.#manifest
    let { start } = range
    try {
      for await (const pairs of cluster.scan({ range, ts })) {
        yield pairs
        if (pairs.length > 0) start = nextKey(pairs.at(-1)!.key)
      }
      return
    } catch (error) {
      if (!isDataError(error) || !mayOmitKeyspaces(this.#manifest)) throw error
    }

    for (const owner of [...(await cluster.keyspaces()).map(({ id }) => id), 'tidb' as const]) {
      const [own] = clip(tenantRanges(owner), { start, end: range.end })
      if (own === undefined) continue
      for (const unnamed of clip([range], { start, end: own.start })) yield* cluster.scan({ range: unnamed, ts })
      start = own.end
      if (this.#manifest.missing.some((each) => each.owner === owner)) continue

      try {
        yield* cluster.scan({ range: own, ts })
      } catch (error) {
        if (!isDataError(error)) throw error
        const missing = {
          owner,
          since: 0n,
          reason: error instanceof BackoffExhaustedError ? 'locked' : 'unreadable',
        } as const
        this.#manifest = { ...this.#manifest, missing: [...this.#manifest.missing, missing] }
      }
    }

    for (const unnamed of clip([range], { start, end: range.end })) yield* cluster.scan({ range: unnamed, ts })
  }

  /** Adds a finished data file to the list in the progress file. The change is durable when the promise resolves. */
  async #recordFile(entry: DataFileEntry): Promise<void> {
    const { fs } = this.#deps
    const { directory } = this.#options
    this.#manifest = { ...this.#manifest, files: [...this.#manifest.files, entry] }
    await fs.syncDirectory(directory)
    await writeManifest(fs, directory, progressFileName, this.#manifest)
  }

  /** Appends the changes up to `until` to the log of a raw snapshot. */
  async #captureChanges(writer: ChangeLogWriter, until: Timestamp): Promise<void> {
    const { clock, cluster } = this.#deps
    if (this.#manifest.missing.length > 0) await writer.omit(this.#manifest.missing)
    const check = () => this.#checkSnapshot()
    const deps = { clock, cluster, history: this.#history!, writer, safePoint: this.#safePoint, check }
    await captureChanges(deps, { ...this.#options, flushIntervalMs: defaultBackupOptions.flushIntervalMs, until })
    this.#options.signal?.throwIfAborted()
    this.#manifest = {
      ...this.#manifest,
      ts: writer.log.ts,
      missing: writer.log.missing.map((each) => ({ ...each, since: 0n })),
    }
  }
}

function totalPairBytes(pairs: readonly Pair[]): number {
  let bytes = 0
  for (const { key, value } of pairs) bytes += key.length + value.length
  return bytes
}
