import { sleep, systemClock } from '@stratakv/core'
import type { Suite } from './client-suites.ts'
import { clusterSuite } from './pessimistic-cluster-suites.ts'
import type { StrataCluster } from './strata-cluster.ts'
import type { TestReporter } from './test-reporter.ts'

const config = `report-min-resolved-ts-interval = "100ms"
[resolved-ts]
advance-ts-interval = "100ms"
`
const pollIntervalMs = 100
const maxWaitMs = 30_000

interface ClusterResolvedTs {
  readonly is_real_time: boolean
  /** Imprecise as a JavaScript number, because it exceeds 2^53. */
  readonly min_resolved_ts: number
}

/** Checks that PD collects the minimum resolved timestamp from all stores, and that it advances. */
async function checkClusterResolvedTs({ pdAddress }: StrataCluster, reporter: TestReporter): Promise<void> {
  const name = 'stale-reads/min-resolved-ts-advances'
  const clock = systemClock()
  const deadline = clock.now() + maxWaitMs
  let firstResolvedTs = 0
  while (clock.now() < deadline) {
    const response = await fetch(`http://${pdAddress}/pd/api/v1/min-resolved-ts`)
    const { is_real_time: isRealTime, min_resolved_ts: resolvedTs } = (await response.json()) as ClusterResolvedTs
    if (firstResolvedTs > 0 && resolvedTs > firstResolvedTs) {
      reporter.pass(name)
      return
    }
    if (isRealTime && firstResolvedTs === 0) firstResolvedTs = resolvedTs
    await sleep(clock, pollIntervalMs)
  }
  reporter.fail(name, `min_resolved_ts was stuck at ${firstResolvedTs} for ${maxWaitMs / 1000} s`)
}

/** Stale reads: client-go reads at a past timestamp from any of three stores, without contacting the leader. */
export const staleReadSuites: readonly Suite[] = [
  clusterSuite('stale-reads', () => ['stale-reads'], { config, after: checkClusterResolvedTs }),
]
