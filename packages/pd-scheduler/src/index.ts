/**
 * The scheduling logic of the Placement Driver (PD): a {@link ClusterView} goes in, and {@link OperatorPlan}s come out.
 * Implement {@link Scheduler} to add a scheduler of your own to `@stratakv/pd-server`.
 *
 * @packageDocumentation
 */
export type { ClusterView, StoreInfluence, StoreStateName, StoreView, StoreWeights } from './cluster-view.ts'
export type { Flow, FlowKind, FlowRole, FlowStats, HotRegion } from './flow/region-flows.ts'
export { createTransferPlan, leaderTargets } from './leader-eviction.ts'
export type { OperatorKind, OperatorPlan } from './operator-plan.ts'
export type { OperatorStep, StepPeer } from './operator-step.ts'
export { InvalidPdConfigError, type PdConfig, type PdOptionName } from './pd-config.ts'
export type { PdOption } from './pd-option.ts'
export {
  type LabelConstraint,
  labelValue,
  type PlacementRule,
  type RuleGroup,
  type RuleRole,
} from './placement/placement-rule.ts'
export type { RegionLabels } from './placement/region-label.ts'
export type { RuleIndex, RuleSet } from './placement/rule-set.ts'
export { sampleRegions } from './region-sampling.ts'
export type { RegionList } from './regions/region-list.ts'
export type { RegionBuckets, RegionState } from './regions/region-state.ts'
export type { RegionLookup, StoreLoad } from './regions/regions-info.ts'
export { createMovePeerPlan, replicaTargets } from './replica-move.ts'
export type { FinishedOperator, ScheduleContext, Scheduler } from './scheduler.ts'
export { SchedulingError } from './scheduling-error.ts'
export { type ClusterDescription, createClusterView } from './static-cluster-view.ts'
