import type { Suite } from './client-suites.ts'
import { runUnderClusterLoad } from './cluster-load.ts'
import type { Api } from './ycsb.ts'

/** Maximum shutdown time. Supervisors such as systemd and Kubernetes wait longer than this before sending SIGKILL. */
const maxShutdownMs = 10_000
/**
 * Maximum time between two acknowledged writes. This limit is shorter than the election timeout, so it can be met only
 * if leaders are transferred before shutdown.
 */
const maxGapMs = 1000

/**
 * Three stores under load, one process each. In each round, every store is stopped with SIGTERM and restarted in
 * sequence. Each must shut down cleanly and quickly, writes must not stall for longer than `maxGapMs`, and every
 * acknowledged write must survive.
 */
function rollingRestartSuite(api: Api): Suite {
  const name = `rolling-restart-${api}`
  return {
    name,
    languages: ['go'],
    ...(api === 'raw' && { fastSkipReason: 'rolling-restart-txn does the same with transactions' }),
    run: (context) =>
      runUnderClusterLoad(context, { name, api }, async ({ cluster, gapMonitor, clock }) => {
        const { reporter, long, checksLatency } = context
        const roundCount = long ? 10 : 2
        for (let round = 1; round <= roundCount; round++) {
          const shutdownTimesMs: number[] = []
          const unclean: string[] = []
          for (const store of cluster.stores) {
            const signaledAt = clock.now()
            const exitStatus = await store.stop('SIGTERM')
            shutdownTimesMs.push(Math.round(clock.now() - signaledAt))
            if (exitStatus !== '0') unclean.push(`${store.name} exited with ${exitStatus}`)
            await cluster.restart(store)
          }
          const gapMs = gapMonitor.takeLongestMs()
          const details = `stopped in ${shutdownTimesMs.join(', ')} ms, longest gap ${gapMs} ms`
          const isWithinLimit = Math.max(...shutdownTimesMs) <= maxShutdownMs && gapMs <= maxGapMs
          if (unclean.length === 0 && (!checksLatency || isWithinLimit))
            reporter.pass(`${name}/round-${round}`, details)
          else reporter.fail(`${name}/round-${round}`, [details, ...unclean].join('; '))
        }
      }),
  }
}

export const rollingRestartSuites: readonly Suite[] = [rollingRestartSuite('raw'), rollingRestartSuite('txn')]
