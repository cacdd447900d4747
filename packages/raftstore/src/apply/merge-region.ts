import { compareBytes, type LogIndex, type Region } from '@stratakv/core'
import { RaftstoreError } from '../raftstore-error.ts'
import type { MergeState } from '../region-state.ts'

export function mergeError(region: Region, detail: string): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_MERGE', `region ${region.id}: ${detail}`)
}

/** True when one of the regions begins where the other ends. */
export function areAdjacent(left: Region, right: Region): boolean {
  return precedes(left, right) || precedes(right, left)
}

function precedes({ endKey }: Region, { startKey }: Region): boolean {
  return endKey.length > 0 && compareBytes(endKey, startKey) === 0
}

/** True when the regions have peers on the same stores, with the same roles. */
export function haveSameStores({ peers: left }: Region, { peers: right }: Region): boolean {
  const hasMatchingPeer = (storeId: number, role: string) =>
    right.some((peer) => peer.storeId === storeId && peer.role === role)
  return left.length === right.length && left.every(({ storeId, role }) => hasMatchingPeer(storeId, role))
}

/**
 * Returns the source region after PrepareMerge. The epoch is bumped, so requests with the old epoch are rejected.
 * @throws RAFTSTORE_MERGE
 */
export function regionAfterPrepareMerge(region: Region, target: Region): Region {
  if (!areAdjacent(region, target)) throw mergeError(region, `merge target ${target.id} is not adjacent`)
  const { confVer, version } = region.epoch
  return { ...region, epoch: { confVer: confVer + 1, version: version + 1 } }
}

/** The target region after CommitMerge. Its epoch version exceeds that of both input regions. @throws RAFTSTORE_MERGE */
export function regionAfterCommitMerge(target: Region, source: Region): Region {
  const isSourceOnRight = precedes(target, source)
  if (!isSourceOnRight && !precedes(source, target))
    throw mergeError(target, `merge source ${source.id} is not adjacent`)
  const version = Math.max(target.epoch.version, source.epoch.version) + 1
  const range = isSourceOnRight ? { endKey: source.endKey } : { startKey: source.startKey }
  return { ...target, ...range, epoch: { ...target.epoch, version } }
}

/** The source region after RollbackMerge. @throws RAFTSTORE_MERGE if the pending merge was not prepared at index `commit` */
export function regionAfterRollbackMerge(region: Region, merging: MergeState | undefined, commit: LogIndex): Region {
  if (merging?.commit !== commit) throw mergeError(region, `no merge was prepared at index ${commit}`)
  return { ...region, epoch: { ...region.epoch, version: region.epoch.version + 1 } }
}
