import { runProgram } from './child-program.ts'
import type { Suite } from './client-suites.ts'
import { runUnderClusterLoad } from './cluster-load.ts'
import { commandPath } from './process-startup.ts'
import type { Api } from './ycsb.ts'

const maxCommandMs = 120_000
/** Maximum time between two acknowledged writes. */
const maxGapMs = 1000

/** Many small regions, so that each store has leaders to transfer. */
const smallRegionsConfig = `split-region-check-tick-interval = "1s"
region-split-check-diff = "1KiB"
[coprocessor]
region-max-size = "900KiB"
region-split-size = "300KiB"
`

/**
 * Restarts three stores in turn under load, following docs/guides/operations.md: `stratakv drain --wait`, the restart,
 * then `stratakv drain --until-back`. Writes must not stall for longer than `maxGapMs`, and every acknowledged write
 * must survive.
 */
function plannedRestartSuite(api: Api): Suite {
  const name = `planned-restart-${api}`
  return {
    name,
    languages: ['go'],
    ...(api === 'raw' && { fastSkipReason: 'planned-restart-txn does the same with transactions' }),
    run: (context) =>
      runUnderClusterLoad(
        context,
        { name, api, config: smallRegionsConfig },
        async ({ cluster, gapMonitor, clock }) => {
          const { reporter, long, checksLatency } = context
          const drain = async (address: string, waitFlag: '--wait' | '--until-back') => {
            const startedAt = clock.now()
            const args = [commandPath(), 'drain', address, '--pd', cluster.pdAddress, waitFlag]
            const { code, lines } = await runProgram(process.execPath, args, maxCommandMs)
            if (code !== 0) throw new Error(`stratakv drain ${waitFlag} exited with ${code}: ${lines.join(' | ')}`)
            return Math.round(clock.now() - startedAt)
          }
          gapMonitor.takeLongestMs()
          for (let round = 1; round <= (long ? 10 : 1); round++) {
            for (const store of cluster.stores) {
              const address = cluster.addressOf(store)
              const drainMs = await drain(address, '--wait')
              const drainGapMs = gapMonitor.takeLongestMs()
              const exitStatus = await store.stop('SIGTERM')
              await cluster.restart(store)
              const catchUpMs = await drain(address, '--until-back')
              const restartGapMs = gapMonitor.takeLongestMs()
              const details = `drained in ${drainMs} ms, caught up after ${catchUpMs} ms, longest gap ${drainGapMs} ms during the drain and ${restartGapMs} ms during the restart`
              const isWithinLimit = Math.max(drainGapMs, restartGapMs) <= maxGapMs
              const check = `${name}/round-${round}-${store.name.replace(' ', '-')}`
              if (exitStatus === '0' && (!checksLatency || isWithinLimit)) reporter.pass(check, details)
              else reporter.fail(check, `${details}; the store exited with ${exitStatus}`)
            }
          }
        },
      ),
  }
}

export const plannedRestartSuites: readonly Suite[] = [plannedRestartSuite('raw'), plannedRestartSuite('txn')]
