import type { RaftLogError } from '@stratakv/core'
import { raftLogPoisonedError } from '@stratakv/core/internal'

/** Records a fatal I/O error that left the log tail in an unknown state. Once set, all writes are rejected. */
export class Poison {
  #cause: unknown
  #isSet = false

  get isSet(): boolean {
    return this.#isSet
  }

  /** Poisons the engine and returns the error to throw. Only the first cause is kept. */
  set(cause: unknown): RaftLogError {
    if (!this.#isSet) this.#cause = cause
    this.#isSet = true
    return this.error()
  }

  error(): RaftLogError {
    return raftLogPoisonedError({ cause: this.#cause })
  }

  /** @throws RAFT_LOG_POISONED */
  check(): void {
    if (this.#isSet) throw this.error()
  }
}
