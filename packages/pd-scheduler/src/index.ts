/**
 * The scheduling logic of the Placement Driver (PD): a {@link ClusterView} goes in, and {@link OperatorPlan}s come out.
 *
 * Describe any replicated system with {@link createClusterView}, balance it with {@link createScheduler}, and repair it
 * with {@link checkRegion}. Implement {@link Scheduler} to add a scheduler of your own to a StrataKV cluster.
 *
 * @packageDocumentation
 */
export { type BuiltInScheduler, type BuiltInSchedulerOptions, createScheduler } from './built-in-scheduler.ts'
export { type CheckerName, type CheckRegionOptions, type CheckResult, checkRegion } from './checker-controller.ts'
export type { ClusterDescription } from './cluster-description.ts'
export type { ClusterView, StoreInfluence, StoreStateName, StoreView, StoreWeights } from './cluster-view.ts'
export { InvalidSchedulerError } from './errors.ts'
export type { Flow, FlowKind, FlowRole, FlowStats, HotRegion } from './flow/region-flows.ts'
export { createTransferPlan, leaderTargets } from './leader-eviction.ts'
export { type OperatorKind, type OperatorPlan, type PlanStepsOptions, planSteps } from './operator-plan.ts'
export type { OperatorStep, StepPeer } from './operator-step.ts'
export { InvalidPdConfigError, type PdConfig, type PdOptionName, pdOptions } from './pd-config.ts'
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
export type { FinishedOperator, ScheduleContext, Scheduler, SchedulerRun } from './scheduler.ts'
export { SchedulingError } from './scheduling-error.ts'
export { createClusterView } from './static-cluster-view.ts'
