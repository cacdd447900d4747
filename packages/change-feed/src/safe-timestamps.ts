import {
  checkArgument,
  is,
  type LogIndex,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  regionCheck,
  type Timestamp,
} from '@stratakv/core'

/** What the leader of a region has said: every commit at or below `safeTs` stands in the log at or before `appliedIndex`. */
export interface ReadState {
  readonly appliedIndex: LogIndex
  readonly safeTs: Timestamp
}

interface Progress {
  /** Version of the region's epoch for which the timestamps hold. */
  version: number
  /** Every commit at or below this timestamp is in the engine here. */
  safeTs: Timestamp
  /** Ascending. These hold once the engine here has the entries, too. */
  waiting: readonly ReadState[]
}

/** States that wait for entries, for each region. A further one takes the place of the newest, so the oldest can still come true. */
const maxWaitingCount = 8

const readStateCheck = is.having<ReadState>({ appliedIndex: is.anyNumber, safeTs: is.bigint })

/**
 * For each region that has a replica on this store, the timestamp up to which the replica can be read without asking the leader. (TiKV
 * components/raftstore/src/store/util.rs, RegionReadProgress.)
 *
 * What was said once stays true, whoever leads the region later. It is lost when the store is closed.
 */
export class SafeTimestamps implements RegionObserver {
  readonly #regions = new Map<RegionId, Progress>()

  /**
   * The leader has told the state. `region` is the region as it is here, and must have the version that the leader has said with it.
   * A leader calls this for its own regions, too.
   */
  heard(region: Region, state: ReadState): void {
    checkArgument('region', region, regionCheck)
    checkArgument('state', state, readStateCheck)
    const progress = this.#of(region)
    const { waiting } = progress
    const newest = waiting.at(-1)
    if (state.safeTs <= progress.safeTs || (newest !== undefined && newest.safeTs >= state.safeTs)) return
    progress.waiting = [...waiting.slice(0, maxWaitingCount - 1), state]
  }

  /**
   * Every commit at or below the returned timestamp is in the engine, and no such commit will ever be added. 0: not known.
   * `appliedIndex`: the last entry of the region that the engine here has.
   */
  at(regionId: RegionId, appliedIndex: LogIndex): Timestamp {
    checkArgument('regionId', regionId, is.unsigned)
    checkArgument('appliedIndex', appliedIndex, is.anyNumber)
    const progress = this.#regions.get(regionId)
    if (progress === undefined) return 0n
    const { waiting } = progress
    if (waiting.length > 0 && waiting[0]!.appliedIndex <= appliedIndex) {
      const held = waiting.findLast((state) => state.appliedIndex <= appliedIndex)!
      progress.safeTs = held.safeTs
      progress.waiting = waiting.filter(({ safeTs }) => safeTs > held.safeTs)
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
      // The safe timestamp of the source may be lower, and its keys belong to this region now.
      const sourceTs = settled(source)
      let safeTs = settled(progress)
      if (sourceTs < safeTs) safeTs = sourceTs
      this.#set(region, safeTs)
      return
    }
    if (progress === undefined || progress.version === region.epoch.version) return
    // A snapshot can contain merges that this store has not heard of.
    const safeTs = type === 'snapshot' ? 0n : settled(progress)
    this.#set(region, safeTs)
    if (type === 'split') for (const created of change.created) this.#set(created, safeTs)
  }

  /** Forgets the regions that have left this store. */
  keepOnly(isHere: (id: RegionId) => boolean): void {
    checkArgument('isHere', isHere, is.function)
    for (const id of this.#regions.keys()) if (!isHere(id)) this.#regions.delete(id)
  }

  #of(region: Region): Progress {
    const known = this.#regions.get(region.id)
    return known?.version === region.epoch.version ? known : this.#set(region, 0n)
  }

  #set(region: Region, safeTs: Timestamp): Progress {
    const progress: Progress = { version: region.epoch.version, safeTs, waiting: [] }
    this.#regions.set(region.id, progress)
    return progress
  }
}

/**
 * The safe timestamp when the region gets another version. The leader has told all states of the old version before it applied that change,
 * so their entries come before the change, and the engine here has them.
 */
function settled(progress: Progress | undefined): Timestamp {
  return progress?.waiting.at(-1)?.safeTs ?? progress?.safeTs ?? 0n
}
