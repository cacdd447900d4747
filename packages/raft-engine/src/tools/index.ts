/**
 * Offline tools to dump, check and repair a log and to convert its format version.
 *
 * @packageDocumentation
 */

export type { AtomicGroupPosition } from '../atomic-group.ts'
export type { BatchCompression } from '../format/batch-header.ts'
export { RaftEngineError } from '../raft-engine-error.ts'
export {
  checkLog,
  type LogCheckReport,
  type LogFinding,
  type LogFindingCode,
  type LogHole,
} from './check.ts'
export { type ConvertOptions, type ConvertReport, convertLog } from './convert.ts'
export { type DumpLocation, type DumpOptions, type DumpRecord, dumpLog } from './dump.ts'
export type { LogFile } from './log-listing.ts'
export { applyRepair, type RepairReport } from './repair.ts'
export {
  type FileRepair,
  planRepair,
  type RepairAction,
  type RepairPlan,
  type RepairPlanOptions,
} from './repair-plan.ts'
export type { RepairCondition, RepairRule, RepairRuleAction } from './repair-rule.ts'
export type { LogToolDeps, LogToolOptions, LogToolProgress } from './tool-deps.ts'
