import {
  type Checksum,
  type Clock,
  compareBytes,
  emptyBytes,
  type FileSystem,
  type KeyRange,
  MiB,
  physicalMs,
  sleep,
  toHex,
} from '@stratakv/core'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import { readChecksummedJson, writeChecksummedJson } from './checksummed-json.ts'
import type { Cluster } from './cluster.ts'
import { RestoreMismatchError, TargetNotEmptyError } from './errors.ts'
import { FieldReader, lockFileName, type Manifest, totalChecksum } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'
import { RateLimiter } from './rate-limiter.ts'
import { checkRestoreTarget } from './restore-target.ts'
import { readPairs, verifyBackupFiles } from './verify-backup.ts'

export interface RestoreDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly checksum: Checksum
  readonly cluster: Cluster
  readonly onProgress?: ProgressListener | undefined
}

export interface RestoreTaskOptions {
  /** Directory of the backup. */
  readonly directory: string
  /** Directory for the journal, which records restore progress. Must differ from `directory` if that is read-only. */
  readonly journalDirectory: string
  /** Allows restoring into a non-empty range. Keys in the backup are overwritten; other keys are kept. */
  readonly overwrite: boolean
  /** Reads everything back at the end and compares it with the backup. */
  readonly compare: boolean
  /** Maximum size of the keys and values in one write. */
  readonly maxBatchBytes: number
  /** Maximum number of pairs in one write. */
  readonly maxBatchCount: number
  /** Maximum number of concurrent writes. */
  readonly concurrency: number
  /** Bytes written between journal checkpoints. After an interruption, at most this much is written twice. */
  readonly checkpointIntervalBytes: number
  /** Rate limit, or Infinity for none. */
  readonly maxBytesPerSecond: number
  readonly signal?: AbortSignal
}

export const defaultRestoreOptions = {
  overwrite: false,
  compare: true,
  maxBatchBytes: MiB(1),
  maxBatchCount: 1000,
  concurrency: 4,
  checkpointIntervalBytes: MiB(32),
  maxBytesPerSecond: Number.POSITIVE_INFINITY,
} as const satisfies Partial<RestoreTaskOptions>

/**
 * Restores a backup into any cluster, not necessarily the one that was backed up. The whole backup is verified before
 * the first write. After an interruption, call this again with the same options to resume from the last checkpoint.
 *
 * @throws BackupNotFoundError, BackupCorruptedError, BackupTooNewError, RestoreApiVersionError, TargetNotEmptyError,
 * RestoreMismatchError, FileLockedError, and any error from the cluster
 */
export async function restoreBackup(deps: RestoreDeps, options: RestoreTaskOptions): Promise<Manifest> {
  const manifest = await verifyBackupFiles(deps, options.directory, options.signal)
  await checkRestoreTarget(manifest, deps.cluster)
  await deps.fs.createDirectory(options.journalDirectory)
  const lock = await deps.fs.lock(`${options.journalDirectory}/${lockFileName}`)
  try {
    await new RestoreTask(deps, options, manifest).run()
  } finally {
    await lock.release()
  }
  return manifest
}

/**
 * Maximum assumed clock skew between PD and the stores. A pair that is due to expire within this many seconds by PD's
 * clock may already have expired on its store.
 */
const maxClockSkewSeconds = 60

class RestoreTask {
  readonly #deps: RestoreDeps
  readonly #options: RestoreTaskOptions
  readonly #manifest: Manifest
  readonly #rateLimiter: RateLimiter
  readonly #journal: RestoreJournal
  readonly #inFlight = new Set<Promise<void>>()
  #failure: { readonly error: unknown } | undefined

  constructor(deps: RestoreDeps, options: RestoreTaskOptions, manifest: Manifest) {
    this.#deps = deps
    this.#options = options
    this.#manifest = manifest
    this.#rateLimiter = new RateLimiter(options.maxBytesPerSecond)
    this.#journal = new RestoreJournal(deps.fs, options.journalDirectory, manifest, deps.cluster)
  }

  async run(): Promise<void> {
    const checkpointKey = await this.#journal.read()
    if (checkpointKey === undefined) {
      if (!this.#options.overwrite) await this.#checkEmpty()
      // The journal is created before the first write. A resumed restore finds the journal and skips the check above,
      // because the range may already hold data from the interrupted run.
      await this.#journal.write(emptyBytes)
    }
    await this.#writeAll(checkpointKey ?? emptyBytes)
    try {
      if (this.#options.compare) await this.#compare()
    } catch (error) {
      // The cluster lacks data that the journal records as written, so the next restore must start over.
      if (error instanceof RestoreMismatchError) await this.#journal.remove()
      throw error
    }
    await this.#journal.remove()
  }

  async #checkEmpty(): Promise<void> {
    for await (const [pair] of this.#scanTarget()) {
      if (pair !== undefined) throw new TargetNotEmptyError(pair.key)
    }
  }

  /** Writes all pairs of the backup after the key `from`. Earlier pairs have already been restored. */
  async #writeAll(from: Uint8Array): Promise<void> {
    const { directory } = this.#options
    const meter = new ProgressMeter(this.#deps, 'restoring', totalChecksum(this.#manifest).bytes)
    let batch: Pair[] = []
    let batchBytes = 0
    let bytesSinceCheckpoint = 0
    for await (const pairs of readPairs(this.#deps, directory, this.#manifest, from)) {
      this.#options.signal?.throwIfAborted()
      for (const pair of pairs) {
        if (compareBytes(pair.key, from) <= 0 && from.length > 0) continue
        batch.push(pair)
        batchBytes += pair.key.length + pair.value.length
        if (batchBytes < this.#options.maxBatchBytes && batch.length < this.#options.maxBatchCount) continue
        await this.#submit(batch, batchBytes)
        meter.add(batch.length, batchBytes)
        bytesSinceCheckpoint += batchBytes
        const lastKey = pair.key
        batch = []
        batchBytes = 0
        if (bytesSinceCheckpoint < this.#options.checkpointIntervalBytes) continue
        // Writes are concurrent, so a key can only be checkpointed once all writes up to it have completed.
        await this.#drain()
        await this.#journal.write(lastKey)
        bytesSinceCheckpoint = 0
      }
    }
    if (batch.length > 0) {
      await this.#submit(batch, batchBytes)
      meter.add(batch.length, batchBytes)
    }
    await this.#drain()
    const lastKey = this.#manifest.files.at(-1)?.lastKey
    if (lastKey !== undefined) await this.#journal.write(lastKey)
    meter.finish()
  }

  /** Starts a write once the rate limit and the concurrency limit allow it. */
  async #submit(batch: readonly Pair[], bytes: number): Promise<void> {
    const { clock, cluster } = this.#deps
    const waitMs = this.#rateLimiter.consume(bytes, clock.now())
    if (waitMs > 0) await sleep(clock, waitMs)
    while (this.#inFlight.size >= this.#options.concurrency) await Promise.race(this.#inFlight)
    this.#throwIfFailed()
    const write = cluster.write(this.#manifest.mode, batch).then(
      () => void this.#inFlight.delete(write),
      (error: unknown) => {
        this.#inFlight.delete(write)
        this.#failure ??= { error }
      },
    )
    this.#inFlight.add(write)
  }

  async #drain(): Promise<void> {
    await Promise.all(this.#inFlight)
    this.#throwIfFailed()
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error
  }

  /** Compares the cluster's data with the backup. @throws RestoreMismatchError at the first difference */
  async #compare(): Promise<void> {
    const meter = new ProgressMeter(this.#deps, 'comparing', totalChecksum(this.#manifest).bytes)
    const actual = flattenBatches(this.#scanTarget())
    try {
      let current = await actual.next()
      for await (const pairs of readPairs(this.#deps, this.#options.directory, this.#manifest)) {
        this.#options.signal?.throwIfAborted()
        for (const expected of pairs) {
          while (!current.done && compareBytes(current.value.key, expected.key) < 0) {
            if (!this.#options.overwrite) throw new RestoreMismatchError(current.value.key, 'extra')
            current = await actual.next()
          }
          if (current.done || compareBytes(current.value.key, expected.key) > 0) {
            if (await this.#mayHaveExpired(expected)) continue
            throw new RestoreMismatchError(expected.key, 'missing')
          }
          if (compareBytes(current.value.value, expected.value) !== 0) {
            throw new RestoreMismatchError(expected.key, 'different')
          }
          meter.add(1, expected.key.length + expected.value.length)
          current = await actual.next()
        }
      }
      if (!current.done && !this.#options.overwrite) throw new RestoreMismatchError(current.value.key, 'extra')
    } finally {
      await actual.return()
    }
    meter.finish()
  }

  /** Whether the pair may have expired already. Expiry depends on the stores' clocks, which may be ahead of PD's. */
  async #mayHaveExpired({ expiresAt = 0 }: Pair): Promise<boolean> {
    if (expiresAt === 0) return false
    const nowSeconds = physicalMs(await this.#deps.cluster.timestamp()) / 1000
    return expiresAt <= nowSeconds + maxClockSkewSeconds
  }

  async *#scanTarget(): AsyncGenerator<readonly Pair[], void, void> {
    const { cluster } = this.#deps
    const { mode } = this.#manifest
    const range: KeyRange = this.#manifest.range
    yield* cluster.scan({ mode, range, withExpiry: false, ts: mode === 'raw' ? 0n : await cluster.timestamp() })
  }
}

async function* flattenBatches(batches: AsyncIterable<readonly Pair[]>): AsyncGenerator<Pair, void, void> {
  for await (const batch of batches) yield* batch
}

/** A file that records the progress of restoring one backup into one cluster or keyspace. */
class RestoreJournal {
  readonly #fs: FileSystem
  readonly #directory: string
  readonly #name: string
  readonly #path: string
  readonly #backupId: string

  constructor(fs: FileSystem, directory: string, manifest: Manifest, { clusterId, keyspace }: Cluster) {
    this.#fs = fs
    this.#directory = directory
    const target = keyspace === undefined ? `${clusterId}` : `${clusterId}-${keyspace}`
    this.#name = `restore-${target}-${manifest.id.slice(0, 8)}.json`
    this.#path = `${directory}/${this.#name}`
    this.#backupId = manifest.id
  }

  /** Returns the last checkpointed key, or `undefined` if no restore was started. @throws BackupCorruptedError */
  async read(): Promise<Uint8Array | undefined> {
    const fields = await readChecksummedJson(this.#fs, this.#path)
    if (fields === undefined) return undefined
    const reader = new FieldReader(this.#path, fields)
    if (reader.string('backup') !== this.#backupId) throw reader.invalidField('backup')
    return reader.hex('written')
  }

  /**
   * Records that all pairs up to and including `checkpointKey` have been restored. The record is durable when the
   * promise resolves.
   */
  write(checkpointKey: Uint8Array): Promise<void> {
    return writeChecksummedJson(this.#fs, this.#directory, this.#name, {
      backup: this.#backupId,
      written: toHex(checkpointKey),
    })
  }

  async remove(): Promise<void> {
    await this.#fs.remove(this.#path)
    await this.#fs.syncDirectory(this.#directory)
  }
}
