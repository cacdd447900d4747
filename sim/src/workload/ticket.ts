import type { TikvClient } from '@stratakv/client'
import { randomBelow, type Timestamp } from '@stratakv/core'
import { isOutcomeUnknown } from './failure.ts'
import { maxLockWaitMs, textOf, type Workload, type WorkloadClient } from './workload.ts'

const seriesCount = 2

/** One attempt to take a ticket. Attempts that are not recorded definitely had no effect. */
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
      for (let series = 0; series < seriesCount; series++) txn.put(counterOf(series), '0')
    })
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    const series = randomBelow(random, seriesCount)
    let last = { startTs: 0n, ticket: '' }
    try {
      await client.txn(
        async (txn) => {
          const number = numberIn(await txn.getForUpdate(counterOf(series))) + 1
          last = { startTs: txn.startTs, ticket: ticketOf(series, number) }
          txn.put(counterOf(series), `${number}`)
          txn.put(last.ticket, `${txn.startTs}`)
        },
        { mode: 'pessimistic', lockWaitTimeoutMs: maxLockWaitMs },
      )
      this.#attempts.set(last.startTs, { ticket: last.ticket, isAcknowledged: true })
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) {
        this.#attempts.set(last.startTs, { ticket: last.ticket, isAcknowledged: false })
        this.counts.unknown++
      } else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const violations: string[] = []
    const snapshot = await client.snapshot()
    const found = new Map<string, string>()
    for await (const { key, value } of snapshot.scan({ start: 't/tick/', end: 't/tick0' })) {
      const [ticket, startTs] = [textOf(key), textOf(value)]
      found.set(ticket, startTs)
      const attempt = this.#attempts.get(BigInt(startTs))
      if (attempt === undefined)
        violations.push(`${ticket} belongs to transaction ${startTs}, which was reported as failed`)
      else if (attempt.ticket !== ticket)
        violations.push(`transaction ${startTs} took ${attempt.ticket}, but has ${ticket} too`)
    }
    for (const [startTs, { ticket, isAcknowledged }] of this.#attempts) {
      const owner = found.get(ticket)
      if (isAcknowledged && owner !== `${startTs}`)
        violations.push(`${ticket} of transaction ${startTs} is lost: ${owner ?? 'no transaction'} has it`)
    }
    let ticketCount = 0
    for (let series = 0; series < seriesCount; series++) {
      const last = numberIn(await snapshot.get(counterOf(series)))
      ticketCount += last
      for (let number = 1; number <= last; number++) {
        if (!found.has(ticketOf(series, number)))
          violations.push(`${ticketOf(series, number)} is missing, although the counter is ${last}`)
      }
    }
    if (found.size !== ticketCount)
      violations.push(`there are ${found.size} tickets, but the counters add up to ${ticketCount}`)
    return violations
  }
}

const counterOf = (series: number): string => `t/next/${series}`
const ticketOf = (series: number, number: number): string => `t/tick/${series}/${`${number}`.padStart(6, '0')}`
const numberIn = (value: Uint8Array | undefined): number => (value === undefined ? Number.NaN : Number(textOf(value)))
