import type { RegionId } from '@stratakv/core'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { LogGcOptions } from '../replica/log-gc.ts'
import type { RaftStoreMetrics } from './raft-store-metrics.ts'
import type { ReplicaTable } from './replica-table.ts'

export interface StoreLogGcOptions extends LogGcOptions {
  /** `raftstore.raft-log-gc-tick-interval`. */
  readonly intervalMs: number
  /** Like `maxBytes`, for the logs of all regions on the store together. */
  readonly maxStoreBytes: number
}

export interface LogGcDriverDeps {
  readonly replicas: ReplicaTable
  readonly diskSpace: Pick<DiskSpaceGuard, 'isLow'>
  readonly metrics: RaftStoreMetrics
}

/** The share of `maxStoreBytes` that the logs keep on a nearly full disk. With none, no follower could ever catch up. */
const lowSpaceFraction = 1 / 8

/**
 * Runs Raft log GC for the regions of a store, and keeps their total within its limit. Only a leader can compact a log,
 * so a follower whose log must shrink says so in its responses.
 */
export class LogGcDriver {
  readonly #deps: LogGcDriverDeps
  #options: StoreLogGcOptions

  constructor(deps: LogGcDriverDeps, options: StoreLogGcOptions) {
    this.#deps = deps
    this.#options = options
  }

  get options(): StoreLogGcOptions {
    return this.#options
  }

  setOptions(options: StoreLogGcOptions): void {
    this.#options = options
  }

  /** The periodic round. */
  run(): void {
    const { replicas, metrics } = this.#deps
    const forced = this.limitTotal()
    for (const replica of replicas.values()) {
      if (replica.isHibernating || forced.has(replica.regionId)) continue
      if (replica.isLeader) {
        const lastIndex = replica.log.lastIndex()
        const lags = replica.peerTracker.otherPeersProgress.map(({ match }) => lastIndex - match)
        metrics.logLag.observe(Math.max(0, ...lags))
      }
      replica.gcLog(this.#options, 'routine')
    }
  }

  /** Compacts what no follower needs from these regions' logs. */
  compact(regionIds: Iterable<RegionId>): void {
    for (const id of regionIds) this.#deps.replicas.get(id)?.gcLog(this.#options, 'eager')
  }

  /** Compacts the longest logs, without regard to lagging followers, until the others fit. Returns their regions. */
  limitTotal(maxBytes = this.#options.maxStoreBytes * (this.#deps.diskSpace.isLow ? lowSpaceFraction : 1)) {
    const replicas = [...this.#deps.replicas.values()]
    const forced = new Set<RegionId>()
    let totalBytes = replicas.reduce((sum, { log }) => sum + log.sizeBytes, 0)
    for (const replica of replicas) replica.status.setLogTooLong(false)
    if (totalBytes <= maxBytes) return forced

    for (const replica of replicas.sort((left, right) => right.log.sizeBytes - left.log.sizeBytes)) {
      if (totalBytes <= maxBytes) break
      totalBytes -= replica.log.sizeBytes
      forced.add(replica.regionId)
      replica.status.setLogTooLong(true)
      replica.gcLog(this.#options, 'forced')
    }
    return forced
  }
}
