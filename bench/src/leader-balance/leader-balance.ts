import type { PlacementConfig } from '@stratakv/pd-scheduler'
import type { Bench, BenchContext } from '../bench.ts'
import { evenRegions, rebalanceLeaders } from './restarted-store.ts'

/** Measures how fast PD transfers leaders back to a restarted store, which initially has none. */
export const leaderBalanceBench: Bench = {
  name: 'leader-balance',
  summary: 'leader rebalancing after a store restart: simulated time, transfers and CPU; adaptive and as in PD 6.1',
  hasParts: true,
  run,
}

interface Side {
  readonly impl: string
  readonly placement: Partial<PlacementConfig>
  readonly settings: { readonly batch?: number }
}

const defaultLimit = 4

const sides: readonly Side[] = [{ impl: 'adaptive', placement: {}, settings: {} }, batched(4), batched(1)]

/**
 * PD 6.1 checks the limit once per batch, so up to `limit - 1 + batch` transfers run at a time. StrataKV's PD enforces
 * the limit strictly, so the limit is raised to match.
 */
function batched(batch: number): Side {
  const leaderScheduleLimit = defaultLimit - 1 + batch
  return { impl: `batch-${batch}`, placement: { leaderBalance: 'tikv-6.1', leaderScheduleLimit }, settings: { batch } }
}

const passMs = 15

async function run({ report, quick, seed, wants }: BenchContext): Promise<void> {
  // With fewer regions, 5% of a store's leaders in the 30-store case would be below PD's balance tolerance.
  const regionCounts = quick ? [3000] : [300_000, 300_000, 300_000]
  report.begin({ regions: regionCounts, replicas: 3, passMs, balancedWithin: 0.05 })
  const clusters = [
    { name: '3-stores/20ms', storeCount: 3, transferMs: 20 },
    { name: '3-stores/50ms', storeCount: 3, transferMs: 50 },
    { name: '30-stores/20ms', storeCount: 30, transferMs: 20 },
  ]
  for (const [index, { name, storeCount, transferMs }] of clusters.slice(0, quick ? 1 : undefined).entries()) {
    if (!wants(name)) continue
    const regions = evenRegions(regionCounts[index]!, storeCount)
    let ours: number | undefined
    for (const { impl, placement, settings } of sides) {
      const result = await rebalanceLeaders({
        ...{ storeCount, regions, transferMs, passMs, placement, settings, seed },
      })
      const { balancedSeconds, moveCount, minMoveCount, repeatedCount, maxInFlight, usPerMove } = result
      report.measure({
        ...{ case: `time-to-balance/${name}`, impl, value: balancedSeconds, unit: 's', better: 'lower' },
        shown: { 'transfers at a time': maxInFlight.toString() },
      })
      report.measure({
        ...{ case: `moves/${name}`, impl, value: moveCount / minMoveCount, unit: 'x least', better: 'lower' },
        shown: { moves: moveCount.toString(), 'moved twice': repeatedCount.toString() },
      })
      report.measure({ case: `cpu/${name}`, impl, value: usPerMove, unit: 'us/move', better: 'lower' })
      if (ours === undefined) ours = balancedSeconds
      else {
        const ratio = ours / balancedSeconds
        report.ratio({ case: `time-to-balance/${name}`, ratio, against: impl, better: 'lower' })
      }
    }
  }
  report.note('Time is simulated. PD is the production code; stores are simulated, without data.')
  report.note(
    'CPU time is real and covers region heartbeats, schedulers and the simulation. Moves are relative to the minimum that balances the stores.',
  )
}
