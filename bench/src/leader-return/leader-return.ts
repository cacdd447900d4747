import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { StrataCluster } from '@stratakv/conformance'
import { type Clock, sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { buildDriver } from '../kv/driver.ts'
import { hasCommand } from '../kv/process.ts'
import { buildPhasedWriter, type Phase } from './phased-writer.ts'

/** Like `leader-balance`, with real processes: client latency while leaders are rebalanced to a restarted store. */
export const leaderReturnBench: Bench = {
  name: 'leader-return',
  summary: 'a store restarts under client-go writes: time until leaders are balanced again, and latency meanwhile',
  run,
}

const storeCount = 3
const valueBytes = 1024
const recordCount = 30_000
const balanceTolerance = 0.05
const pollIntervalMs = 100
const maxBalanceMs = 300_000

async function run({ report, quick, seed }: BenchContext): Promise<void> {
  const regionCount = quick ? 12 : 3000
  const steadySeconds = quick ? 1 : 15
  report.begin({
    stores: storeCount,
    regions: regionCount,
    valueBytes,
    recordCount,
    // The limit is the peak write throughput, which is measured first.
    load: 'half of the limit',
    steadySeconds,
  })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const clock = systemClock()
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-leader-return-'))
  try {
    const [driver, writer] = [await buildDriver(directory), await buildPhasedWriter(directory)]
    const cluster = await StrataCluster.start({ storeCount }, clock)
    try {
      const { pdAddress } = cluster
      await writer.split(pdAddress, { regionCount, recordCount })
      await waitForLeaderBalance(pdAddress, regionCount, clock)
      const peak = await driver.drive(
        { target: 'stratakv', impl: 'stratakv', address: pdAddress, stop: async () => {} },
        { operation: 'raw-put', callerCount: 32, durationMs: steadySeconds * 1000, recordCount, valueBytes, seed },
      )
      const writesPerSecond = peak.opsPerSecond / 2
      const writing = writer.write(pdAddress, { writesPerSecond, recordCount, valueBytes, seed })
      // Let the client fill its region cache first.
      await sleep(clock, steadySeconds * 1000)
      writing.nextPhase()
      await sleep(clock, steadySeconds * 1000)
      writing.nextPhase()
      const store = cluster.stores.at(-1)!
      await store.stop('SIGTERM')
      await cluster.restart(store)
      writing.nextPhase()
      const restartedAt = clock.now()
      await waitForLeaderBalance(pdAddress, regionCount, clock)
      const balancedMs = clock.now() - restartedAt
      writing.nextPhase()
      await sleep(clock, steadySeconds * 1000)
      const phases = await writing.end()
      await cluster.stop()
      reportResults(report, phases, balancedMs)
    } finally {
      await cluster.remove()
    }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

function reportResults(report: BenchContext['report'], phases: readonly Phase[], balancedMs: number): void {
  const [, before, restart, meanwhile, after] = phases
  const impl = 'stratakv'
  report.measure({ case: 'time-to-balance', impl, value: balancedMs / 1000, unit: 's', better: 'lower' })
  const phasesByName = { before, restart, meanwhile, after }
  for (const [name, phase] of Object.entries(phasesByName)) {
    if (phase === undefined) continue
    const { p50Ms, p99Ms, maxMs, written, failed, seconds } = phase
    report.measure({
      case: `p99/${name}`,
      impl,
      value: p99Ms,
      unit: 'ms',
      better: 'lower',
      extraColumns: {
        'p50, ms': p50Ms.toFixed(2),
        'max, ms': maxMs.toFixed(0),
        'writes/s': (written / seconds).toFixed(0),
        failed: failed.toString(),
      },
    })
  }
  report.ratio({ case: 'p99/meanwhile', ratio: meanwhile!.p99Ms / before!.p99Ms, against: 'before', better: 'lower' })
  report.note(
    'meanwhile: from when the restarted store is serving until every store’s leader count is within 5% of the mean.',
  )
}

/** Resolves when every store's leader count is within 5% of the mean. */
async function waitForLeaderBalance(pdAddress: string, regionCount: number, clock: Clock): Promise<void> {
  const deadline = clock.now() + maxBalanceMs
  for (;;) {
    const response = await fetch(`http://${pdAddress}/pd/api/v1/stores`)
    const { stores } = (await response.json()) as { stores: readonly { status: { leader_count?: number } }[] }
    const counts = stores.map(({ status }) => status.leader_count ?? 0)
    const mean = counts.reduce((sum, count) => sum + count, 0) / storeCount
    const isEven = counts.every((count) => Math.abs(count - mean) <= Math.max(1, mean * balanceTolerance))
    if (mean * storeCount >= regionCount && isEven) return
    if (clock.now() > deadline)
      throw new Error(
        `leaders are not balanced after ${maxBalanceMs / 1000} s: the leader counts are ${counts.join(', ')}`,
      )
    await sleep(clock, pollIntervalMs)
  }
}
