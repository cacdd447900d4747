import {
  type Clock,
  equalBytes,
  type Instant,
  type LockRelease,
  type LockWait,
  type LockWaitResult,
  type Telemetry,
  type WaiterManager,
  type WaitForEdge,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { hashKey } from '@stratakv/mvcc'
import { type DeadlockDetection, deadlockDetectionCheck } from './deadlock-detector.ts'
import { fingerprint64 } from './fingerprint.ts'
import { KeyWaiters, timeoutResult } from './key-waiters.ts'

/** The components that a waiter manager uses. */
export interface WaiterManagerDeps {
  readonly clock: Clock
  readonly detector: DeadlockDetection
  readonly telemetry: Telemetry
}

/** Options of {@link createWaiterManager}. */
export interface WaiterManagerOptions {
  /** `pessimistic-txn.wait-for-lock-timeout`: maximum duration of a wait. Default: 1,000 ms. */
  readonly waitTimeoutMs?: number
  /**
   * `pessimistic-txn.wake-up-delay-duration`: when a lock is released, the waiter with the lowest start timestamp is
   * woken immediately. The others are woken after this delay, unless the key has been locked again. Default: 20 ms.
   */
  readonly wakeUpDelayMs?: number
}

/** A lock wait in progress. */
export interface ActiveWait {
  readonly edge: WaitForEdge
  readonly startedAt: Instant
}

export interface ConfigurableWaiterManager extends WaiterManager {
  /** All waits in progress, for diagnostics. */
  readonly activeWaits: readonly ActiveWait[]
  /** Updates the options. Waits in progress keep their deadline. */
  update(options: WaiterManagerOptions): void
  /** Ends all current and future waits with `timeout`. */
  close(): void
}

/** Maximum number of concurrent waits. Further waits end immediately with `timeout`. */
const maxWaitCount = 100_000

const waitCheck = is.object<LockWait>({
  key: is.bytes,
  startTs: is.uint64,
  lockTs: is.uint64,
  deadline: is.anyNumber,
  isFirstLock: is.boolean,
  tag: is.bytes,
  signal: is.optional(is.implementing('AbortSignal', 'addEventListener')),
})
const locksShape = { startTs: is.uint64, keys: is.byteArrays }
const locksCheck = is.having(locksShape)
const releaseCheck = is.having<LockRelease>({ ...locksShape, commitTs: is.uint64 })
const waiterManagerDepsCheck = is.object<WaiterManagerDeps>({
  clock: is.clock,
  detector: deadlockDetectionCheck,
  telemetry: is.telemetry,
})
const waiterManagerOptionsCheck = is.options<WaiterManagerOptions>({
  waitTimeoutMs: is.nonNegative,
  wakeUpDelayMs: is.nonNegative,
})

/**
 * Creates the waiter manager of one store. Waking a transaction does not grant it the lock: the request is retried,
 * by the store (fair locking) or by the client, and the first request to arrive acquires the lock. For locks that are
 * granted, use {@link KeyLocks}.
 *
 * @throws InvalidArgumentError when an option is invalid, or another waiter manager uses `detector`
 * @example
 * ```ts
 * import { emptyBytes, noTelemetry, systemClock } from '@stratakv/core'
 * import { createDeadlockDetector, createWaiterManager } from '@stratakv/pessimistic-lock'
 *
 * const deps = { clock: systemClock(), telemetry: noTelemetry() }
 * const waits = createWaiterManager({ ...deps, detector: createDeadlockDetector(deps) })
 *
 * const key = new TextEncoder().encode('seat 12')
 * const request = { key, deadline: Infinity, isFirstLock: false, tag: emptyBytes }
 * const waiting = waits.wait({ ...request, startTs: 2n, lockTs: 1n })
 * waits.release({ startTs: 1n, commitTs: 3n, keys: [key] })
 * console.log((await waiting).type) // released
 * ```
 */
export function createWaiterManager(
  deps: WaiterManagerDeps,
  options: WaiterManagerOptions = {},
): ConfigurableWaiterManager {
  checkArgument('deps', deps, waiterManagerDepsCheck)
  checkArgument('options', options, waiterManagerOptionsCheck)
  const { clock, detector, telemetry } = deps
  let { waitTimeoutMs = 1_000, wakeUpDelayMs = 20 } = options
  let isClosed = false
  /** The keys that have waiters, by hash. */
  const waiters = new Map<number, readonly KeyWaiters[]>()
  let waitCount = 0
  const taskCounter = telemetry.counter({
    name: 'tikv_lock_manager_task_counter',
    help: 'Tasks of the waiter manager and the deadlock detector.',
    labels: ['type'],
  })
  const lifetimeHistogram = telemetry.histogram({
    name: 'tikv_lock_manager_waiter_lifetime_duration',
    help: 'How long transactions have waited for a lock, in seconds.',
  })
  const waitTableGauge = telemetry.gauge({
    name: 'tikv_lock_manager_wait_table_status',
    help: 'Number of waiting transactions and of keys being waited for.',
    labels: ['type'],
  })

  function updateMetrics(): void {
    waitTableGauge.set(waitCount, 'txns')
    waitTableGauge.set(waiters.size, 'locks')
  }
  updateMetrics()

  function waitersFor(key: Uint8Array): KeyWaiters | undefined {
    return waiters.get(hashKey(key))?.find((each) => equalBytes(each.key, key))
  }

  function addKey(key: Uint8Array): KeyWaiters {
    const hash = hashKey(key)
    const added = new KeyWaiters(deps, new Uint8Array(key))
    waiters.set(hash, [...(waiters.get(hash) ?? []), added])
    return added
  }

  function removeKey(removed: KeyWaiters): void {
    const hash = hashKey(removed.key)
    const others = waiters.get(hash)!.filter((each) => each !== removed)
    if (others.length === 0) waiters.delete(hash)
    else waiters.set(hash, others)
  }

  detector.listen((deadlock) => waitersFor(deadlock.chain.at(-1)!.key)?.onDeadlock(deadlock))

  return {
    supports: { waits: true },

    get isIdle() {
      return waitCount === 0
    },

    async wait(wait) {
      checkArgument('wait', wait, waitCheck)
      const { startTs, lockTs, isFirstLock, tag, signal } = wait
      const startedAt = clock.now()
      taskCounter.add(1, 'wait_for')
      // A retry from the same transaction supersedes its earlier wait for this key.
      waitersFor(wait.key)?.end(startTs, timeoutResult)
      waitersFor(wait.key)?.onLocked(lockTs)
      if (isClosed || wait.deadline <= startedAt || signal?.aborted || waitCount >= maxWaitCount) return timeoutResult

      const keyWaiters = waitersFor(wait.key) ?? addKey(wait.key)
      const { key } = keyWaiters
      const onAbort = () => keyWaiters.end(startTs, timeoutResult)
      signal?.addEventListener('abort', onAbort)
      waitCount++
      updateMetrics()

      const result = await new Promise<LockWaitResult>((resolve) =>
        keyWaiters.add({
          edge: { startTs, waitsForTs: lockTs, key, keyHash: fingerprint64(key), tag: new Uint8Array(tag) },
          startedAt,
          deadline: Math.min(wait.deadline, startedAt + waitTimeoutMs),
          isFirstLock,
          onEnd(result) {
            signal?.removeEventListener('abort', onAbort)
            if (keyWaiters.isEmpty) removeKey(keyWaiters)
            waitCount--
            updateMetrics()
            resolve(result)
          },
        }),
      )
      lifetimeHistogram.observe((clock.now() - startedAt) / 1_000)
      return result
    },

    release(release) {
      // Fast path: usually no transaction is waiting.
      if (waitCount === 0) return
      checkArgument('release', release, releaseCheck)
      taskCounter.add(1, 'wake_up')
      const result = { type: 'released', lockTs: release.startTs, commitTs: release.commitTs } as const
      for (const key of release.keys) waitersFor(key)?.onReleased(result, wakeUpDelayMs)
    },

    onAcquired(locks) {
      if (waitCount === 0) return
      checkArgument('locks', locks, locksCheck)
      for (const key of locks.keys) waitersFor(key)?.onLocked(locks.startTs)
    },

    cancel(waits) {
      if (waitCount === 0) return
      checkArgument('waits', waits, locksCheck)
      for (const key of waits.keys) waitersFor(key)?.end(waits.startTs, timeoutResult)
    },

    get activeWaits() {
      return [...waiters.values()].flat().flatMap(({ activeWaits }) => activeWaits)
    },

    update(newOptions) {
      checkArgument('options', newOptions, waiterManagerOptionsCheck)
      waitTimeoutMs = newOptions.waitTimeoutMs ?? waitTimeoutMs
      wakeUpDelayMs = newOptions.wakeUpDelayMs ?? wakeUpDelayMs
    },

    close() {
      isClosed = true
      for (const keyWaiters of [...waiters.values()].flat()) keyWaiters.endAll(timeoutResult)
    },
  }
}
