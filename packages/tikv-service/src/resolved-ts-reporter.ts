import type { SafeTimestamps } from '@stratakv/change-feed'
import type { Clock, PlacementDriver, StoreId, Timer, Timestamp } from '@stratakv/core'
import type { RaftStore } from '@stratakv/raftstore'

export interface ResolvedTsReporterDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'reportResolvedTs'>
  readonly store: Pick<RaftStore, 'views' | 'replicaView'>
  readonly safeTimestamps: Pick<SafeTimestamps, 'getSafeTs'>
  readonly storeId: StoreId
}

/** Periodically reports this store's minimum resolved timestamp to PD. */
export class ResolvedTsReporter {
  readonly #deps: ResolvedTsReporterDeps
  readonly #intervalMs: number
  #timer: Timer | undefined
  #isClosed = false

  /** @param intervalMs 0 disables reporting */
  constructor(deps: ResolvedTsReporterDeps, { intervalMs }: { readonly intervalMs: number }) {
    this.#deps = deps
    this.#intervalMs = intervalMs
  }

  start(): void {
    if (this.#intervalMs === 0 || this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#intervalMs, () => void this.#report())
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #report(): Promise<void> {
    const { placementDriver, storeId } = this.#deps
    try {
      await placementDriver.reportResolvedTs(storeId, this.#minSafeTs())
    } catch {
      // PD is unreachable, which the store heartbeat already logs. The next report replaces the failed one.
    }
    this.start()
  }

  /**
   * The minimum safe timestamp of this store's replicas; 0 if any is unknown. Followers are included, because after a
   * leader change the new leader has no resolved timestamp until it has scanned the region's locks.
   */
  #minSafeTs(): Timestamp {
    const { store, safeTimestamps } = this.#deps
    let minSafeTs: Timestamp | undefined
    for (const { region } of store.views()) {
      const safeTs = safeTimestamps.getSafeTs(region.id, store.replicaView(region.id)?.appliedIndex ?? 0)
      if (minSafeTs === undefined || safeTs < minSafeTs) minSafeTs = safeTs
    }
    return minSafeTs ?? 0n
  }
}
