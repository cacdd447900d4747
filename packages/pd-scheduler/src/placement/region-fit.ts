import type { Peer, PeerId } from '@stratakv/core'
import type { ClusterView, StoreView } from '../cluster-view.ts'
import { isPeerHealthy, replacementReason } from '../peer-health.ts'
import type { RegionState } from '../regions/region-state.ts'
import { distinctScore } from '../store-filters.ts'
import { hasRole, matchesLabelConstraints, type PlacementRule } from './placement-rule.ts'

/** The peers of a region that are assigned to one rule. */
export interface RuleFit {
  readonly rule: PlacementRule
  readonly peers: readonly Peer[]
  /** The subset of `peers` whose role must change. */
  readonly peersWithWrongRole: readonly Peer[]
}

/** The assignment of a region's peers to its rules. Each peer counts for at most one rule. */
export interface RegionFit {
  /** One `RuleFit` per rule, in the order of the rules. */
  readonly fits: readonly RuleFit[]
  /** Peers that no rule needs. */
  readonly orphanPeers: readonly Peer[]
  /**
   * The quality of the fit, compared lexicographically; higher is better. The elements are the negated counts of
   * missing peers, peers that must be replaced, peers with the wrong role, and pending or down peers, followed by the
   * isolation score of each rule.
   */
  readonly score: readonly number[]
}

/** A peer with its store and health. `store` is `undefined` if the store was removed. */
interface FitPeer {
  readonly peer: Peer
  readonly store: StoreView | undefined
  readonly needsReplacement: boolean
  readonly isHealthy: boolean
}

/**
 * Finds the best assignment of a region's peers to its rules. Each repair operator raises the score of the fit, so
 * repeated repairs converge.
 */
export function fitRegion(state: RegionState, rules: readonly PlacementRule[], view: ClusterView): RegionFit {
  const fitPeers = state.region.peers.map(
    (peer): FitPeer => ({
      peer,
      store: view.store(peer.storeId),
      needsReplacement: replacementReason(state, peer, view) !== undefined,
      isHealthy: isPeerHealthy(state, peer, view),
    }),
  )
  return bestFit(fitPeers, rules, state.leader?.id)
}

/** True if every rule is satisfied and there are no orphan peers. */
export function isSatisfied({ fits, orphanPeers }: RegionFit): boolean {
  return orphanPeers.length === 0 && fits.every(isRuleSatisfied)
}

/** True if the rule has as many peers as it requires, all with the right role. */
export function isRuleSatisfied({ rule, peers, peersWithWrongRole }: RuleFit): boolean {
  return peers.length === rule.count && peersWithWrongRole.length === 0
}

/** True when `left` is at least as good as `right`. */
export function isAtLeastAsGood({ score: left }: RegionFit, { score: right }: RegionFit): boolean {
  const firstDifference = left.findIndex((value, index) => value !== right[index])
  return firstDifference < 0 || left[firstDifference]! > right[firstDifference]!
}

function bestFit(
  fitPeers: readonly FitPeer[],
  rules: readonly PlacementRule[],
  leaderId: PeerId | undefined,
): RegionFit {
  // The order only breaks ties, in favor of keeping the leader and the oldest peers.
  const sorted = [...fitPeers].sort(
    (left, right) =>
      Number(right.peer.id === leaderId) - Number(left.peer.id === leaderId) || left.peer.id - right.peer.id,
  )
  const needsIsolation = rules.some(({ locationLabels, count }) => locationLabels.length > 0 && count > 1)
  let best: RegionFit | undefined
  const isPerfect = () => best !== undefined && !needsIsolation && best.score.every((value) => value === 0)

  const assignNextRule = (chosen: readonly (readonly FitPeer[])[], unassigned: readonly FitPeer[]): void => {
    const rule = rules[chosen.length]
    if (rule === undefined) {
      const fit = buildRegionFit(chosen, unassigned, rules, leaderId)
      if (best === undefined || !isAtLeastAsGood(best, fit)) best = fit
      return
    }
    const allowed = unassigned.filter(({ store }) => store !== undefined && matchesLabelConstraints(rule, store.labels))
    // Try peers with the right role first, so that the first assignment tried is the best one if the region already
    // satisfies its rules.
    const hasRightRole = ({ peer }: FitPeer) => hasRole(rule, peer, leaderId)
    const candidates = [...allowed.filter(hasRightRole), ...allowed.filter((each) => !hasRightRole(each))]
    for (const subset of subsets(candidates, Math.min(rule.count, candidates.length))) {
      assignNextRule(
        [...chosen, subset],
        unassigned.filter((each) => !subset.includes(each)),
      )
      if (isPerfect()) return
    }
  }
  assignNextRule([], sorted)
  return best!
}

function buildRegionFit(
  chosen: readonly (readonly FitPeer[])[],
  orphanPeers: readonly FitPeer[],
  rules: readonly PlacementRule[],
  leaderId: PeerId | undefined,
): RegionFit {
  const fits = rules.map((rule, at): RuleFit => {
    const peers = chosen[at]!.map(({ peer }) => peer)
    return { rule, peers, peersWithWrongRole: peers.filter((peer) => !hasRole(rule, peer, leaderId)) }
  })
  const assignedPeers = chosen.flat()
  const score = [
    -fits.reduce((sum, { rule, peers }) => sum + rule.count - peers.length, 0),
    -assignedPeers.filter(({ needsReplacement }) => needsReplacement).length,
    -fits.reduce((sum, { peersWithWrongRole }) => sum + peersWithWrongRole.length, 0),
    -assignedPeers.filter((each) => !each.isHealthy).length,
    ...rules.map(({ locationLabels }, at) => isolationScore(chosen[at]!, locationLabels)),
  ]
  return { fits, orphanPeers: orphanPeers.map(({ peer }) => peer), score }
}

/**
 * The isolation score of a set of peers: the sum of PD's "distinct score" (topology distance) over all pairs of their
 * stores.
 */
function isolationScore(fitPeers: readonly FitPeer[], locationLabels: readonly string[]): number {
  if (locationLabels.length === 0) return 0
  const stores = fitPeers.map(({ store }) => store).filter((store) => store !== undefined)
  return stores.reduce((sum, store, at) => sum + distinctScore(store, stores.slice(at + 1), locationLabels), 0)
}

/** Yields every combination of `size` items, preserving their order. */
function* subsets<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  if (size === items.length) {
    yield items
    return
  }
  if (size === 0) {
    yield []
    return
  }
  const [first, ...rest] = items
  for (const subset of subsets(rest, size - 1)) yield [first!, ...subset]
  yield* subsets(rest, size)
}
