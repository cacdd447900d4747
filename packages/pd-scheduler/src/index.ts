/**
 * The scheduling logic of the Placement Driver (PD): a {@link ClusterView} goes in, and {@link OperatorPlan}s come out.
 * Implement {@link Scheduler} to add a scheduler of your own to `@stratakv/pd-server`.
 *
 * @packageDocumentation
 */
export type { ClusterView, StoreInfluence, StoreStateName, StoreView, StoreWeights } from './cluster-view.ts'
export { schedulersCheck } from './custom-scheduler.ts'
export {
  InvalidSchedulerError,
  StaleRegionError,
  schedulerStoreNotFoundError,
  storeNotFoundError,
} from './errors.ts'
export type { Flow, FlowKind, FlowRole, FlowStats, HotRegion } from './flow/region-flows.ts'
export { createTransferPlan, leaderTargets } from './leader-eviction.ts'
export type { OperatorKind, OperatorPlan } from './operator-plan.ts'
export type { OperatorStep, StepPeer } from './operator-step.ts'
export { defaultPdConfig, InvalidPdConfigError, type PdConfig, type PdOptionName, pdOptions } from './pd-config.ts'
export type { PdOption } from './pd-option.ts'
export {
  type LabelConstraint,
  labelValue,
  type PlacementRule,
  type RuleGroup,
  type RuleRole,
} from './placement/placement-rule.ts'
export type { RegionLabel, RegionLabelRule, RegionLabels } from './placement/region-label.ts'
export { invalidPlacementRuleError } from './placement/rule-format.ts'
export type { RuleIndex, RuleSet } from './placement/rule-set.ts'
export { sampleRegions } from './region-sampling.ts'
export type { RegionList } from './regions/region-list.ts'
export type { RegionBuckets, RegionState } from './regions/region-state.ts'
export type { RegionLookup, StoreLoad } from './regions/regions-info.ts'
export { createMovePeerPlan, replicaTargets } from './replica-move.ts'
export type {
  FinishedOperator,
  ScheduleContext,
  ScheduleResult,
  Scheduler,
  SchedulerInstance,
  SchedulerSettings,
  SchedulerType,
} from './scheduler.ts'
export { schedulerTypes } from './schedulers/scheduler-types.ts'
export { SchedulingError } from './scheduling-error.ts'
export { type ClusterDescription, createClusterView } from './static-cluster-view.ts'
export { type FilterRejection, filterTargetStore } from './store-filters.ts'
export type { StoreLimitType } from './store-limit.ts'
