import type { PdConfig } from '@stratakv/pd-server'
import type { Bench, BenchContext } from '../bench.ts'
import { createEvenRegions, rebalanceLeaders } from './restarted-store.ts'

/** Measures how fast PD transfers leaders back to a restarted store, which starts with no leaders. */
export const leaderBalanceBench: Bench = {
  name: 'leader-balance',
  summary:
    'leader rebalancing after a store restart: simulated time, transfers and CPU; adaptive policy and PD 6.1 policy',
  hasSelectableCases: true,
  run,
}

interface Variant {
  readonly impl: string
  readonly placement: Partial<PdConfig>
  /** The configuration of `balance-leader-scheduler`. */
  readonly settings: { readonly batch?: number }
}

const defaultLeaderScheduleLimit = 4

const variants: readonly Variant[] = [
  { impl: 'adaptive', placement: {}, settings: {} },
  createBatchVariant(4),
  createBatchVariant(1),
]

/**
 * Returns a variant that behaves like PD 6.1 with the given batch size. PD 6.1 checks `leader-schedule-limit` only once
 * per batch, so up to `limit - 1 + batch` transfers run at a time. StrataKV's PD enforces the limit strictly, so the
 * variant raises the limit to that number.
 */
function createBatchVariant(batch: number): Variant {
  const leaderScheduleLimit = defaultLeaderScheduleLimit - 1 + batch
  return { impl: `batch-${batch}`, placement: { leaderBalance: 'tikv-6.1', leaderScheduleLimit }, settings: { batch } }
}

/** Simulated time for which one scheduling pass keeps PD busy. */
const passMs = 15

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  // With fewer regions, PD's balance tolerance would exceed 5% of a store's leader count in the 30-store case, so PD
  // would stop before this benchmark considers the stores balanced.
  const regionCounts = quick ? [3000] : [300_000, 300_000, 300_000]
  report.begin({ regions: regionCounts, replicas: 3, passMs, balancedWithin: 0.05 })
  const clusters = [
    { name: '3-stores/20ms', storeCount: 3, transferMs: 20 },
    { name: '3-stores/50ms', storeCount: 3, transferMs: 50 },
    { name: '30-stores/20ms', storeCount: 30, transferMs: 20 },
  ]
  for (const [index, { name, storeCount, transferMs }] of clusters.slice(0, quick ? 1 : undefined).entries()) {
    if (!isSelected(name)) continue
    const regions = createEvenRegions(regionCounts[index]!, storeCount)
    let adaptiveSeconds: number | undefined
    for (const { impl, placement, settings } of variants) {
      const result = await rebalanceLeaders({
        storeCount,
        regions,
        transferMs,
        passMs,
        placement,
        settings,
        seed,
      })
      const {
        balancedSeconds,
        transferCount,
        minTransferCount,
        repeatedTransferCount,
        maxInFlight,
        cpuMicrosPerTransfer,
      } = result
      report.measure({
        case: `time-to-balance/${name}`,
        impl,
        value: balancedSeconds,
        unit: 's',
        better: 'lower',
        extraColumns: { 'transfers at a time': maxInFlight.toString() },
      })
      report.measure({
        case: `moves/${name}`,
        impl,
        value: transferCount / minTransferCount,
        unit: 'x least',
        better: 'lower',
        extraColumns: { moves: transferCount.toString(), 'moved twice': repeatedTransferCount.toString() },
      })
      report.measure({ case: `cpu/${name}`, impl, value: cpuMicrosPerTransfer, unit: 'us/move', better: 'lower' })
      if (adaptiveSeconds === undefined) adaptiveSeconds = balancedSeconds
      else {
        const ratio = adaptiveSeconds / balancedSeconds
        report.ratio({ case: `time-to-balance/${name}`, ratio, against: impl, better: 'lower' })
      }
    }
  }
  report.note('Time is simulated. PD is the production code; stores are simulated, without data.')
  report.note(
    'CPU time is real and covers region heartbeats, schedulers and the simulation. moves: leader transfers relative to the minimum needed to balance the stores.',
  )
}
