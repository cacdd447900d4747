// For StrataKV's other packages. This is not a public API.

export { expectNoLeakAtAnyFault, type FaultInjector } from './fault-sweep.ts'
export { FuzzFindingError, type FuzzReport, type FuzzTarget, fuzz, tryInput } from './fuzz.ts'
export { type FileCall, fileOperations, InterceptedFileSystem } from './intercepted-file-system.ts'
export { plainMemoryLocks } from './plain-memory-locks.ts'
export {
  parseScenarioFile,
  runScenario,
  type ScenarioArgument,
  type ScenarioCommand,
  ScenarioSyntaxError,
} from './scenario-file.ts'
export { SimulatedLsmTree } from './simulated-lsm-tree.ts'
export type { History, HistoryTxn } from './snapshot-history.ts'
export { snapshotIsolationAnomalies } from './snapshot-isolation.ts'
export { findTimestampViolation, type TimestampAllocation } from './timestamp-order.ts'
