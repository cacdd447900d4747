import type { Clock } from '@stratakv/core'
import { MemberChangeError, MemberNotFoundError, PdNotLeaderError } from './member-errors.ts'
import type { GroupMember, MemberId } from './member-info.ts'
import type { MemberNode } from './member-node.ts'

export interface LeaderHandOverDeps {
  readonly clock: Clock
  readonly node: MemberNode
  readonly self: MemberId
  readonly memberOf: (id: MemberId) => GroupMember | undefined
  /** The best transfer target; `undefined` if there is none. */
  readonly successor: () => MemberId | undefined
  /** Calls the listener after each leader change. Returns an unsubscribe function. */
  readonly follow: (listener: () => void) => () => void
}

export interface LeaderHandOverOptions {
  /** How long to wait for the target to become the leader. */
  readonly timeoutMs: number
}

/** Transfers PD leadership from this member to another. */
export class LeaderHandOver {
  readonly #deps: LeaderHandOverDeps
  readonly #options: LeaderHandOverOptions

  constructor(deps: LeaderHandOverDeps, options: LeaderHandOverOptions) {
    this.#deps = deps
    this.#options = options
  }

  /** See `PlacementDriverMember.transferLeader`. */
  async to(id: MemberId): Promise<void> {
    const { node, self, memberOf } = this.#deps
    if (node.leadingTerm === undefined) throw new PdNotLeaderError(memberOf(node.leader))
    const next = memberOf(id)
    if (next === undefined) throw new MemberNotFoundError(id)
    if (id === self) return
    if (!next.isVoter) throw new MemberChangeError(`${next.name} has not caught up and cannot become the leader yet`)
    node.transferLeader(id)
    await this.#ended()
    if (node.leader !== id) throw new MemberChangeError(`leader transfer to ${next.name} did not complete`)
  }

  /** See `PlacementDriverMember.resign`. */
  async toAnyone(): Promise<void> {
    const { node, memberOf, successor } = this.#deps
    if (node.leadingTerm === undefined) throw new PdNotLeaderError(memberOf(node.leader))
    const next = successor()
    if (next === undefined) throw new MemberChangeError('no other member can become the leader')
    await this.to(next)
  }

  /** Starts a transfer if this member is the leader and none is in progress. Does not wait for the result. */
  offer(): void {
    const { node, successor } = this.#deps
    const next = successor()
    if (node.leadingTerm === undefined || node.status.transferee !== 0 || next === undefined) return
    node.transferLeader(next)
  }

  /** Resolves when another member is the leader, or after the timeout. */
  #ended(): Promise<void> {
    const { clock, node, self, follow } = this.#deps
    return new Promise((resolve) => {
      const end = () => {
        timer.cancel()
        unfollow()
        resolve()
      }
      const timer = clock.after(this.#options.timeoutMs, end)
      const unfollow = follow(() => {
        if (node.leader !== self && node.leader !== 0) end()
      })
    })
  }
}
