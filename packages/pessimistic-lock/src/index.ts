/**
 * Locks with deadlock detection: {@link KeyLocks} for an application, and the lock table, waiter manager and deadlock
 * detector of a store.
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
} from './deadlock-detector.ts'
export { LockDeadlockError, LockNotAwaitedError, LockWaitTimeoutError } from './errors.ts'
export { fingerprint64 } from './fingerprint.ts'
export { KeyLocks, type KeyLocksOptions, type LockTransaction } from './key-locks.ts'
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
