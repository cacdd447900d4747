import type { Instant } from '@stratakv/core'
import { Smoother, type SmootherOptions } from './smoother.ts'

/** Sliding windows of recent samples of one backlog metric, one window per LSM tree. */
export class BacklogWindows {
  readonly #options: SmootherOptions
  readonly #windows = new Map<string, Smoother>()
  /** Trees that have passed the startup check; see `isPastStartup`. */
  readonly #pastStartup = new Set<string>()

  constructor(options: SmootherOptions) {
    this.#options = options
  }

  windowFor(tree: string): Smoother {
    const window = this.#windows.get(tree) ?? new Smoother(this.#options)
    this.#windows.set(tree, window)
    return window
  }

  /**
   * Returns false until the tree's backlog has been below the threshold at least once, or has started to grow. Callers
   * do not throttle until then: after a restart the backlog can be high before any client has written, so a limit based
   * on the measured write rate would be far too low.
   */
  isPastStartup(tree: string, threshold: number, now: Instant): boolean {
    if (this.#pastStartup.has(tree)) return true
    const window = this.windowFor(tree)
    const isPastStartup = window.recent < threshold || window.trend(now) === 'increasing'
    if (isPastStartup) this.#pastStartup.add(tree)
    return isPastStartup
  }

  /** True if no other tree has a higher value of this metric. */
  isWorst(tree: string): boolean {
    const { recent } = this.windowFor(tree)
    return [...this.#windows.values()].every((other) => other.recent <= recent)
  }

  /** Discards all samples. */
  clear(): void {
    this.#windows.clear()
  }
}
