import type { RegionId, RegionReads } from '@stratakv/core'

/** A replica, as far as its reads matter here. */
export interface ReadSource {
  readonly regionId: RegionId
  /** Size of what was read since the replica was opened. */
  readonly bytesRead: number
  readonly keysRead: number
}

// Less is no news in the 10 s between two heartbeats, and 1000 regions are enough to find out what makes a store busy. The numbers are TiKV's
// (tikv v6.1.0 components/raftstore/src/store/worker/pd.rs).
const minBytes = 80 * 1024
const minKeys = 1280
const maxRegions = 1000

/** Finds the regions that a store reads most, whether it leads them or not. */
export class HotReads {
  readonly #before = new WeakMap<ReadSource, { readonly bytesRead: number; readonly keysRead: number }>()

  /** What was read since the last call, with the most bytes first. Regions that are hardly read are left out. */
  take(replicas: Iterable<ReadSource>): RegionReads[] {
    const hot: RegionReads[] = []
    for (const replica of replicas) {
      const { regionId, bytesRead, keysRead } = replica
      const before = this.#before.get(replica) ?? { bytesRead: 0, keysRead: 0 }
      if (before.keysRead === keysRead) continue
      this.#before.set(replica, { bytesRead, keysRead })
      const reads = { regionId, bytesRead: bytesRead - before.bytesRead, keysRead: keysRead - before.keysRead }
      if (reads.bytesRead >= minBytes || reads.keysRead >= minKeys) hot.push(reads)
    }
    return hot.sort((left, right) => right.bytesRead - left.bytesRead).slice(0, maxRegions)
  }
}
