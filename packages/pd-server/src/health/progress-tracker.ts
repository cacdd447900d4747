/** What PD has to keep doing. `repair` also moves replicas off stores that are being removed. */
export type SchedulingTask = 'repair' | 'leader-balance' | 'replica-balance'

const sampleIntervalMs = 30_000

interface Progress {
  readonly remaining: number
  /** When the work appeared, or last became less than `remaining`. */
  readonly progressedAtMs: number
  readonly sampledAtMs: number
}

/** Follows how much work each task has left. All times are serving times of this PD instance. */
export class ProgressTracker {
  readonly #tasks = new Map<SchedulingTask, Progress>()
  #sampledAtMs = 0

  isDue(nowMs: number): boolean {
    return nowMs - this.#sampledAtMs >= sampleIntervalMs
  }

  /**
   * Repair makes progress whenever less is left than at the previous sample, because splits can add to it. Balancing must
   * reach a new low, because another scheduler may undo its moves.
   */
  sample(work: Readonly<Record<SchedulingTask, number>>, nowMs: number): void {
    this.#sampledAtMs = nowMs
    for (const [task, count] of Object.entries(work) as [SchedulingTask, number][]) {
      const before = this.#tasks.get(task)
      if (count === 0) this.#tasks.delete(task)
      else if (before === undefined || count < before.remaining)
        this.#tasks.set(task, { remaining: count, progressedAtMs: nowMs, sampledAtMs: nowMs })
      else this.#tasks.set(task, { ...before, sampledAtMs: nowMs, ...(task === 'repair' && { remaining: count }) })
    }
  }

  /** For how long the task has had work without progress; 0 if it has none. */
  stalledMs(task: SchedulingTask): number {
    const progress = this.#tasks.get(task)
    return progress === undefined ? 0 : progress.sampledAtMs - progress.progressedAtMs
  }
}
