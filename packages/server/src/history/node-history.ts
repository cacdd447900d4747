import type { Clock, DiskSpace, Timer } from '@stratakv/core'
import type { LoopDelay } from '../loop-delay.ts'
import type { PrometheusTelemetry } from '../prometheus-telemetry.ts'
import { type CommandCounts, commandFigures } from './command-figures.ts'
import { type FigureHistory, shortIntervalMs } from './figure-history.ts'
import type { Figures } from './figure-ring.ts'

/** A point-in-time sample of a store. */
export interface StoreMoment {
  readonly regionCount: number
  readonly leaderCount: number
  /** All sizes are 0 when the disk space is not known. */
  readonly diskSpace: DiskSpace
  /** True while flow control throttles writes. */
  readonly isThrottled: boolean
}

/** Resource usage of the node's process. */
export interface ProcessUse {
  /** Cumulative since process start. */
  readonly cpuSeconds: number
  readonly memoryBytes: number
}

export interface NodeHistoryDeps {
  readonly clock: Clock
  readonly telemetry: Pick<PrometheusTelemetry, 'distributions' | 'numbers'>
  /** Closed with the history. */
  readonly loopDelay: LoopDelay
  readonly processUse: () => ProcessUse
  readonly store: () => StoreMoment
  /** Receives the samples. */
  readonly figures: FigureHistory
}

/** Samples a node's key metrics into a history every 10 seconds. */
export class NodeHistory {
  readonly #deps: NodeHistoryDeps
  #before: Reading
  #timer: Timer | undefined

  constructor(deps: NodeHistoryDeps) {
    this.#deps = deps
    this.#before = this.#read()
    this.#arm()
  }

  /** Returns the metrics between two Unix millisecond times. */
  read(from: number, to: number): ReturnType<FigureHistory['read']> {
    return this.#deps.figures.read(from, to, this.#deps.clock.unixMs())
  }

  close(): void {
    this.#timer?.cancel()
    this.#deps.loopDelay.close()
  }

  /** Schedules a sample for the end of the current interval. */
  #arm(): void {
    const unixMs = this.#deps.clock.unixMs()
    const end = (Math.floor(unixMs / shortIntervalMs) + 1) * shortIntervalMs
    this.#timer = this.#deps.clock.after(end - unixMs, () => {
      const after = this.#read()
      // A timer can fire slightly early in wall-clock time, so the interval is identified by its midpoint.
      this.#deps.figures.add(end - shortIntervalMs / 2, this.#figuresSince(this.#before, after))
      this.#before = after
      this.#arm()
    })
  }

  #read(): Reading {
    const { clock, telemetry, processUse } = this.#deps
    return {
      at: clock.now(),
      commands: {
        durations: telemetry.distributions('tikv_grpc_msg_duration_seconds'),
        failures: telemetry.numbers('tikv_grpc_msg_fail_total'),
      },
      process: processUse(),
    }
  }

  #figuresSince(before: Reading, after: Reading): Figures {
    const { store, loopDelay } = this.#deps
    const { regionCount, leaderCount, diskSpace, isThrottled } = store()
    // Two readings can coincide only if the machine was suspended.
    const seconds = Math.max(0.001, (after.at - before.at) / 1000)
    const delay = loopDelay.take()
    return new Map([
      ...commandFigures(before.commands, after.commands, seconds),
      ['cpu_cores', (after.process.cpuSeconds - before.process.cpuSeconds) / seconds],
      ['memory_bytes', after.process.memoryBytes],
      ...(delay === undefined ? [] : ([['loop_delay_p99_ms', delay.p99Ms]] as const)),
      ['disk_capacity_bytes', diskSpace.capacityBytes],
      ['disk_available_bytes', diskSpace.availableBytes],
      ['regions', regionCount],
      ['leaders', leaderCount],
      ['throttled', isThrottled ? 1 : 0],
    ])
  }
}

interface Reading {
  readonly at: number
  readonly commands: CommandCounts
  readonly process: ProcessUse
}
