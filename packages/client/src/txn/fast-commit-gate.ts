import type { Clock, Instant } from '@stratakv/core'

/** How long async commit and 1PC stay disabled after a fallback, in milliseconds. */
const cooldownMs = 60_000

/**
 * Decides whether to attempt async commit and one-phase commit (1PC), in which the stores choose the commit timestamp.
 * An attempt needs an extra timestamp from PD, which is wasted if the store falls back to 2PC, so attempts are paused
 * for a while after a fallback.
 */
export class FastCommitGate {
  readonly #clock: Clock
  #disabledUntil: Instant = Number.NEGATIVE_INFINITY

  constructor(deps: { readonly clock: Clock }) {
    this.#clock = deps.clock
  }

  get isEnabled(): boolean {
    return this.#clock.now() >= this.#disabledUntil
  }

  onFallback(): void {
    this.#disabledUntil = this.#clock.now() + cooldownMs
  }
}
