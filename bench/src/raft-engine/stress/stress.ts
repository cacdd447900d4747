import {
  type Clock,
  type Instant,
  type RaftLogChange,
  type RaftLogEngine,
  type Random,
  type RegionId,
  randomBelow,
  StrataError,
  sleep,
} from '@stratakv/core'
import { withDefaults } from '@stratakv/core/internal'
import { LatencyHistogram, type LatencySummary } from './latencies.ts'
import { createPayloadGenerator, type StressPayloads } from './payloads.ts'

/** Options of the stress test. The defaults are those of the Rust raft-engine's `stress` tool. */
export interface StressOptions {
  /** Duration of the test. Default: 60 s. */
  readonly timeMs?: number
  /** Maximum number of batches to write; reaching it ends the test early. Default: no limit. */
  readonly maxBatchCount?: number
  /** Number of regions. Default: 5. */
  readonly regionCount?: number
  /** Number of writers. Each has its own regions and writes one batch at a time. Default: 1. */
  readonly writerCount?: number
  /** Batches per second per writer, or 0 for no limit. Default: 0. */
  readonly writeRate?: number
  /** Number of readers. Each reads the newest entry of a random region in a loop. Default: 0. */
  readonly readerCount?: number
  /** Entries per second per reader, or 0 for no limit. Default: 0. */
  readonly readRate?: number
  /** Size of an entry in bytes. Default: 1,024. */
  readonly entryBytes?: number
  /** Entries per region in a batch. Default: 10. */
  readonly entryCount?: number
  /** Regions per batch. Default: 5. */
  readonly batchRegionCount?: number
  /** Sync every write. Default: true. */
  readonly sync?: boolean
  /**
   * - `unique`: random entries that never repeat within a batch, so that they cannot be compressed.
   * - `repeated`: the same random entries in every region and batch, as in raft-engine's `stress` tool. LZ4 makes them
   *   about five times smaller.
   *
   * Default: `unique`.
   */
  readonly payloads?: StressPayloads
  /**
   * Compact each region's log to this many entries with every batch. By default, logs are compacted only when `purge`
   * requests it.
   */
  readonly compactCount?: number
  /** Interval between purges, or 0 to disable purging. Default: 10 s. */
  readonly purgeIntervalMs?: number
  /** Fraction of a region's entries to drop when `purge` requests a compaction, between 0 and 1. Default: 0.5. */
  readonly compactFactor?: number
  readonly signal?: AbortSignal
  readonly onProgress?: (done: { readonly elapsedMs: number; readonly batchCount: number }) => void
}

export interface StressDeps {
  /** The engine under test. It need not be empty. The test writes to region ids starting at 1. */
  readonly engine: RaftLogEngine
  readonly clock: Clock
  readonly random: Random
}

/** Combined results of all writers, or of all readers. */
export interface StressWorkerStats {
  readonly latency: LatencySummary
  readonly perSecond: number
  /** Operation count of the slowest writer or reader, divided by that of the fastest. 1 is perfectly fair. */
  readonly fairness: number
}

export interface StressReport {
  readonly elapsedMs: number
  /** Throughput and latency of batch writes. */
  readonly write: StressWorkerStats
  /** Throughput and latency of entry reads. */
  readonly read: StressWorkerStats
  /** Total size of the payloads. */
  readonly payloadBytes: number
  /** Total size of the batches as stored in the log. */
  readonly writtenBytes: number
  readonly purge: {
    readonly count: number
    readonly maxMs: number
    /** Number of compactions that `purge` requested. */
    readonly compactedCount: number
  }
}

/** An option is invalid, or conflicts with another. */
export class StressOptionsError extends StrataError {
  readonly code = 'RAFT_ENGINE_STRESS_OPTIONS'
  readonly option: keyof StressOptions
  constructor(option: keyof StressOptions, detail: string) {
    super(`${option}: ${detail}`)
    this.option = option
  }
}

type ResolvedOptions = Required<Omit<StressOptions, 'signal' | 'onProgress' | 'compactCount'>> &
  Pick<StressOptions, 'signal' | 'onProgress' | 'compactCount'>

const defaults = {
  timeMs: 60_000,
  maxBatchCount: Number.POSITIVE_INFINITY,
  regionCount: 5,
  writerCount: 1,
  writeRate: 0,
  readerCount: 0,
  readRate: 0,
  entryBytes: 1024,
  entryCount: 10,
  batchRegionCount: 5,
  sync: true,
  payloads: 'unique',
  purgeIntervalMs: 10_000,
  compactFactor: 0.5,
} as const

/** Maximum time that an unthrottled reader or writer runs without yielding to the event loop. */
const maxBusyMs = 1
/** Time between two progress reports. */
const progressIntervalMs = 100

/**
 * Runs concurrent writes, reads and purges against a log, at full speed or at the given rates, and reports throughput
 * and latency. Stops at the first error.
 *
 * @throws StressOptionsError, and the engine's errors
 */
export async function stressRaftLog(deps: StressDeps, options: StressOptions = {}): Promise<StressReport> {
  return new StressRunner(deps, resolveOptions(options)).run()
}

/**
 * Checks options without running a test.
 *
 * @throws StressOptionsError
 */
export function checkStressOptions(options: StressOptions): void {
  resolveOptions(options)
}

function resolveOptions(options: StressOptions): ResolvedOptions {
  const resolved = withDefaults<ResolvedOptions>(defaults, options)
  assertOptions(resolved)
  return resolved
}

class StressRunner {
  readonly #engine: RaftLogEngine
  readonly #clock: Clock
  readonly #random: Random
  readonly #options: ResolvedOptions
  readonly #startedAt: Instant
  readonly #writeLatencies = new LatencyHistogram()
  readonly #readLatencies = new LatencyHistogram()
  readonly #opsPerWriter: number[]
  readonly #opsPerReader: number[]
  #isStopped = false
  /** Includes batches still in flight, so that concurrent writers do not exceed `maxBatchCount`. */
  #startedBatchCount = 0
  #completedBatchCount = 0
  #reportedAt = 0
  #writtenBytes = 0
  #payloadBytes = 0
  #purgeCount = 0
  #purgeMaxMs = 0
  #compactedCount = 0

  constructor({ engine, clock, random }: StressDeps, options: ResolvedOptions) {
    this.#engine = engine
    this.#clock = clock
    this.#random = random
    this.#options = options
    this.#startedAt = clock.now()
    this.#opsPerWriter = Array.from({ length: options.writerCount }, () => 0)
    this.#opsPerReader = Array.from({ length: options.readerCount }, () => 0)
  }

  async run(): Promise<StressReport> {
    let writersLeft = this.#opsPerWriter.length
    const writers = this.#opsPerWriter.map(async (_, writer) => {
      await this.#runWriter(writer)
      // When all writers are done, readers and purges end too.
      if (--writersLeft === 0) this.#isStopped = true
    })
    const readers = this.#opsPerReader.map((_, reader) => this.#runReader(reader))
    // The first failure stops all tasks. Each still finishes its current operation.
    const tasks = [...writers, ...readers, this.#runPurger()].map((task) =>
      task.catch((error: unknown) => {
        this.#isStopped = true
        return { error }
      }),
    )
    const failed = (await Promise.all(tasks)).find((task) => task !== undefined)
    if (failed !== undefined) throw failed.error
    const elapsedMs = this.#elapsedMs()
    const summarize = (latencies: LatencyHistogram, counts: readonly number[]): StressWorkerStats => {
      const latency = latencies.summary()
      const [least, most] = [Math.min(...counts), Math.max(...counts)]
      return {
        latency,
        perSecond: elapsedMs === 0 ? 0 : (latency.count * 1000) / elapsedMs,
        fairness: most > 0 ? least / most : 1,
      }
    }
    return {
      elapsedMs,
      write: summarize(this.#writeLatencies, this.#opsPerWriter),
      read: summarize(this.#readLatencies, this.#opsPerReader),
      payloadBytes: this.#payloadBytes,
      writtenBytes: this.#writtenBytes,
      purge: { count: this.#purgeCount, maxMs: this.#purgeMaxMs, compactedCount: this.#compactedCount },
    }
  }

  /** Writer `w` owns the regions `w + 1`, `w + 1 + writerCount`, and so on. */
  async #runWriter(writer: number): Promise<void> {
    const { regionCount, writerCount, batchRegionCount, sync, writeRate } = this.#options
    const nextPayloads = createPayloadGenerator(this.#random, this.#options)
    const ownedRegionCount = Math.floor((regionCount - writer - 1) / writerCount) + 1
    const throttle = this.#createThrottle(writeRate)
    while (!this.#hasEnded() && this.#startedBatchCount < this.#options.maxBatchCount) {
      this.#startedBatchCount++
      const first = randomBelow(this.#random, ownedRegionCount)
      const changes: RaftLogChange[] = []
      for (let step = 0; step < batchRegionCount; step++) {
        changes.push(
          ...this.#buildChanges(1 + writer + ((first + step) % ownedRegionCount) * writerCount, nextPayloads()),
        )
      }
      const startedAt = this.#clock.now()
      // Do not use `+=` with `await`: other writers change the sum meanwhile.
      const writtenBytes = await this.#engine.write(changes, { sync })
      this.#writtenBytes += writtenBytes
      this.#writeLatencies.add((this.#clock.now() - startedAt) * 1000)
      this.#opsPerWriter[writer]!++
      this.#completedBatchCount++
      this.#reportProgress()
      await throttle()
    }
  }

  #buildChanges(regionId: RegionId, entries: readonly Uint8Array[]): RaftLogChange[] {
    const { compactCount } = this.#options
    const last = this.#engine.lastIndex(regionId)
    const firstIndex = last === undefined ? 1 : last + 1
    for (const entry of entries) this.#payloadBytes += entry.length
    const append: RaftLogChange = { type: 'append', regionId, firstIndex, entries }
    const compactIndex = firstIndex + entries.length - (compactCount ?? Number.POSITIVE_INFINITY)
    const first = this.#engine.firstIndex(regionId) ?? firstIndex
    return compactIndex > first ? [append, { type: 'compact', regionId, index: compactIndex }] : [append]
  }

  async #runReader(reader: number): Promise<void> {
    const throttle = this.#createThrottle(this.#options.readRate)
    while (!this.#hasEnded()) {
      const regionId = 1 + randomBelow(this.#random, this.#options.regionCount)
      const index = this.#engine.lastIndex(regionId)
      if (index !== undefined) {
        const startedAt = this.#clock.now()
        await this.#engine.entry(regionId, index)
        this.#readLatencies.add((this.#clock.now() - startedAt) * 1000)
        this.#opsPerReader[reader]!++
      }
      // A cached entry is returned synchronously, so sleep or throttle here to keep this loop from starving the
      // writers.
      await (index === undefined ? sleep(this.#clock, 1) : throttle())
    }
  }

  async #runPurger(): Promise<void> {
    const { purgeIntervalMs, timeMs, compactFactor } = this.#options
    if (purgeIntervalMs === 0) return
    let nextMs = purgeIntervalMs
    while (!this.#hasEnded()) {
      // Sleep in short steps, so that the purge loop exits soon after the writers finish.
      if (this.#elapsedMs() < nextMs) {
        await sleep(this.#clock, Math.min(progressIntervalMs, nextMs - this.#elapsedMs(), timeMs))
        continue
      }
      nextMs += purgeIntervalMs
      const startedAt = this.#clock.now()
      const regionsToCompact = await this.#engine.purge()
      this.#purgeCount++
      this.#purgeMaxMs = Math.max(this.#purgeMaxMs, this.#clock.now() - startedAt)
      const changes = regionsToCompact.flatMap((regionId): RaftLogChange[] => {
        const [first, last] = [this.#engine.firstIndex(regionId), this.#engine.lastIndex(regionId)]
        if (first === undefined || last === undefined) return []
        return [{ type: 'compact', regionId, index: first + Math.floor((last - first) * compactFactor) }]
      })
      this.#compactedCount += changes.length
      if (changes.length > 0) await this.#engine.write(changes, { sync: false })
    }
  }

  #hasEnded(): boolean {
    if (this.#elapsedMs() >= this.#options.timeMs || this.#options.signal?.aborted === true) this.#isStopped = true
    return this.#isStopped
  }

  #elapsedMs(): number {
    return this.#clock.now() - this.#startedAt
  }

  /**
   * Returns a function that waits until the next operation is due. If `perSecond` is 0, the function only yields to the
   * event loop periodically.
   */
  #createThrottle(perSecond: number): () => Promise<void> {
    let due = this.#elapsedMs()
    let yieldedAt = due
    return async () => {
      const now = this.#elapsedMs()
      if (perSecond > 0) {
        due = Math.max(due + 1000 / perSecond, now - 1000)
        if (due > now) await sleep(this.#clock, Math.min(due - now, Math.max(this.#options.timeMs - now, 1)))
      } else if (now - yieldedAt >= maxBusyMs) {
        await sleep(this.#clock, 0)
        yieldedAt = this.#elapsedMs()
      }
    }
  }

  #reportProgress(): void {
    const elapsedMs = this.#elapsedMs()
    if (elapsedMs - this.#reportedAt < progressIntervalMs) return
    this.#reportedAt = elapsedMs
    this.#options.onProgress?.({ elapsedMs, batchCount: this.#completedBatchCount })
  }
}

function assertOptions(options: ResolvedOptions): void {
  const integerMinimums = {
    regionCount: 1,
    writerCount: 1,
    readerCount: 0,
    entryBytes: 0,
    entryCount: 1,
    batchRegionCount: 1,
    compactCount: 1,
  } as const
  for (const [name, min] of Object.entries(integerMinimums) as [keyof typeof integerMinimums, number][]) {
    const value = options[name]
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= min)) {
      throw new StressOptionsError(name, `${value} is not an integer of at least ${min}`)
    }
  }
  for (const name of ['timeMs', 'writeRate', 'readRate', 'purgeIntervalMs', 'maxBatchCount'] as const) {
    if (!(options[name] >= 0)) throw new StressOptionsError(name, `${options[name]} is less than 0`)
  }
  const { regionCount, writerCount, readerCount, batchRegionCount, compactFactor } = options
  if (!(compactFactor > 0 && compactFactor < 1)) {
    throw new StressOptionsError('compactFactor', `${compactFactor} is not between 0 and 1`)
  }
  if (writerCount > regionCount || readerCount > regionCount) {
    throw new StressOptionsError('regionCount', `there are more writers or readers than regions (${regionCount})`)
  }
  const minRegionsPerWriter = Math.floor(regionCount / writerCount)
  if (batchRegionCount > minRegionsPerWriter) {
    throw new StressOptionsError(
      'batchRegionCount',
      `${batchRegionCount} regions in a batch, but some writers own only ${minRegionsPerWriter} (regions divided by writers)`,
    )
  }
}
