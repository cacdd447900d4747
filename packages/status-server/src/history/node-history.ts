import type { Clock, DiskSpace, LoopDelayMonitor, PrometheusTelemetry, Timer } from '@stratakv/core'
import { type CommandCounts, commandMetrics } from './command-metrics.ts'
import { type MetricHistory, shortIntervalMs } from './metric-history.ts'
import type { MetricValues } from './metric-ring.ts'

/** A point-in-time sample of a store. */
export interface StoreSample {
  readonly regionCount: number
  readonly leaderCount: number
  /** All sizes are 0 when the disk space is not known. */
  readonly diskSpace: DiskSpace
}

/** Resource usage of the node's process. */
export interface ProcessUsage {
  /** Cumulative since process start. */
  readonly cpuSeconds: number
  readonly memoryBytes: number
}

export interface NodeHistoryDeps {
  readonly clock: Clock
  readonly telemetry: Pick<PrometheusTelemetry, 'distributions' | 'scalarValues'>
  /** Closed with the history. */
  readonly loopDelay: LoopDelayMonitor
  readonly processUsage: () => ProcessUsage
  readonly store: () => StoreSample
  /** Receives the samples. */
  readonly metrics: MetricHistory
  /** Called at each sample, with a Unix millisecond time within the interval that has ended. */
  readonly onSample?: (unixMs: number) => void
}

/** Samples a node's main metrics into a history every 10 seconds. */
export class NodeHistory {
  readonly #deps: NodeHistoryDeps
  #previousSample: CounterSample
  #timer: Timer | undefined

  constructor(deps: NodeHistoryDeps) {
    this.#deps = deps
    this.#previousSample = this.#sampleCounters()
    this.#schedule()
  }

  /** Returns the metrics between two Unix millisecond times. */
  read(from: number, to: number): ReturnType<MetricHistory['read']> {
    return this.#deps.metrics.read(from, to, this.#deps.clock.unixMs())
  }

  close(): void {
    this.#timer?.cancel()
    this.#deps.loopDelay.close()
  }

  /** Schedules a sample for the end of the current interval. */
  #schedule(): void {
    const unixMs = this.#deps.clock.unixMs()
    const end = (Math.floor(unixMs / shortIntervalMs) + 1) * shortIntervalMs
    this.#timer = this.#deps.clock.after(end - unixMs, () => {
      const after = this.#sampleCounters()
      // A timer can fire slightly early in wall-clock time, so the interval is identified by its midpoint.
      this.#deps.metrics.add(end - shortIntervalMs / 2, this.#metricsSince(this.#previousSample, after))
      this.#deps.onSample?.(end - shortIntervalMs / 2)
      this.#previousSample = after
      this.#schedule()
    })
  }

  #sampleCounters(): CounterSample {
    const { clock, telemetry, processUsage } = this.#deps
    return {
      at: clock.now(),
      commands: {
        durations: telemetry.distributions('tikv_grpc_msg_duration_seconds'),
        failures: telemetry.scalarValues('tikv_grpc_msg_fail_total'),
      },
      process: processUsage(),
    }
  }

  #metricsSince(before: CounterSample, after: CounterSample): MetricValues {
    const { store, loopDelay } = this.#deps
    const { regionCount, leaderCount, diskSpace } = store()
    // Avoid dividing by zero. Two samples can have the same monotonic time only if the machine was suspended.
    const seconds = Math.max(0.001, (after.at - before.at) / 1000)
    const delay = loopDelay.take()
    return new Map([
      ...commandMetrics(before.commands, after.commands, seconds),
      ['cpu_cores', (after.process.cpuSeconds - before.process.cpuSeconds) / seconds],
      ['memory_bytes', after.process.memoryBytes],
      ...(delay === undefined ? [] : ([['loop_delay_p99_ms', delay.p99Ms]] as const)),
      ['disk_capacity_bytes', diskSpace.capacityBytes],
      ['disk_available_bytes', diskSpace.availableBytes],
      ['regions', regionCount],
      ['leaders', leaderCount],
    ])
  }
}

interface CounterSample {
  readonly at: number
  readonly commands: CommandCounts
  readonly process: ProcessUsage
}
