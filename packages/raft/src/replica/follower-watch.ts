import type { LogIndex } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'
import type { RawNode } from '../node/raw-node.ts'

/** Finds the followers that a leader cannot replicate to. While a majority works, no call would show them. */
export class FollowerWatch {
  readonly #senders = new Set<NodeId>()
  /** The match index that each follower should reach by the next check. */
  #goals = new Map<NodeId, LogIndex>()

  onMessage(from: NodeId): void {
    this.#senders.add(from)
  }

  /** The followers that have been silent since the last call, or have lagged without any progress. */
  check({ status, progress }: RawNode): NodeId[] {
    const followers = status.role === 'leader' ? [...progress].filter(([id]) => id !== status.id) : []
    const stuck = followers.filter(
      ([id, { match }]) => this.#goals.has(id) && (!this.#senders.has(id) || match < this.#goals.get(id)!),
    )

    this.#goals = new Map(followers.map(([id, { match }]) => [id, Math.min(match + 1, status.committed)]))
    this.#senders.clear()
    return stuck.map(([id]) => id)
  }
}
