import type { Clock, Instant, LockWaitResult, Timer, Timestamp, WaitForEdge } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { type DeadlockDetection, edgeRefreshIntervalMs } from './deadlock-detector.ts'
import { OldestFirstQueue, type QueueNode } from './oldest-first-queue.ts'
import type { Deadlock } from './wait-for-graph.ts'

// A handover must not visit every waiter, so the holder, the last release and the wake-up timer belong to the key.
//
// In TiKV's protocol, an edge names the holder, so each handover makes all edges of the key obsolete. They are removed at
// once, because a stale edge could abort a transaction needlessly. Only a few are registered again at once, and the others
// in batches while the holder keeps the lock. A deadlocked holder does keep it, so its deadlock is still found.

const edgesPerHandover = 16
const edgesPerBatch = 256
const batchIntervalMs = 10

export const timeoutResult: LockWaitResult = { type: 'timeout' }

export interface KeyWait {
  readonly edge: WaitForEdge
  readonly startedAt: Instant
  readonly deadline: Instant
  readonly isFirstLock: boolean
  /** Called once, after the wait has left the queue. */
  onEnd(result: LockWaitResult): void
}

interface Waiter {
  readonly wait: KeyWait
  /** The number of the key's handovers before this wait. */
  readonly handoverCount: number
  node?: QueueNode<Waiter>
  /** Set while the edge is still to be registered. */
  unregisteredNode?: QueueNode<Waiter> | undefined
  timer?: Timer
}

/** `onReleased` and `onLocked` switch between these states. Each return to `locked` is a handover. */
type KeyState =
  /** The waiters wait for the holder. The key's timer, if it runs, registers the next batch of edges. */
  | 'locked'
  /** There is no holder, so no edge is registered and no waiter is added. The key's timer wakes all waiters. */
  | 'released'

/** The transactions that wait for one key, and their wait-for edges. */
export class KeyWaiters {
  readonly key: Uint8Array
  readonly #clock: Clock
  readonly #detector: DeadlockDetection
  /** By start timestamp, in arrival order. */
  readonly #waiters = new Map<Timestamp, Waiter>()
  /** The same waiters, by age of their transactions. */
  readonly #queue = new OldestFirstQueue<Waiter>()
  /** Invariant: a waiter is either here or in `#unregistered`. One that waits for its first lock is in neither. */
  readonly #registered = new Map<Waiter, WaitForEdge>()
  readonly #unregistered = new OldestFirstQueue<Waiter>()
  #handoverCount = 0
  /** The transaction that got the lock in the last handover. */
  #holderTs: Timestamp = 0n
  #lastRelease = timeoutResult
  #state: KeyState = 'locked'
  #timer: Timer | undefined

  constructor(deps: { readonly clock: Clock; readonly detector: DeadlockDetection }, key: Uint8Array) {
    this.key = key
    this.#clock = deps.clock
    this.#detector = deps.detector
  }

  get isEmpty(): boolean {
    return this.#waiters.size === 0
  }

  get activeWaits(): Pick<KeyWait, 'edge' | 'startedAt'>[] {
    return [...this.#waiters.values()].map((waiter) => ({
      edge: this.#edgeOf(waiter),
      startedAt: waiter.wait.startedAt,
    }))
  }

  /** The key must be locked, and the transaction must not be waiting for it. A deadlock may end the wait synchronously. */
  add(wait: KeyWait): void {
    if (checksInvariants) {
      assert(this.#state === 'locked', 'a transaction can wait only for a locked key')
      assert(!this.#waiters.has(wait.edge.startTs), 'a transaction must have at most one wait for a key')
    }

    const waiter: Waiter = { wait, handoverCount: this.#handoverCount }
    waiter.node = this.#queue.add(waiter, wait.edge.startTs)
    this.#waiters.set(wait.edge.startTs, waiter)
    this.#startTimer(waiter)
    if (!wait.isFirstLock) this.#register(waiter)
  }

  /** Ends the transaction's wait, if it has one. */
  end(startTs: Timestamp, result: LockWaitResult): void {
    const waiter = this.#waiters.get(startTs)
    if (waiter === undefined) return
    if (checksInvariants) this.#assertEdge(waiter)

    this.#waiters.delete(startTs)
    this.#queue.remove(waiter.node!)
    if (waiter.unregisteredNode !== undefined) this.#unregistered.remove(waiter.unregisteredNode)
    waiter.timer!.cancel()
    if (this.isEmpty) this.#timer?.cancel()
    this.#unregister(waiter)
    waiter.wait.onEnd(result)
  }

  endAll(result: LockWaitResult): void {
    for (const startTs of this.#waiters.keys()) this.end(startTs, result)
  }

  /** Wakes the oldest waiter, and the others after `wakeUpDelayMs` unless the key is locked again. */
  onReleased(result: LockWaitResult, wakeUpDelayMs: number): void {
    this.#lastRelease = result
    this.end(this.#queue.oldest!.wait.edge.startTs, result)
    if (this.#state === 'released' || this.isEmpty) return

    this.#state = 'released'
    this.#timer?.cancel()
    this.#timer = this.#clock.after(wakeUpDelayMs, () => this.endAll(this.#lastRelease))
    for (const waiter of this.#registered.keys()) {
      waiter.unregisteredNode = this.#unregistered.add(waiter, waiter.wait.edge.startTs)
      this.#unregister(waiter)
    }
  }

  /** Makes the remaining waiters of a released key wait for its new holder. */
  onLocked(holderTs: Timestamp): void {
    if (this.#state === 'locked') return
    this.#state = 'locked'
    this.#timer?.cancel()
    this.#holderTs = holderTs
    this.#handoverCount++
    this.end(holderTs, this.#lastRelease)
    this.#registerBatch(edgesPerHandover)
  }

  onDeadlock({ deadlockKeyHash, chain }: Deadlock): void {
    const { startTs, waitsForTs } = chain.at(-1)!
    const waiter = this.#waiters.get(startTs)
    // The report may be stale: the lock may have been released since, or it may concern an earlier wait for this key.
    if (waiter === undefined || this.#registered.get(waiter)?.waitsForTs !== waitsForTs) return
    // The edge is removed although the detector has refused it, because a refresh may be in flight.
    this.end(startTs, { type: 'deadlock', deadlockKeyHash, chain })
  }

  #assertEdge(waiter: Waiter): void {
    const isRegistered = this.#registered.has(waiter)
    const edgeCount = Number(isRegistered) + Number(waiter.unregisteredNode !== undefined)
    assert(edgeCount === (waiter.wait.isFirstLock ? 0 : 1), 'a waiter that holds locks must have exactly one edge')
  }

  #edgeOf({ wait: { edge }, handoverCount }: Waiter): WaitForEdge {
    return handoverCount === this.#handoverCount ? edge : { ...edge, waitsForTs: this.#holderTs }
  }

  /** Ends the wait at its deadline, and until then keeps its edge from expiring. */
  #startTimer(waiter: Waiter): void {
    const { edge, deadline, isFirstLock } = waiter.wait
    const remainingMs = deadline - this.#clock.now()
    if (isFirstLock || remainingMs <= edgeRefreshIntervalMs) {
      waiter.timer = this.#clock.after(Math.max(0, remainingMs), () => {
        const hasSeenRelease = this.#state === 'released' || waiter.handoverCount < this.#handoverCount
        this.end(edge.startTs, hasSeenRelease ? this.#lastRelease : timeoutResult)
      })
      return
    }

    waiter.timer = this.#clock.after(edgeRefreshIntervalMs, () => {
      this.#startTimer(waiter)
      if (this.#registered.has(waiter)) this.#register(waiter)
    })
  }

  #registerBatch(maxCount: number): void {
    for (let count = 0; this.#unregistered.oldest !== undefined; count++) {
      if (count === maxCount) {
        this.#timer = this.#clock.after(batchIntervalMs, () => this.#registerBatch(edgesPerBatch))
        return
      }
      const waiter = this.#unregistered.oldest
      this.#unregistered.remove(waiter.unregisteredNode!)
      waiter.unregisteredNode = undefined
      this.#register(waiter)
    }
  }

  #register(waiter: Waiter): void {
    if (checksInvariants) assert(this.#state === 'locked', 'an edge must name the holder of the key')
    const edge = this.#edgeOf(waiter)
    this.#registered.set(waiter, edge)
    this.#detector.detect(edge)
  }

  /**
   * TiKV also removes all edges of a transaction when it releases locks. We do not, because every edge is already removed
   * with its waiter, and a transaction that releases one lock while waiting for another must stay in the graph.
   */
  #unregister(waiter: Waiter): void {
    const edge = this.#registered.get(waiter)
    if (edge === undefined) return
    this.#registered.delete(waiter)
    this.#detector.cleanUpWaitFor(edge)
  }
}
