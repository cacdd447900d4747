/**
 * The checkers, operator state machines, region cache and JSON formats from which `@stratakv/pd-server` builds its
 * coordinator. These exports do not check their arguments, and may change in any release.
 *
 * @packageDocumentation
 */
export { CheckerController } from './checker-controller.ts'
export { customSchedulerType, schedulersCheck } from './custom-scheduler.ts'
export { InvalidSchedulerError, StaleRegionError, schedulerStoreNotFoundError, storeNotFoundError } from './errors.ts'
export { countQueries, RegionFlows } from './flow/region-flows.ts'
export { formatGoDuration } from './go-duration.ts'
export { anyJsonObject, goField, jsonInteger, jsonObject, parseOrThrow } from './json-validation.ts'
export { createMergePlan } from './merge-checker.ts'
export { Operator, type OperatorRecord } from './operator.ts'
export type { OperatorMove } from './operator-brief.ts'
export { OperatorController } from './operator-controller.ts'
export { buildSteps, storesNeedingPeers } from './operator-plan.ts'
export { isVoter } from './operator-step.ts'
export {
  checkRelatedOptions,
  defaultPdConfig,
  hasOnlyKnownOptions,
  pdOptionNames,
  pdOptions,
  resolvePdConfig,
} from './pd-config.ts'
export { isLabelKey, isLabelValue } from './pd-option.ts'
export { defaultRule, matchesLabelConstraints } from './placement/placement-rule.ts'
export { RangeIndex } from './placement/range-index.ts'
export { isSchedulingDenied, noRegionLabels, type RegionLabelRule } from './placement/region-label.ts'
export { readRegionLabelRule, regionLabelRuleJson } from './placement/region-label-format.ts'
export {
  groupJson,
  invalidPlacementRuleError,
  parseRuleJson,
  readGroup,
  readRule,
  ruleJson,
} from './placement/rule-format.ts'
export { groupOf, RuleIndex, ruleKey, sortedGroups, sortedRules } from './placement/rule-set.ts'
export { isHealthyAndReplicated, isRegionHealthy, placementOf, storeIds } from './region-health.ts'
export { RegionPatrol } from './region-patrol.ts'
export { RegionScatterer } from './region-scatterer.ts'
export { regionScore } from './region-score.ts'
export type { RegionRoutes } from './regions/fallback-region-routes.ts'
export { type RegionHeartbeatResult, RegionsInfo, validateRegionHeartbeat } from './regions/regions-info.ts'
export type { ScheduleResult, SchedulerInstance, SchedulerSettings, SchedulerType } from './scheduler.ts'
export { findBuiltInType, schedulerTypes, unsupportedSchedulerTypes } from './schedulers/scheduler-types.ts'
export { isClearlySlower, type Slowness, SlowStoreDetector, slowScores } from './slow-store-detector.ts'
export {
  canBeLeaderTarget,
  countLocations,
  distinctScore,
  filterTargetStore,
  isIsolated,
  isLowOnSpace,
  leaderCandidates,
} from './store-filters.ts'
export { StoreLimits, type StoreLimitType, storeLimitCost } from './store-limit.ts'
export { StoreStability } from './store-stability.ts'
