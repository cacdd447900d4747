import type { RaftLogEngine } from '@stratakv/core'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { SnapshotAdmission } from '../snapshot/snapshot-admission.ts'
import type { ApplyLoop } from './apply-loop.ts'
import type { LogCompactor } from './log-compactor.ts'
import type { LogGcDriver } from './log-gc-driver.ts'
import type { LogPurger } from './log-purger.ts'
import type { LogWriter } from './log-writer.ts'
import type { ReplicaTable } from './replica-table.ts'
import type { SpaceReclaimer } from './space-reclaimer.ts'

export interface DiskReclaimerDeps {
  readonly logEngine: RaftLogEngine
  readonly replicas: ReplicaTable
  readonly diskSpace: Pick<DiskSpaceGuard, 'isLow'>
  readonly writer: LogWriter
  readonly applyLoop: ApplyLoop
  readonly logGc: LogGcDriver
  readonly compactor: LogCompactor
  readonly purger: LogPurger
  readonly spaceReclaimer: SpaceReclaimer
  readonly snapshotAdmission: SnapshotAdmission
  readonly isStopped: () => boolean
}

/**
 * Frees a store's disk space on demand, ahead of the periodic rounds of log GC, purging and compaction. The methods
 * reject with errors of the engines.
 */
export class DiskReclaimer {
  readonly #deps: DiskReclaimerDeps

  constructor(deps: DiskReclaimerDeps) {
    this.#deps = deps
  }

  /**
   * Compacts Raft logs, and the engine's key range with the most deletes. Call it periodically while the disk is nearly
   * full. Calls must not overlap.
   */
  async reclaim(): Promise<void> {
    await this.reclaimLogs()
    if (!this.#deps.isStopped()) await this.#deps.spaceReclaimer.reclaim()
  }

  /** Frees the extra copies of recent writes, in the Raft log and the WAL, and compacts ranges with deletes until `shouldStop`. */
  async reclaimRecentWrites(shouldStop?: () => boolean): Promise<void> {
    const { writer, applyLoop, spaceReclaimer } = this.#deps
    await writer.drained()
    await applyLoop.waitApplied()
    await this.reclaimLogs()
    await spaceReclaimer.reclaimAll(shouldStop)
    await this.reclaimLogs()
  }

  /**
   * Frees all the space it can, after GC. Followers that are down or full lose their place in the logs. A full one is
   * then sent snapshots, which no longer have the deleted data.
   */
  async reclaimAll(): Promise<void> {
    const { snapshotAdmission, logGc, isStopped } = this.#deps
    if (isStopped()) return
    snapshotAdmission.forgetSizes()
    logGc.limitTotal(0)
    await this.reclaimRecentWrites()
  }

  /**
   * Starts to compact all Raft logs, and purges the files that earlier compactions have made obsolete. Does nothing if
   * the logs use less than `minBytes`.
   */
  async reclaimLogs(minBytes = 0): Promise<void> {
    const { logEngine, logGc, replicas, compactor, purger, diskSpace, isStopped } = this.#deps
    if (isStopped() || logEngine.usedBytes() < minBytes) return
    const forced = logGc.limitTotal()
    logGc.compact([...replicas.values()].map(({ regionId }) => regionId).filter((id) => !forced.has(id)))
    await compactor.flush()
    if (!isStopped()) await purger.purge(diskSpace.isLow)
  }

  /**
   * Reclaims log space if the log's files have outgrown `logGc.maxStoreBytes`. Call it often: at a high write rate, a
   * small disk would fill up between the periodic rounds.
   */
  async limitLogs(): Promise<void> {
    const { logEngine, logGc, compactor, purger, isStopped } = this.#deps
    if (isStopped() || logEngine.usedBytes() <= 2 * logGc.options.maxStoreBytes) return
    logGc.limitTotal()
    await compactor.flush()
    if (!isStopped()) await purger.purge()
  }
}
