import {
  type Checksum,
  type Clock,
  compareBytes,
  type FileSystem,
  GiB,
  type Instant,
  type KeyRange,
  MiB,
  type Random,
  type Timestamp,
  toHex,
} from '@stratakv/core'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import type { Cluster } from './cluster.ts'
import { DataFileWriter, readDataFile } from './data-file.ts'
import {
  BackupCorruptedError,
  BackupDirectoryError,
  BackupResumeError,
  FutureTimestampError,
  SnapshotBelowSafePointError,
} from './errors.ts'
import {
  type BackupMode,
  type DataFileEntry,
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
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly checksum: Checksum
  readonly cluster: Cluster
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
  readonly signal?: AbortSignal
}

export const defaultBackupOptions = {
  compress: true,
  maxFileBytes: MiB(128),
  gcTtlSeconds: 3600,
} as const satisfies Partial<BackupTaskOptions>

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
 * BackupCorruptedError, FileLockedError, and any error from the cluster
 */
export async function takeBackup(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const { fs } = deps
  const { directory } = options
  await fs.createDirectory(directory)
  const lock = await fs.lock(`${directory}/${lockFileName}`)
  try {
    const interrupted = await findInterruptedBackup(deps, options)
    const task = new BackupTask(deps, options, interrupted ?? (await createManifest(deps, options)))
    return await task.run(interrupted !== undefined)
  } finally {
    await lock.release()
  }
}

/**
 * Returns the manifest of the interrupted backup, listing only the files that are still intact. Returns `undefined` if
 * the directory is empty.
 */
async function findInterruptedBackup(deps: BackupDeps, options: BackupTaskOptions): Promise<Manifest | undefined> {
  const { fs, cluster } = deps
  const { directory, mode, range, at } = options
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
  const requireSame = (option: string, original: string, requested: string) => {
    if (original !== requested) throw new BackupResumeError(directory, option, original, requested)
  }
  requireSame('cluster', interrupted.clusterId.toString(), cluster.clusterId.toString())
  requireSame('mode', interrupted.mode, mode)
  const { apiVersion, keyspace } = await describeSource(cluster, mode)
  requireSame('API version', interrupted.apiVersion, apiVersion)
  requireSame('keyspace', interrupted.keyspace, keyspace)
  requireSame('range', formatRange(interrupted.range), formatRange(range))
  if (at !== undefined) requireSame('timestamp', interrupted.ts.toString(), at.toString())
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

/** Creates the manifest of a new backup, without files. @throws FutureTimestampError */
async function createManifest({ cluster, clock, random }: BackupDeps, options: BackupTaskOptions): Promise<Manifest> {
  const { mode, range, at, version } = options
  const now = mode === 'raw' ? 0n : await cluster.timestamp()
  const ts = mode === 'raw' ? 0n : (at ?? now)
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

function formatRange({ start, end }: KeyRange): string {
  return `[${toHex(start)}, ${toHex(end)})`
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
  #manifest: Manifest
  #safePointUpdatedAt: Instant | undefined

  constructor(deps: BackupDeps, options: BackupTaskOptions, manifest: Manifest) {
    this.#deps = deps
    this.#options = options
    this.#manifest = manifest
    this.#meter = new ProgressMeter(deps, 'backing up')
    for (const { sum } of manifest.files) this.#meter.add(sum.count, sum.bytes)
  }

  async run(isResumed: boolean): Promise<Manifest> {
    const { fs } = this.#deps
    const { directory } = this.#options
    await this.#updateServiceSafePoint()
    // A resumed backup also rewrites the progress file here: the progress file must stop listing corrupted data files
    // before those data files are written again.
    await writeManifest(fs, directory, progressFileName, this.#manifest)
    if (isResumed) await this.#removeUnlistedFiles()
    await this.#writeDataFiles()
    // Check again that the GC safe point did not pass the timestamp during the scan.
    await this.#updateServiceSafePoint()
    await writeManifest(fs, directory, manifestFileName, this.#manifest)
    await fs.remove(`${directory}/${progressFileName}`)
    await fs.syncDirectory(directory)
    this.#meter.finish()
    await this.#removeServiceSafePoint()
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
        await this.#renewServiceSafePointIfDue()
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

  /**
   * Renews the service safe point once a third of its TTL has elapsed, so that a delayed renewal does not let it
   * expire.
   */
  async #renewServiceSafePointIfDue(): Promise<void> {
    const renewIntervalMs = (this.#options.gcTtlSeconds * 1000) / 3
    if (this.#safePointUpdatedAt !== undefined && this.#deps.clock.now() - this.#safePointUpdatedAt < renewIntervalMs)
      return
    await this.#updateServiceSafePoint()
  }

  /**
   * Sets the service safe point to the backup timestamp. @throws SnapshotBelowSafePointError if the GC safe point has
   * already passed that timestamp
   */
  async #updateServiceSafePoint(): Promise<void> {
    const { clock, cluster } = this.#deps
    const { mode, ts } = this.#manifest
    // MVCC GC only removes old versions of transactional keys, so a raw backup needs no service safe point.
    if (mode === 'raw') return
    const now = clock.now()
    const minSafePoint = await cluster.updateServiceSafePoint(this.#serviceId, ts, this.#options.gcTtlSeconds)
    if (minSafePoint > ts) throw new SnapshotBelowSafePointError(ts, minSafePoint)
    this.#safePointUpdatedAt = now
  }

  async #removeServiceSafePoint(): Promise<void> {
    if (this.#manifest.mode === 'raw') return
    try {
      await this.#deps.cluster.updateServiceSafePoint(this.#serviceId, this.#manifest.ts, 0)
    } catch {
      // The backup is complete, and the service safe point expires on its own.
    }
  }

  get #serviceId(): string {
    return `stratakv-backup-${this.#manifest.id}`
  }
}

function totalPairBytes(pairs: readonly Pair[]): number {
  let bytes = 0
  for (const { key, value } of pairs) bytes += key.length + value.length
  return bytes
}
