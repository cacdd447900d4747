import type { RegionId, RegionReadStats } from '@stratakv/core'
import type { TrafficCounters } from '../replica/region-traffic.ts'
import { queriesSince } from '../worker/query-counter.ts'

/** The fields of a replica that {@link HotReadTracker} reads. */
export interface ReadSource {
  readonly regionId: RegionId
  readonly traffic: Pick<TrafficCounters, 'bytesRead' | 'keysRead' | 'queries'>
}

// A region is reported if it reaches `minBytes` or `minKeys` in the 10 s between store heartbeats. At most
// `maxRegions` are reported. The thresholds are TiKV's (tikv v6.1.0 components/raftstore/src/store/worker/pd.rs).
const minBytes = 80 * 1024
const minKeys = 1280
const maxRegions = 1000

/** Finds a store's read hotspots, among both leaders and followers. */
export class HotReadTracker {
  readonly #previous = new WeakMap<ReadSource, Omit<RegionReadStats, 'regionId'>>()

  /**
   * Returns the read flow per region since the last call, by descending bytes. Regions below the thresholds are
   * omitted.
   */
  take(replicas: Iterable<ReadSource>): RegionReadStats[] {
    const hot: RegionReadStats[] = []
    for (const replica of replicas) {
      const { regionId, traffic } = replica
      const { bytesRead, keysRead } = traffic
      const previous = this.#previous.get(replica) ?? { bytesRead: 0, keysRead: 0 }
      if (previous.keysRead === keysRead) continue
      const queries = traffic.queries?.counts
      this.#previous.set(replica, { bytesRead, keysRead, ...(queries && { queries }) })
      const reads = {
        regionId,
        bytesRead: bytesRead - previous.bytesRead,
        keysRead: keysRead - previous.keysRead,
        ...(queries && { queries: queriesSince(queries, previous.queries) }),
      }
      if (reads.bytesRead >= minBytes || reads.keysRead >= minKeys) hot.push(reads)
    }
    return hot.sort((left, right) => right.bytesRead - left.bytesRead).slice(0, maxRegions)
  }
}
