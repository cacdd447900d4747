import {
  type Clock,
  equalBytes,
  type Instant,
  type LockWaitResult,
  type Telemetry,
  type Timer,
  type Timestamp,
  type WaiterManager,
  type WaitForEdge,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { hashKey } from '@stratakv/mvcc'
import { type DeadlockDetection, deadlockDetectionCheck } from './deadlock-detector.ts'
import { fingerprint64 } from './fingerprint.ts'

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

const timeoutResult: LockWaitResult = { type: 'timeout' }

/** One waiter. `result` is what it receives at its deadline. */
interface Waiter extends ActiveWait {
  edge: WaitForEdge
  readonly hash: number
  readonly isFirstLock: boolean
  result: LockWaitResult
  readonly deadline: Instant
  /** True from a release of the key until it is locked again. */
  isReleased: boolean
  timer: Timer | undefined
  /** True if the edge is registered with the detector. */
  isRegistered: boolean
  readonly resolve: (result: LockWaitResult) => void
}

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
 * by the store (fair locking) or by the client, and the first request to arrive acquires the lock. `detector` must not be shared, because it supports only
 * one listener.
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
  /** Waiters by key hash, in arrival order. */
  const waiters = new Map<number, Set<Waiter>>()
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

  function waitersFor(key: Uint8Array): readonly Waiter[] {
    return [...(waiters.get(hashKey(key)) ?? [])].filter(({ edge }) => equalBytes(edge.key, key))
  }

  function add(waiter: Waiter): void {
    const bucket = waiters.get(waiter.hash)
    if (bucket === undefined) waiters.set(waiter.hash, new Set([waiter]))
    else bucket.add(waiter)
    waitCount++
    updateMetrics()
  }

  /** Ends the wait with `result`, unless it has already ended. */
  function finish(waiter: Waiter, result: LockWaitResult): void {
    const bucket = waiters.get(waiter.hash)
    if (!bucket?.delete(waiter)) return
    if (bucket.size === 0) waiters.delete(waiter.hash)
    waitCount--
    updateMetrics()
    waiter.timer?.cancel()
    unregisterEdge(waiter)
    waiter.resolve(result)
  }

  /**
   * Removes the waiter's edge from the detector. TiKV also removes all edges of a transaction when it releases locks.
   * We do not, because every edge is already removed with its waiter, and a transaction that releases one lock while
   * waiting for another must stay in the graph.
   */
  function unregisterEdge(waiter: Waiter): void {
    if (waiter.isRegistered) detector.cleanUpWaitFor(waiter.edge)
    waiter.isRegistered = false
  }

  /** Ends the wait at `time` or at its deadline, whichever comes first. */
  function wakeAt(waiter: Waiter, time: Instant): void {
    waiter.timer?.cancel()
    waiter.timer = clock.after(Math.min(time, waiter.deadline) - clock.now(), () => finish(waiter, waiter.result))
  }

  /** Makes the remaining waiters of a released key wait for its new holder. */
  function onLocked(key: Uint8Array, holderTs: Timestamp): void {
    for (const waiter of waitersFor(key)) {
      if (!waiter.isReleased || waiter.edge.startTs === holderTs || !waiters.get(waiter.hash)?.has(waiter)) continue
      waiter.isReleased = false
      waiter.edge = { ...waiter.edge, waitsForTs: holderTs }
      waiter.isRegistered = !waiter.isFirstLock
      wakeAt(waiter, waiter.deadline)
      if (waiter.isRegistered) detector.detect(waiter.edge)
    }
  }

  detector.listen(({ deadlockKeyHash, chain }) => {
    const closingEdge = chain.at(-1)!
    for (const waiter of waitersFor(closingEdge.key)) {
      const { startTs, waitsForTs } = waiter.edge
      // The deadlock report may be stale: the lock may have been released since, or the report may concern a different
      // wait for this key.
      if (startTs !== closingEdge.startTs || waitsForTs !== closingEdge.waitsForTs || waiter.isReleased) continue
      // The edge closed a cycle, so the detector did not store it.
      waiter.isRegistered = false
      finish(waiter, { type: 'deadlock', deadlockKeyHash, chain })
    }
  })

  return {
    supports: { waits: true },

    get isIdle() {
      return waitCount === 0
    },

    async wait({ key, startTs, lockTs, deadline, isFirstLock, tag, signal }) {
      const startedAt = clock.now()
      taskCounter.add(1, 'wait_for')
      // A retry from the same transaction supersedes its earlier wait for this key.
      for (const waiter of waitersFor(key)) if (waiter.edge.startTs === startTs) finish(waiter, timeoutResult)
      onLocked(key, lockTs)
      if (isClosed || deadline <= startedAt || signal?.aborted || waitCount >= maxWaitCount) return timeoutResult
      const keyCopy = new Uint8Array(key)
      const edge = {
        startTs,
        waitsForTs: lockTs,
        key: keyCopy,
        keyHash: fingerprint64(keyCopy),
        tag: new Uint8Array(tag),
      }
      let onAbort = () => {}
      const resultPromise = new Promise<LockWaitResult>((resolve) => {
        const [hash, isRegistered] = [hashKey(keyCopy), !isFirstLock]
        const waiter: Waiter = {
          edge,
          startedAt,
          hash,
          result: timeoutResult,
          deadline: Math.min(deadline, startedAt + waitTimeoutMs),
          isFirstLock,
          isReleased: false,
          timer: undefined,
          isRegistered,
          resolve,
        }
        onAbort = () => finish(waiter, timeoutResult)
        add(waiter)
        wakeAt(waiter, waiter.deadline)
      })
      signal?.addEventListener('abort', onAbort)
      // `detect` may report a deadlock synchronously, so the waiter must already be in the table.
      if (!isFirstLock) detector.detect(edge)
      const result = await resultPromise
      signal?.removeEventListener('abort', onAbort)
      lifetimeHistogram.observe((clock.now() - startedAt) / 1_000)
      return result
    },

    release({ startTs: lockTs, commitTs, keys }) {
      // Fast path: usually no transaction is waiting.
      if (waitCount === 0) return
      taskCounter.add(1, 'wake_up')
      const delayedUntil = clock.now() + wakeUpDelayMs
      for (const key of keys) {
        let oldest: Waiter | undefined
        const keyWaiters = waitersFor(key)
        for (const waiter of keyWaiters) {
          waiter.result = { type: 'released', lockTs, commitTs }
          // The waiter no longer waits for the releasing transaction. After its retry, it may wait for another
          // transaction.
          unregisterEdge(waiter)
          if (oldest === undefined || waiter.edge.startTs < oldest.edge.startTs) oldest = waiter
        }
        for (const waiter of keyWaiters) {
          if (waiter === oldest) finish(waiter, waiter.result)
          else if (!waiter.isReleased) wakeAt(waiter, delayedUntil)
          waiter.isReleased = true
        }
      }
    },

    onAcquired({ startTs, keys }) {
      if (waitCount > 0) for (const key of keys) onLocked(key, startTs)
    },

    cancel({ startTs, keys }) {
      if (waitCount === 0) return
      for (const key of keys)
        for (const waiter of waitersFor(key)) if (waiter.edge.startTs === startTs) finish(waiter, timeoutResult)
    },

    get activeWaits() {
      return [...waiters.values()].flatMap((bucket) => [...bucket])
    },

    update(newOptions) {
      checkArgument('options', newOptions, waiterManagerOptionsCheck)
      waitTimeoutMs = newOptions.waitTimeoutMs ?? waitTimeoutMs
      wakeUpDelayMs = newOptions.wakeUpDelayMs ?? wakeUpDelayMs
    },

    close() {
      isClosed = true
      for (const bucket of [...waiters.values()]) for (const waiter of [...bucket]) finish(waiter, timeoutResult)
    },
  }
}
