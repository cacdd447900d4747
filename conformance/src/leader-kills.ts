import { sleep } from '@stratakv/core'
import type { Suite } from './client-suites.ts'
import { runUnderClusterLoad } from './cluster-load.ts'
import type { Api } from './ycsb.ts'

const killEveryMs = 15_000
const downMs = 3000
/** Maximum time between two acknowledged writes, whichever store was killed. */
const maxGapMs = 5000

/**
 * Runs three stores under load, one process each. The store with the leader of the first region, which holds all data,
 * is killed every 15 s and restarted 3 s later. Every acknowledged write must survive, and writes must not stall for
 * longer than `maxGapMs`.
 */
function leaderKillSuite(api: Api): Suite {
  const name = `kill-leader-${api}`
  return {
    name,
    languages: ['go'],
    fastSkipReason: 'kills stores for a full minute',
    run: (context) =>
      runUnderClusterLoad(context, { name, api }, async ({ cluster, gapMonitor, clock }) => {
        const { reporter, long, checksLatency } = context
        const killCount = long ? 20 : 4
        for (let kill = 1; kill <= killCount; kill++) {
          const leader = await cluster.leader()
          await leader.stop('SIGKILL')
          await sleep(clock, downMs)
          await cluster.restart(leader)
          await sleep(clock, killEveryMs - downMs)
        }
        const gapMs = gapMonitor.takeLongestMs()
        const details = `${killCount} kills, longest gap ${gapMs} ms (limit ${maxGapMs} ms)`
        if (!checksLatency || gapMs <= maxGapMs) reporter.pass(`${name}/service`, details)
        else reporter.fail(`${name}/service`, details)
      }),
  }
}

export const leaderKillSuites: readonly Suite[] = [leaderKillSuite('raw'), leaderKillSuite('txn')]
