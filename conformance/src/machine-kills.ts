import { sleep } from '@stratakv/core'
import type { Suite } from './client-suites.ts'
import { type ClusterLoad, fastElectionConfig, runUnderLoad } from './cluster-load.ts'
import { MachineCluster } from './machine-cluster.ts'
import { TimestampChecker } from './timestamp-checker.ts'
import type { Api } from './ycsb.ts'

const killEveryMs = 15_000
const downMs = 3000
/** Maximum wait for a timestamp or for the next acknowledged write. */
const maxGapMs = 5000

/**
 * Three machines under a client-go workload. The machine with the PD leader is killed repeatedly, then each machine in
 * sequence. Timestamps must be unique and monotonic, every acknowledged write must survive, and no client may stall for
 * long.
 */
function machineKillSuite(api: Api): Suite {
  const name = `kill-machine-${api}`
  return {
    name,
    languages: ['go'],
    ...(api === 'raw' && { fastSkipReason: 'kill-machine-txn does the same with transactions' }),
    run: (context) =>
      runUnderLoad(
        context,
        { name, api },
        () => MachineCluster.start(fastElectionConfig),
        async (load) => {
          const { reporter, long, checksLatency } = context
          const timestampChecker = new TimestampChecker([load.cluster.pdAddress], load.clock)
          const killPlan = long
            ? { leaderKillCount: 20, machines: load.cluster.machines, everyMs: killEveryMs }
            : { leaderKillCount: 2, machines: [], everyMs: killEveryMs / 2 }
          try {
            for (let kill = 1; kill <= killPlan.leaderKillCount; kill++) {
              await killOnce(load, await load.cluster.pdLeaderMachine(), killPlan.everyMs)
            }
            for (const machine of killPlan.machines) await killOnce(load, machine, killPlan.everyMs)
          } finally {
            await timestampChecker.stop()
          }
          const killCount = killPlan.leaderKillCount + killPlan.machines.length
          const writesGapMs = load.gapMonitor.takeLongestMs()
          const details = `${killCount} kills, longest gap ${writesGapMs} ms for writes, ${timestampChecker.longestGapMs} ms for timestamps (limit ${maxGapMs} ms)`
          const isWithinLimit = Math.max(writesGapMs, timestampChecker.longestGapMs) <= maxGapMs
          if (!checksLatency || isWithinLimit) reporter.pass(`${name}/service`, details)
          else reporter.fail(`${name}/service`, details)
          const [firstViolation] = timestampChecker.violations
          if (firstViolation === undefined)
            reporter.pass(`${name}/timestamps`, `${timestampChecker.count}, all unique and monotonic`)
          else
            reporter.fail(
              `${name}/timestamps`,
              `${timestampChecker.violations.length} violations, the first: ${firstViolation}`,
            )
        },
      ),
  }
}

async function killOnce(
  { cluster, clock }: ClusterLoad<MachineCluster>,
  machine: MachineCluster['machines'][number],
  intervalMs: number,
): Promise<void> {
  await machine.process.stop('SIGKILL')
  await sleep(clock, downMs)
  await cluster.restart(machine)
  await sleep(clock, intervalMs - downMs)
}

export const machineKillSuites: readonly Suite[] = [machineKillSuite('raw'), machineKillSuite('txn')]
