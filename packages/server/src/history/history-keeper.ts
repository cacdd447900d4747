import type { Clock, FileSystem, Timer } from '@stratakv/core'
import type { Logger } from '../log/logger.ts'
import type { FigureHistory } from './figure-history.ts'
import { readHistoryFile, writeHistoryFile } from './history-file.ts'

export interface HistoryKeeperDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly logger: Logger
}

/** A crash loses this much of the history at most. The file has 400 KB on a busy node. */
const saveIntervalMs = 2 * 60_000

/**
 * Saves a history to a file every 2 minutes and on close, so that it survives a restart. Read and write errors are
 * logged and do not stop the node.
 */
export class HistoryKeeper {
  readonly #deps: HistoryKeeperDeps
  readonly #path: string
  readonly #figures: FigureHistory
  #timer: Timer | undefined
  #saving: Promise<void> = Promise.resolve()
  /** Only the first of consecutive failures is logged. */
  #hasFailed = false

  private constructor(deps: HistoryKeeperDeps, path: string, figures: FigureHistory) {
    this.#deps = deps
    this.#path = path
    this.#figures = figures
    this.#arm()
  }

  /** Loads the file into `metrics`, then saves it periodically. */
  static async open(deps: HistoryKeeperDeps, path: string, figures: FigureHistory): Promise<HistoryKeeper> {
    try {
      const saved = await readHistoryFile(deps.fs, path)
      if (saved !== undefined) figures.restore(saved)
    } catch (error) {
      deps.logger.warn('failed to load the metric history', { path, error: String(error) })
    }
    return new HistoryKeeper(deps, path, figures)
  }

  /** Saves the history for the last time. */
  async close(): Promise<void> {
    // A save reschedules the timer when it finishes.
    await this.#saving
    this.#timer?.cancel()
    await this.#save()
  }

  /** The interval starts when a save finishes, so saves never overlap on a slow disk. */
  #arm(): void {
    this.#timer = this.#deps.clock.after(saveIntervalMs, () => {
      this.#saving = this.#save()
      void this.#saving.then(() => this.#arm())
    })
  }

  async #save(): Promise<void> {
    try {
      await writeHistoryFile(this.#deps.fs, this.#path, this.#figures.content)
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
