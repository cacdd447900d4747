import type { Instant } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import type { MemberId } from './member-info.ts'

/**
 * Keeps a member from voting and campaigning while a lease that it has confirmed may be valid. Raft's own check is not
 * enough, because it ends as soon as the member learns of a higher term.
 *
 * The guard runs on the monotonic clock, so a busy event loop does not delay an election. At most `maxStepMs` counts
 * between two ticks, so a member does not blame the leader for its own pause.
 */
export class VoteGuard {
  readonly #maxStepMs: number
  #remainingMs = 0
  #updatedAt: Instant = 0
  /** The last vote request of each member since the last message of a leader. */
  readonly #deferred = new Map<MemberId, Message>()

  constructor(maxStepMs: number) {
    this.#maxStepMs = maxStepMs
  }

  get isActive(): boolean {
    return this.#remainingMs > 0
  }

  /** Keeps the guard active for at least `durationMs` from `now`, and drops the deferred requests. */
  extend(durationMs: number, now: Instant): void {
    this.#remainingMs = Math.max(this.#remainingAt(now), durationMs)
    this.#updatedAt = now
    this.#deferred.clear()
  }

  /** Call it when this member is elected, which proves that all earlier leases have ended. */
  release(): void {
    this.#remainingMs = 0
    this.#deferred.clear()
  }

  /**
   * Returns true if the message is a vote request that must wait for the end of the guard. Those of a leader transfer,
   * which alone have a context, never wait: the leader has given up its lease.
   */
  defer(message: Message): boolean {
    const { type, from, context } = message
    if (!this.isActive || (type !== 'vote' && type !== 'pre-vote') || context.length > 0) return false
    this.#deferred.set(from, message)
    return true
  }

  /** Returns the deferred requests if the guard ends with this tick, and otherwise `undefined`. */
  tick(now: Instant): readonly Message[] | undefined {
    if (!this.isActive) return undefined
    this.#remainingMs = this.#remainingAt(now)
    this.#updatedAt = now
    if (this.isActive) return undefined
    const requests = [...this.#deferred.values()]
    this.#deferred.clear()
    return requests
  }

  #remainingAt(now: Instant): number {
    return this.#remainingMs - Math.min(now - this.#updatedAt, this.#maxStepMs)
  }
}
