import type { TikvClient, Transaction } from '@stratakv/client'
import { randomBelow } from '@stratakv/core'
import { type HistoryTxn, snapshotIsolationAnomalies } from '@stratakv/testkit/internal'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

const keyCount = 10
/** Lists grow throughout a run and each read returns the whole list, so their length is capped. */
const maxListLength = 400

/**
 * Transactions that read lists and append their own ID to some of them. The lists reveal the order of the transactions
 * (Kingsbury and Alvaro, "Elle").
 */
export class ListAppendWorkload implements Workload {
  readonly name = 'list-append'
  readonly clientCount = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #txns: HistoryTxn[] = []
  #lastId = 0

  async prepare(): Promise<void> {}

  async step({ client, random }: WorkloadClient): Promise<void> {
    const keys = [
      ...new Set(Array.from({ length: 1 + randomBelow(random, 3) }, () => keyOf(randomBelow(random, keyCount)))),
    ]
    const written = keys.filter(() => randomBelow(random, 2) === 0)
    const id = ++this.#lastId
    const reads = new Map<string, readonly number[]>()
    const appends = new Map<string, number>()
    let txn: Transaction
    try {
      txn = await client.begin()
    } catch (error) {
      isOutcomeUnknown(error)
      this.counts.failed++
      return
    }
    const base = { id, startTs: txn.startTs, reads, appends }
    try {
      for (const key of keys) {
        const list = parseList(await txn.get(key))
        reads.set(key, list)
        if (!written.includes(key) || list.length >= maxListLength) continue
        txn.put(key, [...list, id].join(','))
        appends.set(key, 1)
      }
      const commitTs = await txn.commit()
      this.#txns.push({ ...base, outcome: 'committed', ...(commitTs === undefined ? {} : { commitTs }) })
      this.counts.done++
    } catch (error) {
      const isUnknown = isOutcomeUnknown(error)
      this.#txns.push({ ...base, outcome: isUnknown ? 'unknown' : 'aborted' })
      if (isUnknown) this.counts.unknown++
      else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const snapshot = await client.snapshot()
    const finalLists = new Map<string, readonly number[]>()
    for (let index = 0; index < keyCount; index++)
      finalLists.set(keyOf(index), parseList(await snapshot.get(keyOf(index))))
    return snapshotIsolationAnomalies({ txns: this.#txns, finalLists }).map(
      ({ type, txns, key, detail }) =>
        `${type} of transactions ${txns.join(', ')}${key === undefined ? '' : ` on ${key}`}: ${detail}`,
    )
  }
}

const keyOf = (index: number): string => `t/list/${index}`
const parseList = (value: Uint8Array | undefined): number[] =>
  value === undefined || value.length === 0 ? [] : decodeUtf8(value).split(',').map(Number)
