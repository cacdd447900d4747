import type { TikvClient } from '@stratakv/client'
import { randomBelow, type Timestamp } from '@stratakv/core'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, maxLockWaitMs, type Workload, type WorkloadClient } from './workload.ts'

const seriesCount = 2

/**
 * One attempt to allocate a ticket. Only attempts that were acknowledged or had an unknown outcome are recorded; all
 * others definitely had no effect.
 */
interface Attempt {
  readonly ticket: string
  readonly isAcknowledged: boolean
}

/**
 * Pessimistic transactions that allocate the next ticket number of a series: each locks the counter, increments it, and
 * writes its start timestamp to the ticket with that number. At the end, every ticket up to the counter must exist, no
 * transaction may own two tickets, and no acknowledged ticket may be lost.
 */
export class TicketWorkload implements Workload {
  readonly name = 'ticket'
  readonly clientCount = 2
  readonly concurrency = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #attempts = new Map<Timestamp, Attempt>()

  async prepare(client: TikvClient): Promise<void> {
    await client.txn((txn) => {
      for (let series = 0; series < seriesCount; series++) txn.put(counterKey(series), '0')
    })
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    const series = randomBelow(random, seriesCount)
    let lastAttempt = { startTs: 0n, ticket: '' }
    try {
      await client.txn(
        async (txn) => {
          const number = parseCounter(await txn.getForUpdate(counterKey(series))) + 1
          lastAttempt = { startTs: txn.startTs, ticket: ticketKey(series, number) }
          txn.put(counterKey(series), `${number}`)
          txn.put(lastAttempt.ticket, `${txn.startTs}`)
        },
        { mode: 'pessimistic', lockWaitTimeoutMs: maxLockWaitMs },
      )
      this.#attempts.set(lastAttempt.startTs, { ticket: lastAttempt.ticket, isAcknowledged: true })
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) {
        this.#attempts.set(lastAttempt.startTs, { ticket: lastAttempt.ticket, isAcknowledged: false })
        this.counts.unknown++
      } else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const violations: string[] = []
    const snapshot = await client.snapshot()
    const found = new Map<string, string>()
    for await (const { key, value } of snapshot.scan({ start: 't/tick/', end: 't/tick0' })) {
      const [ticket, startTs] = [decodeUtf8(key), decodeUtf8(value)]
      found.set(ticket, startTs)
      const attempt = this.#attempts.get(BigInt(startTs))
      if (attempt === undefined)
        violations.push(`${ticket} belongs to transaction ${startTs}, which was reported as failed`)
      else if (attempt.ticket !== ticket)
        violations.push(`transaction ${startTs} allocated ${attempt.ticket}, but also owns ${ticket}`)
    }
    for (const [startTs, { ticket, isAcknowledged }] of this.#attempts) {
      const owner = found.get(ticket)
      if (isAcknowledged && owner !== `${startTs}`)
        violations.push(`${ticket} of transaction ${startTs} is lost: ${owner ?? 'no transaction'} owns it`)
    }
    let ticketCount = 0
    for (let series = 0; series < seriesCount; series++) {
      const last = parseCounter(await snapshot.get(counterKey(series)))
      ticketCount += last
      for (let number = 1; number <= last; number++) {
        if (!found.has(ticketKey(series, number)))
          violations.push(`${ticketKey(series, number)} is missing, although the counter is ${last}`)
      }
    }
    if (found.size !== ticketCount)
      violations.push(`there are ${found.size} tickets, but the counters add up to ${ticketCount}`)
    return violations
  }
}

const counterKey = (series: number): string => `t/next/${series}`
const ticketKey = (series: number, number: number): string => `t/tick/${series}/${`${number}`.padStart(6, '0')}`
const parseCounter = (value: Uint8Array | undefined): number =>
  value === undefined ? Number.NaN : Number(decodeUtf8(value))
