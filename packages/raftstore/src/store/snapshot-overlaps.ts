import type { Region, RegionId } from '@stratakv/core'
import type { Replica } from '../replica/replica.ts'
import type { SnapshotOverlaps } from '../snapshot/snapshot-manager.ts'
import { isNewerEpoch } from './merge-driver.ts'
import type { ReplicaTable } from './replica-table.ts'

/**
 * Finds the local replicas of other regions that a snapshot of `region` overlaps. Two regions must never cover the same
 * key on a store, so an overlapping replica blocks the snapshot. The exception is a replica whose region another store
 * has reported as merged. The snapshot replaces that replica, unless it has writes in flight, is being removed, or may
 * still be needed to apply the merge: by `region`, if the snapshot is from before it, or by another local target.
 *
 * A source of a merge into `region` counts as overlapping even outside the snapshot's range, if the snapshot may skip
 * the merge. There are two cases:
 * - Another store has reported the merge, and the snapshot's epoch version is at least that of the reported target. The
 *   source is replaced as above.
 * - No store has reported the merge, and the snapshot's epoch is newer than the one for which the merge was prepared.
 *   The source blocks the snapshot.
 */
export function findSnapshotOverlaps(region: Region, replicas: ReplicaTable): SnapshotOverlaps {
  const mergeSources = [...replicas.valuesIncludingInactive()].filter(
    ({ merging: merge, knownMergedInto, regionId }) => {
      if (regionId === region.id) return false
      // After a snapshot from before the merge, the target still has to apply the merge, and needs its source.
      if (knownMergedInto?.id === region.id) return region.epoch.version >= knownMergedInto.epoch.version
      return merge?.target.id === region.id && isNewerEpoch(region.epoch, merge.target.epoch)
    },
  )
  const overlapping = [...new Set([...replicas.overlapping(region), ...mergeSources])]
  return classifyOverlaps(region.id, region.epoch.version, overlapping, replicas)
}

/**
 * Returns a replica that overlaps `region` and therefore prevents this store from creating a replica of `region`;
 * `undefined` if there is none. Replicas that the new replica's snapshot will replace are not blockers. Otherwise they
 * would never be replaced, because the snapshot cannot be received until the new replica exists.
 */
export function findCreationBlocker(
  region: Pick<Region, 'id' | 'startKey' | 'endKey'>,
  replicas: ReplicaTable,
): Replica | undefined {
  return classifyOverlaps(region.id, Number.POSITIVE_INFINITY, replicas.overlapping(region), replicas).blockers[0]
}

function classifyOverlaps(
  regionId: RegionId,
  snapshotVersion: number,
  overlapping: readonly Replica[],
  replicas: ReplicaTable,
): SnapshotOverlaps {
  const isMergedOverlap = (replica: Replica) => overlapping.includes(replica) && replica.knownMergedInto !== undefined
  const isReplaceable = ({ stopped, isIdle, knownMergedInto: target }: Replica) => {
    // A replica that is being removed will delete its range, and must do so before the snapshot writes there.
    if (stopped !== undefined || target === undefined) return false
    // A replica that is applying entries may still split, and the new region would lose its data with this one's.
    if (!isIdle) return false
    if (target.id === regionId) return snapshotVersion >= target.epoch.version
    // The local replica of the target may still absorb the region by applying the merge.
    const replica = replicas.getIncludingInactive(target.id)
    if (replica !== undefined) return isMergedOverlap(replica)
    // The target has no local replica yet, but a lagging replica in its range may still create one by applying a split.
    return replicas
      .overlapping(target)
      .every((other) => other.region.epoch.version >= target.epoch.version || isMergedOverlap(other))
  }
  return {
    blockers: overlapping.filter((replica) => !isReplaceable(replica)),
    replaced: overlapping.filter(isReplaceable),
  }
}
