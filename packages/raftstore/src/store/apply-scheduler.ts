import type { Clock, Timer } from '@stratakv/core'
import type { ApplyLoop } from './apply-loop.ts'
import type { BlockedReads } from './blocked-reads.ts'

export interface ApplySchedulerDeps {
  readonly clock: Clock
  readonly applyLoop: Pick<ApplyLoop, 'hasUnflushedEntries' | 'isUrgent' | 'flush'>
  readonly blockedReads: BlockedReads
  readonly schedule: (run: () => void) => void
  readonly isPollScheduled: () => boolean
}

export interface ApplySchedulerOptions {
  /**
   * How long acknowledged writes are batched before they are written to the engine, unless a read is waiting for them.
   */
  readonly applyDelayMs: number
}

/**
 * Decides when staged writes are flushed to the engine, and whether writes are acknowledged before or after that flush.
 *
 * As long as no read depends on recent writes, non-admin writes are acknowledged early (before they reach the engine)
 * and batched for a few milliseconds. A read that has to wait for the engine triggers an immediate flush. For a second
 * after that, writes are acknowledged only once they are in the engine. In that mode they are flushed after the next
 * poll round, so that the round's Raft log write is issued first.
 */
export class ApplyScheduler {
  readonly #deps: ApplySchedulerDeps
  readonly #delayMs: number
  #isScheduled = false
  #timer: Timer | undefined

  constructor(deps: ApplySchedulerDeps, { applyDelayMs }: ApplySchedulerOptions) {
    this.#deps = deps
    this.#delayMs = applyDelayMs
  }

  /** Must be called at the end of each poll round. */
  onRoundEnd(): void {
    const { clock, applyLoop, blockedReads, schedule, isPollScheduled } = this.#deps
    if (!applyLoop.hasUnflushedEntries || this.#isScheduled) return
    if (!applyLoop.isUrgent && !blockedReads.isRecent) {
      this.#timer ??= clock.after(this.#delayMs, () => {
        this.#timer = undefined
        applyLoop.flush()
      })
      return
    }
    this.#isScheduled = true
    const start = () => {
      this.#isScheduled = false
      applyLoop.flush()
    }
    schedule(() => (isPollScheduled() ? schedule(start) : start()))
  }

  /** Must be called when a read waits for staged entries to reach the engine. */
  onReadBlocked(): void {
    const { blockedReads, applyLoop } = this.#deps
    blockedReads.record()
    applyLoop.flush()
  }

  close(): void {
    this.#timer?.cancel()
  }
}
