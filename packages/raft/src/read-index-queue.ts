import type { LogIndex } from '@stratakv/core'
import type { NodeId } from './conf-state.ts'
import type { Message } from './message.ts'
import { type JointVoters, jointCommittedIndex } from './quorum/joint.ts'

/** A ReadIndex request that waits for a quorum to confirm that this node is still the leader. */
export interface PendingRead {
  readonly request: Message
  /** The leader's commit index when the request arrived. The read can be served once this index is applied. */
  readonly index: LogIndex
}

/**
 * A leader's pending ReadIndex requests, numbered in order of arrival (etcd's `readOnly`). Each heartbeat carries the
 * number of the newest read, and a response to it confirms that read and all earlier ones. (Raft dissertation, section
 * 6.4.)
 */
export class ReadIndexQueue {
  #pending: PendingRead[] = []
  /** Sequence number of the first read in `#pending`. */
  #firstSequence = 1
  readonly #acked = new Map<NodeId, number>()

  add(request: Message, index: LogIndex): void {
    this.#pending.push({ request, index })
  }

  /** The heartbeat context, which encodes the number of the newest read. Empty if no read is pending. */
  get context(): Uint8Array {
    if (this.#pending.length === 0) return noContext
    const context = new Uint8Array(8)
    const view = new DataView(context.buffer)
    const sequence = this.#firstSequence + this.#pending.length - 1
    view.setUint32(0, sequence % 2 ** 32, true)
    view.setUint32(4, Math.floor(sequence / 2 ** 32), true)
    return context
  }

  /**
   * Records that the node `id` has acknowledged a heartbeat with this context. Returns the reads that a quorum has now
   * confirmed.
   */
  acknowledge(id: NodeId, context: Uint8Array, voters: JointVoters): readonly PendingRead[] {
    if (context.length !== 8) return []
    const view = new DataView(context.buffer, context.byteOffset, context.length)
    const sequence = view.getUint32(0, true) + view.getUint32(4, true) * 2 ** 32
    if (sequence <= (this.#acked.get(id) ?? 0)) return []
    this.#acked.set(id, sequence)
    const confirmed = jointCommittedIndex(voters, (voter) => this.#acked.get(voter))
    const count = Math.min(this.#pending.length, confirmed - this.#firstSequence + 1)
    if (count <= 0) return []
    this.#firstSequence += count
    return this.#pending.splice(0, count)
  }
}

const noContext = new Uint8Array(0)
