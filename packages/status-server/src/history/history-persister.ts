import type { Clock, FileSystem, Logger, Timer } from '@stratakv/core'
import { readHistoryFile, writeHistoryFile } from './history-file.ts'
import type { StoreHistory } from './store-history.ts'

type PersistedHistory = Pick<StoreHistory, 'content' | 'restore'>

export interface HistoryPersisterDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly logger: Logger
}

/** Interval between saves, and thus the most history that a crash can lose. The file is about 600 KB on a busy node. */
const saveIntervalMs = 2 * 60_000

/**
 * Saves a history to a file every 2 minutes and on close, so that it survives a restart. Read and write errors are
 * logged and do not stop the node.
 */
export class HistoryPersister {
  readonly #deps: HistoryPersisterDeps
  readonly #path: string
  readonly #metrics: PersistedHistory
  #timer: Timer | undefined
  #saving: Promise<void> = Promise.resolve()
  /** Only the first of consecutive failures is logged. */
  #hasFailed = false

  private constructor(deps: HistoryPersisterDeps, path: string, metrics: PersistedHistory) {
    this.#deps = deps
    this.#path = path
    this.#metrics = metrics
    this.#schedule()
  }

  /** Loads the file into `metrics`, then saves it periodically. */
  static async open(deps: HistoryPersisterDeps, path: string, metrics: PersistedHistory): Promise<HistoryPersister> {
    try {
      const saved = await readHistoryFile(deps.fs, path)
      if (saved !== undefined) metrics.restore(saved)
    } catch (error) {
      deps.logger.warn('failed to load the metric history', { path, error: String(error) })
    }
    return new HistoryPersister(deps, path, metrics)
  }

  /** Saves the history for the last time. */
  async close(): Promise<void> {
    // Wait for a save in progress before cancelling the timer, because that save sets a new timer when it finishes.
    await this.#saving
    this.#timer?.cancel()
    await this.#save()
  }

  /** The interval starts when a save finishes, so saves never overlap on a slow disk. */
  #schedule(): void {
    this.#timer = this.#deps.clock.after(saveIntervalMs, () => {
      this.#saving = this.#save()
      void this.#saving.then(() => this.#schedule())
    })
  }

  async #save(): Promise<void> {
    try {
      await writeHistoryFile(this.#deps.fs, this.#path, this.#metrics.content)
      this.#hasFailed = false
    } catch (error) {
      if (this.#hasFailed) return
      this.#hasFailed = true
      this.#deps.logger.warn('failed to save the metric history; it will be lost at restart', {
        path: this.#path,
        error: String(error),
      })
    }
  }
}
