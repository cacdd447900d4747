import { setMaxListeners } from 'node:events'
import { CallAbortedError } from '@stratakv/client'
import { WriteOrder, type WriteTarget, type WriteTurn } from '@stratakv/client/internal'
import { type Clock, KiB, type Timer, yieldToEventLoop } from '@stratakv/core'
import { assert, inBackground } from '@stratakv/core/internal'
import { Fifo } from './fifo.ts'

/*
 * The path of a write. Each write of an application waits for three things, in this order:
 *
 * 1. A slot. Slots bound the writes in flight, and are granted in call order.
 * 2. Its turn: the end of the earlier writes to its keys, including their retries. Writes enter a `WriteOrder` in the order
 *    of step 1, which is why two writes to one key take effect in call order. A transaction declares its keys only when it
 *    has a timestamp and its function has been called, so until then it keeps later writes from entering.
 * 3. The store, where it may wait for the locks of other transactions. After a conflict it runs again within the same turn.
 *    After two, it queues for locks in the store, which is fair across processes: see `fairRetries`.
 *
 * An asynchronous function may await other writes, so its transaction declares no keys. It still waits for the earlier
 * writes before it commits, but no write waits for its turn to end.
 *
 * These waits cannot form a cycle:
 *
 * - A write gives up its slot when it waits for an earlier write, for a lock or for an application's function. So the
 *   holders of slots wait only for PD and the stores.
 * - A transaction that has not declared its keys is past step 1, and waits only for a timestamp.
 * - A turn waits only for the turns that were entered before it.
 * - A transaction that holds locks waits for neither a slot nor a turn: it exceeds the limit, or rolls back.
 * - The store detects deadlocks among locks.
 *
 * Only an application can close a cycle: with a function that holds locks, and awaits a write that needs one of them. That
 * write fails like any that waits too long for a lock.
 *
 * A waiting write is resumed through its own promise, and thus in its caller's asynchronous context.
 */

/** The capacity for writes in flight. With more, their garbage outlives the young generation, and the heap grows. */
const maxWeight = 128
/** A write weighs 1, and 1 more for every so many bytes. */
const bytesPerWeight = KiB(32)
/** How much of what waits starts in each iteration of the event loop. */
const weightPerIteration = 32
/**
 * If no slot has become free for this long, the stores of their holders are unavailable, and the holders lose them.
 * Otherwise the writes to other stores would wait for the 40 s of their retries, and so would the report of an outage.
 */
const outageMs = 1000

/** One call, from when it is made until it ends. Only the scheduler changes it. */
export class Write {
  /** The keys whose later writes wait for this one. `undefined` until they are declared. */
  target: WriteTarget | undefined
  readonly signal: AbortSignal | undefined
  readonly weight: number
  /** `new`: it has never had a slot. `admitted`: it is in the `WriteOrder`, or in line to enter it. */
  state: 'new' | 'admitted' | 'ended' = 'new'
  /** Set once it is in the `WriteOrder`. */
  turn: WriteTurn | undefined
  /** Ends its wait for a slot, or to enter the `WriteOrder`. */
  resume: (() => void) | undefined

  /** @param sizeBytes the size of its values, if that is known */
  constructor(target: WriteTarget | undefined, signal?: AbortSignal, sizeBytes = 0) {
    this.target = target
    this.signal = signal
    this.weight = 1 + Math.floor(sizeBytes / bytesPerWeight)
    // Many calls may share one signal.
    if (signal !== undefined) setMaxListeners(0, signal)
  }

  throwIfAborted(): void {
    if (this.signal?.aborted) throw new CallAbortedError(this.signal.reason)
  }
}

/** Steps 1 and 2 for the writes of one database. A method returns `undefined` instead of a promise if there is no wait. */
export class WriteScheduler {
  readonly #clock: Clock
  readonly #slotQueue = new Fifo<Write>()
  readonly #slotHolders = new Set<Write>()
  /** The admitted writes that are not in `#order` yet, oldest first. The first has not declared its keys. */
  readonly #entering = new Fifo<Write>()
  readonly #order = new WriteOrder()
  /** The sum of the weights of `#slotHolders`. */
  #usedWeight = 0
  #isGrantScheduled = false
  #outageTimer: Timer | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Step 1. It also resolves when the write is aborted. */
  waitForSlot(write: Write): Promise<void> | undefined {
    if (write.signal?.aborted) return undefined
    if (this.#slotQueue.first === undefined && this.#usedWeight < maxWeight / 2) return void this.takeSlot(write)

    this.#slotQueue.push(write)
    this.#scheduleGrant()
    return suspend(write)
  }

  /** Takes a slot at once, even beyond the limit. Idempotent. */
  takeSlot(write: Write): void {
    if (this.#slotHolders.has(write)) return
    this.#slotHolders.add(write)
    this.#usedWeight += write.weight
    if (write.state === 'new') this.admit(write)
  }

  /** Idempotent. */
  releaseSlot(write: Write): void {
    if (!this.#slotHolders.delete(write)) return
    this.#usedWeight -= write.weight
    this.#scheduleGrant()
  }

  /** Gives the write its place in the order. `takeSlot` does that too. */
  admit(write: Write): void {
    assert(write.state === 'new', 'a write must be admitted only once')
    write.state = 'admitted'
    if (write.target !== undefined && this.#entering.first === undefined) write.turn = this.#order.enter(write.target)
    else this.#entering.push(write)
  }

  /** Names the keys of an admitted write. Only the first declaration counts. */
  declare(write: Write, keys: readonly Uint8Array[]): void {
    if (write.target !== undefined) return
    write.target = [...keys]

    for (let next = this.#entering.first; next?.target !== undefined; next = this.#entering.first) {
      this.#entering.shift()
      if (next.state === 'ended') continue
      next.turn = this.#order.enter(next.target)
      next.resume?.()
    }
  }

  /**
   * Step 2.
   * @param undeclaredKeys the keys to wait for if the write has declared none
   * @throws CallAbortedError
   */
  waitForTurn(write: Write, undeclaredKeys?: readonly Uint8Array[]): Promise<void> | undefined {
    const { turn, signal } = write
    write.throwIfAborted()
    if (turn === undefined) return suspend(write).then(() => this.waitForTurn(write, undeclaredKeys))

    const hasDeclared = undeclaredKeys === undefined || turn.hashes.length > 0
    const earlier = hasDeclared ? turn.wait(signal) : this.#order.waitFor(undeclaredKeys, signal)
    if (earlier === undefined) return undefined

    this.releaseSlot(write)
    return earlier.then(() => this.waitForSlot(write)).then(() => write.throwIfAborted())
  }

  /** Call it once for each write, however it has ended. */
  end(write: Write): void {
    write.state = 'ended'
    this.releaseSlot(write)
    if (write.turn === undefined) this.declare(write, [])
    else this.#order.leave(write.turn)
  }

  #scheduleGrant(): void {
    if (this.#isGrantScheduled || this.#slotQueue.first === undefined) return
    this.#isGrantScheduled = true
    void inBackground(() => yieldToEventLoop(this.#clock).then(() => this.#grantSlots()))
  }

  #grantSlots(): void {
    this.#isGrantScheduled = false
    if (this.#usedWeight < maxWeight) {
      this.#outageTimer?.cancel()
      this.#outageTimer = undefined
    }

    const limit = Math.min(maxWeight, this.#usedWeight + weightPerIteration)
    while (this.#usedWeight < limit) {
      const write = this.#slotQueue.shift()
      if (write === undefined) return
      if (write.state === 'ended') continue
      this.takeSlot(write)
      write.resume?.()
    }

    if (this.#usedWeight < maxWeight) this.#scheduleGrant()
    else this.#outageTimer ??= this.#clock.after(outageMs, () => this.#revokeSlots())
  }

  #revokeSlots(): void {
    this.#outageTimer = undefined
    for (const write of this.#slotHolders) this.releaseSlot(write)
  }
}

/** Resolves when `write.resume` is called, or the write is aborted. */
function suspend(write: Write): Promise<void> {
  const { signal } = write
  if (signal === undefined) return new Promise((resolve) => (write.resume = resolve))

  return new Promise((resolve) => {
    const resume = () => {
      signal.removeEventListener('abort', resume)
      resolve()
    }
    write.resume = resume
    signal.addEventListener('abort', resume)
  })
}
