import type { Clock, Instant, PlacementDriver, RegionId, Timer } from '@stratakv/core'
import type { RaftStore } from '../store/raft-store.ts'

export interface StalePeerCheckerDeps {
  readonly store: RaftStore
  readonly placementDriver: Pick<PlacementDriver, 'regionById'>
  readonly clock: Clock
  readonly onError: (error: Error, regionId: RegionId) => void
}

export interface StalePeerCheckerOptions {
  /** `raftstore.peer-stale-state-check-interval`. */
  readonly checkIntervalMs: number
  /**
   * `raftstore.max-leader-missing-duration`: a replica without a leader for this long checks its membership with PD.
   */
  readonly maxLeaderMissingMs: number
}

/**
 * Finds stale peers: replicas that were removed from their region while they were unreachable. A stale peer holds back
 * the store's resolved timestamp.
 *
 * At every check, each leaderless replica contacts the other peers of its region, which tell it if it has been removed
 * or the region has been merged. A peer that has been removed itself names its successors. All their stores may be gone, so
 * after `maxLeaderMissingMs` the checker queries PD.
 * It destroys the replica if PD has a newer epoch of the region that does not include the replica.
 */
export class StalePeerChecker {
  readonly #deps: StalePeerCheckerDeps
  readonly #options: StalePeerCheckerOptions
  /** Regions that had no leader at the last check, and when each was first seen without one. */
  #leaderlessSince = new Map<RegionId, Instant>()
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: StalePeerCheckerDeps, options: StalePeerCheckerOptions) {
    this.#deps = deps
    this.#options = options
    this.#scheduleNext()
  }

  /** Stops the checks. Does not wait for PD, which may be unreachable: a late response is ignored. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #scheduleNext(): void {
    if (this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#options.checkIntervalMs, () => {
      void this.#check().then(() => this.#scheduleNext())
    })
  }

  async #check(): Promise<void> {
    const { store, clock, onError } = this.#deps
    const now = clock.now()
    const leaderless = [...store.replicas.values()].filter(
      (replica) => !replica.peerTracker.hasLiveLeader(this.#options.checkIntervalMs),
    )
    this.#leaderlessSince = new Map(
      leaderless.map(({ regionId }) => [regionId, this.#leaderlessSince.get(regionId) ?? now]),
    )
    for (const replica of leaderless) replica.peerTracker.wakeUpAll()
    for (const [regionId, since] of this.#leaderlessSince) {
      if (this.#isClosed || now - since < this.#options.maxLeaderMissingMs) continue
      try {
        await this.#validateWithPd(regionId)
      } catch (error) {
        if (!this.#isClosed) onError(error as Error, regionId)
      }
    }
  }

  async #validateWithPd(regionId: RegionId): Promise<void> {
    const { store, placementDriver } = this.#deps
    const route = await placementDriver.regionById(regionId)
    if (this.#isClosed) return
    // A record without a leader was loaded from PD's disk. It can be older than the addition of an uninitialized
    // replica, which has no epoch to show that.
    if (route?.leader !== undefined) store.removeIfStale(route.region)
  }
}
