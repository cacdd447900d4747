import type { SingleProcessServer } from '../kv/servers.ts'
import type { Report } from '../report.ts'
import { rotateForRound } from '../rounds.ts'
import { cpuMs } from './cpu-time.ts'
import { countRows, quantile, runWriter, type Trial } from './trials.ts'
import { openWatchedStore, type WriteKind } from './watched-store.ts'

interface Sample {
  readonly writesPerSecond: number
  /** CPU time of the store, excluding the consumer's. */
  readonly cpuMicrosPerWrite: number
}

/**
 * Measures single-row writes with and without a subscriber. The store's CPU time shows the subscriber's cost.
 * Throughput is less meaningful, because the consumer shares the same cores.
 */
export async function measureSubscriberOverhead(
  server: SingleProcessServer,
  trials: readonly Trial[],
  report: Report,
): Promise<void> {
  for (const kind of ['raw', 'txn'] as const) {
    const samples: Record<'alone' | 'subscribed', Sample[]> = { alone: [], subscribed: [] }
    for (const [round, trial] of trials.entries()) {
      for (const variant of rotateForRound(['alone', 'subscribed'] as const, round)) {
        samples[variant].push(
          await (variant === 'alone' ? measureWithoutSubscriber : measureWithSubscriber)(server, trial, kind),
        )
      }
    }
    const name = `changes-writers/${kind === 'raw' ? 'raw-put' : 'txn'}`
    const results = [
      ['', 'writesPerSecond', 'writes/s', 'higher'],
      ['/cpu', 'cpuMicrosPerWrite', 'µs/write', 'lower'],
    ] as const
    for (const [suffix, field, unit, better] of results) {
      const [alone, subscribed] = [samples.alone, samples.subscribed].map((variantSamples) => {
        return quantile(
          variantSamples.map((sample) => sample[field]),
          0.5,
        )
      }) as [number, number]
      const labels = { case: `${name}${suffix}`, unit, better }
      report.measure({ ...labels, impl: 'subscribed', value: subscribed })
      report.measure({ ...labels, impl: 'alone', value: alone })
      report.ratio({ case: labels.case, ratio: subscribed / alone, against: 'alone', better })
    }
  }
}

async function measureWithoutSubscriber(server: SingleProcessServer, trial: Trial, kind: WriteKind): Promise<Sample> {
  const cpuBeforeMs = cpuMs(server.pid)
  const { writesPerSecond, acknowledgedAtMs } = await runWriter(server, trial, { rowsPerWrite: 1, rate: 0, kind })
  return { writesPerSecond, cpuMicrosPerWrite: ((cpuMs(server.pid) - cpuBeforeMs) * 1000) / acknowledgedAtMs.length }
}

async function measureWithSubscriber(server: SingleProcessServer, trial: Trial, kind: WriteKind): Promise<Sample> {
  const store = await openWatchedStore(server.target, server.address, kind)
  try {
    const consumer = countRows(store, await store.position())
    await consumer.live
    const cpuBeforeMs = cpuMs(server.pid)
    const { writesPerSecond, acknowledgedAtMs } = await runWriter(server, trial, { rowsPerWrite: 1, rate: 0, kind })
    await consumer.waitForRows(acknowledgedAtMs.length)
    const cpuMicrosPerWrite = ((cpuMs(server.pid) - cpuBeforeMs) * 1000) / acknowledgedAtMs.length
    await consumer.stop()
    return { writesPerSecond, cpuMicrosPerWrite }
  } finally {
    await store.close()
  }
}
