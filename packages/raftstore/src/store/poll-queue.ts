import { assert } from '@stratakv/core/internal'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'

export interface PollQueueDeps {
  /** Runs a function soon, but not synchronously. */
  readonly schedule: (run: () => void) => void
  readonly isStopped: () => boolean
}

/** The work that waits for the store's next poll round. Adding any schedules that round, which `RaftPoller` runs. */
export class PollQueue {
  readonly #deps: PollQueueDeps
  readonly #dirty = new Set<Replica>()
  readonly #outbox: PeerMessage[] = []
  #isTickDue = false
  #isScheduled = false
  #runRound: (() => void) | undefined

  constructor(deps: PollQueueDeps) {
    this.#deps = deps
  }

  /** Must be called once, before any work is added. */
  start(runRound: () => void): void {
    assert(this.#runRound === undefined, 'a poll queue has one poller')
    this.#runRound = runRound
  }

  /** True if a poll round is scheduled. */
  get isScheduled(): boolean {
    return this.#isScheduled
  }

  /** Schedules a poll round, unless the store has stopped. */
  schedule(): void {
    const { isStopped, schedule } = this.#deps
    if (this.#isScheduled || isStopped()) return
    const runRound = this.#runRound
    assert(runRound !== undefined, 'work is added only after the poller has started')
    this.#isScheduled = true
    schedule(() => {
      this.#isScheduled = false
      runRound()
    })
  }

  /** Polls the replica in the next round. */
  markDirty(replica: Replica): void {
    this.#dirty.add(replica)
    this.schedule()
  }

  /** Stops polling the replica. */
  remove(replica: Replica): void {
    this.#dirty.delete(replica)
  }

  /** Sends a message at the end of the next round, after Raft's messages. */
  enqueueMessage(message: PeerMessage): void {
    this.#outbox.push(message)
    this.schedule()
  }

  /**
   * Ticks replicas in the next round. Missed ticks are not replayed, because a burst of ticks would make election
   * timeouts expire too early.
   */
  tick(): void {
    this.#isTickDue = true
    this.schedule()
  }

  /** True if `tick` was called since the last call. */
  takeTick(): boolean {
    const isTickDue = this.#isTickDue
    this.#isTickDue = false
    return isTickDue
  }

  takeDirty(): Replica[] {
    const dirty = [...this.#dirty]
    this.#dirty.clear()
    return dirty
  }

  takeMessages(): PeerMessage[] {
    return this.#outbox.splice(0)
  }
}
