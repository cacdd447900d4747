import type { Clock, Instant, LoopDelayMonitor, StoreStats, Timer } from '@stratakv/core'

/** How a store's disk has performed since the previous sample. */
export interface DiskSample {
  /** The latency of the writes to the Raft log; `undefined` if none has finished. */
  readonly logLatencyMs: number | undefined
  /** The latency so far of the oldest write to the Raft log that is in flight; 0 if there is none. */
  readonly logDelayMs: number
  /** The age of the write to the engine that is in flight; 0 if there is none. */
  readonly engineLatencyMs: number
  /** How long the oldest entry has been waiting to be applied, here or, because of flow control, at its leader. */
  readonly applyDelayMs: number
  /** True if the engine has memtables to flush or files to compact. */
  readonly isCompacting: boolean
}

/** The methods of a store that the health check calls. */
export interface InspectedStore {
  takeDiskSample(): DiskSample
  probeLog(): void
  hasCaughtUp(): boolean
  takeCommitLatencyMs(): number | undefined
}

export interface StoreHealthDeps {
  readonly clock: Clock
  readonly store: InspectedStore
  /** Closed together with the StoreHealth. If `undefined`, event loop delay is not measured. */
  readonly loopDelay: LoopDelayMonitor | undefined
  /** Called when the disk's stats differ so much from the last ones taken that PD should get them now. */
  readonly onChanged: () => void
}

export interface StoreHealthOptions {
  /**
   * A store that has stalled for this long is reported as busy, because by then the followers of the regions it leads
   * start elections.
   */
  readonly electionTimeoutMs: number
}

type DiskStats = Required<
  Pick<StoreStats, 'logLatencyMs' | 'engineLatencyMs' | 'applyDelayMs' | 'compactionMs' | 'loopWaitMs'>
>
type HealthStats = DiskStats & Pick<StoreStats, 'isBusy' | 'slowScore' | 'commitLatencyMs' | 'loopDelayMs'>

const sampleIntervalMs = 250
const samplesPerSecond = 1000 / sampleIntervalMs
/** A delay counts only if it has occurred in every second of this many samples. A shorter pause is not reported. */
const sampleCount = 4 * samplesPerSecond
/** See `StoreStats.compactionMs`. */
const compactionSampleCount = 20 * samplesPerSecond
/** Changes below these values are not urgent. PD acts only well above them. */
const negligible: DiskStats = {
  logLatencyMs: 5,
  engineLatencyMs: 25,
  applyDelayMs: 50,
  compactionMs: 1000,
  loopWaitMs: 20,
}
/** A write waits for up to two rounds of a busy event loop, and a timer for half a round on average. */
export const writeWaitPerTimerWait = 4
/** For this long after a restart, a backlog is what the store has missed, and says nothing about its disk. */
const maxCatchUpMs = 60_000
/** An idle store keeps measuring its log while it is this slow. Otherwise one slow write would count for ever. */
const minProbedLatencyMs = 10
/** The log latencies at which the slow score leaves 1, and reaches 100. The latter is TiKV's `inspect-interval`. */
const slowScoreRangeMs = [100, 500] as const

/**
 * Measures a store's health for its heartbeats. Whether its disk is slow is for PD to decide, which can compare it with
 * the others.
 */
export class StoreHealth {
  readonly #deps: StoreHealthDeps
  readonly #options: StoreHealthOptions
  readonly #startedAt: Instant
  /** Oldest first. */
  readonly #samples = Array.from({ length: sampleCount }, () => ({
    logLatencyMs: 0,
    engineLatencyMs: 0,
    applyDelayMs: 0,
    timerWaitMs: 0,
  }))
  readonly #compactionSamples = new Array<boolean>(compactionSampleCount).fill(false)
  #lastLatencyMs = 0
  #idleSamples = 0
  #reported = negligible
  /** Longest write to the log since the last heartbeat. */
  #longestMs = 0
  #timer: Timer | undefined

  constructor(deps: StoreHealthDeps, options: StoreHealthOptions) {
    this.#deps = deps
    this.#options = options
    this.#startedAt = deps.clock.now()
    this.#schedule()
  }

  /** Returns the stats since the last call. */
  takeStats(): HealthStats {
    const { store, loopDelay } = this.#deps
    const delays = loopDelay?.take()
    const commitLatencyMs = store.takeCommitLatencyMs()
    const stalledMs = Math.max(this.#longestMs, this.#samples.at(-1)!.logLatencyMs, delays?.maxMs ?? 0)
    this.#longestMs = 0
    this.#reported = this.#diskStats()
    return {
      ...this.#reported,
      isBusy: stalledMs >= this.#options.electionTimeoutMs,
      slowScore: slowScoreOf(this.#reported),
      ...(commitLatencyMs === undefined ? {} : { commitLatencyMs }),
      ...(delays === undefined ? {} : { loopDelayMs: delays.p99Ms }),
    }
  }

  close(): void {
    this.#timer?.cancel()
    this.#deps.loopDelay?.close()
  }

  #schedule(): void {
    const { clock } = this.#deps
    const dueAt = clock.now() + sampleIntervalMs
    this.#timer = clock.after(sampleIntervalMs, () => {
      this.#schedule()
      this.#sample(Math.max(0, clock.now() - dueAt))
    })
  }

  #sample(timerWaitMs: number): void {
    const { clock, store, onChanged } = this.#deps
    const sample = store.takeDiskSample()
    this.#lastLatencyMs = sample.logLatencyMs ?? this.#lastLatencyMs
    const logLatencyMs = Math.max(this.#lastLatencyMs, sample.logDelayMs)
    const isCatchingUp = sample.applyDelayMs > 0 && clock.now() - this.#startedAt < maxCatchUpMs && !store.hasCaughtUp()
    this.#samples.shift()
    this.#samples.push({
      logLatencyMs,
      engineLatencyMs: sample.engineLatencyMs,
      applyDelayMs: isCatchingUp ? 0 : sample.applyDelayMs,
      timerWaitMs,
    })
    this.#compactionSamples.shift()
    this.#compactionSamples.push(sample.isCompacting)
    this.#longestMs = Math.max(this.#longestMs, logLatencyMs)

    this.#idleSamples = sample.logLatencyMs === undefined && sample.logDelayMs === 0 ? this.#idleSamples + 1 : 0
    if (this.#idleSamples >= samplesPerSecond && logLatencyMs >= minProbedLatencyMs) store.probeLog()

    const stats = this.#diskStats()
    const hasChanged = (name: keyof DiskStats) => {
      const ratio = Math.max(stats[name], negligible[name]) / Math.max(this.#reported[name], negligible[name])
      return ratio >= 2 || ratio <= 1 / 2
    }
    if ((Object.keys(stats) as (keyof DiskStats)[]).some(hasChanged)) onChanged()
  }

  /** The store with the most leaders has the busiest event loop, which must not be blamed on its disk. */
  #diskStats(): DiskStats {
    const loopWaitMs =
      (writeWaitPerTimerWait * this.#samples.reduce((sum, { timerWaitMs }) => sum + timerWaitMs, 0)) / sampleCount
    const measure = (name: 'logLatencyMs' | 'engineLatencyMs' | 'applyDelayMs') =>
      Math.max(0, sustained(this.#samples.map((sample) => sample[name])) - loopWaitMs)
    return {
      logLatencyMs: measure('logLatencyMs'),
      engineLatencyMs: measure('engineLatencyMs'),
      applyDelayMs: measure('applyDelayMs'),
      loopWaitMs,
      compactionMs: sampleIntervalMs * this.#compactionSamples.filter(Boolean).length,
    }
  }
}

/** The highest value that the samples reach within every second. */
function sustained(values: readonly number[]): number {
  let lowest = Number.POSITIVE_INFINITY
  for (let end = samplesPerSecond; end <= values.length; end++)
    lowest = Math.min(lowest, Math.max(...values.slice(end - samplesPerSecond, end)))
  return lowest
}

/** For upstream PD, which does not compare latencies, and evicts the leaders of a store with a score of 100. */
function slowScoreOf({ logLatencyMs }: DiskStats): number {
  const [healthyMs, slowMs] = slowScoreRangeMs
  return 1 + 99 * Math.min(1, Math.max(0, (logLatencyMs - healthyMs) / (slowMs - healthyMs)))
}
