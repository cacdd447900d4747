import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { poll, withTimeout } from '@stratakv/conformance'
import { sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { hasCommand } from '../kv/process.ts'
import { buildSlowDisk, type HangingDisk } from '../raft-engine/slow-disk.ts'
import { median } from '../rounds.ts'
import { type ClientName, connectClient, etcdAttemptTimeoutMs } from './clients.ts'
import { Cluster, maxWaitMs } from './cluster.ts'
import { etcdSignals, failEtcdLeader } from './etcd.ts'
import { type FaultName, faults, type Victim } from './faults.ts'
import { Load, type LoadStats, lightWritesPerSecond } from './load.ts'

const clock = systemClock()
/** How long the load runs before a fault, and at least after it. */
const steadyMs = 2000
const pdRequestTimeoutMs = 1000

interface FailureEvent {
  readonly name: string
  readonly fault: FaultName
  /** Whether the node that fails has PD's leader. */
  readonly hasPdLeader: boolean
}

const events: readonly FailureEvent[] = (Object.keys(faults) as FaultName[]).flatMap((fault) => [
  { name: fault, fault, hasPdLeader: false },
  { name: `${fault}-pd`, fault, hasPdLeader: true },
])

/** Measures how long clients wait when one of three nodes fails. Cases are named `EVENT/REGIONS/CLIENT`. */
export const failoverBench: Bench = {
  name: 'failover',
  summary: "A client's longest pause when a node crashes, freezes, is partitioned or has a hung disk, against etcd",
  hasSelectableCases: true,
  run,
}

function inputsOf({ quick }: BenchContext) {
  return {
    settings: 'defaults',
    regionCounts: quick ? [10] : [10, 1000, 10_000],
    runCount: quick ? 1 : 3,
    writesPerSecondPerClient: lightWritesPerSecond,
    etcdAttemptTimeoutMs,
  }
}

async function run(context: BenchContext): Promise<void> {
  const { report } = context
  const inputs = inputsOf(context)
  report.begin(inputs)
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-failover-'))
  try {
    const slowDisk = await buildSlowDisk(directory)
    if (slowDisk === undefined || !(await hasCommand('go', 'version'))) {
      report.note('Skipped: this benchmark needs Linux, Go and a C compiler.')
      return
    }
    const etcdPausesMs = await measureEtcd(context, directory)
    for (const regionCount of inputs.regionCounts)
      await measureCluster(context, directory, regionCount, slowDisk.hanging(), etcdPausesMs)
    report.note(
      `A failed request is repeated. For etcd, that includes each attempt that took ${etcdAttemptTimeoutMs} ms.`,
    )
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** etcd has one Raft group, so its cases have one region. @returns the median pause for each fault */
async function measureEtcd(context: BenchContext, directory: string): Promise<Map<string, number>> {
  const pausesMs = new Map<string, number>()
  for (const [fault, signal] of Object.entries(etcdSignals)) {
    const name = `${fault}/1/etcd`
    if (!context.isSelected(name)) continue
    const runs: LoadStats[] = []
    while (runs.length < inputsOf(context).runCount) runs.push(await failEtcdLeader(directory, signal, context.seed))
    pausesMs.set(fault, reportRuns(context, name, 'etcd', runs))
  }
  return pausesMs
}

/** Runs all events on one cluster. The clients share each fault. */
async function measureCluster(
  context: BenchContext,
  directory: string,
  regionCount: number,
  disk: HangingDisk,
  etcdPausesMs: ReadonlyMap<string, number>,
): Promise<void> {
  const caseName = (event: FailureEvent, client: ClientName) => `${event.name}/${regionCount}/${client}`
  // client-go waits out long timeouts of its own unless the node has crashed, which a quick run has no time for.
  const isSelected = (event: FailureEvent, client: ClientName) =>
    context.isSelected(caseName(event, client)) && !(context.quick && client === 'client-go' && event.fault !== 'crash')
  if (!events.some((event) => isSelected(event, 'stratakv') || isSelected(event, 'client-go'))) return

  await using cluster = await Cluster.start(directory, { regionCount, hasLinks: true, disk })
  await using ours = new Load(await connectClient('stratakv', cluster.pdAddresses), regionCount, context.seed)
  await using go = new Load(await connectClient('client-go', cluster.pdAddresses), regionCount, context.seed + 1)
  // Fill the clients' region caches.
  await Promise.all([ours, go].map((load) => load.sweep().then(() => load.stop())))

  const victim = { cluster, node: cluster.nodes[0]!, disk }
  for (const event of events) {
    const loads = [ours, go].filter(({ client }) => isSelected(event, client.name))
    if (loads.length === 0) continue
    const runs: LoadStats[][] = []
    while (runs.length < inputsOf(context).runCount) runs.push(await runEvent(event, victim, loads))

    for (const [index, load] of loads.entries()) {
      await load.verify()
      const client = load.client.name
      const name = caseName(event, client)
      const ownRuns = runs.map((stats) => stats[index]!)
      const pauseMs = reportRuns(context, name, client, ownRuns)
      const etcdMs = etcdPausesMs.get(event.fault)
      if (etcdMs !== undefined)
        context.report.ratio({ case: name, ratio: pauseMs / etcdMs, against: 'etcd', better: 'lower' })
    }
  }
}

/** Keeps the victim down until every region has taken a write without it, and then restores the cluster. */
async function runEvent(event: FailureEvent, victim: Victim, loads: readonly Load[]): Promise<LoadStats[]> {
  await poll(clock, maxWaitMs, 'the cluster did not settle', () => prepare(event, victim, loads))
  const endFault = await faults[event.fault](victim)
  await sleep(clock, steadyMs)
  // Random writes could miss a region that stays down, so the clients also write to all regions between them.
  await Promise.all(loads.map((load, index) => load.drain().then(() => load.sweep(index, loads.length))))
  // A leader can outlive its disk for a while, so clients may not have noticed the whole fault yet.
  await poll(clock, maxWaitMs, 'the victim did not lose its leaders', () =>
    withTimeout(clock, pdRequestTimeoutMs, 'PD did not respond', assertLeadsNothing(victim)),
  )
  const stats = await Promise.all(loads.map((load) => load.stop()))
  const pauses = stats.map(({ longestMs }, index) => `${loads[index]!.client.name} ${(longestMs / 1000).toFixed(1)} s`)
  console.error(`${event.name}/${victim.cluster.regionCount}: ${pauses.join(', ')}`)
  await endFault()
  return stats
}

/** Gives the victim its leaders and starts the loads. @throws if PD has taken the leaders away again meanwhile */
async function prepare(event: FailureEvent, { cluster, node }: Victim, loads: readonly Load[]): Promise<void> {
  await cluster.setPdLeadership(node, event.hasPdLeader)
  await cluster.resetSlowStoreEviction()
  await cluster.balanceLeaders()
  // The first pass is discarded, because the clients are still reconnecting after the previous run.
  for (let pass = 0; pass < 2; pass++) {
    await Promise.all(loads.map((load) => load.stop()))
    for (const load of loads) load.startLight()
    await sleep(clock, steadyMs)
  }
  const leaderCount = await cluster.leaderCount(node)
  assert(leaderCount >= cluster.minLeaderCount, `the victim leads only ${leaderCount} regions`)
  assert.equal((await cluster.pdLeader()) === node, event.hasPdLeader, "PD's leader has moved")
}

async function assertLeadsNothing({ cluster, node }: Victim): Promise<void> {
  assert((await cluster.pdLeader()) !== node, "it is PD's leader")
  const leaderCount = await cluster.leaderCount(node)
  assert(leaderCount === 0, `it leads ${leaderCount} regions`)
}

/** @returns the median of the runs' longest pauses, in milliseconds */
function reportRuns({ report }: BenchContext, name: string, client: ClientName, runs: readonly LoadStats[]): number {
  const pausesMs = runs.map(({ longestMs }) => Math.round(longestMs))
  const pauses = pausesMs.map((ms) => ms / 1000)
  const failedRequests = runs.reduce((sum, { failedCount }) => sum + failedCount, 0)
  report.measure({
    case: name,
    impl: client,
    value: median(pauses),
    unit: 's',
    better: 'lower',
    details: { runs: pauses, failedRequests },
    extraColumns: { runs: pauses.map((pause) => pause.toFixed(1)).join(', '), 'failed requests': `${failedRequests}` },
  })
  const lastFailure = runs.findLast(({ failedCount }) => failedCount > 0)?.lastFailure
  if (lastFailure !== undefined) report.note(`${name}: the last failure was ${lastFailure}`)
  return median(pausesMs)
}
