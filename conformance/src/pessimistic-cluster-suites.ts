import { runChecks, type Suite } from './client-suites.ts'
import { fastElectionConfig } from './cluster-load.ts'
import { StrataCluster } from './strata-cluster.ts'
import type { TestReporter } from './test-reporter.ts'

/** The line that a test program prints to make the runner kill the store that leads the first region. */
const killLeaderRequestLine = 'note kill-leader'

interface ClusterSuiteOptions {
  /** Additional TOML configuration. Its first lines belong to the `[raftstore]` table. */
  readonly config?: string
  /** Called after the test program has exited, while the cluster is still running. */
  readonly after?: (cluster: StrataCluster, reporter: TestReporter) => Promise<void>
}

/** Creates a suite that runs one test program against three stores, one process each. */
export function clusterSuite(
  name: string,
  programArgs: (long: boolean) => readonly string[],
  { config = '', after }: ClusterSuiteOptions = {},
): Suite {
  return {
    name,
    languages: ['go'],
    async run({ programs, reporter, long }) {
      let cluster: StrataCluster | undefined
      try {
        cluster = await StrataCluster.start({ storeCount: 3, config: fastElectionConfig + config })
        const { pdAddress } = cluster
        const pendingKills: Promise<unknown>[] = []
        await runChecks(
          reporter,
          name,
          programs.get('clientsHead'),
          [...programArgs(long), '--pd', pdAddress],
          (line) => {
            if (line === killLeaderRequestLine)
              pendingKills.push(cluster!.leader().then((leader) => leader.stop('SIGKILL')))
          },
        )
        await Promise.all(pendingKills)
        await after?.(cluster, reporter)
        // A killed store cannot shut down cleanly.
        if (pendingKills.length > 0) return
        await cluster.stop()
        reporter.pass(`${name}/clean-shutdown`)
      } catch (error) {
        reporter.fail(name, error instanceof Error ? error.message : String(error))
      } finally {
        await cluster?.remove()
      }
    },
  }
}

export const pessimisticClusterSuites: readonly Suite[] = [
  clusterSuite('pessimistic-leader', () => ['leader-change']),
  clusterSuite('pessimistic-bank', (long) => ['bank', '--seconds', long ? '240' : '10']),
]
