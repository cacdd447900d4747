/**
 * In-memory pessimistic locks, the lock waiter manager and the deadlock detector.
 *
 * @packageDocumentation
 */

export {
  createDeadlockDetector,
  type DeadlockDetector,
  type DeadlockDetectorDeps,
  type DeadlockDetectorOptions,
  type DeadlockSearch,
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
export {
  createLockWaits,
  type LockWaitsDeps,
  type LockWaitsOptions,
  type LockWaitTable,
  type RunningWait,
} from './lock-waits.ts'
export { type Deadlock, WaitForGraph, type WaitForGraphOptions } from './wait-for-graph.ts'
