import type { Clock, Instant } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/**
 * The time until which a node neither votes nor campaigns, because it has backed a leader's {@link Lease}. Nothing
 * shortens it. It does not apply to a leader transfer, for which the leader gives up its lease, nor to a sole voter's campaign.
 *
 * Pass it to the node as `RaftDeps.voteHold`. Extend it before the node steps a message from a leader, and at a restart
 * by the longest lease that the node may have backed before. Elections may then start at any time: see `forgetLeader`.
 */
export class VoteHold {
  readonly #clock: Pick<Clock, 'now'>
  #endsAt: Instant = Number.NEGATIVE_INFINITY
  #campaignAt: Instant = Number.NEGATIVE_INFINITY

  /** @throws InvalidArgumentError */
  constructor(clock: Pick<Clock, 'now'>) {
    checkArgument('clock', clock, is.having({ now: is.function }))
    this.#clock = clock
  }

  get endsAt(): Instant {
    return this.#endsAt
  }

  /** The earliest time at which the node may campaign. */
  get campaignAt(): Instant {
    return Math.max(this.#endsAt, this.#campaignAt)
  }

  get allowsVote(): boolean {
    return this.#clock.now() >= this.#endsAt
  }

  get allowsCampaign(): boolean {
    return this.#clock.now() >= this.campaignAt
  }

  extend(until: Instant): void {
    this.#endsAt = Math.max(this.#endsAt, until)
  }

  /** Keeps the node from campaigning, but not from voting. */
  delayCampaign(until: Instant): void {
    this.#campaignAt = Math.max(this.#campaignAt, until)
  }
}
