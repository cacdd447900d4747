import { type Region, type RegionEpoch, type RegionId, RegionNotFoundError, type StoreId } from '@stratakv/core'
import { mergeError } from '../apply/merge-region.ts'
import type { RegionCommand } from '../command/region-command.ts'
import type { MergeState, RegionState } from '../region-state.ts'
import { buildPrepareMerge, entriesAfter, isSameRegion, type MergeLimits } from '../replica/merge-readiness.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaTable } from './replica-table.ts'

// A merge is a two-phase commit between two Raft groups, the source and the target. They are adjacent and have their
// replicas on the same stores, so no data moves.
//
// 1. The source's leader lets observers persist their state, such as in-memory locks. It then proposes PrepareMerge,
//    with the target's epoch and `minIndex`, the first entry that a replica of the source may lack.
// 2. Applying PrepareMerge freezes the source: it accepts only RollbackMerge, and no longer compacts its log.
// 3. The store that leads the target proposes CommitMerge to it, with the source's entries from `minIndex` on.
// 4. To apply CommitMerge, each store first applies the entries that its source replica is missing. It then extends the
//    target and marks the source as a tombstone, in one batch.
//
// The target's log decides the outcome. CommitMerge takes effect only at the epoch from step 1, and changes that epoch,
// so proposing it again is harmless. If another entry changes the epoch first, the merge can never commit, and only
// then is the source rolled back. The driver has no state of its own: every store periodically derives the next step
// from its replicas, so a merge survives restarts and leader changes.

/** What this store knows about a merge target, from its replica or its tombstone. */
export interface MergeTargetState {
  readonly epoch: RegionEpoch
  /** True when the target has a replica on this store. */
  readonly hasLocalReplica: boolean
  /** The epoch in the last Raft snapshot that was applied to the target's replica. */
  readonly snapshotEpoch: RegionEpoch | undefined
}

/**
 * Decides what to do about a prepared merge, based on the local state of the target:
 * - `commit`: the target still has the epoch for which the merge was prepared. The merge can be committed only at that
 *   epoch.
 * - `roll-back`: the target has advanced past that epoch by applying entries, and the source still exists. All replicas
 *   of the target have the same log, so none will ever commit the merge.
 * - `wait`: the outcome is not known yet. For example, if the target advanced past the epoch through a snapshot, the
 *   merge may be among the entries that it skipped.
 */
function decideMergeAction(
  { target: { epoch } }: MergeState,
  target: MergeTargetState | undefined,
): 'commit' | 'roll-back' | 'wait' {
  if (target === undefined) return 'wait'
  if (isNewerEpoch(target.epoch, epoch)) {
    return target.snapshotEpoch !== undefined && isNewerEpoch(target.snapshotEpoch, epoch) ? 'wait' : 'roll-back'
  }
  const hasSameEpoch = target.epoch.version === epoch.version && target.epoch.confVer === epoch.confVer
  return hasSameEpoch && target.hasLocalReplica ? 'commit' : 'wait'
}

/** True if either counter of `epoch` is greater than that of `other`. */
export function isNewerEpoch(epoch: RegionEpoch, other: RegionEpoch): boolean {
  return epoch.version > other.version || epoch.confVer > other.confVer
}

export interface MergeDriverDeps {
  readonly storeId: StoreId
  readonly replicas: ReplicaTable
  readonly limits: MergeLimits
  /** Destroys a replica whose region no longer exists. */
  readonly destroy: (replica: Replica) => void
}

/** Prepares, commits and rolls back the merges on a store. `check` proposes lost merge commands again. */
export class MergeDriver {
  readonly #deps: MergeDriverDeps

  constructor(deps: MergeDriverDeps) {
    this.#deps = deps
  }

  /** See `RaftStore.mergeInto`. */
  async start(sourceId: RegionId, target: Region): Promise<void> {
    // Reject an impossible merge before observers write anything for it.
    this.#buildPrepareMerge(sourceId, target)
    const source = this.#deps.replicas.get(sourceId)!
    await source.handover(() => source.propose(this.#buildPrepareMerge(sourceId, target)))
  }

  /** @throws RAFTSTORE_MERGE, RegionNotFoundError, NotLeaderError, MergingModeError */
  #buildPrepareMerge(sourceId: RegionId, target: Region): RegionCommand {
    const { replicas, storeId, limits } = this.#deps
    const source = replicas.get(sourceId)
    const localTarget = replicas.get(target.id)
    if (source === undefined) throw new RegionNotFoundError(sourceId)
    if (localTarget === undefined || !isSameRegion(localTarget.region, target) || localTarget.merging !== undefined) {
      throw mergeError(
        source.region,
        `target region ${target.id} is missing, has changed or is merging on store ${storeId}`,
      )
    }
    for (const { merging } of replicas.values()) {
      if (merging?.target.id === sourceId)
        throw mergeError(source.region, 'another region is being merged into this one')
    }
    return buildPrepareMerge(source, localTarget.region, limits)
  }

  check(source: Replica): void {
    const { merging } = source
    if (source.knownMergedInto !== undefined) this.#destroyIfOrphaned(source, source.knownMergedInto)
    else if (merging !== undefined) {
      const { epoch } = source.region
      const action = decideMergeAction(merging, this.#targetState(merging.target))
      if (action === 'roll-back')
        source.proposeOrForward({ epoch, body: { type: 'rollback-merge', commit: merging.commit } })
      if (action === 'commit') this.#commit(source, merging)
    }
  }

  #targetState({ id }: Region): MergeTargetState | undefined {
    const target = this.#deps.replicas.get(id)
    if (target?.isInitialized) {
      const { region, snapshotEpoch } = target
      return { epoch: region.epoch, snapshotEpoch, hasLocalReplica: true }
    }
    const tombstone = this.#deps.replicas.tombstone(id)
    return (
      tombstone && { epoch: tombstone.region.epoch, snapshotEpoch: tombstone.snapshotEpoch, hasLocalReplica: false }
    )
  }

  #commit(source: Replica, { target, minIndex, commit }: NonNullable<RegionState['merging']>): void {
    const replica = this.#deps.replicas.get(target.id)
    if (!replica?.isLeader) return
    const entries = entriesAfter(source.log, minIndex - 1, commit)
    if (entries === undefined) return
    const body = { type: 'commit-merge', source: source.region, commit, entries } as const
    replica.propose({ epoch: target.epoch, body }).catch(() => {})
  }

  /**
   * Handles a merge source that is known to have been merged on other stores. Its local replica is destroyed once no
   * local replica of the target can commit the merge. That is the case if this store has no target replica and will not
   * get one, or if the target replica has skipped the merge.
   *
   * The target replica skips the merge if it applies a Raft snapshot that was taken after both the merge and a later
   * split, so that the snapshot does not cover the source's keys. If the source replica were kept, it would prevent the
   * region that now owns those keys from moving to this store.
   */
  #destroyIfOrphaned(source: Replica, { id, peers, epoch }: Region): void {
    const { replicas, storeId } = this.#deps
    const target = replicas.getIncludingInactive(id)
    const willBeCreated = peers.some((peer) => peer.storeId === storeId) && replicas.tombstone(id) === undefined
    const canCommit = target === undefined ? willBeCreated : !isNewerEpoch(target.region.epoch, epoch)
    if (!canCommit) this.#deps.destroy(source)
  }
}
