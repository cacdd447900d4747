import type { Clock, MethodBinding, PlacementDriver, Rpc, Telemetry } from '@stratakv/core'
import {
  createDeadlockDetector,
  createLockTable,
  createLockWaits,
  type Deadlock,
  type LockTable,
  type LockWaitTable,
} from '@stratakv/pessimistic-lock'
import type { Config } from './config/keys.ts'
import type { LiveConfig } from './config/live-config.ts'
import { deadlockLink } from './edge/deadlock-link.ts'
import { deadlockService } from './edge/deadlock-service.ts'

export interface LockManagerDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly placementDriver: PlacementDriver
  /** Reaches the store that searches for deadlocks. Absent: this is the only store. */
  readonly rpc: Rpc | undefined
  readonly config: LiveConfig
}

/** A deadlock that a transaction of this store was told of. */
export interface RecentDeadlock {
  /** Milliseconds since 1970. */
  readonly unixMs: number
  readonly deadlock: Deadlock
}

/** Number of deadlocks that are kept for reports. */
const maxRecentCount = 100

/** The pessimistic locks of a store: those in memory, the transactions that wait, and its part in the search for deadlocks. */
export interface LockManager {
  readonly table: LockTable
  readonly waits: LockWaitTable
  /** The last deadlocks, the newest last. */
  readonly recentDeadlocks: readonly RecentDeadlock[]
  /** Methods that other stores and clients call. */
  readonly methods: readonly MethodBinding[]
  readonly observers: readonly LockTable['observer'][]
  /** Ends all waits. */
  close(): void
}

/** Puts the parts of `@stratakv/pessimistic-lock` together, with the options of `pessimistic-txn.*`. */
export function openLockManager({ clock, telemetry, placementDriver, rpc, config }: LockManagerDeps): LockManager {
  const timeoutOf = (values: Config) => values['pessimistic-txn.wait-for-lock-timeout']
  const waitOptions = (values: Config) => ({
    waitTimeoutMs: timeoutOf(values),
    wakeUpDelayMs: values['pessimistic-txn.wake-up-delay-duration'],
  })
  const recentDeadlocks: RecentDeadlock[] = []
  const detector = createDeadlockDetector(
    { clock, telemetry, link: deadlockLink({ placementDriver, rpc }) },
    { edgeTtlMs: timeoutOf(config.current) },
  )
  const waits = createLockWaits(
    {
      clock,
      telemetry,
      detector: {
        detect: (edge) => detector.detect(edge),
        cleanUpWaitFor: (edge) => detector.cleanUpWaitFor(edge),
        listen: (onDeadlock) =>
          detector.listen((deadlock) => {
            recentDeadlocks.push({ unixMs: clock.unixMs(), deadlock })
            if (recentDeadlocks.length > maxRecentCount) recentDeadlocks.shift()
            onDeadlock(deadlock)
          }),
      },
    },
    waitOptions(config.current),
  )
  config.follow((values) => {
    waits.update(waitOptions(values))
    detector.update({ edgeTtlMs: timeoutOf(values) })
  })
  const table = createLockTable({ telemetry })
  return {
    table,
    waits,
    recentDeadlocks,
    methods: deadlockService(clock, detector, waits),
    observers: [table.observer, detector.observer],
    close() {
      waits.close()
      detector.close()
    },
  }
}
