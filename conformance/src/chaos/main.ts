import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { connect } from '@stratakv/client/grpc'
import { randomBelow, seededRandom, systemClock, systemRandom } from '@stratakv/core'
import { serverConfig } from '../api-mode.ts'
import { fastElectionConfig } from '../cluster-load.ts'
import { findGo } from '../go-toolchain.ts'
import { MachineCluster } from '../machine-cluster.ts'
import { poll, withTimeout } from '../poll.ts'
import { voterCount } from '../strata-cluster.ts'
import { TestReporter } from '../test-reporter.ts'
import { TimestampChecker } from '../timestamp-checker.ts'
import { ChaosNode } from './chaos-node.ts'
import { buildPorcupine, findChangeAnomalies, findRegisterAnomalies, findTxnAnomalies } from './checkers.ts'
import { type FinalState, writeRecords } from './history.ts'
import { Nemesis } from './nemesis.ts'
import { Workloads } from './workloads.ts'

const clientCount = 4
/**
 * Recovery timeout. It is generous, because it only has to detect a cluster that stays down, and must not expire on a
 * busy machine.
 */
const maxRecoveryMs = 120_000
/** A short Raft log makes restarted nodes catch up by snapshot. */
const config = `${fastElectionConfig}raft-log-gc-count-limit = 100
[resolved-ts]
advance-ts-interval = "1s"
[continuous-profiling]
enable = false
${serverConfig({ version: 'v2' })}`

const { seconds, seed, stores } = readOptions()
const go = await findGo()
if ('missing' in go) exitWith(`${go.missing}: install Go 1.26, which the linearizability checker needs`)
const porcupine = await buildPorcupine()
const clock = systemClock()
const random = seededRandom(seed)
const cluster = await MachineCluster.create(config, clock, stores)
console.log(`chaos: ${seconds} s with seed ${seed} and ${stores} stores per machine in ${cluster.directory}`)

let fail: (error: unknown) => void = () => {}
const failure = new Promise<never>((_, reject) => {
  fail = reject
})
// An uncaught exception in the client library is also an anomaly. Catch it so that the history is still saved.
process.on('uncaughtException', (error) => fail(error.stack ?? error))
const nodes = cluster.machines.map((machine) => new ChaosNode(machine, cluster.directory, clock, fail))
const workloads = new Workloads(clock, random)
const nemesis = new Nemesis({ cluster, nodes, clock, random, log, waitForRecovery })
const reporter = new TestReporter(console.log)
let longestRecoveryMs = 0
let finalState: FinalState | undefined

try {
  await Promise.race([run(), failure])
  reporter.pass('cluster', `longest recovery ${(longestRecoveryMs / 1000).toFixed(1)} s`)
} catch (error) {
  reporter.fail('cluster', String(error))
  await writeRecords(join(cluster.directory, 'regions.jsonl'), await cluster.regions().catch(() => []))
}
await checkHistory()
if (reporter.exitCode === 0) await cluster.remove()
console.log(reporter.summary())
if (reporter.exitCode !== 0) console.log(`seed ${seed}: logs, history and data are kept in ${cluster.directory}`)
// After a failure, calls and faults are still in flight. Exiting kills all child processes.
process.exit(reporter.exitCode)

async function run(): Promise<void> {
  for (const node of nodes) await node.setUpProxies(nodes)
  await cluster.start()
  const pd = cluster.machines.map(({ pdAddress }) => pdAddress)
  const connectClient = () =>
    poll(clock, maxRecoveryMs, 'no client connected', () => connect({ pd, keyspace: 'DEFAULT' }))
  workloads.recordChanges(await connectClient()).catch(fail)
  await poll(clock, maxRecoveryMs, 'the change stream did not start', () => workloads.assertDelivered(0n))
  workloads.start(await Promise.all(Array.from({ length: clientCount }, connectClient)))
  const timestampChecker = new TimestampChecker(pd, clock, 100)
  await waitForReplication()
  await waitForRecovery()
  await nemesis.run(seconds * 1000)
  await waitForRecovery()
  await withTimeout(
    clock,
    maxRecoveryMs,
    'calls did not return',
    Promise.all([workloads.stop(), timestampChecker.stop()]),
  )
  report(
    'timestamps',
    String(timestampChecker.count),
    timestampChecker.count > 0 ? timestampChecker.violations : ['no progress'],
  )
  finalState = await withTimeout(
    clock,
    maxRecoveryMs,
    'the final scan did not end',
    workloads.readFinalState(await connectClient()),
  )
  const { timestamp } = finalState
  await poll(clock, maxRecoveryMs, 'the change stream did not catch up', () => workloads.assertDelivered(timestamp))
  await waitForReplication()
}

async function waitForRecovery(): Promise<void> {
  const [since, { lastCommitTs }] = [clock.now(), workloads]
  await poll(clock, maxRecoveryMs, 'the cluster did not recover', () => {
    workloads.assertWritten(since)
    workloads.assertDelivered(lastCommitTs)
  })
  longestRecoveryMs = Math.max(longestRecoveryMs, clock.now() - since)
  log(`recovered after ${Math.round(clock.now() - since)} ms`)
}

/**
 * Waits until every region has exactly one voter on each node. Two nodes can serve all requests, so no other check would detect a
 * third node that never catches up.
 */
function waitForReplication(): Promise<void> {
  return poll(clock, maxRecoveryMs, 'the replicas did not catch up', async () => {
    for (const machine of cluster.machines) {
      const regions = await cluster.regions(machine)
      assert(regions.length > 0, 'PD has no regions')
      const storeIds = await cluster.storeIdsOf(machine)
      for (const region of regions) {
        const localCount = region.peers.filter(({ store_id }) => storeIds.includes(store_id)).length
        assert(voterCount(region) === nodes.length && localCount === 1, JSON.stringify(region))
      }
    }
  })
}

async function checkHistory(): Promise<void> {
  // Stop the workloads first: a CAS in flight is not in the history yet, although other clients may have read its
  // value.
  await withTimeout(clock, maxRecoveryMs, 'calls did not return', workloads.stop()).catch((error) =>
    reporter.fail('workloads', String(error)),
  )
  const { history, unexpectedErrors } = workloads
  const { registers, txns, batches } = history
  report(
    'faults',
    formatCounts(nemesis.counts),
    nemesis.missingKinds.map((kind) => `no ${kind} took effect`),
  )
  report('errors', formatCounts(workloads.errorCounts), unexpectedErrors)
  report('registers', formatOutcomes(registers), await findRegisterAnomalies(porcupine, cluster.directory, registers))
  const inconclusive = ['inconclusive: the final state was not read']
  report('transactions', formatOutcomes(txns), finalState ? findTxnAnomalies(txns, finalState.lists) : inconclusive)
  const changeCount = batches.reduce((sum, { changes }) => sum + changes.length, 0)
  report('changes', `${changeCount} delivered`, finalState ? findChangeAnomalies(history, finalState) : inconclusive)
  if (reporter.exitCode === 0) return
  for (const [name, records] of Object.entries({
    transactions: txns,
    changes: batches,
    final: finalState ? [finalState] : [],
  })) {
    await writeRecords(join(cluster.directory, `${name}.jsonl`), records)
  }
}

function report(name: string, counts: string, found: Iterable<string>): void {
  const anomalies = [...found]
  for (const anomaly of anomalies) log(`anomaly in ${name}: ${anomaly}`)
  if (anomalies.length === 0) reporter.pass(name, counts)
  else reporter.fail(name, `${counts}; ${anomalies.length} anomalies, the first: ${anomalies[0]}`)
}

function log(line: string): void {
  appendFileSync(join(cluster.directory, 'chaos.log'), `${(clock.now() / 1000).toFixed(3)} ${line}\n`)
}

function formatOutcomes(operations: readonly { readonly outcome: string }[]): string {
  const counts: Record<string, number> = {}
  for (const { outcome } of operations) counts[outcome] = (counts[outcome] ?? 0) + 1
  return formatCounts(counts)
}

function formatCounts(counts: Readonly<Record<string, number>>): string {
  return Object.entries(counts)
    .map(([name, count]) => `${count} ${name}`)
    .join(', ')
}

function readOptions(): { readonly seconds: number; readonly seed: number; readonly stores: number } {
  try {
    const { values } = parseArgs({
      options: { seconds: { type: 'string' }, seed: { type: 'string' }, stores: { type: 'string' } },
    })
    for (const [name, text] of Object.entries(values)) {
      assert(/^\d{1,15}$/.test(text), `--${name} must be an integer, got '${text}'`)
    }
    const stores = Number(values.stores ?? 2)
    assert(stores >= 1 && stores <= 8, `--stores must be from 1 to 8, got ${stores}`)
    return {
      stores,
      seconds: Number(values.seconds ?? 60),
      seed: Number(values.seed ?? randomBelow(systemRandom(), 2 ** 31)),
    }
  } catch (error) {
    return exitWith(`${(error as Error).message}\nusage: npm run chaos -- [--seconds N] [--seed N] [--stores N]`)
  }
}

function exitWith(message: string): never {
  console.error(message)
  process.exit(2)
}
