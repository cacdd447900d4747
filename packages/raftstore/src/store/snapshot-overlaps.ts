import type { Region, RegionId } from '@stratakv/core'
import type { Replica } from '../replica/replica.ts'
import type { SnapshotOverlaps } from '../snapshot/snapshot-manager.ts'
import { isNewerEpoch } from './merge-driver.ts'
import type { ReplicaTable } from './replica-table.ts'

/**
 * Finds the local replicas of other regions that a snapshot of `region` overlaps. Two regions must never cover the same
 * key on a store, so an overlapping replica blocks the snapshot. The exception is a replica whose region another store
 * has reported as merged; the snapshot replaces that replica.
 *
 * A region that is merging into `region` also blocks the snapshot, because the merge may be among the entries that the
 * snapshot skips.
 */
export function findSnapshotOverlaps(region: Region, replicas: ReplicaTable): SnapshotOverlaps {
  const mergeSources = [...replicas.valuesIncludingInactive()].filter(
    ({ merging: merge, knownMergedInto, regionId }) => {
      if (regionId === region.id) return false
      if (knownMergedInto?.id === region.id) return true
      return merge?.target.id === region.id && isNewerEpoch(region.epoch, merge.target.epoch)
    },
  )
  return classifyOverlaps(region.id, [...new Set([...replicas.overlapping(region), ...mergeSources])], replicas)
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
  return classifyOverlaps(region.id, replicas.overlapping(region), replicas).blockers[0]
}

function classifyOverlaps(
  regionId: RegionId,
  overlapping: readonly Replica[],
  replicas: ReplicaTable,
): SnapshotOverlaps {
  const isReplaceable = ({ stopped, knownMergedInto: target }: Replica) => {
    // A replica that is being removed will delete its range, and must do so before the snapshot writes there.
    if (stopped !== undefined || target === undefined) return false
    if (target.id === regionId) return true
    // The local replica of the target may still absorb the region by applying the merge.
    const replica = replicas.getIncludingInactive(target.id)
    return replica === undefined || (overlapping.includes(replica) && replica.knownMergedInto !== undefined)
  }
  return {
    blockers: overlapping.filter((replica) => !isReplaceable(replica)),
    replaced: overlapping.filter(isReplaceable),
  }
}
