import { inspect, isDeepStrictEqual } from 'node:util'
import type { Reader } from '@stratakv/kv'
import type { Handle } from './handle.ts'
import type { Request } from './request.ts'
import type { KvWorkload } from './workload.ts'

type Counters = Map<unknown, number>

/**
 * All handles add 1 to a hot key, with transactions and increments, and each to a key of its own. Every handle watches
 * these counters, so a gap, a duplicate or a reordering shows as a step other than 1.
 */
export class WatchedCounters implements KvWorkload {
  readonly maxPauseMs = 800
  /** The counters according to each handle's watch. */
  readonly #watched = new Map<Handle, Counters>()
  /** Bounds for the sum of all counters. */
  #minTotal = 0
  #maxTotal = 0

  async start(handle: Handle): Promise<void> {
    while (handle.isOpen) {
      await handle.call((request) => this.#watch(handle, request))
      await handle.sleepUpTo(1000)
    }
  }

  step(handle: Handle): Promise<unknown> {
    // Concurrent increments of one key would share a commit, and add more than 1.
    const incremented = handle.randomBelow(2) === 0 ? 'hot' : handle.name
    return Promise.all([
      this.#add(handle, (request) => countersOf(handle, request).increment([incremented])),
      this.#add(handle, (request) =>
        countersOf(handle, request).transaction(async (tx) => {
          request.checkContext('the transaction function')
          tx.set(['hot'], ((await tx.get(['hot'])) ?? 0) + 1)
        }),
      ),
    ])
  }

  async checkProgress(handle: Handle): Promise<void> {
    const stored = await readAll(handle.db.subspace<number>(['counters']))
    await handle.machine.waitFor(`the watch of ${handle.name}`, () =>
      isDeepStrictEqual(this.#watched.get(handle), stored),
    )
  }

  async check({ db, machine }: Handle): Promise<void> {
    const stored = await readAll(db.subspace<number>(['counters']))
    const total = [...stored.values()].reduce((sum, value) => sum + value, 0)
    if (total < this.#minTotal || total > this.#maxTotal)
      machine.reportViolation(`the counters add up to ${total}, expected ${this.#minTotal} to ${this.#maxTotal}`)
  }

  async #add(handle: Handle, write: (request: Request) => Promise<unknown>): Promise<void> {
    this.#maxTotal++
    const outcome = await handle.call(write)
    if (outcome === 'done') this.#minTotal++
    if (outcome === 'failed') this.#maxTotal--
  }

  /** A watch may fail to start during a fault. After its first batch, only `close` may end it. */
  async #watch(handle: Handle, request: Request): Promise<void> {
    const report = (problem: string) => handle.machine.reportViolation(`the watch of ${handle.name} ${problem}`)
    const counters = countersOf(handle, request)
    const snapshot = await counters.snapshot()
    const watched = await readAll(snapshot)
    let position = snapshot.timestamp

    try {
      for await (const { changes, checkpoint } of counters.watch([], { from: position }).batches()) {
        this.#watched.set(handle, watched)
        for (const { key, value = 0, timestamp } of changes) {
          const previous = watched.get(key[0]) ?? 0
          if (value !== previous + 1) report(`delivered ${value} after ${previous} for ${key}`)
          if (timestamp < position) report(`delivered timestamp ${timestamp} after ${position}`)
          watched.set(key[0], value)
          position = timestamp
          handle.machine.count('watched changes')
        }
        position = checkpoint
      }
      if (handle.isOpen) report('ended silently')
    } catch (error) {
      if (!this.#watched.has(handle)) throw error
      report(`failed: ${inspect(error)}`)
    }
  }
}

function countersOf(handle: Handle, request: Request) {
  return handle.subspace<number>(request, ['counters'])
}

async function readAll(reader: Reader<number>): Promise<Counters> {
  const counters: Counters = new Map()
  for await (const { key, value } of reader.list()) counters.set(key[0], value)
  return counters
}
