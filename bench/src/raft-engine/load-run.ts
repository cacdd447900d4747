import { monitorEventLoopDelay } from 'node:perf_hooks'
import { dataBytes, maxEntryHeaderBytes, splitmix32, writeEntry } from '@stratakv/conformance'
import { type Clock, type RaftLogChange, type RaftLogEngine, sleep } from '@stratakv/core'
import type { Load, LoadResult } from './load.ts'
import { type ProcessUsage, processUsage } from './process-usage.ts'

/** Key of the per-region Raft state. As in a real node, it has a value of `stateBytes` bytes. */
const stateKey = Uint8Array.of(0x52)
const stateBytes = 20
/**
 * Number of distinct payloads. It is more than fit in one batch or block of any compared engine, so that compression
 * cannot benefit from repeated payloads.
 */
const payloadPoolSize = 4096

/** Runs the load on a fresh engine, then closes it. */
export async function runLoad(engine: RaftLogEngine, load: Load, clock: Clock): Promise<LoadResult> {
  return new LoadRun(engine, load, clock).run()
}

class LoadRun {
  private readonly engine: RaftLogEngine
  private readonly load: Load
  private readonly clock: Clock
  private readonly payloadPool: readonly Uint8Array[]
  /** Last index of each region. */
  private readonly lastIndexes: Float64Array
  private readonly samples: { readonly scheduledStart: number; readonly elapsed: number }[] = []
  private readonly purges: { readonly startedAt: number; readonly finishedAt: number; readonly loopDelayMs: number }[] =
    []
  private readonly startsAt: number
  private readonly warmupEndsAt: number
  private readonly endsAt: number
  private userBytes = 0

  constructor(engine: RaftLogEngine, load: Load, clock: Clock) {
    this.engine = engine
    this.load = load
    this.clock = clock
    this.payloadPool = Array.from({ length: payloadPoolSize }, (_, index) => {
      return dataBytes({ kind: load.kind, seed: (load.seed + index) >>> 0, length: load.entryBytes })
    })
    this.lastIndexes = new Float64Array(load.regions)
    this.startsAt = clock.now()
    this.warmupEndsAt = this.startsAt + load.warmupMs
    this.endsAt = this.warmupEndsAt + load.durationMs
  }

  async run(): Promise<LoadResult> {
    const { load } = this
    const allRegions = Array.from({ length: load.regions }, (_, region) => region)
    let before: ProcessUsage | undefined
    this.clock.after(load.warmupMs, () => {
      before = processUsage()
    })
    const background = [
      this.runPeriodically(load.compactMs, () => this.compact(allRegions)),
      this.runPeriodically(load.purgeMs, () => this.purge()),
    ]
    await Promise.all(Array.from({ length: load.writers }, (_, writer) => this.write(writer)))
    const afterLoad = processUsage()
    await Promise.all(background)
    await this.engine.close()
    const afterClose = processUsage()
    if (before === undefined) throw new Error('the load ended within its warm-up')

    const latencies = this.samples.map((sample) => sample.elapsed).sort((left, right) => left - right)
    const quantile = (fraction: number): number =>
      latencies[Math.max(0, Math.ceil(latencies.length * fraction) - 1)] ?? 0
    const purges = this.purges.filter(({ finishedAt }) => finishedAt > this.warmupEndsAt)
    const overlapping = this.samples.filter((sample) => {
      return purges.some(
        ({ startedAt, finishedAt }) =>
          sample.scheduledStart < finishedAt && sample.scheduledStart + sample.elapsed > startedAt,
      )
    })
    return {
      operations: latencies.length,
      seconds: load.durationMs / 1000,
      userBytes: this.userBytes,
      writtenBytes: afterClose.writtenBytes - before.writtenBytes,
      cpuSeconds: afterLoad.cpuSeconds - before.cpuSeconds,
      p50Ms: quantile(0.5),
      p99Ms: quantile(0.99),
      maxMs: quantile(1),
      purges: purges.length,
      purgePauseMs: maxOrZero(overlapping.map((sample) => sample.elapsed)),
      purgeLoopDelayMs: maxOrZero(purges.map(({ loopDelayMs }) => loopDelayMs)),
    }
  }

  private async write(writer: number): Promise<void> {
    const { load, clock, lastIndexes, payloadPool } = this
    const nextRandom = splitmix32((load.seed + writer) >>> 0)
    // Each writer has its own regions, because the writes of one region must be ordered.
    const ownedRegionCount = Math.ceil((load.regions - writer) / load.writers)
    // These buffers are reused for every write, because the engine uses them only until the write's promise settles.
    const arena = Buffer.alloc(load.maxEntries * (maxEntryHeaderBytes + load.entryBytes))
    const value = Buffer.alloc(stateBytes)
    for (let iteration = 0; ; iteration++) {
      const { rate } = load
      const scheduledAt =
        rate === undefined ? undefined : this.startsAt + ((iteration * load.writers + writer) / rate) * 1000
      // A timer may fire a millisecond late, and the delay counts as latency, equally for all engines that run in
      // Node. Busy-polling the clock would avoid the delay, but would take a core away from the writer threads.
      if (scheduledAt !== undefined && scheduledAt > clock.now()) await sleep(clock, scheduledAt - clock.now())
      const scheduledStart = scheduledAt ?? clock.now()
      if (clock.now() >= this.endsAt) return
      const region = writer + load.writers * (nextRandom() % ownedRegionCount)
      const count = 1 + (nextRandom() % load.maxEntries)
      const firstIndex = lastIndexes[region]! + 1
      const entries: Uint8Array[] = []
      let end = 0
      for (let index = firstIndex; index < firstIndex + count; index++) {
        const start = end
        end = writeEntry(arena, start, 6, index, payloadPool[nextRandom() % payloadPoolSize]!)
        entries.push(arena.subarray(start, end))
      }
      const userBytes = end + stateKey.length + stateBytes
      value.writeDoubleLE(firstIndex + count - 1)
      const changes: RaftLogChange[] = [
        { type: 'append', regionId: region + 1, firstIndex, entries },
        { type: 'put', regionId: region + 1, key: stateKey, value },
      ]
      await this.engine.write(changes, { sync: true })
      lastIndexes[region] = firstIndex + count - 1
      const finished = clock.now()
      if (finished < this.warmupEndsAt || finished >= this.endsAt) continue
      this.samples.push({ scheduledStart, elapsed: finished - scheduledStart })
      this.userBytes += userBytes
    }
  }

  /** Compacts the Raft logs of `regions` as a node does: in a single unsynced batch. */
  private async compact(regions: readonly number[]): Promise<void> {
    const changes = regions.flatMap((region): RaftLogChange[] => {
      const last = this.lastIndexes[region] ?? 0
      if (last <= this.load.keep) return []
      return [{ type: 'compact', regionId: region + 1, index: last - this.load.keep + 1 }]
    })
    if (changes.length > 0) await this.engine.write(changes, { sync: false })
  }

  private async purge(): Promise<void> {
    const delay = monitorEventLoopDelay({ resolution: 1 })
    delay.enable()
    const startedAt = this.clock.now()
    const regions = await this.engine.purge()
    delay.disable()
    // There are no samples if the purge finished within one event-loop iteration.
    const loopDelayMs = delay.count === 0 ? 0 : delay.max / 1e6
    this.purges.push({ startedAt, finishedAt: this.clock.now(), loopDelayMs })
    await this.compact(regions.map((region) => region - 1))
  }

  private async runPeriodically(intervalMs: number, body: () => Promise<void>): Promise<void> {
    for (;;) {
      const nextRunAt = this.clock.now() + intervalMs
      if (nextRunAt >= this.endsAt) return
      await sleep(this.clock, intervalMs)
      await body()
    }
  }
}

function maxOrZero(values: readonly number[]): number {
  return values.reduce((max, value) => Math.max(max, value), 0)
}
