import type { TikvClient } from '@stratakv/client'
import { randomBelow, type Timestamp } from '@stratakv/core'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

const prefix = 't/queue/'
const slots = Array.from({ length: 100 }, (_, index) => `${prefix}${`${index}`.padStart(2, '0')}`)

/**
 * Moves a few jobs around among many deleted keys, whose ranges the stores remember and skip. Each scan must agree with
 * point reads at its timestamp, which do not use those ranges, and find as many jobs as there were at the start.
 */
export class QueueHeadWorkload implements Workload {
  readonly name = 'queue-head'
  readonly clientCount = 3
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #jobCount = 3
  readonly #violations: string[] = []
  #earlierTs: Timestamp | undefined

  async prepare(client: TikvClient): Promise<void> {
    await client.txn((txn) =>
      slots.map((key, index) => (index < this.#jobCount ? txn.put(key, 'job') : txn.delete(key))),
    )
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    const isReverse = randomBelow(random, 2) === 0
    try {
      if (randomBelow(random, 2) === 0) await this.#compare(client, isReverse, randomBelow(random, 4) === 0)
      else {
        await client.txn(async (txn) => {
          const target = slots[randomBelow(random, slots.length)]!
          if ((await txn.get(target)) !== undefined) return
          for await (const { key } of txn[isReverse ? 'reverseScan' : 'scan']({ prefix }, { limit: 1 })) txn.delete(key)
          txn.put(target, 'job')
        })
      }
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) this.counts.unknown++
      else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    await this.#compare(client, false, false)
    return this.#violations
  }

  async #compare(client: TikvClient, isReverse: boolean, isEarlier: boolean): Promise<void> {
    const snapshot = await client.snapshot(isEarlier && this.#earlierTs !== undefined ? { at: this.#earlierTs } : {})
    this.#earlierTs = snapshot.timestamp
    const scanned: string[] = []
    for await (const { key } of snapshot[isReverse ? 'reverseScan' : 'scan']({ prefix })) scanned.push(decodeUtf8(key))
    const values = await snapshot.batchGet(slots)
    const stored = slots.filter((_, index) => values[index] !== undefined)
    if (stored.length !== this.#jobCount || `${scanned.sort()}` !== `${stored}`)
      this.#violations.push(`at ${snapshot.timestamp} a scan finds [${scanned}], and point reads find [${stored}]`)
  }
}
