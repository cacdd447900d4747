/**
 * Test utilities for code that uses the interfaces of `@stratakv/core`. They include a simulated clock, seeded random
 * numbers, and fault injection for file systems and RPC. Not for production use.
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
export { InProcessNetwork, type InProcessTransportDeps, type InProcessTransportOptions } from './in-process-network.ts'
export type { FileOperation } from './intercepted-file-system.ts'
export { LocalKv, type LocalKvOptions } from './local-kv.ts'
export { LocalRegions } from './local-regions.ts'
export { forSeeds } from './seeds.ts'
export {
  type PendingTimer,
  type SimulatedClock,
  type SimulatedClockOptions,
  simulatedClock,
} from './simulated-clock.ts'
export { SimulationError } from './simulation-error.ts'
