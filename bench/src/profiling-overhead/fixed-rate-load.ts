import type { connect } from '@stratakv/client/grpc'
import { type Clock, sleep } from '@stratakv/core'
import { quantile } from './paired-changes.ts'

type Client = Awaited<ReturnType<typeof connect>>

export interface FixedRateRun {
  readonly operationCount: number
  readonly perSecond: number
}

const keyCount = 10_000
const valueBytes = 256
/** Interval at which due operations are started. */
const stepMs = 2

/**
 * Issues reads, writes and transactions at a fixed rate. Latency is measured from an operation's scheduled start time,
 * so a server pause affects all operations scheduled during it.
 *
 * @returns the p50 and p99 latencies in milliseconds
 */
export async function driveAtFixedRate(
  { raw, txn }: Pick<Client, 'raw' | 'txn'>,
  clock: Clock,
  { operationCount, perSecond }: FixedRateRun,
): Promise<{ readonly p50Ms: number; readonly p99Ms: number }> {
  const value = new Uint8Array(valueBytes).fill(7)
  const latencies: number[] = []
  const running = new Set<Promise<void>>()
  const startedAt = clock.now()
  const runOperation = (index: number): Promise<unknown> => {
    const key = `${(index * 7919) % keyCount}`
    if (index % 10 === 0) {
      return txn(async (transaction) => {
        await transaction.get(`t${key}`)
        transaction.put(`t${key}`, value)
      })
    }
    return index % 2 === 0 ? raw.get(`r${key}`) : raw.put(`r${key}`, value)
  }
  for (let next = 0; next < operationCount;) {
    const dueCount = Math.min(operationCount, Math.ceil(((clock.now() - startedAt) / 1000) * perSecond))
    for (; next < dueCount; next++) {
      const scheduledAt = startedAt + (next / perSecond) * 1000
      const done = runOperation(next).then(() => void latencies.push(clock.now() - scheduledAt))
      running.add(done)
      void done.finally(() => running.delete(done)).catch(() => {})
    }
    await sleep(clock, stepMs)
  }
  await Promise.all(running)
  return { p50Ms: quantile(latencies, 0.5), p99Ms: quantile(latencies, 0.99) }
}
