import type { LogIndex, Region, RegionChange, RegionId, RegionObserver, Timestamp } from '@stratakv/core'

/** A leader's guarantee that every commit at or below `safeTs` is in the log at or before `appliedIndex`. */
export interface ReadState {
  readonly appliedIndex: LogIndex
  readonly safeTs: Timestamp
}

interface ReadProgress {
  /** The region's epoch version for which the timestamps are valid. */
  version: number
  /** Every commit at or below this timestamp is in the local engine. */
  safeTs: Timestamp
  /** Read states whose index is not applied locally yet, in ascending order. */
  pending: readonly ReadState[]
}

/**
 * Maximum number of pending states per region. When the list is full, a new state replaces the newest entry. The oldest
 * entries are kept because their indexes will be applied first, so the safe timestamp of a lagging replica still
 * advances.
 */
const maxPendingStates = 8

/**
 * The safe timestamp of each local replica: the timestamp up to which it can serve stale reads without contacting the
 * leader. (TiKV components/raftstore/src/store/util.rs, RegionReadProgress.)
 *
 * A safe timestamp stays valid across leader changes. It is not persisted.
 */
export class SafeTimestamps implements RegionObserver {
  readonly #regions = new Map<RegionId, ReadProgress>()

  /**
   * Records a read state from the leader. `region` is the local replica's region, and its epoch version must match the
   * version that the leader sent with the state. A leader also calls this for its own regions.
   */
  update(region: Region, state: ReadState): void {
    const progress = this.#getOrCreateProgress(region)
    const { pending } = progress
    const newest = pending.at(-1)
    if (state.safeTs <= progress.safeTs || (newest !== undefined && newest.safeTs >= state.safeTs)) return
    progress.pending = [...pending.slice(0, maxPendingStates - 1), state]
  }

  /**
   * Returns the region's safe timestamp, or 0 if it is unknown. Every commit at or below it is in the engine, and no
   * commit at or below it will be added. `appliedIndex` is the local replica's applied index.
   */
  getSafeTs(regionId: RegionId, appliedIndex: LogIndex): Timestamp {
    const progress = this.#regions.get(regionId)
    if (progress === undefined) return 0n
    const { pending } = progress
    if (pending.length > 0 && pending[0]!.appliedIndex <= appliedIndex) {
      const reached = pending.findLast((state) => state.appliedIndex <= appliedIndex)!
      progress.safeTs = reached.safeTs
      progress.pending = pending.filter(({ safeTs }) => safeTs > reached.safeTs)
    }
    return progress.safeTs
  }

  onRegionChange(change: RegionChange): void {
    const { region, type } = change
    const progress = this.#regions.get(region.id)
    if (type === 'merge') {
      const source = this.#regions.get(change.source.id)
      this.#regions.delete(change.source.id)
      if (progress === undefined) return
      // The source region's keys now belong to this region, so use the lower of the two safe timestamps.
      const sourceTs = finalSafeTs(source)
      let safeTs = finalSafeTs(progress)
      if (sourceTs < safeTs) safeTs = sourceTs
      this.#resetProgress(region, safeTs)
      return
    }
    if (progress === undefined || progress.version === region.epoch.version) return
    // Reset the safe timestamp after a Raft snapshot, because the snapshot can include merges that this store has not
    // applied.
    const safeTs = type === 'snapshot' ? 0n : finalSafeTs(progress)
    this.#resetProgress(region, safeTs)
    if (type === 'split') for (const created of change.created) this.#resetProgress(created, safeTs)
  }

  /** Drops the state of the regions that no longer have a replica on this store. */
  retainRegions(isLocal: (id: RegionId) => boolean): void {
    for (const id of this.#regions.keys()) if (!isLocal(id)) this.#regions.delete(id)
  }

  #getOrCreateProgress(region: Region): ReadProgress {
    const existing = this.#regions.get(region.id)
    return existing?.version === region.epoch.version ? existing : this.#resetProgress(region, 0n)
  }

  #resetProgress(region: Region, safeTs: Timestamp): ReadProgress {
    const progress: ReadProgress = { version: region.epoch.version, safeTs, pending: [] }
    this.#regions.set(region.id, progress)
    return progress
  }
}

/**
 * Returns the last safe timestamp of a region whose epoch version is changing. Pending states are included: the leader
 * published them before it applied the epoch change, so the log entries that they refer to precede that change and are
 * already applied locally.
 */
function finalSafeTs(progress: ReadProgress | undefined): Timestamp {
  return progress?.pending.at(-1)?.safeTs ?? progress?.safeTs ?? 0n
}
