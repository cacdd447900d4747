import { type Clock, NoSpaceError, type RaftLogEngine, type RegionId, type Timer } from '@stratakv/core'

export interface LogPurgerDeps {
  readonly logEngine: RaftLogEngine
  readonly clock: Clock
  /** Called with the regions that keep old log files from being purged. Their logs should be compacted. */
  readonly onCompactionNeeded: (regions: readonly RegionId[]) => void
  readonly onFailed: (error: Error) => void
}

/** Periodically purges the log engine to free disk space. */
export class LogPurger {
  readonly #deps: LogPurgerDeps
  readonly #intervalMs: number
  #timer: Timer | undefined
  #purging: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(deps: LogPurgerDeps, { intervalMs }: { readonly intervalMs: number }) {
    this.#deps = deps
    this.#intervalMs = intervalMs
  }

  start(): void {
    if (this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#intervalMs, () => {
      this.#purging = this.purge().then(() => this.start())
    })
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async drained(): Promise<void> {
    await this.#purging
  }

  async purge(isSpaceShort = false): Promise<void> {
    try {
      const blockingRegions = await this.#deps.logEngine.purge({ isSpaceShort })
      if (!this.#isClosed && blockingRegions.length > 0) this.#deps.onCompactionNeeded(blockingRegions)
    } catch (error) {
      // A purge needs some space itself. On a full disk it fails, and is retried later.
      if (!this.#isClosed && !(error instanceof NoSpaceError)) this.#deps.onFailed(error as Error)
    }
  }
}
