import type { TikvClient } from '@stratakv/client'
import { randomBelow } from '@stratakv/core'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

const keyCount = 3

/**
 * Increments counters in transactions. Each final value must be at least the number of acknowledged increments, and at
 * most that number plus the number of increments with an unknown outcome. A counter must never decrease.
 */
export class CounterWorkload implements Workload {
  readonly name = 'counter'
  readonly clientCount = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #acknowledged = new Array<number>(keyCount).fill(0)
  readonly #unknown = new Array<number>(keyCount).fill(0)
  readonly #violations: string[] = []

  async prepare(client: TikvClient): Promise<void> {
    await client.txn((txn) => {
      for (let at = 0; at < keyCount; at++) txn.put(keyOf(at), '0')
    })
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    const at = randomBelow(random, keyCount)
    const minExpected = this.#acknowledged[at]!
    try {
      const seen = await client.txn(async (txn) => {
        const value = parseCount(await txn.get(keyOf(at)))
        txn.put(keyOf(at), `${value + 1}`)
        return value
      })
      this.#acknowledged[at]!++
      this.counts.done++
      if (seen < minExpected)
        this.#violations.push(`counter ${at} was read as ${seen} after ${minExpected} increments were acknowledged`)
    } catch (error) {
      if (isOutcomeUnknown(error)) {
        this.#unknown[at]!++
        this.counts.unknown++
      } else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const snapshot = await client.snapshot()
    for (let at = 0; at < keyCount; at++) {
      const value = parseCount(await snapshot.get(keyOf(at)))
      const [minExpected, maxExpected] = [this.#acknowledged[at]!, this.#acknowledged[at]! + this.#unknown[at]!]
      if (value < minExpected || value > maxExpected)
        this.#violations.push(`counter ${at} is ${value}, which is not in ${minExpected}..${maxExpected}`)
    }
    return this.#violations
  }
}

const keyOf = (at: number): string => `t/counter/${at}`
const parseCount = (value: Uint8Array | undefined): number =>
  value === undefined ? Number.NaN : Number(decodeUtf8(value))
