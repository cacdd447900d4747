import { MiB } from '@stratakv/core'
import type { Replica } from '../replica/replica.ts'
import type { LogGcDriver } from './log-gc-driver.ts'
import type { ReplicaTable } from './replica-table.ts'

/** Unapplied entries are held in memory, so their total has a limit even on a large disk. */
const maxTotalBytes = MiB(256)

/** Limits the entries that a store has yet to apply to half of what its Raft logs may hold. */
export class ApplyQuota {
  readonly #replicas: ReplicaTable
  readonly #logGc: Pick<LogGcDriver, 'options'>
  /** The replicas that may have entries to apply. Visiting all of them would be a large part of an idle store's work. */
  readonly #active = new Set<Replica>()
  /** Each backlogged region's share of the total; Infinity while the total is within its limit. */
  #shareBytes = Number.POSITIVE_INFINITY

  constructor(replicas: ReplicaTable, logGc: Pick<LogGcDriver, 'options'>) {
    this.#replicas = replicas
    this.#logGc = logGc
  }

  /** A follower with more committed entries to apply than this accepts no further ones. */
  get maxRegionBytes(): number {
    return Math.min(this.#shareBytes, this.#logGc.options.maxBytes / 2)
  }

  /** Must be called for each Ready, since a log grows only with one. */
  onReady(replica: Replica): void {
    this.#active.add(replica)
  }

  /** Call it periodically. */
  update(): void {
    let totalBytes = 0
    for (const replica of this.#active) {
      const { regionId, log, progress } = replica
      const isCurrent = this.#replicas.get(regionId) === replica
      const bytes = isCurrent ? log.bytesBetween(progress.applied.index, log.lastIndex()) : 0
      totalBytes += bytes
      if (bytes === 0) this.#active.delete(replica)
    }

    const limitBytes = Math.min(maxTotalBytes, this.#logGc.options.maxStoreBytes / 2)
    // The shares apply from half of the limit, because the regions that are below theirs keep growing.
    this.#shareBytes = totalBytes > limitBytes / 2 ? limitBytes / 2 / this.#active.size : Number.POSITIVE_INFINITY
  }
}
