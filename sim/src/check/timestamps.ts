import type { Timestamp } from '@stratakv/core'
import { type PdCallOptions, PdClient, type PdClientDeps, type PdClientOptions } from '@stratakv/grpc/pd-client'
import { findTimestampViolation, type TimestampAllocation } from '@stratakv/testkit/internal'

/** Records every timestamp that a client receives, with the times of its request and response. */
export class TimestampChecker {
  readonly #allocations: TimestampAllocation[] = []
  #logicalTime = 0

  /** Creates a PD client whose timestamps are recorded. */
  client(deps: PdClientDeps, options: PdClientOptions): PdClient {
    return new RecordingPdClient(this, deps, options)
  }

  /** Describes a uniqueness or ordering violation; `undefined` if there is none. */
  violation(): string | undefined {
    return findTimestampViolation(this.#allocations)
  }

  /** Calls `allocate`, which returns the last of `count` timestamps, and records the allocation. */
  async record(count: number, allocate: () => Promise<Timestamp>): Promise<Timestamp> {
    const invokedAt = ++this.#logicalTime
    const last = await allocate()
    this.#allocations.push({ invokedAt, returnedAt: ++this.#logicalTime, last, count })
    return last
  }
}

class RecordingPdClient extends PdClient {
  readonly #checker: TimestampChecker

  constructor(checker: TimestampChecker, deps: PdClientDeps, options: PdClientOptions) {
    super(deps, options)
    this.#checker = checker
  }

  override timestamps(count: number, options?: PdCallOptions): Promise<Timestamp> {
    return this.#checker.record(count, () => super.timestamps(count, options))
  }
}
