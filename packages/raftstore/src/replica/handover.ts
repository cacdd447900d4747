import { NotLeaderError, type Peer, type RegionError, type RegionId } from '@stratakv/core'
import type { AsyncReadyNode } from '@stratakv/raft'
import type { MergeState } from '../region-state.ts'
import type { ReplicaDeps } from './replica-options.ts'

/** The live replica state that a handover reads. */
export interface HandoverContext {
  readonly regionId: RegionId
  readonly isLeader: boolean
  readonly leader: Peer | undefined
  /** The error for requests after the replica was stopped; `undefined` while it is running. */
  readonly stopped: RegionError | undefined
  readonly merging: MergeState | undefined
  readonly node: Pick<AsyncReadyNode, 'status'>
}

interface ActiveHandover {
  /** Resolves when all observers have prepared for the handover; `undefined` if there are none to wait for. */
  readonly ready: Promise<void> | undefined
  /** Number of `run` calls in progress. */
  runningCount: number
}

/**
 * Coordinates a handover, that is, a leader transfer or a merge, so that the store's observers can prepare for it. Both
 * operations may be attempted repeatedly and concurrently. Observers are called before the first attempt. If all
 * attempts have ended and the replica is still the leader, the observers are notified that the handover was aborted.
 */
export class Handover {
  readonly #replica: HandoverContext
  readonly #deps: Pick<ReplicaDeps, 'beforeHandover' | 'onHandoverAborted'>
  #active: ActiveHandover | undefined

  constructor(replica: HandoverContext, deps: Pick<ReplicaDeps, 'beforeHandover' | 'onHandoverAborted'>) {
    this.#replica = replica
    this.#deps = deps
  }

  /** True from the first attempt until the handover is aborted or the replica's role changes. */
  get isActive(): boolean {
    return this.#active !== undefined
  }

  /** True while a `run` call is in progress. */
  get isRunning(): boolean {
    return this.#active !== undefined && this.#active.runningCount > 0
  }

  /**
   * Calls `action` when all observers are ready, or immediately if there are none.
   * @throws NotLeaderError, and errors from an observer or from `action`
   */
  async run(action: () => void | Promise<void>): Promise<void> {
    if (!this.#replica.isLeader) throw this.#notLeaderError
    this.#active ??= { ready: this.#deps.beforeHandover(), runningCount: 0 }
    const active = this.#active
    active.runningCount++
    try {
      if (active.ready !== undefined) {
        await active.ready
        // The replica may have lost leadership during the wait. Even if it has regained leadership since, the
        // observers prepared for the earlier term and are no longer ready.
        if (!this.#replica.isLeader || active !== this.#active) throw this.#notLeaderError
      }
      await action()
    } finally {
      active.runningCount--
    }
  }

  get #notLeaderError(): RegionError {
    const { stopped, regionId, leader } = this.#replica
    return stopped ?? new NotLeaderError(regionId, leader)
  }

  /**
   * Checks whether the handover was aborted. This needs polling, because Raft aborts a leader transfer without
   * notification.
   */
  onTick(): void {
    if (this.#active === undefined || this.isRunning) return
    const { isLeader, merging, node } = this.#replica
    if (!isLeader || merging !== undefined || node.status.transferee !== 0) return
    this.#active = undefined
    this.#deps.onHandoverAborted()
  }

  /** Must be called when the replica gains or loses leadership. */
  onRoleChange(): void {
    this.#active = undefined
  }
}
