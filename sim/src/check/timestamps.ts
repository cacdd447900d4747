import type { Timestamp } from '@stratakv/core'
import { type PdCallOptions, PdClient, type PdClientDeps, type PdClientOptions } from '@stratakv/grpc/pd-client'
import { type TakenTimestamps, timestampViolation } from '@stratakv/testkit'

/** Records every timestamp that a client receives, with the times of its request and response. */
export class TimestampWatch {
  readonly #taken: TakenTimestamps[] = []
  #moment = 0

  /** Creates a PD client whose timestamps are recorded. */
  client(deps: PdClientDeps, options: PdClientOptions): PdClient {
    return new WatchedPdClient(this, deps, options)
  }

  /** Describes a uniqueness or ordering violation; `undefined` if there is none. */
  violation(): string | undefined {
    return timestampViolation(this.#taken)
  }

  async note(count: number, take: () => Promise<Timestamp>): Promise<Timestamp> {
    const invokedAt = ++this.#moment
    const last = await take()
    this.#taken.push({ invokedAt, returnedAt: ++this.#moment, last, count })
    return last
  }
}

class WatchedPdClient extends PdClient {
  readonly #watch: TimestampWatch

  constructor(watch: TimestampWatch, deps: PdClientDeps, options: PdClientOptions) {
    super(deps, options)
    this.#watch = watch
  }

  override timestamps(count: number, options?: PdCallOptions): Promise<Timestamp> {
    return this.#watch.note(count, () => super.timestamps(count, options))
  }
}
