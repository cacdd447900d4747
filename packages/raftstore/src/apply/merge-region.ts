import { compareBytes, type LogIndex, type Region, StrataError } from '@stratakv/core'
import type { MergeState } from '../region-state.ts'

/** A merge is invalid for the region and has no effect. */
export class MergeError extends StrataError {
  readonly code = 'RAFTSTORE_MERGE'
  constructor(region: Region, detail: string) {
    super(`region ${region.id}: ${detail}`)
  }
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
 * @throws MergeError
 */
export function regionAfterPrepareMerge(region: Region, target: Region): Region {
  if (!areAdjacent(region, target)) throw new MergeError(region, `merge target ${target.id} is not adjacent`)
  const { confVer, version } = region.epoch
  return { ...region, epoch: { confVer: confVer + 1, version: version + 1 } }
}

/** The target region after CommitMerge. Its epoch version exceeds that of both input regions. @throws MergeError */
export function regionAfterCommitMerge(target: Region, source: Region): Region {
  const isSourceOnRight = precedes(target, source)
  if (!isSourceOnRight && !precedes(source, target))
    throw new MergeError(target, `merge source ${source.id} is not adjacent`)
  const version = Math.max(target.epoch.version, source.epoch.version) + 1
  const range = isSourceOnRight ? { endKey: source.endKey } : { startKey: source.startKey }
  return { ...target, ...range, epoch: { ...target.epoch, version } }
}

/** The source region after RollbackMerge. @throws MergeError if the pending merge was not prepared at index `commit` */
export function regionAfterRollbackMerge(region: Region, merging: MergeState | undefined, commit: LogIndex): Region {
  if (merging?.commit !== commit) throw new MergeError(region, `no merge was prepared at index ${commit}`)
  return { ...region, epoch: { ...region.epoch, version: region.epoch.version + 1 } }
}
