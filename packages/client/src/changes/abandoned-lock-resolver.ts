import type { Clock, KeyRange, Timer, Timestamp } from '@stratakv/core'
import { BackoffExhaustedError, RequestRejectedError } from '../errors.ts'
import type { Span } from './span.ts'

/**
 * How long the resolved timestamp may stall before locks are resolved, in milliseconds. Resolving sooner would rarely
 * help: most transactions commit on their own well within this time, and the locks of a crashed client take at least 3
 * seconds to expire.
 */
export const maxStalledMs = 5000
/** Maximum number of spans whose locks are resolved per round. The remaining spans are handled in later rounds. */
const maxSpanCount = 16

/**
 * Resolves the locks of finished or expired transactions that started at or before `maxStartTs`, in a range of user
 * keys.
 */
export type ResolveLocks = (maxStartTs: Timestamp, range: KeyRange, signal: AbortSignal) => Promise<unknown>

export interface AbandonedLockResolverDeps {
  readonly clock: Clock
  readonly resolveLocks: ResolveLocks
  /** Aborts lock resolution in progress. */
  readonly signal: AbortSignal
  /** Returns the transactional spans that currently have the lowest resolved timestamp. */
  readonly slowestSpans: () => readonly Span[]
  readonly onFailed: (error: unknown) => void
}

/**
 * Resolves the locks of clients that crashed during a commit. A region's resolved timestamp cannot advance past such a
 * lock, because the transaction might still commit. Without this resolver, the whole feed would stall until some client
 * reads the locked key.
 *
 * Only TiKV stores need this. StrataKV stores resolve such locks themselves, including those outside the subscribed
 * range.
 */
export class AbandonedLockResolver {
  readonly #deps: AbandonedLockResolverDeps
  #timer: Timer | undefined
  #lastResolvedTs: Timestamp | undefined

  constructor(deps: AbandonedLockResolverDeps) {
    this.#deps = deps
    this.#schedulePoll()
  }

  /** Idempotent. */
  close(): void {
    this.#timer?.cancel()
  }

  #schedulePoll(): void {
    this.#timer = this.#deps.clock.after(maxStalledMs, () => void this.#poll())
  }

  async #poll(): Promise<void> {
    const { slowestSpans, resolveLocks, signal, onFailed } = this.#deps
    const spans = slowestSpans()
    const resolvedTs = spans[0]?.resolvedTs
    const isStalled = resolvedTs !== undefined && resolvedTs === this.#lastResolvedTs
    this.#lastResolvedTs = resolvedTs
    try {
      for (const span of isStalled ? spans.slice(0, maxSpanCount) : []) {
        // A blocked region's resolved timestamp is the `start_ts` of its oldest lock, or `start_ts - 1`. Add 1 to
        // cover both cases.
        await resolveLocks(resolvedTs! + 1n, span.source.userRange(span.keys), signal)
      }
    } catch (error) {
      // The region is unavailable, so it delivers no changes anyway. Or the caller may only read, and the store
      // resolves the locks itself. Retry in the next round.
      if (!(error instanceof BackoffExhaustedError || error instanceof RequestRejectedError)) {
        onFailed(error)
        return
      }
    }
    if (!signal.aborted) this.#schedulePoll()
  }
}
