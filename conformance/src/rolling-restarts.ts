import type { Suite } from './client-suites.ts'
import { underClusterLoad } from './cluster-load.ts'
import type { Api } from './ycsb.ts'

/** Supervisors such as systemd and Kubernetes wait longer than this before they kill. */
const maxEndMs = 10_000
/** Less than an election takes, so leaders must have been handed over. */
const maxGapMs = 1000

/**
 * Three stores, a process each, under a load. In each round every store in turn is ended by SIGTERM and started again. Each must end
 * cleanly and soon, writers must hardly notice, and every acknowledged write must be there in the end.
 */
function rollingRestartSuite(api: Api): Suite {
  const name = `rolling-restart-${api}`
  return {
    name,
    languages: ['go'],
    ...(api === 'raw' && { slow: 'rolling-restart-txn does the same with transactions' }),
    run: (context) =>
      underClusterLoad(context, { name, api }, async ({ cluster, gaps, clock }) => {
        const { tally, long, judgesTimes } = context
        const roundCount = long ? 10 : 2
        for (let round = 1; round <= roundCount; round++) {
          const endMs: number[] = []
          const unclean: string[] = []
          for (const store of cluster.stores) {
            const askedAt = clock.now()
            const end = await store.end('SIGTERM')
            endMs.push(Math.round(clock.now() - askedAt))
            if (end !== '0') unclean.push(`${store.name} ended with ${end}`)
            await cluster.restart(store)
          }
          const gapMs = gaps.takeLongestMs()
          const text = `ended in ${endMs.join(', ')} ms, longest gap ${gapMs} ms`
          const isInTime = Math.max(...endMs) <= maxEndMs && gapMs <= maxGapMs
          if (unclean.length === 0 && (!judgesTimes || isInTime)) tally.pass(`${name}/round-${round}`, text)
          else tally.fail(`${name}/round-${round}`, [text, ...unclean].join('; '))
        }
      }),
  }
}

export const rollingRestartSuites: readonly Suite[] = [rollingRestartSuite('raw'), rollingRestartSuite('txn')]
