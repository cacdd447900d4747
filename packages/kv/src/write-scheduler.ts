import { WriteOrder } from '@stratakv/client/internal'
import type { Clock } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { Fifo } from './fifo.ts'
import { Slots } from './slots.ts'
import type { Write } from './write.ts'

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
 * writes before it commits, but no write waits for its turn to end. Many of these can therefore conflict on one key, so
 * their retries take that key's only slot. Otherwise n of them would need on the order of n² attempts or lock requests.
 *
 * These waits cannot form a cycle:
 *
 * - A write gives up its slot when it waits for an earlier write, to write a locked key, or for an application's
 *   function. So the holders of slots wait only for PD, the stores, and commits in flight on the keys that they read.
 * - A transaction that has not declared its keys is past step 1, and waits only for a timestamp.
 * - A turn waits only for the turns that were entered before it.
 * - A transaction that holds locks waits for neither a slot nor a turn: it exceeds the limit, or rolls back.
 * - The store detects deadlocks among locks.
 *
 * Only an application can close a cycle: with a function that is being retried for a key, and awaits another write that
 * needs that key. `Slots` treats it like any slow holder, and a wait for its locks fails like any that takes too long.
 */

/** The capacity for writes in flight. With more, their garbage outlives the young generation, and the heap grows. */
const maxWeight = 128

/** What the writes of one database wait for in this process. A method returns no promise if there is no wait. */
export class WriteScheduler {
  /** Step 1. */
  readonly slots: Slots
  readonly #clock: Clock
  /** The admitted writes that are not in `#order` yet, oldest first. The first has not declared its keys. */
  readonly #entering = new Fifo<Write>()
  readonly #order = new WriteOrder()
  /** By `Write.conflictKey`. */
  readonly #retries = new Map<string, { readonly slots: Slots; writeCount: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
    // Admitting a write within its grant makes the order of turns that of the calls.
    this.slots = new Slots(clock, maxWeight, (write) => {
      if (write.state === 'new') this.admit(write)
    })
  }

  /** Gives the write its place in the order. Its first slot does that too. */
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
    if (turn === undefined) return write.suspend().then(() => this.waitForTurn(write, undeclaredKeys))

    const hasDeclaredNone = Array.isArray(turn.target) && turn.target.length === 0
    const earlier = hasDeclaredNone && undeclaredKeys ? this.#order.waitFor(undeclaredKeys, signal) : turn.wait(signal)
    if (earlier === undefined) return undefined

    this.slots.release(write)
    return earlier.then(() => this.slots.acquire(write)).then(() => write.throwIfAborted())
  }

  /** Call it when a transaction with an asynchronous function has conflicted on `key`, and has rolled back. */
  waitToRetry(write: Write, key: Uint8Array): Promise<void> | undefined {
    this.slots.release(write)
    this.#endRetry(write)

    write.conflictKey = Buffer.from(key).toString('latin1')
    const retries = this.#retries.get(write.conflictKey) ?? { slots: new Slots(this.#clock, 1), writeCount: 0 }
    this.#retries.set(write.conflictKey, retries)
    retries.writeCount++
    return retries.slots.acquire(write)
  }

  /** Call it once for each write, however it has ended. */
  end(write: Write): void {
    write.state = 'ended'
    this.slots.release(write)
    this.#endRetry(write)
    if (write.turn === undefined) this.declare(write, [])
    else this.#order.leave(write.turn)
  }

  #endRetry(write: Write): void {
    if (write.conflictKey === undefined) return
    const retries = this.#retries.get(write.conflictKey)
    assert(retries !== undefined, 'the slots of a key must exist while a retry uses them')
    retries.slots.release(write)
    if (--retries.writeCount === 0) this.#retries.delete(write.conflictKey)
  }
}
