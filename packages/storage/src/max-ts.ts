import {
  type Clock,
  composeTimestamp,
  type Instant,
  type MaybePromise,
  maxTimestamp,
  type PlacementDriver,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import { maxTimestampOf } from '@stratakv/mvcc'

export interface MaxTsDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
}

/** How far a commit timestamp may be ahead of the last timestamp seen from PD. This also bounds the commit wait. */
const maxDrift = composeTimestamp(500, 0)
const requestTimeoutMs = 1000
const retryIntervalMs = 200
const commitWaitPollMs = 20
const maxCommitWaitMs = 2000
/** For this long, PD's time is estimated without a request. It may advance 1% slower than real time. */
const maxEstimateAgeMs = 10_000

/** `unconfirmed`: the timestamp is ahead of the store's estimate of PD's time, and PD does not respond. */
export type TimestampValidity = 'valid' | 'future' | 'unconfirmed'

/**
 * Tracks `max_ts`, the highest timestamp at which this store has served a read, and validates it against PD in the
 * background.
 *
 * Async and one-phase commits get a commit timestamp above `max_ts`. A read at a future timestamp would therefore push
 * their commit timestamps into the future, making the writes invisible to current readers. Such reads are neither
 * rejected nor delayed, and no wall clock is consulted. Instead, three rules make them harmless:
 * - A timestamp from PD is above the timestamps of all valid reads that arrived before it was requested. So when PD
 *   responds, `max_ts` is recomputed from PD's timestamp and only the reads that arrived since the request.
 * - Until PD responds, a transaction that would commit above {@link limit} falls back to two-phase commit.
 * - A commit below the limit is acknowledged only after PD's TSO has reached the commit timestamp: see
 *   {@link awaitIssued}.
 */
export class MaxTs {
  readonly #deps: MaxTsDeps | undefined
  #value: Timestamp = 0n
  /** The highest read timestamp since the last request to PD was sent. */
  #maxReadTsSinceRequest: Timestamp = 0n
  #lastIssuedTs: Timestamp = 0n
  #lastIssuedAt: Instant = 0
  #limit: Timestamp
  /**
   * A `max_ts` above this triggers a refresh. The threshold is halfway between the last timestamp from PD and the
   * limit, so four PD requests per second keep the limit ahead of valid reads.
   */
  #refreshThreshold: Timestamp = maxDrift / 2n
  #request: Promise<void> | undefined
  #cancelRequest: (() => void) | undefined
  /** Earliest time of the next request after a failure; `undefined` if the last request succeeded. */
  #retryAt: Instant | undefined
  #isClosed = false

  /** Without `deps`, timestamps are not validated against PD. */
  constructor(deps?: MaxTsDeps) {
    this.#deps = deps
    this.#limit = deps === undefined ? maxTimestamp : maxDrift
  }

  get value(): Timestamp {
    return this.#value
  }

  /** The highest timestamp to which a reader may push a `min_commit_ts`: the last one from PD plus `maxDrift`. */
  get limit(): Timestamp {
    return this.#limit
  }

  /** The last timestamp that this store has received from PD, or 0. Every timestamp that PD issues from now on is higher. */
  get lastIssuedTs(): Timestamp {
    return this.#lastIssuedTs
  }

  /** Records a read. `maxTimestamp` denotes a read of the latest version and is ignored. */
  update(timestamp: Timestamp): void {
    if (timestamp === maxTimestamp) return
    if (timestamp > this.#maxReadTsSinceRequest) this.#maxReadTsSinceRequest = timestamp
    if (timestamp > this.#value) this.#value = timestamp
    if (this.#value > this.#refreshThreshold) void this.refresh()
  }

  /** Records a timestamp that this store has received directly from PD. */
  updateIssued(timestamp: Timestamp): void {
    if (timestamp > this.#value) this.#value = timestamp
    if (timestamp <= this.#lastIssuedTs || this.#deps === undefined) return
    this.#lastIssuedTs = timestamp
    this.#lastIssuedAt = this.#deps.clock.now()
    this.#limit = timestamp + maxDrift
    this.#refreshThreshold = timestamp + maxDrift / 2n
  }

  /** True when PD's TSO is known to have reached `timestamp`. */
  isIssued(timestamp: Timestamp): boolean {
    return this.#deps === undefined || timestamp <= this.#lastIssuedTs
  }

  /**
   * Checks that a client's timestamp is at most `maxDrift` ahead of PD's time. That time is estimated with the monotonic
   * clock, so a valid timestamp rarely has to wait for PD, and is also accepted while PD is unreachable.
   */
  validate(timestamp: Timestamp): MaybePromise<TimestampValidity> {
    if (timestamp <= this.#limit || this.#deps === undefined) return 'valid'
    const { clock } = this.#deps
    const isRecent = clock.now() - this.#lastIssuedAt < maxEstimateAgeMs
    return isRecent && timestamp <= this.#estimateLimit(clock) ? 'valid' : this.#validateWithPd(timestamp, clock)
  }

  /**
   * Resolves to true when PD's TSO has reached `timestamp`, and to false if that cannot be confirmed within about two
   * seconds.
   */
  async awaitIssued(timestamp: Timestamp): Promise<boolean> {
    if (this.#deps === undefined) return true
    const { clock } = this.#deps
    const deadline = clock.now() + maxCommitWaitMs
    for (let attempt = 0; !this.isIssued(timestamp); attempt++) {
      if (this.#isClosed || clock.now() >= deadline) return false
      // The first attempt may join a request that was sent before `timestamp` was allocated. The second attempt uses a
      // later request, which confirms any timestamp that PD really allocated. So back off only from the third attempt
      // on.
      if (attempt >= 2) await sleep(clock, commitWaitPollMs)
      await this.refresh()
    }
    return true
  }

  /**
   * Requests a timestamp from PD, or joins the request in flight. Returns `undefined` while requests to PD are failing,
   * so that callers do not wait. Never rejects.
   */
  refresh(): Promise<void> | undefined {
    const deps = this.#deps
    if (deps === undefined || this.#isClosed) return undefined
    if (this.#retryAt === undefined || deps.clock.now() >= this.#retryAt) this.#request ??= this.#send(deps)
    return this.#retryAt === undefined ? this.#request : undefined
  }

  /** Resolves to true when {@link lastIssuedTs} is above all that PD had issued before the call; to false if PD fails. */
  async fetchIssued(): Promise<boolean> {
    if (this.#deps === undefined) return true
    // A request in flight may have been served before the call.
    if (this.#retryAt === undefined) await this.#request
    const request = this.refresh()
    await request
    return request !== undefined && this.#retryAt === undefined
  }

  close(): void {
    this.#isClosed = true
    this.#cancelRequest?.()
  }

  #estimateLimit(clock: Clock): Timestamp {
    return this.#limit + composeTimestamp(Math.floor(clock.now() - this.#lastIssuedAt), 0)
  }

  async #validateWithPd(timestamp: Timestamp, clock: Clock): Promise<TimestampValidity> {
    // The first attempt may join a request that was sent before `timestamp` was allocated.
    for (let attempt = 0; attempt < 2; attempt++) {
      await this.refresh()
      if (timestamp <= this.#estimateLimit(clock)) return 'valid'
      if (this.#retryAt !== undefined || this.#isClosed) return 'unconfirmed'
    }
    return 'future'
  }

  async #send({ clock, placementDriver }: MaxTsDeps): Promise<void> {
    this.#maxReadTsSinceRequest = 0n
    const timeout = clock.after(requestTimeoutMs, () => this.#cancelRequest?.())
    const timestamp = await new Promise<Timestamp | undefined>((resolve, reject) => {
      this.#cancelRequest = () => resolve(undefined)
      placementDriver.timestamps(1).then(resolve, reject)
      // A failure is not logged here: the heartbeats to PD already report PD failures.
    }).catch(() => undefined)
    timeout.cancel()
    this.#request = undefined
    if (timestamp === undefined) {
      this.#retryAt = clock.now() + retryIntervalMs
      return
    }
    this.#retryAt = undefined
    this.updateIssued(timestamp)
    this.#value = maxTimestampOf(this.#maxReadTsSinceRequest, this.#lastIssuedTs)
  }
}
