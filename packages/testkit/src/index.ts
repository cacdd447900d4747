/**
 * Test utilities for code that uses the interfaces of `@stratakv/core`: a simulated clock, seeded random numbers, fault
 * injection for file systems and RPC, a fuzzer for decoders, and a transaction history checker. Not for production use.
 *
 * @packageDocumentation
 */

// Defined in core, because fault injection in a running node also uses `seededRandom`. Re-exported for tests.
export { type SeededRandom, seededRandom } from '@stratakv/core'
export {
  type CountingFileSystem,
  type CountingFileSystemOptions,
  countingFileSystem,
  type FileEvent,
} from './counting-file-system.ts'
export { flushPromises } from './event-loop.ts'
export { type FaultyFileSystem, type FaultyFileSystemOptions, faultyFileSystem } from './faulty-file-system.ts'
export { type FaultyRpc, type FaultyRpcOptions, faultyRpc, type RpcCallInfo, type RpcFault } from './faulty-rpc.ts'
export type { ArmedFileFault, Fault, FileFaultRule } from './file-fault-rule.ts'
export {
  FuzzFindingError,
  type FuzzOptions,
  type FuzzReport,
  type FuzzTarget,
  fuzz,
  tryInput,
} from './fuzz.ts'
export { InProcessNetwork, type InProcessTransportDeps, type InProcessTransportOptions } from './in-process-network.ts'
export {
  type FileCall,
  type FileOperation,
  fileOperations,
  InterceptedFileSystem,
  type Interceptor,
} from './intercepted-file-system.ts'
export { LocalKv, type LocalKvOptions } from './local-kv.ts'
export { LocalRegions } from './local-regions.ts'
export { mutate } from './mutate.ts'
export { type PlainMemoryLocksOptions, plainMemoryLocks } from './plain-memory-locks.ts'
export {
  parseScenarioFile,
  runScenario,
  type ScenarioArgument,
  type ScenarioCommand,
  type ScenarioMismatch,
  ScenarioSyntaxError,
} from './scenario-file.ts'
export { forSeeds, SeedFailedError } from './seeds.ts'
export {
  type PendingTimer,
  type SimulatedClock,
  type SimulatedClockOptions,
  simulatedClock,
} from './simulated-clock.ts'
export { SimulatedLsmTree, type SimulatedLsmTreeOptions } from './simulated-lsm-tree.ts'
export { SimulationError } from './simulation-error.ts'
export type { Anomaly, AnomalyType, History, HistoryTxn } from './snapshot-history.ts'
export { snapshotIsolationAnomalies } from './snapshot-isolation.ts'
export { findTimestampViolation, type TimestampAllocation } from './timestamp-order.ts'
