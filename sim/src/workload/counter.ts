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
      for (let index = 0; index < keyCount; index++) txn.put(keyOf(index), '0')
    })
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    const index = randomBelow(random, keyCount)
    const minExpected = this.#acknowledged[index]!
    try {
      const seen = await client.txn(
        async (txn) => {
          const value = parseCount(await txn.get(keyOf(index)))
          txn.put(keyOf(index), `${value + 1}`)
          return value
        },
        index % 2 === 0 ? {} : { lockAfterConflicts: 1, lockTtlMs: 3000 },
      )
      this.#acknowledged[index]!++
      this.counts.done++
      if (seen < minExpected)
        this.#violations.push(`counter ${index} was read as ${seen} after ${minExpected} increments were acknowledged`)
    } catch (error) {
      if (isOutcomeUnknown(error)) {
        this.#unknown[index]!++
        this.counts.unknown++
      } else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const snapshot = await client.snapshot()
    for (let index = 0; index < keyCount; index++) {
      const value = parseCount(await snapshot.get(keyOf(index)))
      const [minExpected, maxExpected] = [
        this.#acknowledged[index]!,
        this.#acknowledged[index]! + this.#unknown[index]!,
      ]
      if (value < minExpected || value > maxExpected)
        this.#violations.push(`counter ${index} is ${value}, which is not in ${minExpected}..${maxExpected}`)
    }
    return this.#violations
  }
}

const keyOf = (index: number): string => `t/counter/${index}`
const parseCount = (value: Uint8Array | undefined): number =>
  value === undefined ? Number.NaN : Number(decodeUtf8(value))
