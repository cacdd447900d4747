import { splitKeyspaceKey } from '@stratakv/api-v2'
import type { Clock, MethodBinding, PlacementDriver, RegionObserver, Rpc, Telemetry } from '@stratakv/core'
import {
  type ConfigurableWaiterManager,
  createDeadlockDetector,
  createWaiterManager,
  type Deadlock,
} from '@stratakv/pessimistic-lock'
import { createDeadlockClient } from './deadlock-client.ts'
import { deadlockService } from './deadlock-service.ts'

/** Dependencies of a {@link LockManager}. The caller owns them. */
export interface LockManagerDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly placementDriver: PlacementDriver
  /** Used to reach the deadlock detector leader. If `undefined`, this is the only store. */
  readonly rpc: Rpc | undefined
  /** With API V2, a deadlock is detected only among the keys of one keyspace, or among TiDB's. Default: false. */
  readonly hasKeyspaces?: boolean
}

/** The `pessimistic-txn.*` durations. */
export interface LockManagerOptions {
  /** The longest time that a request waits for a lock. */
  readonly waitTimeoutMs: number
  /** Delay between waking the oldest waiter of a released lock and waking the others. */
  readonly wakeUpDelayMs: number
}

/** A deadlock reported to a transaction on this store. */
export interface RecentDeadlock {
  /** When the deadlock was reported, in Unix milliseconds. */
  readonly unixMs: number
  readonly deadlock: Deadlock
}

/** Number of recent deadlocks retained for `GET /locks`. */
const maxRecentDeadlocks = 100

const partitionOf = (key: Uint8Array) => 1 + (splitKeyspaceKey(key)?.keyspaceId ?? -1)

/** A store's pessimistic locking: the lock waiters and the deadlock detector. */
export interface LockManager {
  readonly waiterManager: ConfigurableWaiterManager
  /** The most recent deadlocks, oldest first. */
  readonly recentDeadlocks: readonly RecentDeadlock[]
  /** RPC methods of the deadlock detection service. */
  readonly methods: readonly MethodBinding[]
  /** The caller must register this observer with the store. */
  readonly observer: RegionObserver
  /** Changes the options for waits that start after the call. */
  update(options: LockManagerOptions): void
  /** Cancels all lock waits. */
  close(): void
}

/**
 * Sets up the waiter manager and the deadlock detector of `@stratakv/pessimistic-lock`. The caller closes the result.
 */
export function openLockManager(deps: LockManagerDeps, options: LockManagerOptions): LockManager {
  const { clock, telemetry, placementDriver, rpc } = deps
  const recentDeadlocks: RecentDeadlock[] = []
  const detector = createDeadlockDetector({
    clock,
    telemetry,
    client: createDeadlockClient({ placementDriver, rpc }),
    partitionOf: deps.hasKeyspaces ? partitionOf : undefined,
  })

  const waiterManager = createWaiterManager(
    {
      clock,
      telemetry,
      detector: {
        detect: (edge) => detector.detect(edge),
        cleanUpWaitFor: (edge) => detector.cleanUpWaitFor(edge),
        listen: (onDeadlock) =>
          detector.listen((deadlock) => {
            recentDeadlocks.push({ unixMs: clock.unixMs(), deadlock })
            if (recentDeadlocks.length > maxRecentDeadlocks) recentDeadlocks.shift()
            onDeadlock(deadlock)
          }),
      },
    },
    options,
  )

  return {
    waiterManager,
    recentDeadlocks,
    methods: deadlockService(clock, detector, waiterManager),
    observer: detector.observer,
    update: (changed) => waiterManager.update(changed),
    close() {
      waiterManager.close()
      detector.close()
    },
  }
}
