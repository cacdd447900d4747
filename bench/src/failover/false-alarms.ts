import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { poll } from '@stratakv/conformance'
import { sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { hasCommand } from '../kv/process.ts'
import { isSuspended, machineCpuSeconds } from '../process-stats.ts'
import { connectClient } from './clients.ts'
import { Cluster, type ClusterNode, maxWaitMs } from './cluster.ts'
import { Load, type LoadStats, lightWritesPerSecond } from './load.ts'

const clock = systemClock()
const quickSeconds = 20
const callersPerClient = 128
const roundTripMs = 200
const blockMs = 1000
const blockPeriodMs = 10_000

const electionMetric = 'stratakv_raftstore_elections_total'
const electionTypes = ['failover', 'timeout', 'transfer', 'split'] as const

type Elections = Record<(typeof electionTypes)[number], number>

/** A condition under which every node works, but may look as if it had failed. */
interface Condition {
  readonly name: string
  readonly seconds: number
  readonly hasLinks: boolean
  /** Starts the loads, and keeps up the condition for `durationMs`. */
  apply(cluster: Cluster, loads: readonly Load[], durationMs: number): Promise<void>
  /** Asserts that a client has noticed the condition. */
  assertEffect?(stats: LoadStats): void
}

const conditions: readonly Condition[] = [
  {
    name: 'saturation',
    seconds: 1800,
    hasLinks: false,
    async apply(_cluster, loads, durationMs) {
      for (const load of loads) load.startSaturating(callersPerClient)
      await sleep(clock, durationMs)
    },
  },
  {
    name: 'latency',
    seconds: 600,
    hasLinks: true,
    async apply(cluster, loads, durationMs) {
      for (const link of cluster.linksBetweenNodes) link.delayMs = roundTripMs / 2
      for (const load of loads) load.startLight()
      await sleep(clock, durationMs)
    },
    assertEffect: ({ shortestMs }) => assert(shortestMs >= roundTripMs, `a write took only ${shortestMs} ms`),
  },
  {
    name: 'pauses',
    seconds: 600,
    hasLinks: false,
    async apply(cluster, loads, durationMs) {
      // The node with PD's leader has the most to lose.
      const program = (await cluster.pdLeader()).process.program!
      for (const load of loads) load.startLight()
      for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += blockPeriodMs) {
        program.signal('SIGSTOP')
        await sleep(clock, blockMs)
        assert(isSuspended(program.pid), 'the node was not blocked')
        program.signal('SIGCONT')
        await sleep(clock, blockPeriodMs - blockMs)
      }
    },
    assertEffect: ({ longestMs }) => assert(longestMs >= blockMs / 2, `no write took more than ${longestMs} ms`),
  },
]

/** Counts failed requests and elections while no node fails. Cases are named `CONDITION/METRIC`. */
export const falseAlarmsBench: Bench = {
  name: 'false-alarms',
  summary: 'Failed requests and elections under saturating load, a slow network and a node that pauses',
  hasSelectableCases: true,
  run,
}

const regionCountOf = ({ quick }: BenchContext) => (quick ? 10 : 1000)
const secondsOf = ({ quick }: BenchContext, { seconds }: Condition) => (quick ? quickSeconds : seconds)

async function run(context: BenchContext): Promise<void> {
  const { report, isSelected } = context
  const selected = conditions.filter(({ name }) => isSelected(name))
  report.begin({
    settings: 'defaults',
    regionCount: regionCountOf(context),
    ...Object.fromEntries(selected.map((condition) => [`${condition.name}Seconds`, secondsOf(context, condition)])),
    callersPerClient,
    writesPerSecondPerClient: lightWritesPerSecond,
    roundTripMs,
    blockMs,
    blockPeriodMs,
  })
  if (process.platform !== 'linux' || !(await hasCommand('go', 'version'))) {
    report.note('Skipped: this benchmark needs Linux and Go.')
    return
  }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-false-alarms-'))
  try {
    for (const condition of selected) await measure(context, directory, condition)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function measure(context: BenchContext, directory: string, condition: Condition): Promise<void> {
  const { report, seed } = context
  const regionCount = regionCountOf(context)
  const record = (metric: string, value: number, unit: string, impl = 'stratakv') => {
    const better = ['throughput', 'control'].some((word) => metric.startsWith(word)) ? 'higher' : 'lower'
    report.measure({ case: `${condition.name}/${metric}`, impl, value, unit, better })
  }
  await using cluster = await Cluster.start(directory, { regionCount, hasLinks: condition.hasLinks })
  await using ours = new Load(await connectClient('stratakv', cluster.pdAddresses), regionCount, seed)
  await using go = new Load(await connectClient('client-go', cluster.pdAddresses), regionCount, seed + 1)
  const loads = [ours, go]
  await Promise.all(loads.map((load) => load.sweep().then(() => load.stop())))

  const electionsSince = await watchElections(cluster, cluster.nodes)
  const [startedAt, cpuSecondsBefore] = [clock.now(), machineCpuSeconds()]
  await condition.apply(cluster, loads, 1000 * secondsOf(context, condition))
  const allStats = await Promise.all(loads.map((load) => load.stop()))
  const seconds = (clock.now() - startedAt) / 1000
  record('cores', (machineCpuSeconds() - cpuSecondsBefore) / seconds, 'cores')
  for (const [type, count] of Object.entries(await electionsSince())) record(`elections/${type}`, count, 'elections')

  for (const [index, stats] of allStats.entries()) {
    const client = loads[index]!.client.name
    record('failed-requests', stats.failedCount, 'requests', client)
    record('longest-pause', stats.longestMs / 1000, 's', client)
    record('throughput', stats.writeCount / seconds, 'ops/s', client)
    condition.assertEffect?.(stats)
    if (stats.failedCount > 0)
      report.fail(
        `${condition.name}: ${stats.failedCount} requests of ${client} failed, the last with ${stats.lastFailure}`,
      )
  }
  for (const load of loads) await load.verify()

  const control = await runControl(cluster, ours)
  record('control/region-elections', control.failover + control.timeout, 'elections')
  record('control/pd-elections', control.pd, 'elections')
}

/** Kills the node with PD's leader. @throws unless the counters then show elections of both regions and PD */
async function runControl(cluster: Cluster, load: Load): Promise<Elections & { pd: number }> {
  await cluster.balanceLeaders()
  const victim = await cluster.pdLeader()
  const survivors = cluster.nodes.filter((node) => node !== victim)
  const electionsSince = await watchElections(cluster, survivors)
  await cluster.kill(victim)
  load.startLight()
  await sleep(clock, 1000)
  await load.stop()
  return poll(clock, maxWaitMs, 'the counters did not show the elections after a crash', async () => {
    const elections = await electionsSince()
    assert(elections.failover + elections.timeout > 0 && elections.pd > 0, JSON.stringify(elections))
    return elections
  })
}

/** @returns a function that counts the elections that `nodes` have won since now, and the changes of PD's leader */
async function watchElections(cluster: Cluster, nodes: readonly ClusterNode[]) {
  const [before, pdBefore] = [await readElections(nodes), cluster.pdElectionCount]
  return async () => {
    const elections = await readElections(nodes)
    for (const type of electionTypes) elections[type] -= before[type]
    return { ...elections, pd: cluster.pdElectionCount - pdBefore }
  }
}

async function readElections(nodes: readonly ClusterNode[]): Promise<Elections> {
  const elections = { failover: 0, timeout: 0, transfer: 0, split: 0 }
  for (const { listen, process } of nodes) {
    const lines = (await (await fetch(`http://${listen.status}/metrics`)).text()).split('\n')
    for (const type of electionTypes) {
      const series = lines.find((line) => line.startsWith(`${electionMetric}{`) && line.includes(`type="${type}"`))
      assert(series, `${process.name} has no series ${electionMetric}{type="${type}"}`)
      elections[type] += Number(series.split(' ').at(-1))
    }
  }
  return elections
}
