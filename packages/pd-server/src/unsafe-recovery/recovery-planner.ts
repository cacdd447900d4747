import {
  compareBytes,
  emptyBytes,
  type PeerReport,
  type RecoveryPlan,
  type Region,
  type RegionId,
  type StoreId,
} from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import { RegionsInfo } from '@stratakv/pd-scheduler/internal'

export interface ReportedReplica extends PeerReport {
  readonly storeId: StoreId
}

export type Hole = Pick<Region, 'startKey' | 'endKey'>

/** A region that cannot elect a leader. */
export interface UnavailableRegion {
  readonly region: Region
  /** The surviving replica with the most up-to-date log. */
  readonly leader: ReportedReplica
  readonly members: readonly ReportedReplica[]
}

/** What the reports of all surviving stores say about the cluster. */
export interface Survivors {
  /** The newest version of each region that no newer region overlaps, in key order. */
  readonly regions: readonly Region[]
  readonly unavailable: readonly UnavailableRegion[]
  /** Members of `regions` that have not applied the latest split or merge. */
  readonly lagging: readonly ReportedReplica[]
  /** Replicas that are not members of `regions`. */
  readonly outdated: readonly ReportedReplica[]
  /** The key ranges that `regions` do not cover. */
  readonly holes: readonly Hole[]
}

/**
 * Combines the reports of all surviving stores (pd v6.1.0, server/cluster/unsafe_recovery_controller.go).
 * @param isStuck true for a region that has failed to elect a leader for a long time. Its voters without a replica
 * then count as lost, although their stores are up.
 */
export function analyzeReports(
  reports: ReadonlyMap<StoreId, readonly PeerReport[]>,
  isStuck: (region: Region) => boolean,
): Survivors {
  const all = [...reports].flatMap(([storeId, peers]) => peers.map((peer): ReportedReplica => ({ ...peer, storeId })))
  const byRegion = new Map<RegionId, ReportedReplica[]>()
  for (const replica of all) byRegion.set(replica.region.id, [...(byRegion.get(replica.region.id) ?? []), replica])
  const newest = [...byRegion.values()].flatMap(
    (replicas) => replicas.filter(({ hasData }) => hasData).sort(newestEpochFirst)[0] ?? [],
  )
  const tree = new RegionsInfo()
  for (const { region } of newest.sort(newestEpochFirst))
    if (tree.scan(region.startKey, region.endKey, 1).length === 0) tree.restore(region)
  const regions = tree.scan(emptyBytes, emptyBytes, 0).map(({ region }) => region)

  const allMembers = new Set<ReportedReplica>()
  const unavailable: UnavailableRegion[] = []
  const lagging: ReportedReplica[] = []
  for (const region of regions) {
    const members = byRegion.get(region.id)!.filter((replica) => region.peers.some(({ id }) => id === peerId(replica)))
    for (const member of members) allMembers.add(member)
    lagging.push(...members.filter((member) => member.region.epoch.version < region.epoch.version))
    const hasReplica = (storeId: StoreId) => members.some((member) => member.storeId === storeId)
    const canVote = isStuck(region) ? hasReplica : (storeId: StoreId) => reports.has(storeId)
    const [leader] = members.filter(({ hasData }) => hasData).sort(bestLeaderFirst)
    if (leader !== undefined && (leader.isForceLeader || !formsQuorum(region, ({ storeId }) => canVote(storeId))))
      unavailable.push({ region, leader, members })
  }
  const outdated = all.filter((replica) => !allMembers.has(replica))
  return { regions, unavailable, lagging, outdated, holes: findHoles(regions) }
}

function peerId({ region, storeId }: ReportedReplica): number | undefined {
  return region.peers.find((peer) => peer.storeId === storeId)?.id
}

function newestEpochFirst({ region: { epoch: left } }: PeerReport, { region: { epoch: right } }: PeerReport): number {
  return right.version - left.version || right.confVer - left.confVer
}

/** Raft's up-to-date rule (Raft paper, section 5.4.1): the winner has every entry that a survivor has applied. */
function bestLeaderFirst(left: PeerReport, right: PeerReport): number {
  return (
    Number(right.isForceLeader) - Number(left.isForceLeader) ||
    right.lastTerm - left.lastTerm ||
    right.lastIndex - left.lastIndex ||
    right.appliedIndex - left.appliedIndex
  )
}

function findHoles(regions: readonly Region[]): Hole[] {
  const holes: Hole[] = []
  let startKey = emptyBytes
  for (const region of regions) {
    if (compareBytes(startKey, region.startKey) < 0) holes.push({ startKey, endKey: region.startKey })
    startKey = region.endKey
  }
  return regions.length === 0 || startKey.length > 0 ? [...holes, { startKey, endKey: emptyBytes }] : holes
}

export function overlaps(left: Hole, right: Hole): boolean {
  const isBefore = (key: Uint8Array, end: Uint8Array) => end.length === 0 || compareBytes(key, end) < 0
  return isBefore(left.startKey, right.endKey) && isBefore(right.startKey, left.endKey)
}

/** The next step of the recovery. Each action belongs to the store `storeId`. */
export type RecoveryStage =
  | { readonly type: 'force leader' | 'tombstone'; readonly actions: readonly ReportedReplica[] }
  | {
      readonly type: 'demote failed voter'
      readonly actions: readonly (RecoveryPlan['demotes'][number] & { readonly storeId: StoreId })[]
    }
  | { readonly type: 'create empty region'; readonly holes: readonly Hole[] }
  /** Lagging replicas are catching up. They may still restore a region by applying a split or a merge. */
  | { readonly type: 'wait' }
  | { readonly type: 'done' }

/** @param mayWait false if lagging replicas have had enough time to catch up */
export function nextStage({ unavailable, lagging, outdated, holes }: Survivors, mayWait: boolean): RecoveryStage {
  const unled = unavailable.filter(({ leader }) => !leader.isForceLeader)
  // The log of a replica without data can be ahead of the forced leader's, and would then conflict with it.
  const empty = unled.flatMap(({ members }) => members.filter(({ hasData }) => !hasData))
  if (empty.length > 0) return { type: 'tombstone', actions: empty }
  if (unled.length > 0) {
    // A merge target goes first, because it completes the log of its source.
    const leaders = unled.map(({ leader }) => leader)
    const targets = leaders.filter(({ hasCommitMerge }) => hasCommitMerge)
    return { type: 'force leader', actions: targets.length > 0 ? targets : leaders }
  }
  if (mayWait && lagging.length > 0 && unavailable.length + outdated.length + holes.length > 0) return { type: 'wait' }
  if (unavailable.length > 0) {
    const actions = unavailable.map(({ region, leader: { storeId }, members }) => {
      const current = members.filter((member) => member.region.epoch.version === region.epoch.version).map(peerId)
      return { storeId, regionId: region.id, peers: region.peers.filter(({ id }) => !current.includes(id)) }
    })
    return { type: 'demote failed voter', actions }
  }
  if (outdated.length > 0) return { type: 'tombstone', actions: outdated }
  return holes.length > 0 ? { type: 'create empty region', holes } : { type: 'done' }
}
