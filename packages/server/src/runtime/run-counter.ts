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
 * Increments the start counts of a node when Raft has accepted all of its directories, and again at a clean shutdown, which
 * outdates the copies from this run. An old copy that Raft rejects must not increment one, or it would lock out the right
 * directory.
 */
export class RunCounter {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #directories: readonly CountedDirectory[]
  #timer: Timer | undefined
  #incrementing: Promise<unknown> = Promise.resolve()
  #isAccepted = false
  #isClosed = false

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
    if (this.#directories.length > 0) void this.#poll(false)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#timer === undefined) return
    this.#timer.cancel()
    if (!this.#isUpToDate()) return

    await new Promise<unknown>((resolve) => {
      this.#timer = this.#clock.after(shutdownTimeoutMs, () => resolve(undefined))
      void this.#increment().then(resolve)
    })
    this.#timer.cancel()
  }

  /** Waits for two polls in a row, because a leader's first message need not be the heartbeat that reveals a gap. */
  async #poll(wasUpToDate: boolean): Promise<void> {
    const isUpToDate = this.#isUpToDate()
    if (wasUpToDate && isUpToDate) {
      this.#isAccepted = true
      if (await this.#increment()) return
    }
    if (this.#isClosed) return

    const intervalMs = Math.max(...this.#directories.map(({ tickMs }) => tickMs))
    this.#timer = this.#clock.after(intervalMs, () => void this.#poll(isUpToDate))
  }

  #isUpToDate(): boolean {
    return this.#directories.every((each) => !each.hasFailed() && (this.#isAccepted || each.hasJoined()))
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
