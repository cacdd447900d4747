import type { Clock, ClusterRecords, Logger, Timer } from '@stratakv/core'
import type { StartCount } from '../data-directory/start-count.ts'

/** The directory of a store or PD member that has replicas elsewhere. */
export interface CountedDirectory {
  readonly count: StartCount
  readonly records: ClusterRecords
  /** The tick interval of its Raft groups. */
  readonly tickMs: number
  hasFailed(): boolean
  /** True once it has heard from its leaders, which would have noticed an old copy. */
  hasJoined(): boolean
}

/** The rest of the cluster may be shutting down too. */
const shutdownTimeoutMs = 1000

/**
 * The states follow each other in this order, and `closed` can follow any of them.
 *
 * - `idle`: it has not started, or has no directories. Closing increments nothing.
 * - `joining`: it polls until every directory has heard from its leaders.
 * - `accepted`: Raft has accepted the directories, so only a failure can outdate them. A failed increment is retried.
 * - `closed`: it no longer polls.
 */
type RunState = 'idle' | 'joining' | 'accepted' | 'closed'

/**
 * Increments the start counts of a node when Raft has accepted all of its directories, and again at a clean shutdown, which
 * outdates the copies from this run. An old copy that Raft rejects must not increment one, or it would lock out the right
 * directory.
 */
export class RunCounter {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #directories: readonly CountedDirectory[]
  #timer: Timer | undefined
  /** The latest increment. Each waits for the previous one, and none rejects. */
  #incrementing: Promise<unknown> = Promise.resolve()
  #state: RunState = 'idle'

  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    directories: readonly (CountedDirectory | undefined)[],
  ) {
    this.#clock = clock
    this.#logger = logger
    this.#directories = directories.filter((directory) => directory !== undefined)
  }

  /** Call it when the leaders can reach the node. */
  start(): void {
    if (this.#state !== 'idle' || this.#directories.length === 0) return
    this.#state = 'joining'
    void this.#poll(false)
  }

  async close(): Promise<void> {
    const isRunning = this.#state === 'joining' || this.#state === 'accepted'
    const shouldIncrement = isRunning && this.#isUpToDate()
    this.#state = 'closed'
    this.#timer?.cancel()
    if (!shouldIncrement) return

    await new Promise<unknown>((resolve) => {
      this.#timer = this.#clock.after(shutdownTimeoutMs, () => resolve(undefined))
      void this.#increment().then(resolve)
    })
    this.#timer?.cancel()
  }

  /** Waits for two polls in a row, because a leader's first message need not be the heartbeat that reveals a gap. */
  async #poll(wasUpToDate: boolean): Promise<void> {
    const isUpToDate = this.#isUpToDate()
    if (wasUpToDate && isUpToDate) {
      this.#state = 'accepted'
      if (await this.#increment()) return
    }
    if (this.#state === 'closed') return

    const intervalMs = Math.max(...this.#directories.map(({ tickMs }) => tickMs))
    this.#timer = this.#clock.after(intervalMs, () => void this.#poll(isUpToDate))
  }

  #isUpToDate(): boolean {
    return this.#directories.every((each) => !each.hasFailed() && (this.#state === 'accepted' || each.hasJoined()))
  }

  /** Resolves to false if it has failed, which only leaves old copies to Raft's own check. */
  #increment(): Promise<boolean> {
    const incrementing = this.#incrementing.then(async () => {
      try {
        for (const { count, records } of this.#directories) await count.increment(records)
        return true
      } catch (error) {
        this.#logger.debug('failed to record the start count in PD', { error: String(error) })
        return false
      }
    })
    this.#incrementing = incrementing
    return incrementing
  }
}
