import type { Clock } from '@stratakv/core'
import { MemberChangeError, MemberNotFoundError, PdNotLeaderError } from './member-errors.ts'
import type { GroupMember, MemberId } from './member-info.ts'
import type { MemberNode } from './member-node.ts'

export interface LeaderTransferDeps {
  readonly clock: Clock
  readonly node: MemberNode
  readonly self: MemberId
  readonly memberOf: (id: MemberId) => GroupMember | undefined
  /** Picks the transfer target. Returns `undefined` if there is none. */
  readonly successor: () => MemberId | undefined
  /** Calls the listener after each leader change. Returns an unsubscribe function. */
  readonly subscribe: (listener: () => void) => () => void
}

export interface LeaderTransferOptions {
  /** How long to wait for the target to become the leader. */
  readonly timeoutMs: number
}

/** Transfers PD leadership from this member to another. */
export class LeaderTransfer {
  readonly #deps: LeaderTransferDeps
  readonly #options: LeaderTransferOptions

  constructor(deps: LeaderTransferDeps, options: LeaderTransferOptions) {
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
    await this.#waitForNewLeader()
    if (node.leader !== id) throw new MemberChangeError(`leader transfer to ${next.name} did not complete`)
  }

  /** See `PlacementDriverMember.resign`. */
  async toBestSuccessor(): Promise<void> {
    const { node, memberOf, successor } = this.#deps
    if (node.leadingTerm === undefined) throw new PdNotLeaderError(memberOf(node.leader))
    const next = successor()
    if (next === undefined) throw new MemberChangeError('no other member can become the leader')
    await this.to(next)
  }

  /** Starts a transfer if this member is the leader and none is in progress. Does not wait for the result. */
  tryStart(): void {
    const { node, successor } = this.#deps
    const next = successor()
    if (node.leadingTerm === undefined || node.status.transferee !== 0 || next === undefined) return
    node.transferLeader(next)
  }

  /** Resolves when another member is the leader, or after the timeout. */
  #waitForNewLeader(): Promise<void> {
    const { clock, node, self, subscribe } = this.#deps
    return new Promise((resolve) => {
      const end = () => {
        timer.cancel()
        unsubscribe()
        resolve()
      }
      const timer = clock.after(this.#options.timeoutMs, end)
      const unsubscribe = subscribe(() => {
        if (node.leader !== self && node.leader !== 0) end()
      })
    })
  }
}
