import type { SafeTimestamps } from '@stratakv/change-feed'
import { compareBytes, type MethodBinding, type Region, type RegionId, type Timestamp, unary } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { CheckLeaderResponse, type KeyRange, type LeaderInfo, StoreSafeTSResponse } from '@stratakv/proto/kvrpcpb'
import type { RaftStore, ReplicaView } from '@stratakv/raftstore'

export interface CheckLeaderServiceDeps {
  readonly store: Pick<RaftStore, 'replicaView' | 'views'>
  readonly safeTimestamps: Pick<SafeTimestamps, 'getSafeTs' | 'update'>
}

/** Serves `CheckLeader` for other stores (see {@link CheckLeaderClient}) and `GetStoreSafeTS` for clients. */
export function checkLeaderService({ store, safeTimestamps }: CheckLeaderServiceDeps): readonly MethodBinding[] {
  const checkLeader = (info: LeaderInfo): boolean => {
    const view = store.replicaView(info.regionId)
    if (view === undefined || !matchesLeaderInfo(info, view)) return false
    const { readState } = info
    if (readState !== undefined && readState.safeTs > 0n) safeTimestamps.update(view.region, readState)
    return true
  }
  const safeTsOf = (id: RegionId): Timestamp => safeTimestamps.getSafeTs(id, store.replicaView(id)?.appliedIndex ?? 0)

  return [
    unary(tikvMethods.checkLeader, ({ regions, ts }) =>
      CheckLeaderResponse.create({ regions: regions.filter(checkLeader).map(({ regionId }) => regionId), ts }),
    ),
    unary(tikvMethods.getStoreSafeTS, ({ keyRange }) => {
      // As in TiKV, replicas without a safe timestamp are skipped. A stale read on such a replica fails and is retried
      // on the leader.
      const regionSafeTimestamps = store
        .views()
        .filter(({ region }) => overlaps(region, keyRange))
        .map(({ region }) => safeTsOf(region.id))
        .filter((safeTs) => safeTs > 0n)
      return StoreSafeTSResponse.create({
        safeTs: regionSafeTimestamps.reduce(minTimestamp, regionSafeTimestamps[0] ?? 0n),
      })
    }),
  ]
}

function matchesLeaderInfo({ peerId, term, regionEpoch }: LeaderInfo, view: ReplicaView): boolean {
  const { epoch } = view.region
  const isSameEpoch = regionEpoch?.version === epoch.version && regionEpoch.confVer === epoch.confVer
  return isSameEpoch && view.term === term && view.leader?.id === peerId
}

/** The bounds of `range` must be encoded keys, because they are compared with region boundaries. */
function overlaps({ startKey, endKey }: Region, range: KeyRange | undefined): boolean {
  if (range === undefined) return true
  const startsBeforeRangeEnd = range.endKey.length === 0 || compareBytes(startKey, range.endKey) < 0
  return startsBeforeRangeEnd && (endKey.length === 0 || compareBytes(range.startKey, endKey) < 0)
}

function minTimestamp(left: Timestamp, right: Timestamp): Timestamp {
  return right < left ? right : left
}
