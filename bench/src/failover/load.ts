import assert from 'node:assert/strict'
import { withTimeout } from '@stratakv/conformance'
import { type Random, randomBelow, seededRandom, sleep, systemClock } from '@stratakv/core'
import { recordKey } from '../raft/regions.ts'
import type { Client } from './clients.ts'
import { maxWaitMs } from './cluster.ts'

const clock = systemClock()
export const lightWritesPerSecond = 50
const retryDelayMs = 20
const sweepCallerCount = 16
const keysPerRead = 1000

/** A duration covers one write with all its retries. */
export interface LoadStats {
  writeCount: number
  shortestMs: number
  longestMs: number
  /** Calls that the client library rejected, after its own retries. */
  failedCount: number
  lastFailure?: string
}

const emptyStats = (): LoadStats => ({ writeCount: 0, shortestMs: Infinity, longestMs: 0, failedCount: 0 })

/**
 * The writes of one client. Each has a new key, so that none waits for another's lock, and is repeated until it is
 * acknowledged. Disposing of the load closes the client.
 */
export class Load {
  readonly client: Client
  readonly #regionCount: number
  readonly #random: Random
  /** For each region, the sequence numbers of the acknowledged writes that `verify` has not read yet. */
  readonly #acknowledged: number[][]
  readonly #inFlight = new Set<Promise<void>>()
  #nextSequence = 0
  #stats = emptyStats()
  #isRunning = false
  #isClosed = false

  constructor(client: Client, regionCount: number, seed: number) {
    this.client = client
    this.#regionCount = regionCount
    this.#random = seededRandom(seed)
    this.#acknowledged = Array.from({ length: regionCount }, () => [])
  }

  /** Writes to random regions at a fixed rate, however long earlier writes take. */
  startLight(): void {
    this.#isRunning = true
    void (async () => {
      const stats = this.#stats
      for (let dueAt = clock.now(); this.#isRunning && this.#stats === stats;) {
        void this.#write(this.#randomRegion(), dueAt)
        dueAt += 1000 / lightWritesPerSecond
        await sleep(clock, Math.max(0, dueAt - clock.now()))
      }
    })()
  }

  /** Writes to random regions, with one write in flight for each caller. */
  startSaturating(callerCount: number): void {
    this.#isRunning = true
    const call = async () => {
      while (this.#isRunning) await this.#write(this.#randomRegion())
    }
    for (let caller = 0; caller < callerCount; caller++) void call()
  }

  /** Resolves when the writes that are in flight now have been acknowledged. */
  async drain(): Promise<void> {
    await this.#waitFor(Promise.all(this.#inFlight))
  }

  /** Writes once to each region, or with several `parts`, to the regions of one part. */
  async sweep(part = 0, parts = 1): Promise<void> {
    const call = async (caller: number) => {
      for (let region = caller * parts + part; region < this.#regionCount; region += sweepCallerCount * parts)
        await this.#waitFor(this.#write(region))
    }
    await Promise.all(Array.from({ length: sweepCallerCount }, (_, caller) => call(caller)))
  }

  /** Waits for the writes in flight. @returns the statistics since the previous `stop` */
  async stop(): Promise<LoadStats> {
    this.#isRunning = false
    await this.drain()
    const stats = this.#stats
    this.#stats = emptyStats()
    return stats
  }

  /** Reads the writes that were acknowledged since the previous call. @throws if one is missing */
  async verify(): Promise<void> {
    const keys = this.#acknowledged.flatMap((sequences, region) =>
      sequences.splice(0).map((sequence) => this.#key(region, sequence)),
    )
    for (let at = 0; at < keys.length; at += keysPerRead) {
      const batch = keys.slice(at, at + keysPerRead)
      const lostCount = batch.length - (await this.#waitFor(this.client.count(batch)))
      assert(lostCount === 0, `${lostCount} acknowledged writes between ${batch[0]} and ${batch.at(-1)} are lost`)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false
    this.#isClosed = true
    await this.client[Symbol.asyncDispose]()
  }

  #randomRegion(): number {
    return randomBelow(this.#random, this.#regionCount)
  }

  #key(region: number, sequence: number): string {
    return `${recordKey(region)}/${this.client.name}/${sequence}`
  }

  /** Never rejects. */
  #write(region: number, dueAt = clock.now()): Promise<void> {
    const write = this.#putUntilAcknowledged(region, dueAt).then(() => void this.#inFlight.delete(write))
    this.#inFlight.add(write)
    return write
  }

  async #putUntilAcknowledged(region: number, dueAt: number): Promise<void> {
    const stats = this.#stats
    const sequence = this.#nextSequence++
    for (;;) {
      try {
        await this.client.put(this.#key(region, sequence))
        break
      } catch (error) {
        if (this.#isClosed) return
        stats.failedCount++
        stats.lastFailure = `${error}`
        await sleep(clock, retryDelayMs)
      }
    }
    const durationMs = clock.now() - dueAt
    stats.writeCount++
    stats.shortestMs = Math.min(stats.shortestMs, durationMs)
    stats.longestMs = Math.max(stats.longestMs, durationMs)
    this.#acknowledged[region]!.push(sequence)
  }

  async #waitFor<T>(work: Promise<T>): Promise<T> {
    try {
      return await withTimeout(clock, maxWaitMs, 'a request did not succeed', work)
    } catch (cause) {
      throw new Error(`${this.client.name}: ${cause} (last failed write: ${this.#stats.lastFailure ?? 'none'})`, {
        cause,
      })
    }
  }
}
