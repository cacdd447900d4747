import {
  type Clock,
  checkArgument,
  equalBytes,
  type Instant,
  is,
  type LockWaitEnd,
  type LockWaits,
  type Telemetry,
  type Timer,
  type WaitForEdge,
} from '@stratakv/core'
import { hashKey } from '@stratakv/mvcc'
import { type DeadlockSearch, deadlockSearchCheck } from './deadlock-detector.ts'
import { fingerprint64 } from './fingerprint.ts'

export interface LockWaitsDeps {
  readonly clock: Clock
  readonly detector: DeadlockSearch
  readonly telemetry: Telemetry
}

export interface LockWaitsOptions {
  /** `pessimistic-txn.wait-for-lock-timeout`: a wait ends after this time at the latest. Default: 1,000 ms. */
  readonly waitTimeoutMs?: number
  /**
   * `pessimistic-txn.wake-up-delay-duration`: when a lock is released, the oldest transaction goes on at once, and the others after this time.
   * So it can have the lock before they ask for it. Default: 20 ms.
   */
  readonly wakeUpDelayMs?: number
}

/** A wait that has not ended. */
export interface RunningWait {
  readonly edge: WaitForEdge
  readonly begunAt: Instant
}

export interface LockWaitTable extends LockWaits {
  /** All waits, for reports. */
  readonly running: readonly RunningWait[]
  /** Changes options while transactions wait. Waits that have begun keep their deadline. */
  update(options: LockWaitsOptions): void
  /** Ends all waits with `timeout`, and those that begin later. */
  close(): void
}

/** Waits beyond this number end at once with `timeout`. */
const maxWaitCount = 100_000

const timeout: LockWaitEnd = { type: 'timeout' }

/** One wait. Its `end` is what it will end with at its deadline. */
interface Waiter extends RunningWait {
  readonly hash: number
  end: LockWaitEnd
  deadline: Instant
  timer: Timer | undefined
  /** The detector has the edge. */
  isTold: boolean
  readonly resolve: (end: LockWaitEnd) => void
}

const lockWaitsDepsCheck = is.object<LockWaitsDeps>({
  clock: is.clock,
  detector: deadlockSearchCheck,
  telemetry: is.telemetry,
})
const lockWaitsOptionsCheck = is.options<LockWaitsOptions>({
  waitTimeoutMs: is.nonNegative,
  wakeUpDelayMs: is.nonNegative,
})

/**
 * Creates the waits for locks of one store. A transaction that goes on has no lock yet. Its client asks again, and whoever comes first gets the
 * lock. `detector` may be shared with nobody else, because it has one listener.
 */
export function createLockWaits(deps: LockWaitsDeps, options: LockWaitsOptions = {}): LockWaitTable {
  checkArgument('deps', deps, lockWaitsDepsCheck)
  checkArgument('options', options, lockWaitsOptionsCheck)
  const { clock, detector, telemetry } = deps
  let { waitTimeoutMs = 1_000, wakeUpDelayMs = 20 } = options
  let isClosed = false
  /** The waits by the hash of their key. Those for one hash are in the order in which they have begun. */
  const waiters = new Map<number, Set<Waiter>>()
  let waitCount = 0
  const tasks = telemetry.counter({
    name: 'tikv_lock_manager_task_counter',
    help: 'Tasks of the waits for locks and of the deadlock detector.',
    labels: ['type'],
  })
  const lifetime = telemetry.histogram({
    name: 'tikv_lock_manager_waiter_lifetime_duration',
    help: 'How long transactions have waited for a lock, in seconds.',
  })
  const status = telemetry.gauge({
    name: 'tikv_lock_manager_wait_table_status',
    help: 'Transactions that wait, and keys that they wait for.',
    labels: ['type'],
  })

  function report(): void {
    status.set(waitCount, 'txns')
    status.set(waiters.size, 'locks')
  }
  report()

  function waitersFor(key: Uint8Array): readonly Waiter[] {
    return [...(waiters.get(hashKey(key)) ?? [])].filter(({ edge }) => equalBytes(edge.key, key))
  }

  function add(waiter: Waiter): void {
    const neighbours = waiters.get(waiter.hash)
    if (neighbours === undefined) waiters.set(waiter.hash, new Set([waiter]))
    else neighbours.add(waiter)
    waitCount++
    report()
  }

  /** The wait ends with `end`. Does nothing if it has ended. */
  function finish(waiter: Waiter, end: LockWaitEnd): void {
    const neighbours = waiters.get(waiter.hash)
    if (!neighbours?.delete(waiter)) return
    if (neighbours.size === 0) waiters.delete(waiter.hash)
    waitCount--
    report()
    waiter.timer?.cancel()
    cleanUp(waiter)
    waiter.resolve(end)
  }

  /**
   * TiKV also makes the detector forget all edges of a transaction that releases locks. Here no edge is left over. A transaction that releases a
   * lock while it waits for another one must stay in the graph.
   */
  function cleanUp(waiter: Waiter): void {
    if (waiter.isTold) detector.cleanUpWaitFor(waiter.edge)
    waiter.isTold = false
  }

  function endAt(waiter: Waiter, deadline: Instant): void {
    if (deadline >= waiter.deadline) return
    waiter.deadline = deadline
    waiter.timer?.cancel()
    waiter.timer = clock.after(deadline - clock.now(), () => finish(waiter, waiter.end))
  }

  detector.listen(({ heldKeyHash, chain }) => {
    const closing = chain.at(-1)!
    for (const waiter of waitersFor(closing.key)) {
      const { startTs, waitsForTs } = waiter.edge
      // The answer may come late. The lock may have been released, or the wait may be another one.
      if (startTs !== closing.startTs || waitsForTs !== closing.waitsForTs || waiter.end.type !== 'timeout') continue
      // The edge has closed a circle, so the detector has not kept it.
      waiter.isTold = false
      finish(waiter, { type: 'deadlock', heldKeyHash, chain })
    }
  })

  return {
    supports: { waits: true },

    async wait({ key, startTs, lockTs, deadline, isFirstLock, tag, signal }) {
      const begunAt = clock.now()
      tasks.add(1, 'wait_for')
      // A client that asks twice has given up its first request.
      for (const waiter of waitersFor(key)) if (waiter.edge.startTs === startTs) finish(waiter, timeout)
      if (isClosed || deadline <= begunAt || signal?.aborted || waitCount >= maxWaitCount) return timeout
      const copy = key.slice()
      const edge = { startTs, waitsForTs: lockTs, key: copy, keyHash: fingerprint64(copy), tag: tag.slice() }
      let leave = () => {}
      const ended = new Promise<LockWaitEnd>((resolve) => {
        const [hash, isTold] = [hashKey(copy), !isFirstLock]
        const never = Number.POSITIVE_INFINITY
        const waiter: Waiter = { edge, begunAt, hash, end: timeout, deadline: never, timer: undefined, isTold, resolve }
        leave = () => finish(waiter, timeout)
        add(waiter)
        endAt(waiter, Math.min(deadline, begunAt + waitTimeoutMs))
      })
      signal?.addEventListener('abort', leave)
      // A deadlock may be found within this call. The wait has to be in the table by then.
      if (!isFirstLock) detector.detect(edge)
      const end = await ended
      signal?.removeEventListener('abort', leave)
      lifetime.observe((clock.now() - begunAt) / 1_000)
      return end
    },

    release({ startTs: lockTs, commitTs, keys }) {
      // Nearly always.
      if (waitCount === 0) return
      tasks.add(1, 'wake_up')
      const wakeAt = clock.now() + wakeUpDelayMs
      for (const key of keys) {
        let oldest: Waiter | undefined
        const released = waitersFor(key)
        for (const waiter of released) {
          waiter.end = { type: 'released', lockTs, commitTs }
          // Nobody waits for this transaction any more. It may go on and wait for others.
          cleanUp(waiter)
          if (oldest === undefined || waiter.edge.startTs < oldest.edge.startTs) oldest = waiter
        }
        for (const waiter of released) {
          if (waiter === oldest) finish(waiter, waiter.end)
          else endAt(waiter, wakeAt)
        }
      }
    },

    get running() {
      return [...waiters.values()].flatMap((each) => [...each])
    },

    update(changed) {
      waitTimeoutMs = changed.waitTimeoutMs ?? waitTimeoutMs
      wakeUpDelayMs = changed.wakeUpDelayMs ?? wakeUpDelayMs
    },

    close() {
      isClosed = true
      for (const each of [...waiters.values()]) for (const waiter of [...each]) finish(waiter, timeout)
    },
  }
}
