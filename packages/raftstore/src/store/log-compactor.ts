import type { Clock, KvEngine, LogIndex, RaftLogEngine, RegionId, Timer } from '@stratakv/core'

export interface LogCompactorDeps {
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
  readonly clock: Clock
  readonly onFailed: (error: Error) => void
}

/**
 * Removes compacted entries from the log engine, for all regions in one write. It syncs the KV engine first, because
 * after a crash, unsynced KV changes could be recovered only from the entries that are about to be removed.
 */
export class LogCompactor {
  readonly #deps: LogCompactorDeps
  readonly #intervalMs: number
  /** For each region, the first index to keep. */
  readonly #pending = new Map<RegionId, LogIndex>()
  #timer: Timer | undefined
  #isRunning = false
  #compacting: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(deps: LogCompactorDeps, { intervalMs }: { readonly intervalMs: number }) {
    this.#deps = deps
    this.#intervalMs = intervalMs
  }

  /** Schedules the removal of the region's log entries up to and including `index`. */
  add(regionId: RegionId, index: LogIndex): void {
    if (this.#isClosed) return
    this.#pending.set(regionId, Math.max(index + 1, this.#pending.get(regionId) ?? 0))
    this.#scheduleNext()
  }

  /** Removes the scheduled entries now, instead of after the interval. */
  async flush(): Promise<void> {
    while (this.#isRunning) await this.#compacting
    if (this.#isClosed || this.#pending.size === 0) return
    this.#timer?.cancel()
    this.#timer = undefined
    this.#compacting = this.#compact()
    await this.#compacting
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async drained(): Promise<void> {
    await this.#compacting
  }

  #scheduleNext(): void {
    if (this.#timer !== undefined || this.#isRunning || this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#intervalMs, () => {
      this.#timer = undefined
      this.#compacting = this.#compact()
    })
  }

  async #compact(): Promise<void> {
    const pending = [...this.#pending]
    this.#pending.clear()
    this.#isRunning = true
    try {
      await this.#deps.engine.syncWal()
      const changes = pending.map(([regionId, index]) => ({ type: 'compact', regionId, index }) as const)
      // Not synced: entries that reappear after a crash are ignored, and removed later.
      await this.#deps.logEngine.write(changes, { sync: false })
    } catch (error) {
      this.#deps.onFailed(error as Error)
    } finally {
      this.#isRunning = false
    }
    if (this.#pending.size > 0) this.#scheduleNext()
  }
}
