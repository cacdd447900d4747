/**
 * Compliance suites for the interfaces of `@stratakv/core`. Each suite checks the contract that every implementation
 * must meet, and is a single function that a test file calls.
 *
 * @packageDocumentation
 */

export { type ApiVersionComplianceOptions, type ApiVersionSupports, apiVersionCompliance } from './api-version.ts'
export { type ChecksumComplianceOptions, checksumCompliance } from './checksum.ts'
export { type ClockComplianceOptions, type ClockFixture, clockCompliance } from './clock.ts'
export {
  type ClusterRecordsComplianceOptions,
  type ClusterRecordsFixture,
  clusterRecordsCompliance,
} from './cluster-records.ts'
export { type CompressorComplianceOptions, compressorCompliance } from './compressor.ts'
export { type FileSystemComplianceOptions, type FileSystemUnderTest, fileSystemCompliance } from './file-system.ts'
export {
  type EngineLoad,
  type FlowControlFactorsComplianceOptions,
  type FlowControlFactorsFixture,
  flowControlFactorsCompliance,
} from './flow-control-factors.ts'
export { kvCompliance } from './kv.ts'
export { type KvEngineComplianceOptions, type KvEngineFixture, kvEngineCompliance } from './kv-engine.ts'
export type { KvComplianceOptions, KvFaults, KvFixture } from './kv-fixture.ts'
export { type MemoryLocksComplianceOptions, type MemoryLocksFixture, memoryLocksCompliance } from './memory-locks.ts'
export {
  type PlacementDriverComplianceOptions,
  type PlacementDriverFixture,
  placementDriverCompliance,
} from './placement-driver.ts'
export {
  type RaftLogEngineComplianceOptions,
  type RaftLogEngineFixture,
  raftLogEngineCompliance,
} from './raft-log-engine.ts'
export { type RandomComplianceOptions, randomCompliance } from './random.ts'
export { type RegionObserverComplianceOptions, regionObserverCompliance } from './region-observer.ts'
export type { RegionObserverFixture } from './region-observer-fixture.ts'
export { rpcCompliance } from './rpc.ts'
export type { RpcComplianceOptions, RpcFixture } from './rpc-fixture.ts'
export { type TelemetryComplianceOptions, type TelemetryFixture, telemetryCompliance } from './telemetry.ts'
export type { TestApi } from './test-api.ts'
export { type TransportComplianceOptions, type TransportFixture, transportCompliance } from './transport.ts'
export {
  type WaiterManagerComplianceOptions,
  type WaiterManagerFixture,
  waiterManagerCompliance,
} from './waiter-manager.ts'
export {
  type AdmissionPressure,
  type WriteAdmissionComplianceOptions,
  type WriteAdmissionFixture,
  writeAdmissionCompliance,
} from './write-admission.ts'
