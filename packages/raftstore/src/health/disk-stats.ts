import type { StoreStats } from '@stratakv/core'
import { type DiskSample, sampleIntervalMs } from './disk-sample.ts'

type Delays = Pick<Required<StoreStats>, 'logLatencyMs' | 'engineLatencyMs' | 'applyDelayMs' | 'loopWaitMs'>
type Measures = Delays & { readonly compactionMs: number }

const samplesPerSecond = 1000 / sampleIntervalMs
/** A delay counts only if it has occurred in every second of this many samples. A shorter pause is not reported. */
const sampleCount = 4 * samplesPerSecond
/** See `StoreStats.compactionMs`. */
const compactionSampleCount = 20 * samplesPerSecond
/** Changes below these values are not urgent. PD acts only well above them. */
const negligible: Measures = {
  logLatencyMs: 5,
  engineLatencyMs: 25,
  applyDelayMs: 50,
  compactionMs: 1000,
  loopWaitMs: 20,
}
const minProbedLatencyMs = 10
/** The log latencies at which the slow score leaves 1, and reaches 100. The latter is TiKV's `inspect-interval`. */
const slowScoreRangeMs = [100, 500] as const

/** Summarizes the samples of a disk for PD, which compares it with the other disks. It has no clock and does no I/O. */
export class DiskStats {
  /** Oldest first. */
  readonly #samples = new Array<Delays>(sampleCount).fill({
    logLatencyMs: 0,
    engineLatencyMs: 0,
    applyDelayMs: 0,
    loopWaitMs: 0,
  })
  readonly #compactionSamples = new Array<boolean>(compactionSampleCount).fill(false)
  #lastLatencyMs = 0
  #idleSamples = 0
  #reported = negligible
  #longestWriteMs = 0

  add(sample: DiskSample, isCompacting: boolean): void {
    this.#lastLatencyMs = sample.logLatencyMs ?? this.#lastLatencyMs
    const logLatencyMs = Math.max(this.#lastLatencyMs, sample.pendingLogLatencyMs)
    this.#samples.shift()
    this.#samples.push({ ...sample, logLatencyMs })
    this.#compactionSamples.shift()
    this.#compactionSamples.push(isCompacting)
    this.#longestWriteMs = Math.max(this.#longestWriteMs, logLatencyMs)
    const isIdle = sample.logLatencyMs === undefined && sample.pendingLogLatencyMs === 0
    this.#idleSamples = isIdle ? this.#idleSamples + 1 : 0
  }

  /** True if the log has been idle for a second after a slow write. Without a probe, that write would count for ever. */
  get needsProbe(): boolean {
    return this.#idleSamples >= samplesPerSecond && this.#lastLatencyMs >= minProbedLatencyMs
  }

  /** True if a measure has doubled or halved since the last `take`. PD should then get it at once. */
  get hasChanged(): boolean {
    const measures = this.#measure()
    return (Object.keys(measures) as (keyof Measures)[]).some((name) => {
      const ratio = Math.max(measures[name], negligible[name]) / Math.max(this.#reported[name], negligible[name])
      return ratio >= 2 || ratio <= 1 / 2
    })
  }

  /** Returns the fields for a store heartbeat, and the latency of the slowest write to the log since the last call. */
  take(): Measures & { readonly slowScore: number; readonly longestWriteMs: number } {
    const longestWriteMs = Math.max(this.#longestWriteMs, this.#samples.at(-1)!.logLatencyMs)
    this.#longestWriteMs = 0
    this.#reported = this.#measure()
    return { ...this.#reported, slowScore: slowScoreOf(this.#reported), longestWriteMs }
  }

  /** The mean wait for the event loop is subtracted. Otherwise the store with the most leaders would look slow. */
  #measure(): Measures {
    const loopWaitMs = this.#samples.reduce((sum, sample) => sum + sample.loopWaitMs, 0) / sampleCount
    const measure = (name: keyof Delays) =>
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
function slowScoreOf({ logLatencyMs }: Measures): number {
  const [healthyMs, slowMs] = slowScoreRangeMs
  return 1 + 99 * Math.min(1, Math.max(0, (logLatencyMs - healthyMs) / (slowMs - healthyMs)))
}
