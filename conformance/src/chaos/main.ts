import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { randomBelow, seededRandom, systemClock, systemRandom } from '@stratakv/core'
import { createKeyspace, serverConfig } from '../api-mode.ts'
import { buildDiskFault } from '../c-toolchain.ts'
import { fastElectionConfig } from '../cluster-load.ts'
import { findGo } from '../go-toolchain.ts'
import { readIntegerOptions } from '../integer-options.ts'
import { MachineCluster } from '../machine-cluster.ts'
import { withTimeout } from '../poll.ts'
import { TestReporter } from '../test-reporter.ts'
import { Backups } from './backups.ts'
import { ChaosNode } from './chaos-node.ts'
import {
  buildPorcupine,
  findChangeAnomalies,
  findRegisterAnomalies,
  findRollbackAnomalies,
  findTxnAnomalies,
} from './checkers.ts'
import { buildClients, clientNames } from './clients.ts'
import { Epoch, type EpochDeps, maxRecoveryMs, readState } from './epoch.ts'
import { writeRecords } from './history.ts'
import { kvKeyspace } from './kv-workload.ts'
import { multiStoreKinds, Nemesis, nemesisKinds } from './nemesis.ts'
import { Network } from './network.ts'
import { Operator } from './operator.ts'
import { Standby } from './standby.ts'
import { VersionSwitcher } from './version-switcher.ts'

/** The approximate time between two rollbacks of the whole cluster. */
const epochSeconds = 180
/**
 * A short Raft log makes restarted nodes catch up by snapshot. A stale peer can delay the removal of its store until the next
 * check, which by default comes later than the harness waits. Failures are detected before Raft's timers expire, as by default.
 */
const config = `${fastElectionConfig}raft-log-gc-count-limit = 100
store-failure-timeout = "600ms"
peer-stale-state-check-interval = "30s"
[resolved-ts]
advance-ts-interval = "1s"
[continuous-profiling]
enable = false
${serverConfig({ version: 'v2' })}`

const {
  seconds,
  seed,
  stores,
  sqlite,
  'access-control': hasAccessControl,
  clients = clientNames,
  faults,
} = readIntegerOptions(
  'chaos',
  {
    seconds: { default: 60 },
    seed: { default: randomBelow(systemRandom(), 2 ** 31) },
    stores: { default: 2, min: 1, max: 8 },
    sqlite: { default: 0, max: 1 },
    'access-control': { default: 0, max: 1 },
  },
  { clients: clientNames, faults: nemesisKinds },
)
const impossibleFault = stores === 1 && faults?.find((kind) => multiStoreKinds.includes(kind))
if (impossibleFault) {
  console.error(`the fault ${impossibleFault} needs --stores 2 or more`)
  process.exit(2)
}
const go = await findGo()
if ('missing' in go) {
  console.error(`${go.missing}: install Go 1.27, which the linearizability checker needs`)
  process.exit(2)
}
const porcupine = await buildPorcupine()
const reporter = new TestReporter(console.log)
const createClients = await buildClients(clients, reporter)
const clock = systemClock()
const random = seededRandom(seed)
const cluster = await MachineCluster.create(
  sqlite ? `${config}engine = "sqlite"\n` : config,
  clock,
  stores,
  hasAccessControl ? ['admin', 'app', 'backup'] : undefined,
)
const { directory, credentials } = cluster
console.log(`chaos: ${seconds} s with seed ${seed} and up to ${stores} stores per machine in ${directory}`)

let fail: (error: unknown) => void = () => {}
const failure = new Promise<never>((_, reject) => {
  fail = reject
})
const faultySync = buildDiskFault('faulty-sync', directory)
if ('missing' in faultySync) reporter.skip('slow, hung and failing syncs', faultySync.missing)
const syncLibrary = 'path' in faultySync ? faultySync.path : undefined
const network = new Network(clock, fail)
const nodes = cluster.machines.map(
  (machine) => new ChaosNode(machine, { directory, clock, network, fail, syncLibrary }),
)
const pd = cluster.machines.map(({ pdAddress }) => pdAddress)
const clientsDeps = { pd, security: credentials?.of('app'), directory, clock, random, log, fail }
const epochDeps: EpochDeps = { ...clientsDeps, createClients: (...args) => createClients(clientsDeps, ...args) }
let epoch = new Epoch(epochDeps, 0, new Map())
const deps = { cluster, nodes, clock, log, epoch: () => epoch }
const operator = new Operator(deps)
const versions = faults?.includes('switch-version') ? await VersionSwitcher.create(nodes, directory, clock) : undefined
const nemesis = new Nemesis({
  ...deps,
  random,
  network,
  operator,
  versions,
  hasSyncFaults: syncLibrary !== undefined,
  kinds: faults,
})
let backups: Backups | undefined
let longestRecoveryMs = 0
let rollbackCount = 0
/** The results of each check, summed over the epochs. */
const checks = new Map<string, { readonly counts: Record<string, number>; readonly anomalies: string[] }>()
/** For the check of each client, the modes in which it must have committed. */
const requiredCounts = new Map<string, readonly string[]>()
const checkedEpochs = new Set<Epoch>()

// An uncaught exception in the client library is also an anomaly. Catch it so that the history is still saved.
process.on('uncaughtException', (error) => fail(error.stack ?? error))
try {
  await Promise.race([run(), failure])
  reporter.pass('cluster', `longest recovery ${(longestRecoveryMs / 1000).toFixed(1)} s`)
} catch (error) {
  log(`anomaly: ${error}`)
  reporter.fail('cluster', String(error))
  await writeRecords(join(directory, 'regions.jsonl'), await cluster.regions().catch(() => []))
}
await checkHistory()
report()
if (reporter.exitCode === 0) await cluster.remove()
else await saveHistory()
console.log(reporter.summary())
if (reporter.exitCode !== 0) console.log(`seed ${seed}: logs, history and data are kept in ${directory}`)
// After a failure, calls and faults are still in flight. Exiting kills all child processes.
process.exit(reporter.exitCode)

async function run(): Promise<void> {
  for (const node of nodes) await node.setUpProxies(nodes)
  await cluster.start()
  await credentials?.grant(pd, 'admin', 'admin')
  await credentials?.grant(pd, 'backup', 'backup')
  await credentials?.grant(pd, 'app', 'write', 'DEFAULT')
  await (credentials?.grant(pd, 'app', 'write', kvKeyspace) ?? createKeyspace(cluster.pdAddress, kvKeyspace))
  await epoch.start()
  await operator.waitForReplication()
  await epoch.waitForRecovery('each-api')
  if (faults === undefined) return runEpochs()
  await nemesis.run(seconds * 1000, { backups: undefined, mustCoverAll: true })
  await epoch.waitForRecovery()
  await epoch.finish()
  await checkHistory()
}

/** Runs all faults and operator actions, with backups, and with rollbacks of the whole cluster in between. */
async function runEpochs(): Promise<void> {
  const clusterFlags = ['--pd', pd.join(), ...(credentials?.flags('backup') ?? [])]
  const standby = await Standby.start(directory, clock, fail)
  backups = new Backups({ ...deps, directory, clusterFlags, operator, standby })
  const epochCount = Math.max(2, Math.round(seconds / epochSeconds))
  for (let number = 1; ; number++) {
    const isLast = number === epochCount
    // The operator may replace this copy with one that is taken during the faults.
    await operator.copyCluster()
    await nemesis.run((seconds * 1000) / epochCount, { backups, mustCoverAll: isLast })
    await epoch.waitForRecovery()
    const { timestamp } = await epoch.finish()
    await operator.waitForReplication()
    await backups.catchUp(timestamp)
    await checkHistory()
    if (isLast || [...checks.values()].some(({ anomalies }) => anomalies.length > 0)) break
    await rollBack(number, backups)
  }
  await backups.stopFollower('SIGKILL')
  await standby.stop()
}

/** Puts the copy of the whole cluster back, and begins the next epoch from the data that it has. */
async function rollBack(number: number, backups: Backups): Promise<void> {
  log('rollback of the whole cluster')
  const previous = epoch
  await previous.close()
  // A follower must also notice a rollback while it is running.
  if (number % 2 === 0) await backups.stopFollower('SIGKILL')
  const mark = await operator.rollBack()
  const base = await readState(epochDeps)
  record('rollbacks', { keys: base.size }, findRollbackAnomalies(previous.workloads.history, mark, previous.base, base))
  rollbackCount++
  epoch = new Epoch(epochDeps, number, base)
  await epoch.start()
  await epoch.waitForRecovery('each-api')
  await backups.continueAfterRollback(epoch.workloads.lastCommitTs)
  // The copy may have had more stores.
  for (const node of nodes) await operator.waitForSurplusRemoval(node)
}

async function checkHistory(): Promise<void> {
  const { workloads, clientWorkloads, finalState, timestampChecker } = epoch
  if (checkedEpochs.has(epoch)) return
  checkedEpochs.add(epoch)
  longestRecoveryMs = Math.max(longestRecoveryMs, epoch.longestRecoveryMs)
  // Stop the workloads first: a CAS in flight is not in the history yet, although other clients may have read its
  // value.
  const stopped = Promise.all([workloads.stop(), ...clientWorkloads.map((workload) => workload.close())])
  await withTimeout(clock, maxRecoveryMs, 'calls did not return', stopped).catch((error) =>
    reporter.fail('workloads', String(error)),
  )
  const { history } = workloads
  const { registers, txns, batches } = history
  const issued = timestampChecker?.count ?? 0
  record('timestamps', { issued }, issued > 0 ? timestampChecker!.violations : ['no progress'])
  record('errors', workloads.errorCounts, workloads.unexpectedErrors)
  record('registers', countOutcomes(registers), await findRegisterAnomalies(porcupine, directory, registers))
  const inconclusive = ['inconclusive: the final state was not read']
  record('transactions', countOutcomes(txns), finalState ? findTxnAnomalies(txns, finalState.lists) : inconclusive)
  for (const { name, counts, modes, anomalies } of clientWorkloads) {
    record(`client ${name}`, counts, anomalies)
    requiredCounts.set(`client ${name}`, modes)
  }
  const delivered = batches.reduce((sum, { changes }) => sum + changes.length, 0)
  record('changes', { delivered }, finalState ? findChangeAnomalies(history, finalState) : inconclusive)
}

function record(name: string, counts: Readonly<Record<string, number>>, anomalies: Iterable<string>): void {
  const check = checks.get(name) ?? { counts: {}, anomalies: [] }
  checks.set(name, check)
  for (const [key, count] of Object.entries(counts)) check.counts[key] = (check.counts[key] ?? 0) + count
  for (const anomaly of anomalies) {
    log(`anomaly in ${name}: ${anomaly}`)
    check.anomalies.push(anomaly)
  }
}

function report(): void {
  // A run that has failed has ended early.
  const isComplete = reporter.exitCode === 0
  const withMissing = (name: string, counts: Readonly<Record<string, number>>) => {
    if (Object.keys(counts).length === 0) return
    const missing = Object.keys(counts).filter((kind) => isComplete && counts[kind] === 0)
    record(
      name,
      counts,
      missing.map((kind) => `no ${kind} took effect`),
    )
  }
  withMissing('faults', nemesis.faultCounts)
  withMissing('operator', { ...nemesis.actionCounts, ...(backups && { ...backups.counts, rollback: rollbackCount }) })
  for (const [name, modes] of requiredCounts) {
    const unused = modes.filter((mode) => isComplete && checks.get(name)!.counts[mode] === 0)
    record(
      name,
      {},
      unused.map((mode) => `no progress: no write in the mode ${mode} succeeded`),
    )
  }
  for (const [name, { counts, anomalies }] of checks) {
    const text = Object.entries(counts)
      .map(([kind, count]) => `${count} ${kind}`)
      .join(', ')
    if (anomalies.length === 0) reporter.pass(name, text)
    else reporter.fail(name, `${text}; ${anomalies.length} anomalies, the first: ${anomalies[0]}`)
  }
  const total = (...names: string[]) =>
    names.flatMap((name) => Object.values(checks.get(name)?.counts ?? {})).reduce((sum, count) => sum + count, 0)
  console.log(
    `${total('registers', 'transactions')} operations, ${total('faults')} faults, ${total('operator')} operator actions`,
  )
}

async function saveHistory(): Promise<void> {
  const { txns, batches } = epoch.workloads.history
  const files = { transactions: txns, changes: batches, final: epoch.finalState ? [epoch.finalState] : [] }
  for (const [name, records] of Object.entries(files)) await writeRecords(join(directory, `${name}.jsonl`), records)
}

function log(line: string): void {
  appendFileSync(join(directory, 'chaos.log'), `${(clock.now() / 1000).toFixed(3)} ${line}\n`)
}

function countOutcomes(operations: readonly { readonly outcome: string }[]): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const { outcome } of operations) counts[outcome] = (counts[outcome] ?? 0) + 1
  return counts
}
