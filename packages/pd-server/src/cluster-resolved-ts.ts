import type { StoreId, Timestamp } from '@stratakv/core'

/**
 * The cluster's minimum resolved timestamp: the lowest value reported by any store. It never decreases.
 *
 * It is not persisted. After a restart it is 0 (unknown) until all stores have reported again.
 */
export class ClusterResolvedTs {
  readonly #reports = new Map<StoreId, Timestamp>()
  #minResolvedTs: Timestamp = 0n

  /** @param timestamp 0 if the store has no resolved timestamp for some of its replicas */
  report(storeId: StoreId, timestamp: Timestamp): void {
    this.#reports.set(storeId, timestamp)
  }

  /**
   * Returns the minimum resolved timestamp.
   * @param leaderStoreIds the stores that host at least one region leader. Other stores are ignored, because they
   * accept no writes.
   */
  minResolvedTs(leaderStoreIds: readonly StoreId[]): Timestamp {
    let minResolvedTs: Timestamp | undefined
    for (const id of leaderStoreIds) {
      const reported = this.#reports.get(id) ?? 0n
      if (minResolvedTs === undefined || reported < minResolvedTs) minResolvedTs = reported
    }
    if (minResolvedTs !== undefined && minResolvedTs > this.#minResolvedTs) this.#minResolvedTs = minResolvedTs
    return this.#minResolvedTs
  }
}
