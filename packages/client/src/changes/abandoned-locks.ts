import type { Clock, Timer, Timestamp } from '@stratakv/core'
import type { ByteRange } from '../bytes.ts'
import { BackoffExhaustedError } from '../errors.ts'
import type { Span } from './span.ts'

/**
 * Changes that are held back for this long are looked into, in milliseconds. Most transactions commit much sooner, and the locks of a crashed
 * client expire after 3 seconds at the earliest.
 */
export const maxStalledMs = 5000
/** Spans that are looked into at a time. The others have their turn when these go on. */
const maxSpanCount = 16

/** Removes the locks in a range of users' keys whose transactions are over, if they began at or before `upTo`. */
export type ResolveLocks = (upTo: Timestamp, range: ByteRange, signal: AbortSignal) => Promise<unknown>

export interface AbandonedLocksDeps {
  readonly clock: Clock
  readonly resolveLocks: ResolveLocks
  /** Ends a running search. */
  readonly signal: AbortSignal
  /** The transactional spans that hold back the others at present. */
  readonly slowest: () => readonly Span[]
  readonly onFailed: (error: unknown) => void
}

/**
 * Ends transactions whose clients have crashed in the middle of a commit. A region with such a lock cannot tell how far it is, because the
 * transaction might still commit. So one lock would hold back all changes until somebody reads its key.
 *
 * This is for TiKV's stores. StrataKV's resolve such locks themselves, including those outside the followed keys.
 */
export class AbandonedLocks {
  readonly #deps: AbandonedLocksDeps
  #timer: Timer | undefined
  #reached: Timestamp | undefined

  constructor(deps: AbandonedLocksDeps) {
    this.#deps = deps
    this.#wait()
  }

  /** Idempotent. */
  close(): void {
    this.#timer?.cancel()
  }

  #wait(): void {
    this.#timer = this.#deps.clock.after(maxStalledMs, () => void this.#look())
  }

  async #look(): Promise<void> {
    const { slowest, resolveLocks, signal, onFailed } = this.#deps
    const spans = slowest()
    const reached = spans[0]?.resolved
    const isStalled = reached !== undefined && reached === this.#reached
    this.#reached = reached
    try {
      for (const span of isStalled ? spans.slice(0, maxSpanCount) : []) {
        // A region is resolved up to its oldest lock, or to one timestamp before.
        await resolveLocks(reached! + 1n, span.source.userRange(span.keys), signal)
      }
    } catch (error) {
      // A region that nobody serves has no changes either. It is looked at again in a while.
      if (!(error instanceof BackoffExhaustedError)) {
        onFailed(error)
        return
      }
    }
    if (!signal.aborted) this.#wait()
  }
}
