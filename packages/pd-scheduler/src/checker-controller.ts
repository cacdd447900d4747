import { type Clock, type Instant, InvalidArgumentError, type RegionId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type ClusterView, clusterViewCheck } from './cluster-view.ts'
import { checkMerge } from './merge-checker.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { isJoint } from './operator-step.ts'
import { isSchedulingDenied } from './placement/region-label.ts'
import { placementOf } from './region-health.ts'
import type { RegionState } from './regions/region-state.ts'
import { checkRules } from './rule-checker.ts'
import { SchedulingError } from './scheduling-error.ts'
import { leaderCandidates } from './store-filters.ts'

/**
 * PD's names of the checkers that can be paused. While placement rules are disabled, PD uses the `learner` and
 * `replica` checkers instead of the `rule` checker.
 */
const checkerNames: readonly CheckerName[] = ['joint-state', 'split', 'rule', 'replica', 'learner', 'merge']

/** PD's name of a checker. */
export type CheckerName = 'joint-state' | 'split' | 'rule' | 'replica' | 'learner' | 'merge'

/** The operators that a checker proposes. */
export interface CheckResult {
  readonly checker: CheckerName
  /** A single plan or, for a merge, the plans for the source and the target. */
  readonly plans: readonly OperatorPlan[]
}

/**
 * Runs the checkers, which inspect individual regions and plan replica repairs, merges, and splits at the boundaries of
 * placement rules and region labels. Each checker can be paused.
 */
export class CheckerController {
  readonly #clock: Clock
  readonly #pausedUntil = new Map<CheckerName, Instant>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Pauses a checker for `durationMs`; 0 resumes it. The pause is not persisted. @throws PD_CHECKER_NOT_FOUND */
  pause(name: string, durationMs: number): void {
    checkArgument('name', name, is.string)
    checkArgument('durationMs', durationMs, is.number(0))
    this.#pausedUntil.set(findChecker(name), this.#clock.now() + durationMs)
  }

  /** @throws PD_CHECKER_NOT_FOUND */
  isPaused(name: string): boolean {
    return this.#clock.now() < (this.#pausedUntil.get(findChecker(name)) ?? 0)
  }

  /**
   * Runs the checkers on a region in PD's priority order (v6.1.0, server/schedule/checker/checker_controller.go) and
   * returns the first result.
   * @param mayMerge pass false to skip the merge checker when no merge operator can be started
   */
  check(state: RegionState, view: ClusterView, mayMerge: boolean): CheckResult | undefined {
    return runCheckers(state, view, (name) => (mayMerge || name !== 'merge') && !this.isPaused(name))
  }
}

/** The options of {@link checkRegion}. */
export interface CheckRegionOptions {
  /** Whether a small region may be merged into a neighbor. Leave it off for a while after a split. Default: false. */
  readonly mayMerge?: boolean
}

const isCheckRegionOptions = is.options<CheckRegionOptions>({ mayMerge: is.boolean })

/**
 * Runs PD's checkers on one region, and returns its most urgent repair.
 *
 * In order of priority, they leave a joint configuration, split the region at the boundary of a placement rule, add,
 * replace or remove a replica, and merge the region (pd v6.1.0, `server/schedule/checker`).
 * @returns `undefined` if the region needs nothing, has a running operator, or cannot be repaired with the current stores
 * @throws InvalidArgumentError, also if the region is not in the view
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { emptyBytes, type Peer } from '@stratakv/core'
 * import { checkRegion, createClusterView, planSteps } from '@stratakv/pd-scheduler'
 *
 * const peers = [1, 2, 3].map((id): Peer => ({ id, storeId: id, role: 'voter' }))
 * const epoch = { version: 1, confVer: 1 }
 * const region = { id: 10, startKey: emptyBytes, endKey: emptyBytes, epoch, peers }
 * const view = createClusterView({
 *   stores: [{ id: 1 }, { id: 2 }, { id: 3, state: 'Offline' }, { id: 4 }],
 *   regions: [{ region, leader: peers[0]! }],
 * })
 *
 * const [plan] = checkRegion(view, region.id)?.plans ?? []
 * assert.ok(plan)
 * let nextPeerId = 4
 * assert.deepEqual(planSteps(plan, { allocatePeerId: () => nextPeerId++ }), [
 *   { type: 'add-learner', peer: { id: 4, storeId: 4 } },
 *   { type: 'promote-learner', peer: { id: 4, storeId: 4 } },
 *   { type: 'remove-peer', peer: { id: 3, storeId: 3 } },
 * ])
 * ```
 */
export function checkRegion(
  view: ClusterView,
  regionId: RegionId,
  options: CheckRegionOptions = {},
): CheckResult | undefined {
  checkArgument('view', view, clusterViewCheck)
  checkArgument('regionId', regionId, is.integer(1))
  checkArgument('options', options, isCheckRegionOptions)
  const state = view.regions.byId(regionId)
  if (state === undefined) throw new InvalidArgumentError('regionId', `must be a region of the view, got ${regionId}`)
  if (view.hasOperator(regionId)) return undefined
  return runCheckers(state, view, (name) => options.mayMerge || name !== 'merge')
}

function runCheckers(
  state: RegionState,
  view: ClusterView,
  isActive: (name: CheckerName) => boolean,
): CheckResult | undefined {
  if (state.leader === undefined) return undefined
  if (isJoint(state.region)) {
    return isActive('joint-state') ? { checker: 'joint-state', plans: [leaveJointState(state, view)] } : undefined
  }
  if (isSchedulingDenied(state.region, view.labels)) return undefined
  const split = isActive('split') ? splitAtBoundaries(state, view) : undefined
  if (split !== undefined) return { checker: 'split', plans: [split] }
  const rules = view.rules.forRegion(state.region)
  const repairChecker = view.config.enablePlacementRules ? 'rule' : 'replica'
  const repair = rules !== undefined && isActive(repairChecker) ? checkRules(state, rules, view) : undefined
  if (repair !== undefined) return { checker: repairChecker, plans: [repair] }
  const merge = isActive('merge') ? checkMerge(state, view) : undefined
  return merge && { checker: 'merge', plans: [merge.source, merge.target] }
}

function findChecker(name: string): CheckerName {
  const found = checkerNames.find((each) => each === name)
  if (found === undefined) throw new SchedulingError('PD_CHECKER_NOT_FOUND', 'checker not found')
  return found
}

/** Handles a region that an interrupted operator has left in a joint configuration. */
function leaveJointState(state: RegionState, view: ClusterView): OperatorPlan {
  const placement = placementOf(state)
  const eligible = leaderCandidates(view, placement.voters, state.region)
  // A leader that is being demoted must hand over, or the region stays in the joint configuration for good. As in PD,
  // any voter will do then, even one on a store that is being removed.
  const leaderCandidateIds = eligible.length > 0 ? eligible : placement.voters
  return { desc: 'leave-joint-state', kind: 'replica', state, ...placement, leaderCandidateIds }
}

/** Placement rules and region labels apply to whole regions, so a region is split at their key range boundaries. */
function splitAtBoundaries(state: RegionState, view: ClusterView): OperatorPlan | undefined {
  const { region } = state
  const labelBoundaries = view.labels.boundaries(region)
  const keys = labelBoundaries.length > 0 ? labelBoundaries : view.rules.boundaries(region)
  if (keys.length === 0) return undefined
  return {
    desc: labelBoundaries.length > 0 ? 'labeler-split-region' : 'rule-split-region',
    kind: 'split',
    state,
    ...placementOf(state),
    leaderCandidateIds: [],
    finalStep: { type: 'split-region', from: region, policy: 'use-keys', keys },
  }
}
