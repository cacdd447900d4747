/**
 * In-memory pessimistic locks, the lock waiter manager and the deadlock detector.
 *
 * @packageDocumentation
 */

export {
  createDeadlockDetector,
  type DeadlockDetection,
  type DeadlockDetector,
  type DeadlockDetectorDeps,
  type DeadlockDetectorOptions,
} from './deadlock-detector.ts'
export {
  type DeadlockLink,
  type DeadlockRequest,
  type DeadlockServer,
  type DeadlockStream,
  type DeadlockStreamListener,
  inProcessDeadlockLink,
} from './deadlock-link.ts'
export { fingerprint64 } from './fingerprint.ts'
export {
  createLockTable,
  type LockTable,
  type LockTableDeps,
  type LockTableOptions,
  type RegionLock,
} from './lock-table.ts'
export { type Deadlock, WaitForGraph, type WaitForGraphOptions } from './wait-for-graph.ts'
export {
  type ActiveWait,
  createWaiterManager,
  type WaiterManager,
  type WaiterManagerDeps,
  type WaiterManagerOptions,
} from './waiter-manager.ts'
