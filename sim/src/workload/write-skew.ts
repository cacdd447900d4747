import type { TikvClient } from '@stratakv/client'
import { randomBelow } from '@stratakv/core'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, maxLockWaitMs, type Workload, type WorkloadClient } from './workload.ts'

const pairCount = 2

/**
 * The on-call doctors write skew test: at least one row of each pair must be on duty. To go off duty, a transaction
 * locks both rows, reads the other row, and writes only its own. If the lock on the unwritten row were ineffective,
 * both doctors could go off duty concurrently. Rows are locked one at a time in random order, to provoke deadlocks.
 */
export class WriteSkewWorkload implements Workload {
  readonly name = 'duty'
  readonly clientCount = 2
  readonly concurrency = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #violations: string[] = []

  async prepare(client: TikvClient): Promise<void> {
    await client.txn((txn) => {
      for (let index = 0; index < 2 * pairCount; index++) txn.put(keyOf(index), 'on')
    })
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    const own = randomBelow(random, 2 * pairCount)
    const other = own ^ 1
    const isOwnFirst = randomBelow(random, 2) === 0
    try {
      if (randomBelow(random, 4) === 0) await this.#checkSnapshot(client)
      else {
        await client.txn(
          async (txn) => {
            if (isOwnFirst) await txn.lock([keyOf(own)])
            const [otherValue, ownValue] = [await txn.getForUpdate(keyOf(other)), await txn.getForUpdate(keyOf(own))]
            if (!isOnDuty(ownValue)) txn.put(keyOf(own), 'on')
            else if (isOnDuty(otherValue)) txn.put(keyOf(own), 'off')
          },
          { mode: 'pessimistic', lockWaitTimeoutMs: maxLockWaitMs },
        )
      }
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) this.counts.unknown++
      else this.counts.failed++
    }
  }

  async #checkSnapshot(client: TikvClient): Promise<void> {
    const snapshot = await client.snapshot()
    const rows = await snapshot.batchGet(Array.from({ length: 2 * pairCount }, (_, index) => keyOf(index)))
    for (let index = 0; index < rows.length; index += 2) {
      if (!isOnDuty(rows[index]) && !isOnDuty(rows[index + 1]))
        this.#violations.push(
          `at ${snapshot.timestamp} neither ${keyOf(index)} nor ${keyOf(index + 1)} was on duty: write skew`,
        )
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    await this.#checkSnapshot(client)
    return this.#violations
  }
}

const keyOf = (index: number): string => `t/duty/${index}`
const isOnDuty = (value: Uint8Array | undefined): boolean => value !== undefined && decodeUtf8(value) === 'on'
