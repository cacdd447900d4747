/**
 * In-memory pessimistic locks, the lock waiter manager and the deadlock detector.
 *
 * @packageDocumentation
 */

export {
  type DeadlockClient,
  type DeadlockRequest,
  type DeadlockServer,
  type DeadlockStream,
  type DeadlockStreamListener,
  inProcessDeadlockClient,
} from './deadlock-client.ts'
export {
  createDeadlockDetector,
  type DeadlockDetection,
  type DeadlockDetector,
  type DeadlockDetectorDeps,
  type DeadlockDetectorOptions,
} from './deadlock-detector.ts'
export { fingerprint64 } from './fingerprint.ts'
export {
  createLockTable,
  type LockTableDeps,
  type LockTableOptions,
} from './lock-table.ts'
export { type Deadlock, WaitForGraph, type WaitForGraphOptions } from './wait-for-graph.ts'
export {
  type ActiveWait,
  type ConfigurableWaiterManager,
  createWaiterManager,
  type WaiterManagerDeps,
  type WaiterManagerOptions,
} from './waiter-manager.ts'
