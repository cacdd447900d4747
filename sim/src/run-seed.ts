import { writeSync } from 'node:fs'
import { inspect } from 'node:util'
import { apiVersionNamed } from '@stratakv/api-v2'
import {
  FileIoError,
  GiB,
  type Logger,
  NoSpaceError,
  RpcStatusError,
  type SeededRandom,
  StrataError,
  seededRandom,
  silentLogger,
} from '@stratakv/core'
import { findStuckCommands } from './check/commands.ts'
import { findFlowControlProblem } from './check/flow-control.ts'
import { findReplicaMismatch } from './check/replicas.ts'
import { allFeatures } from './features/all.ts'
import type { FeatureInstance } from './features/feature.ts'
import { type FeatureSelection, selectFeatures } from './features/select-features.ts'
import { Nemesis } from './nemesis.ts'
import { runClient, type Workload } from './workload/workload.ts'
import { simulatedKeyspace } from './world/region-keys.ts'
import { SimulatedCluster, type SimulatedClusterOptions } from './world/simulated-cluster.ts'

export interface SeedOptions extends FeatureSelection {
  /** Simulates processes that share a directory through `@stratakv/kv`, instead of a cluster. It has no features. */
  readonly kv?: boolean | undefined
  /** Simulates faults that last for minutes to hours, instead of seconds. It has no features. */
  readonly lasting?: boolean | undefined
  /** With `lasting`: how long each fault lasts. Default: chosen by the seed. */
  readonly minutes?: number | undefined
  /** Number of rounds per seed; each round injects one fault. Default: 3. */
  readonly roundCount?: number | undefined
  /** The only fault to inject, by its name in the report. Default: any. */
  readonly fault?: string | undefined
  /** Prints the settings and the stores' logs on standard error. */
  readonly log?: boolean | undefined
}

/** The results of one seed. */
export interface SeedReport {
  readonly seed: number
  readonly features: readonly string[]
  readonly simulatedMs: number
  /** Number of injected faults, by name. */
  readonly faults: ReadonlyMap<string, number>
  /** Number of other events that features have counted, such as requested splits, by name. */
  readonly events: ReadonlyMap<string, number>
  /** Number of workload operations, by outcome. `done` means succeeded, and `unknown` means undetermined. */
  readonly calls: { readonly done: number; readonly failed: number; readonly unknown: number }
  readonly messageCount: number
  readonly snapshotCount: number
  /** A digest of all messages between stores, or with `kv` of all calls. It is the same for the same seed and code. */
  readonly digest: number
  /** Empty if the seed passed. */
  readonly violations: readonly string[]
}

/** How long clients run before the first fault, and after the last. */
const faultFreeMs = 1000
const progressIntervalMs = 50
const startupTimeoutMs = 60_000
const clientCallTimeoutMs = 120_000
/** Time allowed for the stores to finish their commands after the last client call. */
const commandDrainTimeoutMs = 15_000
const convergenceTimeoutMs = 240_000
/** Time allowed for flow control to recover after the workloads have stopped. */
const maxThrottledMs = 60_000

/**
 * Simulates one cluster from one seed. Any incorrect behavior of the cluster is reported as a violation, not thrown.
 *
 * @param onProgress called regularly while simulated time advances
 * @throws Error for invalid options
 */
export async function runSeed(seed: number, options: SeedOptions, onProgress = () => {}): Promise<SeedReport> {
  const random = seededRandom(seed)
  const selected = selectFeatures(allFeatures, random.fork('features'), options)
  const names = new Set(selected.map(({ name }) => name))
  const features = selected.map((feature) => feature.create(random.fork(`feature ${feature.name}`), names))
  const logger = options.log === true ? stderrLogger(() => cluster.clock.now()) : silentLogger()
  const settings = mergeClusterOptions(features, logger)
  const cluster: SimulatedCluster = new SimulatedCluster(random.fork('cluster'), settings)
  logger.info('settings', { features: [...names].join(), settings: JSON.stringify(settings) })
  const reportProgress = () => {
    onProgress()
    cluster.clock.after(progressIntervalMs, reportProgress)
  }
  reportProgress()
  const nemesis = new Nemesis(cluster, random.fork('nemesis'), features, options.fault)
  const violations: string[] = []
  try {
    await simulate(nemesis, features, random.fork('clients'), options, violations)
  } catch (error) {
    violations.push(`the run did not finish: ${describeError(error)}`)
  }
  violations.unshift(...observedViolations(cluster))
  const report = {
    seed,
    features: [...names],
    simulatedMs: Math.round(cluster.clock.now()),
    faults: nemesis.faults,
    events: nemesis.events,
    calls: sumCounts(features.flatMap((feature) => feature.workloads ?? [])),
    messageCount: cluster.network.sentCount,
    snapshotCount: cluster.transports.snapshotCount,
    digest: cluster.raftChecker.digest,
    violations,
  }
  cluster.shutdown()
  if (options.fault !== undefined && nemesis.faults.size === 0 && violations.length === 0) {
    throw new Error(
      `no feature of seed ${seed} has the fault "${options.fault}"; check the name, and pass --feature for the feature that provides it`,
    )
  }
  return report
}

function mergeClusterOptions(features: readonly FeatureInstance[], logger: Logger): SimulatedClusterOptions {
  let options: SimulatedClusterOptions = {
    storeCount: 3,
    pdCount: 1,
    maxDrift: 0,
    logger,
    limits: {},
    config: acceleratedStoreConfig,
    placement: acceleratedPdConfig,
  }
  for (const { cluster } of features) {
    const config = { ...options.config, ...cluster?.config }
    const limits = { ...options.limits, ...cluster?.limits }
    options = { ...options, ...cluster, config, limits, placement: { ...options.placement, ...cluster?.placement } }
  }
  return options
}

/**
 * Creates a logger that writes to standard error synchronously, so that lines logged just before a livelock are not
 * lost.
 */
export function stderrLogger(now: () => number): Logger {
  const logAtLevel = (level: string) => (message: string, fields?: unknown) => {
    const details = fields === undefined ? '' : inspect(fields, { breakLength: Infinity })
    writeSync(2, `${now().toFixed(1)} ${level} ${message} ${details}\n`)
  }
  return { debug: logAtLevel('debug'), info: logAtLevel('info'), warn: logAtLevel('warn'), error: logAtLevel('error') }
}

async function simulate(
  nemesis: Nemesis,
  features: readonly FeatureInstance[],
  random: SeededRandom,
  { roundCount = 3 }: SeedOptions,
  violations: string[],
): Promise<void> {
  const { context } = nemesis
  const { cluster } = context
  const { clock } = cluster
  const workloads = features.flatMap((feature) => feature.workloads ?? [])
  await cluster.startPd()
  for (const machine of cluster.machines) {
    machine.start()
    // The first store bootstraps the cluster, and the others join it.
    await waitUntilNoProblem(cluster, startupTimeoutMs, async () =>
      machine.running === undefined ? `${machine.host} is not up` : undefined,
    )
  }
  // Open the keyspace, as the first API V2 client would. PD then splits regions at the keyspace boundaries.
  if (apiVersionNamed(cluster.apiVersion).hasKeyspaces)
    await clock.settle(cluster.pd.keyspace(simulatedKeyspace.name), startupTimeoutMs)
  await waitUntilNoProblem(cluster, startupTimeoutMs, () => findReplicaMismatch(cluster))
  for (const feature of features) await feature.prepare?.(context)
  const firstClient = cluster.addClient()
  for (const workload of workloads) await clock.settle(workload.prepare(firstClient.client), startupTimeoutMs)
  let shouldStop = false
  const clientLoops = workloads.flatMap((workload) =>
    Array.from({ length: workload.clientCount }, (_, at) => at + 1).flatMap((id) => {
      const { client, clock: clientClock } = cluster.addClient()
      return Array.from({ length: workload.concurrency ?? 1 }, (_, loopIndex) => {
        const actor = {
          id,
          loopIndex,
          client,
          clock: clientClock,
          random: random.fork(`${workload.name} ${id} ${loopIndex}`),
        }
        return runClient(workload, actor, () => shouldStop).catch((error: unknown) => {
          violations.push(`a client of ${workload.name} failed unexpectedly: ${describeError(error)}`)
        })
      })
    }),
  )
  await nemesis.advanceTime(faultFreeMs)
  for (let round = 0; round < roundCount && violations.length + observedViolations(cluster).length === 0; round++)
    await nemesis.runRound()
  nemesis.heal()
  for (const feature of features) await feature.finish?.(context)
  await waitUntilNoProblem(cluster, startupTimeoutMs, async () => {
    const down = cluster.machines.find(({ running }) => running === undefined)
    return down && `${down.host} did not start`
  })
  await clock.advance(faultFreeMs)
  shouldStop = true
  await clock.settle(Promise.all(clientLoops), clientCallTimeoutMs)
  await waitUntilNoProblem(cluster, commandDrainTimeoutMs, () => findStuckCommands(cluster))
  for (const workload of workloads) {
    while (workload.catchUp && (await clock.settle(workload.catchUp(firstClient.client), clientCallTimeoutMs)));
    violations.push(...(await clock.settle(workload.check(firstClient.client), clientCallTimeoutMs)))
  }
  // Skip the remaining checks after a violation: diverged replicas never converge, so waiting would only time out.
  if (violations.length > 0) return
  await waitUntilNoProblem(cluster, convergenceTimeoutMs, () => findReplicaMismatch(cluster))
  await waitUntilNoProblem(cluster, maxThrottledMs, () => findFlowControlProblem(cluster))
  for (const feature of features) violations.push(...((await feature.check?.(context)) ?? []))
}

/** Advances time until `findProblem` returns `undefined`. @throws Error with the last problem, on timeout */
async function waitUntilNoProblem(
  cluster: SimulatedCluster,
  maxMs: number,
  findProblem: () => Promise<string | undefined>,
): Promise<void> {
  const deadline = cluster.clock.now() + maxMs
  for (;;) {
    if (observedViolations(cluster).length > 0) throw new Error('stopped at the first violation')
    const problem = await findProblem()
    if (problem === undefined) return
    cluster.logger.debug(`waiting: ${problem}`)
    if (cluster.clock.now() >= deadline) throw new Error(`timed out after ${maxMs} ms: ${problem}`)
    // Restart machines whose process has failed (after a disk error, for example), as a supervisor would.
    for (const machine of [...cluster.machines, ...cluster.pdMachines]) {
      if (machine.failures.length > 0) void machine.start()
    }
    await cluster.clock.advance(500)
  }
}

/** Returns the violations that the continuous checks have found so far. */
export function observedViolations(cluster: SimulatedCluster): string[] {
  const timestampViolation = cluster.timestamps.violation()
  return [
    ...cluster.raftChecker.violations,
    ...unexpectedFailures(cluster),
    ...(timestampViolation === undefined ? [] : [timestampViolation]),
  ]
}

/** Describes the process failures that no injected fault explains. */
function unexpectedFailures(cluster: SimulatedCluster): string[] {
  return [...cluster.machines, ...cluster.pdMachines].flatMap(({ host, failures }) =>
    failures
      .filter((error) => !isInjected(error))
      .map((error) => `${host} failed without an injected fault: ${describeError(error)}`),
  )
}

function isInjected(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  if (error instanceof FileIoError || error instanceof NoSpaceError || error instanceof RpcStatusError) return true
  if (error instanceof StrataError && error.code === 'PD_CLIENT_UNAVAILABLE') return true
  // An `AggregateError` means that a write and its rollback both failed. It counts as injected only if all of its
  // errors were injected.
  if (error instanceof AggregateError) return error.errors.every(isInjected)
  return isInjected(error.cause)
}

export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause === undefined ? '' : ` <- ${describeError(error.cause)}`
  return `${error.stack ?? error.message}${cause}`
}

function sumCounts(workloads: readonly Workload[]): SeedReport['calls'] {
  const totals = { done: 0, failed: 0, unknown: 0 }
  for (const { counts } of workloads) {
    totals.done += counts.done
    totals.failed += counts.failed
    totals.unknown += counts.unknown
  }
  return totals
}

const acceleratedPdConfig = {
  maxReplicas: 3,
  splitMergeIntervalMs: 8000,
  maxStoreDownTimeMs: 30_000,
  addPeerPerMinute: 600,
  removePeerPerMinute: 600,
} as const

/**
 * Store settings with accelerated timers: elections in 1 to 2 s, region heartbeats every second, and log compaction
 * after few entries.
 */
const acceleratedStoreConfig = {
  'storage.engine': 'auto',
  // Cache sizes are derived from this limit. The default limit depends on the host, which would make seeds
  // irreproducible.
  'memory-usage-limit': GiB(1),
  'storage.reserve-space': 0,
  'storage.scheduler-concurrency': 4096,
  'resolved-ts.advance-ts-interval': 500,
  'cdc.min-ts-interval': 200,
  'raftstore.hibernate-regions': false,
  'gc.enable': false,
  'server.graceful-shutdown-timeout': 2000,
  'raftstore.raft-base-tick-interval': 100,
  'raftstore.raft-election-timeout-ticks': 10,
  'raftstore.raft-heartbeat-ticks': 2,
  'raftstore.raft-store-max-leader-lease': 900,
  'raftstore.pd-heartbeat-tick-interval': 1000,
  'raftstore.pd-store-heartbeat-tick-interval': 1000,
  'raftstore.split-region-check-tick-interval': 1000,
  'raftstore.merge-check-tick-interval': 200,
  'raftstore.peer-stale-state-check-interval': 5000,
  'raftstore.max-leader-missing-duration': 20_000,
  'raftstore.consistency-check-interval': 2000,
  'raftstore.raft-log-gc-tick-interval': 500,
  'raftstore.raft-log-gc-threshold': 20,
  'raftstore.raft-log-compact-sync-interval': 500,
  'raftstore.raft-engine-purge-interval': 2000,
} as const
