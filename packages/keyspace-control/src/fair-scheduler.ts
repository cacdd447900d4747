import { type Clock, type Instant, KiB, ServerIsBusyError, type Timer, yieldToEventLoop } from '@stratakv/core'

// A store has one event loop, and a request needs several of its iterations. So a quiet tenant waits mainly for the work
// that others start in each iteration, and for their bytes ahead of it in the Raft log and in flow control. While the store
// is overloaded and several tenants use it, their commands therefore queue here. Each iteration starts only a few, first
// those of the tenant that has had the least service, and each tenant has a small window of commands in flight.

/** The cost of a command is its bytes plus this. */
const commandCostBytes = KiB(2)
const windowBytes = KiB(64)
/** A command that takes longer is waiting for something else, such as a quorum, so it stops counting against the window. */
const maxCountedMs = 200
/** For how long one iteration starts commands. */
const sliceMs = 1
const maxWaitMs = 5000
/** A tenant counts as active, and the store as overloaded, for this long after the last sign of it. */
const memoryMs = 1000
const probeIntervalMs = 20
/** The store is overloaded if a timer is this late. */
const overloadDelayMs = 3
/** Past service counts half after this long. */
const halfLifeMs = 500

interface WaitingCommand {
  readonly since: Instant
  start(): void
  reject(error: Error): void
}

interface RunningCommand {
  readonly since: Instant
  readonly costBytes: number
}

/** A tenant's state in a {@link FairScheduler}. */
export class Share {
  activeAt: Instant = Number.NEGATIVE_INFINITY
  /** The cost of its recent commands. */
  servedBytes = 0
  /** Both oldest first. */
  readonly waiting = new Set<WaitingCommand>()
  readonly running = new Set<RunningCommand>()

  hasRoom(now: Instant): boolean {
    let inFlightBytes = 0
    for (const command of this.running)
      if (now - command.since > maxCountedMs) this.running.delete(command)
      else inFlightBytes += command.costBytes
    return inFlightBytes < windowBytes
  }
}

export interface FairSchedulerDeps {
  readonly clock: Clock
  /** True while flow control limits the store's writes. */
  isThrottled(): boolean
}

/** Shares an overloaded store between tenants. It delays nothing while only one is active, or the store keeps up. */
export class FairScheduler {
  readonly #deps: FairSchedulerDeps
  /** Includes every share that has waiting commands, because `#dispatch` looks nowhere else. */
  readonly #active = new Set<Share>()
  #overloadedAt: Instant = Number.NEGATIVE_INFINITY
  /** Until `close`, a probe is scheduled whenever several shares are active. */
  #probe: Timer | undefined
  #isDispatching = false
  #isClosed = false

  constructor(deps: FairSchedulerDeps) {
    this.#deps = deps
  }

  /** Notes a command of the tenant, and returns true if it must go through `run`. */
  isContended(share: Share, now: Instant): boolean {
    share.activeAt = now
    this.#active.add(share)
    if (this.#active.size === 1 || this.#isClosed) return share.waiting.size > 0
    if (this.#probe === undefined) this.#scheduleProbe()
    return share.waiting.size > 0 || this.#isOverloaded(now)
  }

  /**
   * Executes a command when it is the tenant's turn.
   * @throws ServerIsBusyError if the turn does not come within 5 s
   */
  run<T>(share: Share, writeBytes: number, execute: () => Promise<T>, readBytesOf: (result: T) => number): Promise<T> {
    return new Promise((resolve, reject) => {
      const { clock } = this.#deps
      const start = () => {
        const running = { since: clock.now(), costBytes: commandCostBytes + writeBytes }
        share.running.add(running)
        share.servedBytes += running.costBytes
        execute()
          .then((result) => {
            share.servedBytes += readBytesOf(result)
            resolve(result)
          }, reject)
          .finally(() => {
            share.running.delete(running)
            void this.#dispatch()
          })
      }
      const now = clock.now()
      if (share.waiting.size === 0 && this.#isLight(share) && share.hasRoom(now)) return start()
      share.waiting.add({ since: now, start, reject })
      void this.#dispatch()
    })
  }

  /** Starts the waiting commands. Idempotent. */
  close(): void {
    this.#isClosed = true
    this.#probe?.cancel()
    void this.#dispatch()
  }

  #isOverloaded(now: Instant): boolean {
    return this.#active.size > 1 && now - this.#overloadedAt < memoryMs && !this.#isClosed
  }

  /** True if another tenant has had much more service, so that this one need not even wait for the next iteration. */
  #isLight(share: Share): boolean {
    for (const other of this.#active) if (other.servedBytes > 2 * share.servedBytes) return true
    return false
  }

  #scheduleProbe(): void {
    const { clock, isThrottled } = this.#deps
    const scheduledAt = clock.now()
    this.#probe = clock.after(probeIntervalMs, () => {
      const now = clock.now()
      if (now - scheduledAt >= probeIntervalMs + overloadDelayMs || isThrottled()) this.#overloadedAt = now
      for (const share of this.#active) {
        share.servedBytes *= 2 ** ((scheduledAt - now) / halfLifeMs)
        if (share.waiting.size > 0 || now - share.activeAt < memoryMs) continue
        share.servedBytes = 0
        this.#active.delete(share)
      }
      this.#probe = undefined
      if (this.#active.size > 1) this.#scheduleProbe()
      void this.#dispatch()
    })
  }

  async #dispatch(): Promise<void> {
    if (this.#isDispatching) return
    const { clock } = this.#deps
    this.#isDispatching = true
    while (this.#nextShare(clock.now()) !== undefined) {
      await yieldToEventLoop(clock)
      const startedAt = clock.now()
      for (let now = startedAt; now - startedAt < sliceMs || !this.#isOverloaded(now); now = clock.now()) {
        const share = this.#nextShare(now)
        if (share === undefined) break
        const [command] = share.waiting
        share.waiting.delete(command!)
        if (now - command!.since < maxWaitMs) command!.start()
        else command!.reject(new ServerIsBusyError('the keyspace is using more than its share of the store'))
      }
    }
    this.#isDispatching = false
  }

  #nextShare(now: Instant): Share | undefined {
    const isOverloaded = this.#isOverloaded(now)
    let next: Share | undefined
    for (const share of this.#active) {
      const [oldest] = share.waiting
      if (oldest === undefined || (next !== undefined && next.servedBytes <= share.servedBytes)) continue
      if (!isOverloaded || now - oldest.since >= maxWaitMs || share.hasRoom(now)) next = share
    }
    return next
  }
}
