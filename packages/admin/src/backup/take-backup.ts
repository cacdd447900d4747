import {
  type Checksum,
  type Clock,
  compareBytes,
  GiB,
  type KeyRange,
  MiB,
  type Random,
  type Timestamp,
} from '@stratakv/core'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import { BackupSafePoint } from './backup-safe-point.ts'
import { type BackupStorage, createDurableDirectory } from './backup-storage.ts'
import { captureChanges } from './capture-changes.ts'
import { type ChangeLog, ChangeLogWriter, readChangeLog } from './change-log.ts'
import type { Cluster, ClusterHistory } from './cluster.ts'
import { DataFileWriter, readDataFile } from './data-file.ts'
import { BackupCorruptedError, BackupDirectoryError, BackupResumeError, FutureTimestampError } from './errors.ts'
import {
  type BackupMode,
  type DataFileEntry,
  findSourceDifference,
  formatVersionFor,
  isDataFileName,
  lockFileName,
  type Manifest,
  manifestFileName,
  progressFileName,
  readManifest,
  writeManifest,
} from './manifest.ts'
import type { Pair } from './pair-checksum.ts'

export interface BackupDeps {
  readonly fs: BackupStorage
  readonly clock: Clock
  readonly random: Random
  readonly checksum: Checksum
  readonly cluster: Cluster
  /** Omitted if the source cannot change. Without it, a raw backup has no timestamp. */
  readonly history?: ClusterHistory
  readonly onProgress?: ProgressListener | undefined
}

export interface BackupTaskOptions {
  /** The backup directory. It must be new, empty, or contain an interrupted run of the same backup. */
  readonly directory: string
  readonly mode: BackupMode
  readonly range: KeyRange
  /** Timestamp of a transactional backup. Must not be older than the GC safe point. Default: now. */
  readonly at?: Timestamp
  /** StrataKV version to record in the manifest. */
  readonly version: string
  readonly compress: boolean
  /** Target size of a data file. After an interruption, at most one file is written again. */
  readonly maxFileBytes: number
  /**
   * TTL of the service safe point that protects the timestamp from GC. An interrupted backup must resume within this
   * time.
   */
  readonly gcTtlSeconds: number
  /** Keeps the service safe point for this long after the backup is complete. Only for a backup with a timestamp. */
  readonly retainSeconds?: number | undefined
  /** If false, the backup uses neither the change feed nor the records of range deletions. */
  readonly consistent?: boolean | undefined
  readonly signal?: AbortSignal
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
 * @throws BackupDirectoryError, BackupResumeError, FutureTimestampError, SnapshotBelowSafePointError, ScanOrderError,
 * RangeDeletedError, ChangesNotCapturedError, BackupCorruptedError, FileLockedError, and any error from the cluster
 */
export async function takeBackup(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const { fs } = deps
  const { directory } = options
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

/**
 * Returns the manifest of the interrupted backup, listing only the files that are still intact. Returns `undefined` if
 * the directory is empty.
 */
async function findInterruptedBackup(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest | undefined> {
  const { fs } = deps
  const { directory, at } = options
  const names = (await fs.list(directory)).map(({ name }) => name)
  if (names.includes(manifestFileName))
    throw new BackupDirectoryError(directory, 'it already contains a complete backup')
  const interrupted = await readManifest(fs, directory, progressFileName)
  if (interrupted === undefined) {
    // An interruption can leave the first progress file under its temporary name.
    const unexpectedName = names.find((name) => name !== lockFileName && name !== `${progressFileName}.new`)
    if (unexpectedName !== undefined) throw new BackupDirectoryError(directory, `it contains ${unexpectedName}`)
    return undefined
  }
  const requested = await createManifest(deps, options)
  const difference = findSourceDifference(interrupted, requested)
  if (difference !== undefined)
    throw new BackupResumeError(directory, difference.property, difference.expected, difference.found)
  if (at !== undefined && at !== interrupted.ts)
    throw new BackupResumeError(directory, 'timestamp', `${interrupted.ts}`, `${at}`)
  if (options.consistent === false && interrupted.since !== undefined)
    throw new BackupResumeError(directory, 'consistency', 'on', 'off')
  if (isRawSnapshot(deps, options) && interrupted.since === undefined)
    throw new BackupResumeError(directory, 'consistency', 'off', 'on')
  return { ...interrupted, files: await findIntactFiles(deps, directory, interrupted.files) }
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

function isRawSnapshot({ cluster, history }: BackupDeps, { mode, consistent }: BackupTaskOptions): boolean {
  return mode === 'raw' && cluster.keyspace !== undefined && history !== undefined && consistent !== false
}

async function createFullManifest(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const manifest = await createManifest(deps, options)
  if (isRawSnapshot(deps, options)) return { ...manifest, since: manifest.ts }
  return options.mode === 'raw' ? { ...manifest, ts: 0n } : manifest
}

/** A log of the changes after `since` to the data of `manifest`. */
export function emptyLog(manifest: Manifest, since: Timestamp, parent: string): ChangeLog {
  return { ...manifest, since, ts: since, until: undefined, parent, files: [], fullPageCount: 0, changeCount: 0 }
}

/** Describes a new backup at `options.at` or now, without files. @throws FutureTimestampError */
export async function createManifest(
  { cluster, clock, random }: BackupDeps,
  options: BackupTaskOptions,
): Promise<Manifest> {
  const { mode, range, at, version } = options
  const now = await cluster.timestamp()
  const ts = at ?? now
  if (ts > now) throw new FutureTimestampError(ts, now)
  return {
    id: Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join(''),
    mode,
    ...(await describeSource(cluster, mode)),
    clusterId: cluster.clusterId,
    ts,
    range,
    createdBy: version,
    startedAtMs: clock.unixMs(),
    files: [],
  }
}

async function describeSource(cluster: Cluster, mode: BackupMode): Promise<Pick<Manifest, 'apiVersion' | 'keyspace'>> {
  if (cluster.keyspace !== undefined) return { apiVersion: 'v2', keyspace: cluster.keyspace }
  // Only raw values can expire.
  const canExpire = mode === 'raw' && (await cluster.hasTtl())
  return { apiVersion: canExpire ? 'v1ttl' : 'v1', keyspace: '' }
}

/** The smallest key greater than `key`. */
function nextKey(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}

class BackupTask {
  readonly #deps: BackupDeps
  readonly #options: BackupTaskOptions
  readonly #meter: ProgressMeter
  readonly #safePoint: BackupSafePoint
  #manifest: Manifest

  constructor(deps: BackupDeps, options: BackupTaskOptions, manifest: Manifest) {
    this.#deps = deps
    this.#options = options
    this.#manifest = manifest
    this.#safePoint = new BackupSafePoint(deps, manifest.id, options.gcTtlSeconds)
    this.#meter = new ProgressMeter(deps, 'backing up')
    for (const { sum } of manifest.files) this.#meter.add(sum.count, sum.bytes)
  }

  /**
   * Raw keys cannot be read as of a timestamp. A raw snapshot is therefore a scan of the current values, plus the log of
   * all changes from before the scan until after it. Replaying the log corrects every key that changed meanwhile.
   */
  async run(isResumed: boolean): Promise<Manifest> {
    const { fs, cluster, history } = this.#deps
    const { directory, consistent, retainSeconds } = this.#options
    const { since } = this.#manifest
    const log =
      since === undefined ? undefined : ((await readChangeLog(fs, directory)) ?? emptyLog(this.#manifest, since, '.'))
    if (log !== undefined) this.#manifest = { ...this.#manifest, ts: log.ts }
    await this.#holdSafePoint()
    // A resumed backup also rewrites the progress file here: the progress file must stop listing corrupted data files
    // before those data files are written again.
    await writeManifest(fs, directory, progressFileName, this.#manifest)
    if (isResumed) await this.#removeUnlistedFiles()
    await using writer = log && (await ChangeLogWriter.open(this.#deps, this.#options, log))
    // Stores prefetch the timestamps of raw writes. Only when the feed has passed `since` have all earlier writes landed.
    if (writer !== undefined) await this.#captureChanges(writer, writer.log.since + 1n)
    await this.#writeDataFiles()
    if (writer !== undefined) await this.#captureChanges(writer, await cluster.timestamp())
    const { ts } = this.#manifest
    // Check that neither GC nor a range deletion has altered the snapshot during the scan.
    await this.#holdSafePoint()
    if (ts > 0n && consistent !== false) await history?.checkSnapshot(this.#manifest, since ?? ts)
    if (ts > 0n && consistent === false) this.#manifest = { ...this.#manifest, consistent }
    if (retainSeconds !== undefined) await this.#safePoint.hold(ts, retainSeconds)
    await writeManifest(fs, directory, manifestFileName, this.#manifest)
    await fs.remove(`${directory}/${progressFileName}`)
    await fs.syncDirectory(directory)
    this.#meter.finish()
    if (ts > 0n && retainSeconds === undefined) await this.#safePoint.release(ts)
    return this.#manifest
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

  async #writeDataFiles(): Promise<void> {
    const { cluster } = this.#deps
    const { maxFileBytes, signal } = this.#options
    const { mode, range, ts, files } = this.#manifest
    const last = files.at(-1)
    const start = last === undefined ? range.start : nextKey(last.lastKey)
    if (range.end.length > 0 && compareBytes(start, range.end) >= 0) return
    let writer: DataFileWriter | undefined
    try {
      for await (const pairs of cluster.scan({ mode, range: { start, end: range.end }, ts })) {
        signal?.throwIfAborted()
        if (ts > 0n) await this.#safePoint.renewIfDue(ts)
        for (const pair of pairs) {
          writer ??= await DataFileWriter.create(this.#deps, this.#options.directory, this.#manifest.files.length + 1, {
            ...this.#options,
            formatVersion: formatVersionFor(this.#manifest.apiVersion),
          })
          await writer.add(pair)
          if (writer.sizeBytes < maxFileBytes) continue
          await this.#recordFile(await writer.finish())
          writer = undefined
        }
        this.#meter.add(pairs.length, totalPairBytes(pairs))
      }
      if (writer !== undefined) await this.#recordFile(await writer.finish())
    } catch (error) {
      // Leave the incomplete file for the next run to remove.
      await writer?.close()
      throw error
    }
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
    const history = this.#deps.history!
    const check = () => history.checkSnapshot(this.#manifest, this.#manifest.since!)
    const deps = { clock: this.#deps.clock, history, writer, safePoint: this.#safePoint, check }
    await captureChanges(deps, { ...this.#options, flushIntervalMs: defaultBackupOptions.flushIntervalMs, until })
    this.#options.signal?.throwIfAborted()
    this.#manifest = { ...this.#manifest, ts: writer.log.ts }
  }

  /** Keeps what the backup has yet to read from GC. Raw keys that are not read as a snapshot need no old versions. */
  async #holdSafePoint(): Promise<void> {
    if (this.#manifest.ts > 0n) await this.#safePoint.hold(this.#manifest.ts)
  }
}

function totalPairBytes(pairs: readonly Pair[]): number {
  let bytes = 0
  for (const { key, value } of pairs) bytes += key.length + value.length
  return bytes
}
