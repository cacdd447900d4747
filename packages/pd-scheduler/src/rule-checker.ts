import type { Peer, StoreId } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { isVoter } from './operator-step.ts'
import { isPeerHealthy, replacementReason } from './peer-health.ts'
import { matchesLabelConstraints, type PlacementRule } from './placement/placement-rule.ts'
import { fitRegion, isRuleSatisfied, type RegionFit, type RuleFit } from './placement/region-fit.ts'
import { isHealthyAndReplicated, placementOf, storeIds } from './region-health.ts'
import type { RegionState } from './regions/region-state.ts'
import { countLocations, distinctScore, leaderCandidates, selectTargetStore, storesOf } from './store-filters.ts'

/**
 * The rule checker: plans a repair for a region that does not satisfy its placement rules. Only the most urgent repair
 * is planned, in PD's order (v6.1.0, server/schedule/checker/rule_checker.go): orphan peers, missing peers, peers on
 * down stores, peers on offline stores, wrong roles, better locations. Each repair improves the region's fit, so
 * repairs converge.
 *
 * @param rules the rules that apply to the region
 */
export function checkRules(
  state: RegionState,
  rules: readonly PlacementRule[],
  view: ClusterView,
): OperatorPlan | undefined {
  // Fast path: without location labels, a healthy and fully replicated region needs nothing.
  if (rules.every(({ locationLabels }) => locationLabels.length === 0) && isHealthyAndReplicated(state, view))
    return undefined
  const check = new RuleCheck(state, fitRegion(state, rules, view), view)
  return (
    check.fixOrphanPeer() ??
    check.addMissingPeer() ??
    check.replaceFailedPeer('down') ??
    check.replaceFailedPeer('offline') ??
    check.removeColocatedPeer() ??
    check.fixPeerRole() ??
    check.improveLocation()
  )
}

/** The store selected for a new peer. */
interface NewPeer {
  readonly storeId: StoreId
  readonly asVoter: boolean
  /** Isolation score of the store relative to the rule's other peers. */
  readonly distinctScore: number
}

interface PeerChanges {
  readonly add?: NewPeer
  readonly remove?: Peer
  readonly promote?: Peer
  readonly demote?: Peer
  /** Target store of the leader. By default, the leader stays on its current store if possible. */
  readonly leader?: StoreId
}

class RuleCheck {
  readonly #state: RegionState
  readonly #fit: RegionFit
  readonly #view: ClusterView
  readonly #voters: readonly Peer[]

  constructor(state: RegionState, fit: RegionFit, view: ClusterView) {
    this.#state = state
    this.#fit = fit
    this.#view = view
    this.#voters = state.region.peers.filter(isVoter)
  }

  /** Removes an orphan peer (a peer that no rule needs), if the remaining voters keep a healthy quorum. */
  fixOrphanPeer(): OperatorPlan | undefined {
    const { fits, orphanPeers } = this.#fit
    if (!fits.every(isRuleSatisfied)) return undefined
    const areAllHealthy = fits.every(({ peers }) => peers.every((peer) => this.#isHealthy(peer)))
    const canRemove = (peer: Peer) =>
      (this.#view.config.enableRemoveExtraReplica || this.#failureOf(peer) !== undefined) &&
      (areAllHealthy || !this.#isHealthy(peer)) &&
      this.#hasQuorumWithout(peer)
    const [orphan] = orphanPeers
      .filter(canRemove)
      .sort((left, right) => Number(this.#isHealthy(left)) - Number(this.#isHealthy(right)))
    return orphan && this.#plan('remove-orphan-peer', { remove: orphan })
  }

  addMissingPeer(): OperatorPlan | undefined {
    if (!this.#view.config.enableMakeUpReplica) return undefined
    const isLearner = ({ rule }: RuleFit) => Number(rule.role === 'learner')
    const underReplicated = this.#fit.fits.filter(({ rule, peers }) => peers.length < rule.count)
    // Add voters before learners: a region with too few voters is at risk of losing data.
    for (const { rule, peers } of underReplicated.sort((left, right) => isLearner(left) - isLearner(right))) {
      const target = this.#selectStore(peers, rule) ?? this.#selectStoreBySwap(rule)
      if (target !== undefined) return this.#plan('add-rule-peer', { add: target })
    }
    return undefined
  }

  /** Replaces a peer whose store is down or offline. */
  replaceFailedPeer(failure: 'down' | 'offline'): OperatorPlan | undefined {
    const { enableRemoveDownReplica, enableReplaceOfflineReplica } = this.#view.config
    if (!(failure === 'down' ? enableRemoveDownReplica : enableReplaceOfflineReplica)) return undefined
    for (const { rule, peers } of this.#fit.fits) {
      for (const peer of peers.filter((candidate) => this.#failureOf(candidate) === failure)) {
        const add = this.#selectStore(without(peers, peer), rule)
        const peerKind = peer.id === this.#state.leader?.id ? 'leader-peer' : 'peer'
        if (add !== undefined) return this.#plan(`replace-rule-${failure}-${peerKind}`, { remove: peer, add })
      }
    }
    return undefined
  }

  /**
   * Removes a learner, or a peer on an offline store, that shares its location with a healthy voter although the
   * isolation level forbids that. An interrupted move within a host leaves such a peer. With fewer locations than the
   * rule wants replicas, it is no orphan and has no replacement, so it would otherwise stay for good.
   */
  removeColocatedPeer(): OperatorPlan | undefined {
    for (const { rule, peers } of this.#fit.fits) {
      if (rule.role === 'learner') continue
      const isColocated = (peer: Peer) =>
        without(peers, peer)
          .filter((other) => isVoter(other) && this.#isHealthy(other) && this.#failureOf(other) === undefined)
          .some((other) => {
            const stores = storesOf(this.#view, [peer.storeId, other.storeId])
            return countLocations(stores, rule) < stores.length
          })
      const surplus = peers.find(
        (peer) =>
          (!isVoter(peer) || (this.#failureOf(peer) === 'offline' && this.#hasQuorumWithout(peer))) &&
          isColocated(peer),
      )
      if (surplus !== undefined) return this.#plan('remove-colocated-peer', { remove: surplus })
    }
    return undefined
  }

  /** Gives a peer the role that its rule requires. */
  fixPeerRole(): OperatorPlan | undefined {
    for (const { rule, peersWithWrongRole } of this.#fit.fits) {
      // A learner that has not caught up would delay commits as a voter, and could not become the leader.
      for (const peer of peersWithWrongRole.filter((candidate) => this.#isHealthy(candidate))) {
        const plan = this.#planRoleChange(peer, rule)
        if (plan !== undefined) return plan
      }
    }
    return undefined
  }

  /** Moves the least isolated peer of a rule if another store has a better isolation score. */
  improveLocation(): OperatorPlan | undefined {
    const { fits } = this.#fit
    if (!this.#view.config.enableLocationReplacement || !fits.every(isRuleSatisfied)) return undefined
    if (!this.#state.region.peers.every((peer) => this.#isHealthy(peer))) return undefined
    for (const fit of fits) {
      const leastIsolated = this.#leastIsolated(fit)
      if (leastIsolated === undefined) continue
      const add = this.#selectStore(without(fit.peers, leastIsolated.peer), fit.rule)
      if (add !== undefined && add.distinctScore > leastIsolated.distinctScore)
        return this.#plan('move-to-better-location', { remove: leastIsolated.peer, add })
    }
    return undefined
  }

  #planRoleChange(peer: Peer, rule: PlacementRule): OperatorPlan | undefined {
    const others = storeIds(without(this.#voters, peer).filter((each) => this.#isHealthy(each)))
    if (rule.role === 'learner') {
      return this.#hasQuorumWithout(peer) ? this.#plan('fix-demote-voter', { demote: peer }) : undefined
    }
    if (!isVoter(peer)) {
      // The learner takes the place of a voter that no rule needs, such as one on a store that is down.
      const orphan = this.#fit.orphanPeers.find((each) => isVoter(each))
      return this.#plan('fix-peer-role', { promote: peer, ...(orphan !== undefined && { remove: orphan }) })
    }
    const candidates = rule.role === 'leader' ? [peer.storeId] : others
    const [leader] = leaderCandidates(this.#view, candidates, this.#state.region)
    return leader === undefined ? undefined : this.#plan(`fix-${rule.role}-role`, { leader })
  }

  #leastIsolated({ rule, peers }: RuleFit): { readonly peer: Peer; readonly distinctScore: number } | undefined {
    if (rule.locationLabels.length === 0 || peers.length < 2) return undefined
    const scored = peers.map((peer) => {
      const [store] = storesOf(this.#view, [peer.storeId])
      const others = storesOf(this.#view, storeIds(without(peers, peer)))
      return { peer, distinctScore: store === undefined ? 0 : distinctScore(store, others, rule.locationLabels) }
    })
    return scored.reduce((least, candidate) => (candidate.distinctScore < least.distinctScore ? candidate : least))
  }

  #selectStore(peers: readonly Peer[], rule: PlacementRule): NewPeer | undefined {
    const currentStores = new Set(storeIds(this.#state.region.peers))
    const found = selectTargetStore(this.#view, rule, currentStores, storeIds(peers), this.#state.approximateSizeMiB)
    return found && { ...found, asVoter: rule.role !== 'learner' }
  }

  /**
   * Handles the case where every store that is eligible for `rule` already holds a peer of another rule. Selects a new
   * store for that other rule, so that its existing peer can be reassigned to `rule`.
   */
  #selectStoreBySwap(rule: PlacementRule): NewPeer | undefined {
    for (const { rule: other, peers } of this.#fit.fits) {
      const hasEligibleStore = storesOf(this.#view, storeIds(peers)).some(({ labels }) =>
        matchesLabelConstraints(rule, labels),
      )
      const found = other !== rule && hasEligibleStore ? this.#selectStore(peers, other) : undefined
      if (found !== undefined) return found
    }
    return undefined
  }

  #failureOf(peer: Peer): 'down' | 'offline' | undefined {
    return replacementReason(this.#state, peer, this.#view)
  }

  #isHealthy(peer: Peer): boolean {
    return isPeerHealthy(this.#state, peer, this.#view)
  }

  /**
   * True if a majority of the voters other than `peer` is healthy. The region can then still commit log entries,
   * including the conf change that removes or demotes `peer`.
   */
  #hasQuorumWithout(peer: Peer): boolean {
    const remaining = without(this.#voters, peer)
    return remaining.filter((each) => this.#isHealthy(each)).length > remaining.length / 2
  }

  #plan(desc: string, { add, remove, promote, demote, leader }: PeerChanges): OperatorPlan {
    const current = placementOf(this.#state)
    const stays = (storeId: StoreId) => ![remove, promote, demote].some((peer) => peer?.storeId === storeId)
    const voters = current.voters.filter(stays)
    const learners = current.learners.filter(stays)
    if (promote !== undefined) voters.push(promote.storeId)
    if (demote !== undefined) learners.push(demote.storeId)
    if (add !== undefined) (add.asVoter ? voters : learners).push(add.storeId)
    const healthyStores = storeIds(this.#state.region.peers.filter((peer) => this.#isHealthy(peer)))
    const leaderCandidateIds = leaderCandidates(this.#view, healthyStores, this.#state.region)
    return {
      desc,
      kind: 'replica',
      state: this.#state,
      voters,
      learners,
      leaderCandidateIds,
      ...(leader !== undefined && { leader }),
    }
  }
}

function without(peers: readonly Peer[], excluded: Peer): Peer[] {
  return peers.filter((peer) => peer !== excluded)
}
