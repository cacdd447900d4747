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
  /** True if this member is shutting down, and member `id` is too or is unreachable. */
  readonly isHopeless: (id: MemberId) => boolean
}

export interface LeaderTransferOptions {
  /** How long to wait for the target to become the leader. */
  readonly timeoutMs: number
}

/** Transfers PD leadership from this member to another. */
export class LeaderTransfer {
  readonly #deps: LeaderTransferDeps
  readonly #options: LeaderTransferOptions
  /** One check per caller that waits for a transfer. */
  readonly #checks = new Set<() => void>()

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
    await this.#waitForNewLeader(id)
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
    if (node.status.role !== 'leader' || node.status.transferee !== 0 || transferee === undefined) return
    node.transferLeader(transferee)
  }

  /** Must be called when the leader or the availability of a member may have changed. */
  onChange(): void {
    for (const check of this.#checks) check()
  }

  /** Resolves when another member is the leader, when the transfer is hopeless, or after the timeout. */
  #waitForNewLeader(transferee: MemberId): Promise<void> {
    const { clock, node, self, isHopeless } = this.#deps
    return new Promise((resolve) => {
      const finish = () => {
        timer.cancel()
        this.#checks.delete(check)
        resolve()
      }
      const timer = clock.after(this.#options.timeoutMs, finish)
      const check = () => {
        if ((node.leader !== self && node.leader !== 0) || isHopeless(transferee)) finish()
      }
      this.#checks.add(check)
    })
  }
}
