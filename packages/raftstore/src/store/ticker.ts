import type { Clock, Instant, RegionId, Timer } from '@stratakv/core'
import type { LogGcDriver } from './log-gc-driver.ts'
import type { MergeDriver } from './merge-driver.ts'
import type { PollQueue } from './poll-queue.ts'
import type { RaftStoreOptions } from './raft-store-options.ts'
import type { ReplicaTable } from './replica-table.ts'
import { TickSlots } from './tick-slots.ts'

export interface TickerDeps {
  readonly clock: Clock
  readonly replicas: ReplicaTable
  readonly pollQueue: PollQueue
  readonly merges: MergeDriver
  readonly logGc: LogGcDriver
  readonly applyQuota: { update(): void }
  readonly isStopped: () => boolean
}

/** Drives a store's periodic work: Raft ticks, log GC and merge checks. */
export class Ticker {
  readonly #deps: TickerDeps
  readonly #options: RaftStoreOptions
  readonly #slots: TickSlots
  #logGcAt: Instant
  #quotaUpdateDue: Instant = 0
  #mergeCheckDue: Instant
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: TickerDeps, options: RaftStoreOptions) {
    this.#deps = deps
    this.#options = options
    const now = deps.clock.now()
    this.#slots = new TickSlots(options.baseTickMs, now)
    this.#logGcAt = now
    this.#mergeCheckDue = now + options.merge.checkIntervalMs
  }

  scheduleNext(): void {
    const { clock, isStopped, pollQueue } = this.#deps
    // Round up: a timer for a sub-millisecond remainder would fire again without time advancing.
    const waitMs = Math.max(0, Math.ceil(this.#slots.dueAt - clock.now()))
    this.#timer = clock.after(waitMs, () => {
      if (!isStopped()) pollQueue.tick()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  /**
   * Consumes the due ticks at the start of a poll round. If the round is late, the next interval is measured from the
   * start of the round, not from the due time.
   * @returns the result of {@link TickSlots.take}
   */
  take(): ((id: RegionId) => boolean) | undefined {
    const { clock, replicas } = this.#deps
    const now = clock.now()
    const isDue = this.#slots.take(now)
    this.#slots.growSlots(replicas.size, now)
    if (!this.#isClosed) this.scheduleNext()
    // Nothing is due if the timer fired slightly early.
    if (isDue !== undefined) this.#runPeriodicChecks(now)
    return isDue
  }

  #runPeriodicChecks(now: Instant): void {
    const { replicas, merges, logGc, applyQuota } = this.#deps
    const { merge, baseTickMs } = this.#options
    if (now >= this.#quotaUpdateDue) {
      this.#quotaUpdateDue = now + baseTickMs / 2
      applyQuota.update()
    }
    if (now >= this.#logGcAt + logGc.options.intervalMs) {
      this.#logGcAt = now
      logGc.run()
    }
    if (now >= this.#mergeCheckDue) {
      this.#mergeCheckDue = now + merge.checkIntervalMs
      for (const replica of replicas.values()) merges.check(replica)
    }
  }
}
