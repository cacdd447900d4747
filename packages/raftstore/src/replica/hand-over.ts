import { NotLeaderError, type Peer, type RegionError, type RegionId } from '@stratakv/core'
import type { ReadyNumbersNode } from '@stratakv/raft'
import type { MergeState } from '../region-state.ts'
import type { ReplicaDeps } from './replica-options.ts'

/** The live replica state that a handover reads. */
export interface HandOverFacts {
  readonly regionId: RegionId
  readonly isLeader: boolean
  readonly leader: Peer | undefined
  readonly stopped: RegionError | undefined
  readonly merging: MergeState | undefined
  readonly node: Pick<ReadyNumbersNode, 'status'>
}

interface OpenHandOver {
  /** Resolves when all observers are ready; `undefined` if there are none to wait for. */
  readonly ready: Promise<void> | undefined
  /** Number of `run` calls in progress. */
  runningCount: number
}

/**
 * Lets the store's observers prepare before a leader hands over its region by a leader transfer or a merge. Both may be
 * attempted repeatedly and concurrently. Observers are called before the first attempt, and notified when all attempts
 * have ended with the replica still leader.
 */
export class HandOver {
  readonly #replica: HandOverFacts
  readonly #deps: Pick<ReplicaDeps, 'beforeHandOver' | 'onHandOverEnd'>
  #open: OpenHandOver | undefined

  constructor(replica: HandOverFacts, deps: Pick<ReplicaDeps, 'beforeHandOver' | 'onHandOverEnd'>) {
    this.#replica = replica
    this.#deps = deps
  }

  /** True from the first attempt until the observers are notified of the end. */
  get isOpen(): boolean {
    return this.#open !== undefined
  }

  /** True while a `run` call is in progress. */
  get isRunning(): boolean {
    return this.#open !== undefined && this.#open.runningCount > 0
  }

  /**
   * Calls `action` when all observers are ready, or immediately if there are none.
   * @throws NotLeaderError, and errors from an observer or from `action`
   */
  async run(giveAway: () => void | Promise<void>): Promise<void> {
    if (!this.#replica.isLeader) throw this.#refusal
    this.#open ??= { ready: this.#deps.beforeHandOver(), runningCount: 0 }
    const open = this.#open
    open.runningCount++
    try {
      if (open.ready !== undefined) {
        await open.ready
        // The replica may have lost leadership during the wait, and even regained it. The observers are then no longer
        // ready.
        if (!this.#replica.isLeader || open !== this.#open) throw this.#refusal
      }
      await giveAway()
    } finally {
      open.runningCount--
    }
  }

  get #refusal(): RegionError {
    const { stopped, regionId, leader } = this.#replica
    return stopped ?? new NotLeaderError(regionId, leader)
  }

  /** Polls for the end of the handover, because Raft aborts a leader transfer without notification. */
  ticked(): void {
    if (this.#open === undefined || this.isRunning) return
    const { isLeader, merging, node } = this.#replica
    if (!isLeader || merging !== undefined || node.status.transferee !== 0) return
    this.#open = undefined
    this.#deps.onHandOverEnd()
  }

  /** Must be called when the replica gains or loses leadership. */
  roleChanged(): void {
    this.#open = undefined
  }
}
