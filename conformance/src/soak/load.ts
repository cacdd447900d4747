import { randomBytes } from 'node:crypto'
import type { TikvClient } from '@stratakv/client'
import { type Clock, type Random, randomBelow, sleep } from '@stratakv/core'
import type { Database } from '@stratakv/kv'

/** Number of permanent keys, both raw and transactional. */
export const keyCount = 400
const operationsPerSecond = 30
/** Operations that are due while this many are in flight are dropped, which takes an outage of 17 seconds. */
const maxInFlight = 512
const ttlSeconds = 30
/** A second watch is replaced at this interval, because a leak per subscription shows only if they come and go. */
const shortWatchMs = 20_000

export const rawKey = (index: number): string => `key-${String(index).padStart(4, '0')}`

/** 3,000 characters that hardly compress. */
const newValue = () => randomBytes(2250).toString('base64')

/**
 * A mixed load at a fixed rate. The amount of live data is constant: permanent keys are overwritten, and new keys have a
 * TTL.
 */
export class SoakLoad {
  readonly counts = { operations: 0, dropped: 0, changes: 0, expirations: 0 }
  /** The number of failed operations, by error name. */
  readonly errorCounts: Record<string, number> = {}
  readonly #db: Database
  readonly #raw: TikvClient['raw']
  readonly #clock: Clock
  readonly #random: Random
  #latenciesMs: number[] = []
  #inFlightCount = 0
  #sessionCount = 0

  constructor(deps: { db: Database; client: TikvClient; clock: Clock; random: Random }) {
    this.#db = deps.db
    this.#raw = deps.client.raw
    this.#clock = deps.clock
    this.#random = deps.random
  }

  /** Writes all permanent keys. */
  async fill(): Promise<void> {
    const indexes = Array.from({ length: keyCount }, (_, index) => index)
    await this.#raw.batchPut(indexes.map((index) => ({ key: rawKey(index), value: newValue() })))
    await this.#db.transaction((tx) => {
      for (const index of indexes) tx.set(['rows', index], newValue())
    })
  }

  /** Runs until `signal` is aborted. @throws if a watch fails */
  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([this.#issueOperations(signal), this.#watchSessions(signal), this.#watchBriefly(signal)])
  }

  /** Returns the latencies since the last call. */
  takeLatenciesMs(): number[] {
    const taken = this.#latenciesMs
    this.#latenciesMs = []
    return taken
  }

  async #issueOperations(signal: AbortSignal): Promise<void> {
    for (let dueAt: number = this.#clock.now(); !signal.aborted; dueAt += 1000 / operationsPerSecond) {
      await sleep(this.#clock, Math.max(0, dueAt - this.#clock.now()))
      if (this.#inFlightCount < maxInFlight) void this.#measureOperation()
      else this.counts.dropped++
    }
    while (this.#inFlightCount > 0) await sleep(this.#clock, 50)
  }

  async #measureOperation(): Promise<void> {
    const startedAt = this.#clock.now()
    this.#inFlightCount++
    try {
      await this.#randomOperation()
      this.counts.operations++
      this.#latenciesMs.push(this.#clock.now() - startedAt)
    } catch (error) {
      const { name } = error as Error
      this.errorCounts[name] = (this.errorCounts[name] ?? 0) + 1
    } finally {
      this.#inFlightCount--
    }
  }

  #randomOperation(): Promise<unknown> {
    const [db, raw] = [this.#db, this.#raw]
    const [index, other] = [randomBelow(this.#random, keyCount), randomBelow(this.#random, keyCount)]
    const operations = [
      () => db.get(['rows', index]),
      () => db.page(['rows'], { limit: 20 }),
      () => db.set(['rows', index], newValue()),
      () => db.set(['sessions', this.#sessionCount++], newValue(), { ttlMs: 1000 * ttlSeconds }),
      () =>
        db.transaction(async (tx) => {
          const [first, second] = await tx.getMany([
            ['rows', index],
            ['rows', other],
          ])
          tx.set(['rows', index], second)
          tx.set(['rows', other], first)
        }),
      () => raw.get(rawKey(index)),
      () => raw.put(rawKey(index), newValue()),
      () => raw.put(`session-${this.#sessionCount++}`, newValue(), { ttlSeconds }),
    ]
    return operations[randomBelow(this.#random, operations.length)]!()
  }

  async #watchSessions(signal: AbortSignal): Promise<void> {
    for await (const { changes } of this.#db.watch(['sessions']).batches()) {
      if (signal.aborted) return
      this.counts.changes += changes.length
      this.counts.expirations += changes.filter(({ value }) => value === undefined).length
    }
  }

  async #watchBriefly(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const endsAt = this.#clock.now() + shortWatchMs
      for await (const { changes } of this.#db.watch(['rows']).batches()) {
        this.counts.changes += changes.length
        if (signal.aborted || this.#clock.now() >= endsAt) break
      }
    }
  }
}
