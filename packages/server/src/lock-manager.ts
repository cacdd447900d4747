import type { Clock, MethodBinding, PlacementDriver, Rpc, Telemetry } from '@stratakv/core'
import {
  createDeadlockDetector,
  createLockTable,
  createWaiterManager,
  type Deadlock,
  type LockTable,
  type WaiterManager,
} from '@stratakv/pessimistic-lock'
import type { Config } from './config/keys.ts'
import type { LiveConfig } from './config/live-config.ts'
import { createDeadlockClient } from './service/deadlock-client.ts'
import { deadlockService } from './service/deadlock-service.ts'

export interface LockManagerDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly placementDriver: PlacementDriver
  /** Used to reach the deadlock detector leader. If `undefined`, this is the only store. */
  readonly rpc: Rpc | undefined
  readonly config: LiveConfig
}

/** A deadlock reported to a transaction on this store. */
export interface RecentDeadlock {
  /** Unix milliseconds. */
  readonly unixMs: number
  readonly deadlock: Deadlock
}

/** Number of recent deadlocks retained for `GET /locks`. */
const maxRecentDeadlocks = 100

/** A store's pessimistic locking: the in-memory lock table, the lock waiters and the deadlock detector. */
export interface LockManager {
  readonly table: LockTable
  readonly waiterManager: WaiterManager
  /** The most recent deadlocks, oldest first. */
  readonly recentDeadlocks: readonly RecentDeadlock[]
  /** RPC methods of the deadlock detection service. */
  readonly methods: readonly MethodBinding[]
  readonly observers: readonly LockTable['observer'][]
  /** Cancels all lock waits. */
  close(): void
}

/** Sets up `@stratakv/pessimistic-lock` from the `pessimistic-txn.*` keys. */
export function openLockManager({ clock, telemetry, placementDriver, rpc, config }: LockManagerDeps): LockManager {
  const timeoutOf = (values: Config) => values['pessimistic-txn.wait-for-lock-timeout']
  const waitOptions = (values: Config) => ({
    waitTimeoutMs: timeoutOf(values),
    wakeUpDelayMs: values['pessimistic-txn.wake-up-delay-duration'],
  })
  const recentDeadlocks: RecentDeadlock[] = []
  const detector = createDeadlockDetector(
    { clock, telemetry, client: createDeadlockClient({ placementDriver, rpc }) },
    { edgeTtlMs: timeoutOf(config.current) },
  )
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
    waitOptions(config.current),
  )
  config.onChange((values) => {
    waiterManager.update(waitOptions(values))
    detector.update({ edgeTtlMs: timeoutOf(values) })
  })
  const table = createLockTable({ telemetry })
  return {
    table,
    waiterManager,
    recentDeadlocks,
    methods: deadlockService(clock, detector, waiterManager),
    observers: [table.observer, detector.observer],
    close() {
      waiterManager.close()
      detector.close()
    },
  }
}
