/**
 * An in-memory disk, key-value engine, Raft log and RPC, for tests, simulation and nodes that need no persistence. The disk
 * can simulate power failures. The engine is the reference implementation that tests compare the other engines against.
 *
 * @packageDocumentation
 */
export {
  InProcessAddressInUseError,
  type InProcessRpcDeps,
  type InProcessServer,
  InProcessServers,
  inProcessRpc,
} from './in-process-rpc.ts'
export { createMemoryClusterRecords } from './memory-cluster-records.ts'
export {
  createMemoryDisk,
  type MemoryDisk,
  type MemoryDiskDeps,
  type MemoryDiskOptions,
  type SyncCounts,
  type SyncPoint,
} from './memory-disk.ts'
export { createMemoryEngine } from './memory-engine.ts'
export { createMemoryRaftLog } from './memory-raft-log.ts'
export {
  type ScriptedFlowControlFactors,
  type ScriptedFlowControlFactorsOptions,
  scriptedFlowControlFactors,
} from './scripted-flow-control-factors.ts'
