import { type Clock, type Instant, is, type PlacementDriver, type RegionId, type Timer } from '@stratakv/core'
import type { RaftStore } from '../store/raft-store.ts'

export interface StalePeersDeps {
  readonly store: RaftStore
  readonly placementDriver: Pick<PlacementDriver, 'regionById'>
  readonly clock: Clock
  readonly onError: (error: Error, regionId: RegionId) => void
}

export interface StalePeersOptions {
  /** `raftstore.peer-stale-state-check-interval`. */
  readonly checkMs: number
  /**
   * `raftstore.max-leader-missing-duration`: a replica without a leader for this long checks its membership with PD.
   */
  readonly maxLeaderMissingMs: number
}

/**
 * Finds replicas whose peer was removed while they were unreachable. Such a replica holds back the store's resolved
 * timestamp, so at every check a leaderless replica contacts the other peers, which know of a removal or a merge.
 * Because those may be gone too, PD is queried after `maxLeaderMissingMs`, and the replica is destroyed if the region
 * has a newer epoch without its peer.
 */
export class StalePeers {
  readonly #deps: StalePeersDeps
  readonly #options: StalePeersOptions
  /** Regions without a leader at the last check, and the time of the check that first found them so. */
  #leaderless = new Map<RegionId, Instant>()
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: StalePeersDeps, options: StalePeersOptions) {
    this.#deps = deps
    this.#options = options
    this.#arm()
  }

  /** Stops the checks. Does not wait for PD, which may be unreachable: a late response is ignored. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #arm(): void {
    if (this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#options.checkMs, () => {
      void this.#check().then(() => this.#arm())
    })
  }

  async #check(): Promise<void> {
    const { store, clock, onError } = this.#deps
    const now = clock.now()
    const leaderless = [...store.replicas.values()].filter(
      (replica) => !replica.members.hearsLeader(this.#options.checkMs),
    )
    this.#leaderless = new Map(leaderless.map(({ regionId }) => [regionId, this.#leaderless.get(regionId) ?? now]))
    for (const replica of leaderless) replica.members.ask()
    for (const [regionId, since] of this.#leaderless) {
      if (this.#isClosed || now - since < this.#options.maxLeaderMissingMs) continue
      try {
        await this.#ask(regionId)
      } catch (error) {
        if (!this.#isClosed) onError(error as Error, regionId)
      }
    }
  }

  async #ask(regionId: RegionId): Promise<void> {
    const { store, placementDriver } = this.#deps
    const route = await placementDriver.regionById(regionId)
    if (this.#isClosed) return
    if (route !== undefined) store.removeIfStale(route.region)
  }
}

export const stalePeersOptionsCheck = is.object<StalePeersOptions>({
  checkMs: is.nonNegative,
  maxLeaderMissingMs: is.nonNegative,
})
