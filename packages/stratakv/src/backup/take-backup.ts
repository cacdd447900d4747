import {
  type Checksum,
  type Clock,
  compareBytes,
  type FileSystem,
  GiB,
  type Instant,
  MiB,
  type Random,
  type Timestamp,
  toHex,
} from '@stratakv/core'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import type { Cluster } from './cluster.ts'
import { DataFileWriter, readDataFile } from './data-file.ts'
import {
  BackupDamagedError,
  BackupDirectoryError,
  BackupResumeError,
  FutureTimestampError,
  SnapshotLostError,
} from './errors.ts'
import {
  type BackupMode,
  type DataFileEntry,
  formatOf,
  isDataFileName,
  type KeyRange,
  lockName,
  type Manifest,
  manifestName,
  progressName,
  readManifest,
  writeManifest,
} from './manifest.ts'
import type { Pair } from './pair-sum.ts'

export interface BackupDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly checksum: Checksum
  readonly cluster: Cluster
  readonly onProgress?: ProgressListener
}

export interface BackupOptions {
  /** Directory of the backup: new, empty, or with the same backup after an interruption. */
  readonly directory: string
  readonly mode: BackupMode
  readonly range: KeyRange
  /** Timestamp of a transactional backup. It must not be older than the cluster's safe point. Default: now. */
  readonly at?: Timestamp
  /** Version of the software, for the manifest. */
  readonly version: string
  readonly compress: boolean
  /** A data file ends after the pair that takes it to this size. An interrupted backup has to repeat at most one file. */
  readonly maxFileBytes: number
  /** Time that the timestamp stays protected from garbage collection without renewal. An interrupted backup must go on within this time. */
  readonly protectSeconds: number
  readonly signal?: AbortSignal
}

export const defaultBackupOptions = {
  compress: true,
  maxFileBytes: MiB(128),
  protectSeconds: 3600,
} as const satisfies Partial<BackupOptions>

/** Bounds of `maxFileBytes`. Larger files lose more work at an interruption; smaller ones would be too many. */
export const fileBytesLimits = { min: MiB(1), max: GiB(4) } as const

/**
 * Takes a backup. If the directory has an interrupted backup, finishes that one, at its own timestamp.
 *
 * Files become durable in this order. The progress file with the timestamp comes first, before anything is read. Then comes each data file,
 * and after it the progress file that lists it. The manifest comes last, and only then the progress file is removed. So after a crash at
 * any point the directory shows how far the backup is, and lists only files that are durable.
 *
 * @throws BackupDirectoryError, BackupResumeError, FutureTimestampError, SnapshotLostError, ScanOrderError, BackupDamagedError,
 * FileLockedError, and what the cluster throws
 */
export async function takeBackup(deps: BackupDeps, options: BackupOptions): Promise<Manifest> {
  const { fs } = deps
  const { directory } = options
  await fs.createDirectory(directory)
  const lock = await fs.lock(`${directory}/${lockName}`)
  try {
    const begun = await findBegun(deps, options)
    const run = new BackupRun(deps, options, begun ?? (await beginning(deps, options)))
    return await run.finish(begun !== undefined)
  } finally {
    await lock.release()
  }
}

/** The interrupted backup in the directory, with its undamaged files. `undefined` when the directory is empty. */
async function findBegun(deps: BackupDeps, options: BackupOptions): Promise<Manifest | undefined> {
  const { fs, cluster } = deps
  const { directory, mode, range, at } = options
  const names = (await fs.list(directory)).map(({ name }) => name)
  if (names.includes(manifestName)) throw new BackupDirectoryError(directory, 'it holds a complete one')
  const begun = await readManifest(fs, directory, progressName)
  if (begun === undefined) {
    // An interruption can leave the first progress file under its temporary name.
    const other = names.find((name) => name !== lockName && name !== `${progressName}.new`)
    if (other !== undefined) throw new BackupDirectoryError(directory, `it holds ${other}`)
    return undefined
  }
  const same = (what: string, found: string, asked: string) => {
    if (found !== asked) throw new BackupResumeError(directory, what, found, asked)
  }
  same('cluster', begun.clusterId.toString(), cluster.clusterId.toString())
  same('mode', begun.mode, mode)
  const { apiVersion, keyspace } = await sourceOf(cluster, mode)
  same('API version', begun.apiVersion, apiVersion)
  same('keyspace', begun.keyspace, keyspace)
  same('range', rangeText(begun.range), rangeText(range))
  if (at !== undefined) same('timestamp', begun.ts.toString(), at.toString())
  return { ...begun, files: await soundFiles(deps, directory, begun.files) }
}

/** The files before the first one that is missing or damaged. The backup reads everything after them again. */
async function soundFiles(
  deps: BackupDeps,
  directory: string,
  files: readonly DataFileEntry[],
): Promise<DataFileEntry[]> {
  const meter = new ProgressMeter(deps, 'verifying')
  const sound: DataFileEntry[] = []
  for (const entry of files) {
    try {
      for await (const _ of readDataFile(deps, directory, entry, sound.length + 1));
    } catch (error) {
      if (!(error instanceof BackupDamagedError)) throw error
      break
    }
    meter.add(entry.sum.count, entry.sum.bytes)
    sound.push(entry)
  }
  return sound
}

/** The manifest of a new backup, without files. @throws FutureTimestampError */
async function beginning({ cluster, clock, random }: BackupDeps, options: BackupOptions): Promise<Manifest> {
  const { mode, range, at, version } = options
  const now = mode === 'raw' ? 0n : await cluster.timestamp()
  const ts = mode === 'raw' ? 0n : (at ?? now)
  if (ts > now) throw new FutureTimestampError(ts, now)
  return {
    id: Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join(''),
    mode,
    ...(await sourceOf(cluster, mode)),
    clusterId: cluster.clusterId,
    ts,
    range,
    createdBy: version,
    startedAtMs: clock.unixMs(),
    files: [],
  }
}

async function sourceOf(cluster: Cluster, mode: BackupMode): Promise<Pick<Manifest, 'apiVersion' | 'keyspace'>> {
  if (cluster.keyspace !== undefined) return { apiVersion: 'v2', keyspace: cluster.keyspace }
  // Only raw values can expire.
  const canExpire = mode === 'raw' && (await cluster.hasTtl())
  return { apiVersion: canExpire ? 'v1ttl' : 'v1', keyspace: '' }
}

function rangeText({ start, end }: KeyRange): string {
  return `[${toHex(start)}, ${toHex(end)})`
}

/** The smallest key greater than `key`. */
function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}

class BackupRun {
  readonly #deps: BackupDeps
  readonly #options: BackupOptions
  readonly #meter: ProgressMeter
  #manifest: Manifest
  #protectedAt: Instant | undefined

  constructor(deps: BackupDeps, options: BackupOptions, manifest: Manifest) {
    this.#deps = deps
    this.#options = options
    this.#manifest = manifest
    this.#meter = new ProgressMeter(deps, 'backing up')
    for (const { sum } of manifest.files) this.#meter.add(sum.count, sum.bytes)
  }

  async finish(isResumed: boolean): Promise<Manifest> {
    const { fs } = this.#deps
    const { directory } = this.#options
    await this.#protect()
    // A resumed backup writes this too: damaged files must be off the list before they are written again.
    await writeManifest(fs, directory, progressName, this.#manifest)
    if (isResumed) await this.#removeUnlisted()
    await this.#readAll()
    // Checks once more that garbage collection has not passed the timestamp while data was read.
    await this.#protect()
    await writeManifest(fs, directory, manifestName, this.#manifest)
    await fs.remove(`${directory}/${progressName}`)
    await fs.syncDirectory(directory)
    this.#meter.finish()
    await this.#unprotect()
    return this.#manifest
  }

  /** Removes data files that are not on the list. An interruption leaves them, half-written or complete. */
  async #removeUnlisted(): Promise<void> {
    const { fs } = this.#deps
    const { directory } = this.#options
    const listed = new Set(this.#manifest.files.map(({ name }) => name))
    for (const { name } of await fs.list(directory)) {
      if (isDataFileName(name) && !listed.has(name)) await fs.remove(`${directory}/${name}`)
    }
  }

  async #readAll(): Promise<void> {
    const { cluster } = this.#deps
    const { maxFileBytes, signal } = this.#options
    const { mode, range, ts, files } = this.#manifest
    const last = files.at(-1)
    const start = last === undefined ? range.start : keyAfter(last.lastKey)
    if (range.end.length > 0 && compareBytes(start, range.end) >= 0) return
    let writer: DataFileWriter | undefined
    try {
      for await (const pairs of cluster.scan({ mode, range: { start, end: range.end }, ts })) {
        signal?.throwIfAborted()
        await this.#protectInTime()
        for (const pair of pairs) {
          writer ??= await DataFileWriter.create(this.#deps, this.#options.directory, this.#manifest.files.length + 1, {
            ...this.#options,
            formatVersion: formatOf(this.#manifest.apiVersion),
          })
          await writer.add(pair)
          if (writer.sizeBytes < maxFileBytes) continue
          await this.#list(await writer.finish())
          writer = undefined
        }
        this.#meter.add(pairs.length, bytesOf(pairs))
      }
      if (writer !== undefined) await this.#list(await writer.finish())
    } catch (error) {
      // The incomplete file stays. The next run removes it.
      await writer?.close()
      throw error
    }
  }

  /** Adds a finished file to the list of the backup. Durable on return. */
  async #list(entry: DataFileEntry): Promise<void> {
    const { fs } = this.#deps
    const { directory } = this.#options
    this.#manifest = { ...this.#manifest, files: [...this.#manifest.files, entry] }
    await fs.syncDirectory(directory)
    await writeManifest(fs, directory, progressName, this.#manifest)
  }

  /** Renews the protection of the timestamp after a third of its time, so that it lasts even if two renewals are late. */
  async #protectInTime(): Promise<void> {
    const renewMs = (this.#options.protectSeconds * 1000) / 3
    if (this.#protectedAt !== undefined && this.#deps.clock.now() - this.#protectedAt < renewMs) return
    await this.#protect()
  }

  /** Protects the timestamp from garbage collection. @throws SnapshotLostError when the call came too late */
  async #protect(): Promise<void> {
    const { clock, cluster } = this.#deps
    const { mode, ts } = this.#manifest
    // Raw keys have no old versions, so garbage collection does not touch them.
    if (mode === 'raw') return
    const now = clock.now()
    const lowest = await cluster.protect(this.#protectionName, ts, this.#options.protectSeconds)
    if (lowest > ts) throw new SnapshotLostError(ts, lowest)
    this.#protectedAt = now
  }

  async #unprotect(): Promise<void> {
    if (this.#manifest.mode === 'raw') return
    try {
      await this.#deps.cluster.protect(this.#protectionName, this.#manifest.ts, 0)
    } catch {
      // The backup is complete, and the protection ends by itself.
    }
  }

  get #protectionName(): string {
    return `stratakv-backup-${this.#manifest.id}`
  }
}

function bytesOf(pairs: readonly Pair[]): number {
  let bytes = 0
  for (const { key, value } of pairs) bytes += key.length + value.length
  return bytes
}
