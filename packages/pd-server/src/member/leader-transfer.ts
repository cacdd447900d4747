import type { Clock } from '@stratakv/core'
import { memberChangeError, memberNotFoundError, PdNotLeaderError } from './member-errors.ts'
import type { GroupMember, MemberId } from './member-info.ts'
import type { MemberNode } from './member-node.ts'

export interface LeaderTransferDeps {
  readonly clock: Clock
  readonly node: MemberNode
  readonly self: MemberId
  readonly findMember: (id: MemberId) => GroupMember | undefined
  /** Picks the transfer target. Returns `undefined` if there is none. */
  readonly pickTransferee: () => MemberId | undefined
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
  async transferTo(id: MemberId): Promise<void> {
    const { node, self, findMember } = this.#deps
    if (node.activeLeaderTerm === undefined) throw new PdNotLeaderError(findMember(node.leader))
    const transferee = findMember(id)
    if (transferee === undefined) throw memberNotFoundError(id)
    if (id === self) return
    if (!transferee.isVoter)
      throw memberChangeError(`${transferee.name} has not caught up and cannot become the leader yet`)
    node.transferLeader(id)
    await this.#waitForNewLeader()
    if (node.leader !== id) throw memberChangeError(`leader transfer to ${transferee.name} did not complete`)
  }

  /** See `PlacementDriverMember.resign`. */
  async resign(): Promise<void> {
    const { node, findMember, pickTransferee } = this.#deps
    if (node.activeLeaderTerm === undefined) throw new PdNotLeaderError(findMember(node.leader))
    const transferee = pickTransferee()
    if (transferee === undefined) throw memberChangeError('no other member can become the leader')
    await this.transferTo(transferee)
  }

  /** Starts a transfer if this member is the leader and none is in progress. Does not wait for the result. */
  tryStart(): void {
    const { node, pickTransferee } = this.#deps
    const transferee = pickTransferee()
    if (node.activeLeaderTerm === undefined || node.status.transferee !== 0 || transferee === undefined) return
    node.transferLeader(transferee)
  }

  /** Resolves when another member is the leader, or after the timeout. */
  #waitForNewLeader(): Promise<void> {
    const { clock, node, self, subscribe } = this.#deps
    return new Promise((resolve) => {
      const finish = () => {
        timer.cancel()
        unsubscribe()
        resolve()
      }
      const timer = clock.after(this.#options.timeoutMs, finish)
      const unsubscribe = subscribe(() => {
        if (node.leader !== self && node.leader !== 0) finish()
      })
    })
  }
}
