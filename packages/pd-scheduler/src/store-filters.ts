import type { RegionRange, StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { labelValue, matchesLabelConstraints, type PlacementRule, type RuleRole } from './placement/placement-rule.ts'
import { regionScore } from './region-score.ts'

/** Why a store cannot accept a replica. `isTemporary` is true if the condition may clear by itself. */
export interface FilterRejection {
  readonly reason: 'state' | 'low-space' | 'disconnected' | 'busy' | 'snapshots' | 'pending-peers' | 'store-limit'
  readonly isTemporary: boolean
}

/**
 * A store with fewer than `initialMaxRegionCount` regions and more than this much free space is never considered low on
 * space, regardless of its free space ratio. This helps small test clusters.
 */
const minFreeSpaceBytes = 8 * 2 ** 30
const initialMaxRegionCount = 30

/** PD's store filters. Returns why the store cannot accept a replica of this size, or `undefined` if it can. */
export function filterTargetStore(store: StoreView, sizeMiB: number, view: ClusterView): FilterRejection | undefined {
  const { config } = view
  if (store.state === 'Offline' || store.state === 'Down' || store.state === 'Tombstone')
    return { reason: 'state', isTemporary: false }
  if (isLowOnSpace(store, config.lowSpaceRatio)) return { reason: 'low-space', isTemporary: false }
  const temporary = (reason: FilterRejection['reason']): FilterRejection => ({ reason, isTemporary: true })
  if (store.state === 'Disconnected') return temporary('disconnected')
  if (store.isBusy) return temporary('busy')
  if (store.snapshotCount > config.maxSnapshotCount) return temporary('snapshots')
  const pendingCount = store.load.pendingPeerCount + view.influence(store.id).incomingPeerCount
  if (config.maxPendingPeerCount > 0 && pendingCount >= config.maxPendingPeerCount) return temporary('pending-peers')
  return view.isWithinStoreLimit(store.id, 'add-peer', sizeMiB) ? undefined : temporary('store-limit')
}

/** True if the store has too little free space to be given more replicas. */
export function isLowOnSpace(
  { capacityBytes, availableBytes, load }: Pick<StoreView, 'capacityBytes' | 'availableBytes' | 'load'>,
  lowSpaceRatio: number,
): boolean {
  // An in-memory store reports a capacity of 0, so its free space is unknown.
  if (capacityBytes === 0) return false
  if (load.regionCount < initialMaxRegionCount && availableBytes > minFreeSpaceBytes) return false
  return availableBytes / capacityBytes < 1 - lowSpaceRatio
}

/**
 * True if leaders may be transferred to the store. A flapping store gets no leaders until it has stayed up for a while.
 */
export function canBeLeaderTarget(store: StoreView | undefined): store is StoreView {
  return canHoldLeaders(store) && isPreferredForLeaders(store)
}

/** False if the store is flapping or a custom scheduler keeps leaders off it, which makes it a last resort. */
export function isPreferredForLeaders({ isStable, isLeaderAvoided }: StoreView): boolean {
  return isStable && !isLeaderAvoided
}

/** True if the store can have leaders at all, even if only as a last resort. */
export function canHoldLeaders(store: StoreView | undefined): store is StoreView {
  if (store === undefined || store.state !== 'Up' || store.isBusy) return false
  return !store.isLeaderRejected && !store.isLeaderTransferPaused
}

/**
 * Scores how isolated a store is from `others`, based on location labels. One difference at a higher level (such as
 * zone) outweighs any number at lower levels (pd v6.1.0, server/core/store.go, DistinctScore).
 */
export function distinctScore(
  store: StoreView,
  others: readonly StoreView[],
  locationLabels: readonly string[],
): number {
  let score = 0
  for (const other of others) {
    const level = locationLabels.findIndex((key) => labelValue(store.labels, key) !== labelValue(other.labels, key))
    if (level >= 0) score += 100 ** (locationLabels.length - 1 - level)
  }
  return score
}

/**
 * Selects the store for a new peer of `rule`: the store that is most isolated from `others`, with ties broken by the
 * lowest region score. Returns `undefined` if no store qualifies, or if a more isolated store is temporarily
 * unavailable, because it is better to wait for that store.
 *
 * @param excluded stores that already have a peer of the region, or must not get one
 */
export function selectTargetStore(
  view: ClusterView,
  rule: PlacementRule,
  excluded: ReadonlySet<StoreId>,
  others: readonly StoreId[],
  sizeMiB: number,
): { readonly storeId: StoreId; readonly distinctScore: number } | undefined {
  const otherStores = storesOf(view, others)
  let best: { store: StoreView; distinctScore: number; score: number } | undefined
  let maxIsolationScore = 0
  for (const store of view.stores) {
    if (excluded.has(store.id) || !matchesLabelConstraints(rule, store.labels) || !isIsolated(store, otherStores, rule))
      continue
    const rejection = filterTargetStore(store, sizeMiB, view)
    if (rejection !== undefined && !rejection.isTemporary) continue

    const isolationScore = distinctScore(store, otherStores, rule.locationLabels)
    maxIsolationScore = Math.max(maxIsolationScore, isolationScore)
    if (rejection !== undefined) continue

    const score = storeScore(store, view)
    if (
      best === undefined ||
      isolationScore > best.distinctScore ||
      (isolationScore === best.distinctScore && score < best.score)
    )
      best = { store, distinctScore: isolationScore, score }
  }

  if (best === undefined || best.distinctScore < maxIsolationScore) return undefined
  return { storeId: best.store.id, distinctScore: best.distinctScore }
}

/** False if `store` shares its location with one of `others` at the rule's isolation level. */
export function isIsolated(store: StoreView, others: readonly StoreView[], rule: PlacementRule): boolean {
  const location = locationOf(store, rule)
  return others.every((other) => locationOf(other, rule) !== location)
}

type Isolation = Pick<PlacementRule, 'locationLabels' | 'isolationLevel'>
type LabeledStore = Pick<StoreView, 'id' | 'labels'>

/** The most replicas of one region that `stores` can hold without sharing a location at the isolation level. */
export function countLocations(stores: readonly LabeledStore[], isolation: Isolation): number {
  return new Set(stores.map((store) => locationOf(store, isolation))).size
}

/**
 * Unlike in PD, a store without a `host` label is a host of its own. Otherwise, when one machine switched to
 * `--stores`, all the others would count as a single host.
 */
function locationOf({ id, labels }: LabeledStore, { locationLabels, isolationLevel }: Isolation): string | StoreId {
  const level = locationLabels.indexOf(isolationLevel)
  if (level < 0 || (isolationLevel === 'host' && labelValue(labels, 'host') === '')) return id
  return locationLabels
    .slice(0, level + 1)
    .map((key) => labelValue(labels, key))
    .join(',')
}

/** The store's region score, including operator influence. */
function storeScore(store: StoreView, view: ClusterView): number {
  const regionSizeMiB = Math.max(0, store.load.regionSizeMiB + view.influence(store.id).regionSizeMiB)
  const { capacityBytes, availableBytes } = store
  return regionScore({ capacityBytes, availableBytes, regionSizeMiB }, view.config)
}

export function storesOf(view: ClusterView, ids: readonly StoreId[]): StoreView[] {
  return ids.map((id) => view.store(id)).filter((store) => store !== undefined)
}

export function leaderCount(view: ClusterView, id: StoreId): number {
  return (view.store(id)?.load.leaderCount ?? 0) + view.influence(id).leaderCount
}

/**
 * The stores among `ids` that can hold a region's leader, sorted by ascending leader count. Stores that are flapping,
 * or that a custom scheduler keeps leaders off, come last. If a rule with the role `leader` matches some of these
 * stores, only those are returned; otherwise, those that match a `voter` rule.
 */
export function leaderCandidates(view: ClusterView, ids: readonly StoreId[], region: RegionRange): StoreId[] {
  const eligible = ids.map((id) => view.store(id)).filter(canHoldLeaders)
  const rules = view.rules.forRegion(region)
  // A region that crosses a rule boundary has no rules until it is split, so any store qualifies.
  const storesForRole = (role: RuleRole) =>
    eligible.filter(
      ({ labels }) => rules?.some((rule) => rule.role === role && matchesLabelConstraints(rule, labels)) ?? true,
    )
  const leaderStores = storesForRole('leader')
  return (leaderStores.length > 0 ? leaderStores : storesForRole('voter'))
    .sort(
      (left, right) =>
        Number(isPreferredForLeaders(right)) - Number(isPreferredForLeaders(left)) ||
        leaderCount(view, left.id) - leaderCount(view, right.id) ||
        left.id - right.id,
    )
    .map(({ id }) => id)
}
