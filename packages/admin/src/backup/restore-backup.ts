import {
  type Checksum,
  type Clock,
  compareBytes,
  emptyBytes,
  type KeyRange,
  MiB,
  physicalMs,
  sleep,
  type Timestamp,
  toHex,
} from '@stratakv/core'
import { readChain } from './backup-chain.ts'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import { type BackupStorage, createDurableDirectory } from './backup-storage.ts'
import { readChanges } from './change-log.ts'
import { changeOverheadBytes, toWindows } from './change-window.ts'
import type { LoggedChange, RestoreCluster } from './cluster.ts'
import { RestoreMismatchError, RestoreTimeError, TargetNotEmptyError } from './errors.ts'
import { lockFileName, type Manifest, totalChecksum } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'
import { RateLimiter } from './rate-limiter.ts'
import { RestoreJournal } from './restore-journal.ts'
import { checkRestoreTarget } from './restore-target.ts'
import { readPairs, type VerifiedChain, verifyChain } from './verify-backup.ts'

export interface RestoreDeps {
  readonly fs: BackupStorage
  readonly clock: Clock
  readonly checksum: Checksum
  readonly cluster: RestoreCluster
  readonly onProgress?: ProgressListener | undefined
}

export interface RestoreTaskOptions {
  /** Directories of a backup and of the incremental backups that continue it. */
  readonly directories: readonly string[]
  /** The point in time to restore. Default: the latest. */
  readonly to?: Timestamp | undefined
  /** Directory for the journal, which records restore progress. It must be writable. */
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
 * @throws BackupNotFoundError, BackupCorruptedError, BackupTooNewError, BackupChainError, RestoreTimeError,
 * RestoreApiVersionError, TargetNotEmptyError, RestoreMismatchError, FileLockedError, and any error from the cluster
 */
export async function restoreBackup(deps: RestoreDeps, options: RestoreTaskOptions): Promise<VerifiedChain> {
  const chain = await verifyChain(deps, await readChain(deps.fs, options.directories, options.to), options.signal)
  await checkRestoreTarget(chain.full, deps.cluster)
  await createDurableDirectory(deps.fs, options.journalDirectory)
  const lock = await deps.fs.lock(`${options.journalDirectory}/${lockFileName}`)
  try {
    await new RestoreTask(deps, options, chain).run()
  } finally {
    await lock.release()
  }
  return chain
}

/**
 * Maximum assumed clock skew between PD and the stores. A pair that is due to expire within this many seconds by PD's
 * clock may already have expired on its store.
 */
const maxClockSkewSeconds = 60
const maxComparePassBytes = MiB(512)

class RestoreTask {
  readonly #deps: RestoreDeps
  readonly #options: RestoreTaskOptions
  readonly #chain: VerifiedChain
  readonly #manifest: Manifest
  readonly #rateLimiter: RateLimiter
  readonly #journal: RestoreJournal
  readonly #inFlight = new Set<Promise<void>>()
  #failure: { readonly error: unknown } | undefined

  constructor(deps: RestoreDeps, options: RestoreTaskOptions, chain: VerifiedChain) {
    this.#deps = deps
    this.#options = options
    this.#chain = chain
    this.#manifest = chain.full
    this.#rateLimiter = new RateLimiter(options.maxBytesPerSecond)
    this.#journal = new RestoreJournal(deps.fs, options.journalDirectory, chain.full, deps.cluster)
  }

  async run(): Promise<void> {
    const { full, spans, ts } = this.#chain
    const firstKey = await this.#firstTargetKey()
    // An operator abandons an interrupted restore by emptying the target.
    const checkpoint = firstKey && (await this.#journal.read())
    if (checkpoint === undefined) {
      if (!this.#options.overwrite && firstKey !== undefined) throw new TargetNotEmptyError(firstKey)
      // The journal is created before the first write. A resumed restore finds the journal and skips the check above,
      // because the range may already hold data from the interrupted run.
      await this.#journal.write({ written: emptyBytes })
    }
    const { written = emptyBytes, replay } = checkpoint ?? {}
    if (replay !== undefined && ts < replay.to)
      throw new RestoreTimeError(
        ts,
        replay.to,
        this.#chain.lastTs,
        'unless you empty the target first, the interrupted restore into it must end in the range',
      )
    try {
      if (replay === undefined) {
        await this.#writeAll(written)
        if (this.#options.compare) await this.#compare()
      }
      if (spans.length > 0) await this.#replay(replay?.done ?? full.since ?? full.ts)
      if (replay !== undefined && this.#options.compare) await this.#compareFinalState()
    } catch (error) {
      // The cluster lacks data that the journal records as written, so the next restore must start over.
      if (error instanceof RestoreMismatchError) await this.#journal.remove()
      throw error
    }
    await this.#journal.remove()
  }

  async #firstTargetKey(): Promise<Uint8Array | undefined> {
    for await (const [pair] of this.#scanTarget()) if (pair !== undefined) return pair.key
    return undefined
  }

  /** Writes all pairs of the backup after the key `from`. Earlier pairs have already been restored. */
  async #writeAll(from: Uint8Array): Promise<void> {
    const { directory } = this.#chain
    const submit = (pairs: readonly Pair[], bytes: number) =>
      this.#submit(bytes, () => this.#deps.cluster.write(this.#manifest.mode, pairs))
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
        await submit(batch, batchBytes)
        meter.add(batch.length, batchBytes)
        bytesSinceCheckpoint += batchBytes
        const lastKey = pair.key
        batch = []
        batchBytes = 0
        if (bytesSinceCheckpoint < this.#options.checkpointIntervalBytes) continue
        // Writes are concurrent, so a key can only be checkpointed once all writes up to it have completed.
        await this.#drain()
        await this.#journal.write({ written: lastKey })
        bytesSinceCheckpoint = 0
      }
    }
    if (batch.length > 0) {
      await submit(batch, batchBytes)
      meter.add(batch.length, batchBytes)
    }
    await this.#drain()
    const lastKey = this.#manifest.files.at(-1)?.lastKey
    if (lastKey !== undefined) await this.#journal.write({ written: lastKey })
    meter.finish()
  }

  /** Applies the changes after `from`, one window at a time. Applying a window again has no further effect. */
  async #replay(from: Timestamp): Promise<void> {
    const { spans, ts: to, changeBytes } = this.#chain
    const meter = new ProgressMeter(this.#deps, 'replaying', changeBytes)
    await this.#journal.write({ written: emptyBytes, replay: { done: from, to } })
    const deps = this.#deps
    async function* changes() {
      for (const span of spans)
        if (span.to > from) yield* readChanges(deps, span.after > from ? span : { ...span, after: from })
    }
    for await (const window of toWindows(changes(), this.#options.checkpointIntervalBytes)) {
      for (const { batch, bytes } of this.#toBatches(window.changes)) {
        this.#options.signal?.throwIfAborted()
        await this.#submit(bytes, () => this.#applyAndCompare(batch))
      }
      await this.#drain()
      await this.#journal.write({ written: emptyBytes, replay: { done: window.ts, to } })
      meter.add(window.count, window.bytes)
    }
    meter.finish()
  }

  *#toBatches(changes: readonly LoggedChange[]): Generator<{ batch: readonly LoggedChange[]; bytes: number }> {
    const { maxBatchBytes, maxBatchCount } = this.#options
    for (let start = 0, end = 0; start < changes.length; start = end) {
      let bytes = 0
      for (; end < changes.length && bytes < maxBatchBytes && end - start < maxBatchCount; end++)
        bytes += changes[end]!.key.length + (changes[end]!.value?.length ?? 0)
      yield { batch: changes.slice(start, end), bytes }
    }
  }

  async #applyAndCompare(changes: readonly LoggedChange[]): Promise<void> {
    await this.#deps.cluster.apply(this.#manifest.mode, changes)
    if (this.#options.compare) await this.#compareChanges(changes)
  }

  /**
   * Compares every key of the chain with its last change, or else with the full backup. A resumed replay needs this,
   * because the target may have been modified since the earlier run compared its part. To bound the memory, the keys are
   * divided by hash among several passes.
   */
  async #compareFinalState(): Promise<void> {
    const { directory, spans, changeBytes, changeCount } = this.#chain
    const passCount = Math.max(1, Math.ceil((changeBytes + changeCount * changeOverheadBytes) / maxComparePassBytes))
    const compare = async (changes: readonly LoggedChange[]) => {
      this.#options.signal?.throwIfAborted()
      for (const { batch } of this.#toBatches(changes)) await this.#compareChanges(batch)
    }
    for (let pass = 0; pass < passCount; pass++) {
      const isInPass = ({ key }: { key: Uint8Array }) =>
        passCount === 1 || this.#deps.checksum.crc32(key) % passCount === pass
      const latest = new Map<string, LoggedChange>()
      for (const span of spans) {
        for await (const changes of readChanges(this.#deps, span)) {
          // Copies, because a view would keep its whole block in memory.
          for (const { key, value, ...rest } of changes.filter(isInPass))
            latest.set(toHex(key), { ...rest, key: Uint8Array.from(key), value: value && Uint8Array.from(value) })
        }
      }
      await compare([...latest.values()])
      for await (const pairs of readPairs(this.#deps, directory, this.#manifest)) {
        const unchanged = pairs.filter((pair) => isInPass(pair) && !latest.has(toHex(pair.key)))
        await compare(
          unchanged.map(({ key, value, expiresAt = 0 }) => ({
            key,
            value,
            timestamp: 0n,
            expiresAtUnixSeconds: expiresAt,
          })),
        )
      }
    }
  }

  /** @throws RestoreMismatchError */
  async #compareChanges(changes: readonly LoggedChange[]): Promise<void> {
    const { cluster } = this.#deps
    const { mode } = this.#manifest
    const values = await cluster.get(
      mode,
      changes.map(({ key }) => key),
    )
    let nowSeconds: number | undefined
    for (const [index, { key, value, expiresAtUnixSeconds: expiresAt }] of changes.entries()) {
      const actual = values[index]
      if (actual !== undefined) {
        if (value === undefined) throw new RestoreMismatchError(key, 'extra')
        if (compareBytes(actual, value) !== 0) throw new RestoreMismatchError(key, 'different')
      } else if (value !== undefined) {
        nowSeconds ??= physicalMs(await cluster.timestamp()) / 1000
        if (expiresAt === 0 || expiresAt > nowSeconds + maxClockSkewSeconds)
          throw new RestoreMismatchError(key, 'missing')
      }
    }
  }

  /** Starts a write once the rate limit and the concurrency limit allow it. */
  async #submit(bytes: number, send: () => Promise<void>): Promise<void> {
    const { clock } = this.#deps
    const waitMs = this.#rateLimiter.consume(bytes, clock.now())
    if (waitMs > 0) await sleep(clock, waitMs)
    while (this.#inFlight.size >= this.#options.concurrency) await Promise.race(this.#inFlight)
    this.#throwIfFailed()
    const write = send().then(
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
      for await (const pairs of readPairs(this.#deps, this.#chain.directory, this.#manifest)) {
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
