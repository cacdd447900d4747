import {
  type Clock,
  type Instant,
  type PlacementDriver,
  RpcStatusError,
  rpcStatus,
  type StoreId,
  type Timer,
} from '@stratakv/core'
import { inBackground } from '@stratakv/core/internal'
import type { RegionRoute } from './region-route.ts'
import type { StoreEntry } from './store-cache.ts'
import type { StoreReachability } from './store-reachability.ts'

/** An attempt is checked once it has been in flight for one to two intervals, and then at each interval. */
const checkIntervalMs = 500
/** Maximum number of concurrent region lookups, so that an overloaded cluster does not also overload PD. */
const maxLookupCount = 32
/** If PD keeps naming a leader that the stores deny, its report interrupts slow requests at most this often. */
const repeatReportAfterMs = 10_000

export interface StallDetectorDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'regionById'>
  readonly reachability: StoreReachability
}

/** One request in flight. */
export interface Attempt {
  readonly route: RegionRoute
  /** The store that executes the request. */
  readonly store: StoreEntry
  /** The store that forwards it, if any. */
  readonly proxy: StoreEntry | undefined
  /** Stops waiting for the response. The request may still be executed. */
  readonly abandon: (error: RpcStatusError) => void
}

/**
 * Abandons the attempts that would otherwise wait for their whole timeout: those to a store that has stopped responding,
 * and those to a deposed leader, which cannot learn the outcome of its proposals while it is partitioned. A request that is
 * merely slow, such as one that waits for a lock, is left alone.
 */
export class StallDetector {
  readonly #deps: StallDetectorDeps
  /** The attempts that began since the last check, and the earlier ones. */
  #recent = new Set<Attempt>()
  readonly #stalled = new Set<Attempt>()
  readonly #lookups = new Set<RegionRoute>()
  readonly #reports = new WeakMap<RegionRoute, { readonly storeId: StoreId; readonly at: Instant }>()
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: StallDetectorDeps) {
    this.#deps = deps
  }

  add(attempt: Attempt): void {
    this.#recent.add(attempt)
    if (this.#timer === undefined) inBackground(() => this.#schedule())
  }

  /** Returns false if the attempt has been abandoned. */
  remove(attempt: Attempt): boolean {
    const wasInFlight = this.#recent.delete(attempt) || this.#stalled.delete(attempt)
    if (this.#recent.size + this.#stalled.size === 0) {
      this.#timer?.cancel()
      this.#timer = undefined
    }
    return wasInFlight
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    if (!this.#isClosed) this.#timer = this.#deps.clock.after(checkIntervalMs, () => this.#check())
  }

  #check(): void {
    this.#timer = undefined
    const receivers = new Set<StoreEntry>()
    for (const { route, store, proxy } of this.#stalled) {
      receivers.add(proxy ?? store)
      if (this.#lookups.size < maxLookupCount && !this.#lookups.has(route)) void this.#checkLeader(route)
    }
    for (const receiver of receivers) void this.#checkStore(receiver)
    for (const attempt of this.#recent) this.#stalled.add(attempt)
    this.#recent = new Set()
    if (this.#stalled.size > 0) this.#schedule()
  }

  async #checkStore(receiver: StoreEntry): Promise<void> {
    const error = await this.#deps.reachability.probe(receiver)
    if (error !== undefined) this.#abandon(error, ({ store, proxy = store }) => proxy === receiver)
  }

  async #checkLeader(route: RegionRoute): Promise<void> {
    const { placementDriver, clock } = this.#deps
    const earlier = new Set([...this.#stalled].filter((attempt) => attempt.route === route))
    this.#lookups.add(route)
    // Without PD, the attempts keep waiting, and the next check asks again.
    const leader = (await placementDriver.regionById(route.id).catch(() => undefined))?.leader
    this.#lookups.delete(route)
    if (leader === undefined) return
    const isDeposed = (attempt: Attempt) => earlier.has(attempt) && attempt.store.id !== leader.storeId
    const last = this.#reports.get(route)
    if (last?.storeId === leader.storeId && clock.now() - last.at < repeatReportAfterMs) return
    const error = new RpcStatusError(rpcStatus.aborted, `store ${leader.storeId} now leads region ${route.id}`)
    if (!this.#abandon(error, isDeposed)) return
    this.#reports.set(route, { storeId: leader.storeId, at: clock.now() })
    route.switchLeader(leader)
  }

  /** Returns true if any attempt has matched. */
  #abandon(error: RpcStatusError, matches: (attempt: Attempt) => boolean): boolean {
    const attempts = [...this.#stalled, ...this.#recent].filter(matches)
    for (const attempt of attempts) {
      this.remove(attempt)
      attempt.abandon(error)
    }
    return attempts.length > 0
  }
}
