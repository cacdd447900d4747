import { setTimeout as sleep } from 'node:timers/promises'
import { quantile } from '../changes/trials.ts'

/** Times are in seconds since the load has started. */
interface RecordedWrite {
  readonly index: number
  readonly dueAt: number
  readonly endedAt: number
  readonly isAcknowledged: boolean
}

export interface LoadShape {
  /** The most writes in flight. */
  readonly callerCount: number
  /** Default: each caller writes without a pause. */
  readonly writesPerSecond?: number
}

/** Writes until it is stopped, and records each write. At a fixed rate, latency counts from a write's scheduled start. */
export class RecordedLoad {
  readonly writes: RecordedWrite[] = []
  readonly #startedAtMs = performance.now()
  readonly #callers: Promise<void>[]
  #nextIndex = 0
  #isStopped = false

  constructor({ callerCount, writesPerSecond }: LoadShape, write: (index: number) => Promise<unknown>) {
    this.#callers = Array.from({ length: callerCount }, async () => {
      while (!this.#isStopped) {
        const index = this.#nextIndex++
        const dueAt = writesPerSecond === undefined ? this.now : index / writesPerSecond
        await this.until(dueAt)
        const isAcknowledged = await write(index).then(
          () => true,
          () => false,
        )
        this.writes.push({ index, dueAt, endedAt: this.now, isAcknowledged })
      }
    })
  }

  get now(): number {
    return (performance.now() - this.#startedAtMs) / 1000
  }

  get acknowledged(): RecordedWrite[] {
    return this.writes.filter(({ isAcknowledged }) => isAcknowledged)
  }

  get failedCount(): number {
    return this.writes.length - this.acknowledged.length
  }

  async until(second: number): Promise<void> {
    if (second > this.now) await sleep(1000 * (second - this.now))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#callers)
  }

  /** Of the writes that were due in `[from, to)`, including those that failed; 0 if there are none. */
  p99Ms(from: number, to: number): number {
    const due = this.writes.filter(({ dueAt }) => dueAt >= from && dueAt < to)
    return due.length === 0
      ? 0
      : 1000 *
          quantile(
            due.map(({ dueAt, endedAt }) => endedAt - dueAt),
            0.99,
          )
  }

  writesPerSecond(from: number, to: number): number {
    return this.acknowledged.filter(({ endedAt }) => endedAt >= from && endedAt < to).length / (to - from)
  }

  /** The longest time in `[from, to)` without an acknowledgment. */
  longestGap(from: number, to: number): number {
    const times = [from, ...this.acknowledged.map(({ endedAt }) => endedAt).filter((at) => at > from && at < to), to]
    return times.reduce((longest, at, index) => Math.max(longest, at - (times[index - 1] ?? at)), 0)
  }
}
