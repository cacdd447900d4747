import { randomBelow, type SeededRandom, seededRandom, silentLogger } from '@stratakv/core'
import { type ClusterProblem, findClusterProblems } from '@stratakv/pd-server'
import { findReplicaMismatch } from '../check/replicas.ts'
import { pick } from '../pick.ts'
import { describeError, observedViolations, type SeedOptions, type SeedReport, stderrLogger } from '../run-seed.ts'
import { healthyDisk } from '../world/machine-disk.ts'
import { boundaryKey } from '../world/region-keys.ts'
import { SimulatedCluster } from '../world/simulated-cluster.ts'
import { backlogMs, findExceededBound } from './bounds.ts'
import { type LastingFault, lastingFaults } from './faults.ts'
import { mistakes } from './mistakes.ts'
import { watchMovements } from './movements.ts'
import { ClusterNode } from './nodes.ts'
import { Operator } from './operator.ts'
import { loadBytesPerSecond, Overwrites, splitKeys } from './overwrites.ts'
import { PropertyChecker } from './properties.ts'
import {
  diskBytes,
  maxBacklogMs,
  maxDetectionMs,
  maxRecoveryMs,
  minuteMs,
  stableUptimeMs,
  storeConfig,
} from './settings.ts'

const checkIntervalMs = 5000
/** Some outlast `max-peer-down-duration` and `max-store-down-time`, after which PD replaces a store's replicas. */
const faultMinutes = [5, 5, 15, 15, 45, 120]
/** Not a fault that lasts: the operator restarts a node whose engine is only a little faster than the load. */
const slowRestart = 'restart with a backlog'
/** Nothing may move during these, so the leaders must have returned from the previous fault. */
const faultsWithoutEffect = ['brief disk pauses', 'equally slow disks']
const faultNames = [...Object.keys(lastingFaults), slowRestart, ...Object.keys(mistakes)]

/**
 * Simulates a cluster in which one node at a time is broken for a long time, while the others form a quorum. (The
 * liveness mode of TigerBeetle's simulator.) Any incorrect behavior is reported as a violation, not thrown.
 *
 * @param onProgress called regularly while simulated time advances
 * @throws Error for invalid options
 */
export async function runLastingSeed(seed: number, options: SeedOptions, onProgress = () => {}): Promise<SeedReport> {
  if (options.fault !== undefined && !faultNames.includes(options.fault))
    throw new Error(`unknown fault "${options.fault}"; use one of ${faultNames.join(', ')}`)
  const run = new LastingRun(seededRandom(seed), options, onProgress)
  const { cluster, faults, events, workload } = run
  const violations = await run.simulate().then(
    () => [],
    (error: unknown) => [`after ${(cluster.clock.now() / minuteMs).toFixed(1)} minutes: ${describeError(error)}`],
  )
  const report = {
    seed,
    features: [`${cluster.machines.length} stores`, ...faults.keys()],
    simulatedMs: Math.round(cluster.clock.now()),
    faults,
    events,
    calls: workload.counts,
    messageCount: cluster.network.sentCount,
    snapshotCount: cluster.transports.snapshotCount,
    digest: cluster.raftChecker.digest,
    violations,
  }
  cluster.shutdown()
  return report
}

/** The methods that advance the clock throw at the first violation. */
class LastingRun {
  readonly cluster: SimulatedCluster
  readonly workload: Overwrites
  readonly faults = new Map<string, number>()
  readonly events = new Map<string, number>()
  readonly #random: SeededRandom
  readonly #options: SeedOptions
  readonly #onProgress: () => void
  readonly #operator: Operator
  readonly #properties: PropertyChecker
  readonly #violations: string[] = []
  #nodes: ClusterNode[] = []
  /** True while a fault lasts that the health report must name. */
  #hasBrokenNode = false
  /** Runs with each check while a fault lasts. */
  #checkFault: (() => Promise<string | undefined>) | undefined

  constructor(random: SeededRandom, options: SeedOptions, onProgress: () => void) {
    this.#random = random.fork('faults')
    this.#options = options
    this.#onProgress = onProgress
    this.cluster = new SimulatedCluster(random.fork('cluster'), {
      storeCount: pick(this.#random, [3, 3, 4, 5]),
      pdCount: 3,
      hasProductionTimers: true,
      diskBytes,
      config: { ...storeConfig, 'raftstore.hibernate-regions': randomBelow(this.#random, 4) > 0 },
      placement: { splitMergeIntervalMs: Number.MAX_SAFE_INTEGER },
      maxDrift: 0,
      maxWallOffsetMs: 100,
      limits: {},
      logger: options.log === true ? stderrLogger(() => this.cluster.clock.now()) : silentLogger(),
    })
    this.workload = new Overwrites(this.cluster)
    this.#operator = new Operator(this.cluster)
    this.#properties = new PropertyChecker(this.cluster, this.#operator)
    this.cluster.raftChecker.onLeaderTransfer = (regionId, storeId) => {
      const target = this.cluster.machineOf(storeId)!
      const leftMs = Math.round(backlogMs(target, regionId))
      // One entry of the workload may always be in flight.
      if (leftMs > maxBacklogMs && leftMs * target.disk.behavior.engineBytesPerSecond > 4000 * loadBytesPerSecond)
        this.#violations.push(
          `the leader of region ${regionId} went to ${target.host}, with ${leftMs} ms left to apply`,
        )
    }
  }

  async simulate(): Promise<void> {
    const { cluster, workload } = this
    await this.#startCluster()
    workload.start(this.#random.fork('clients'))
    await this.#advance(minuteMs)

    for (let round = 0; round < (this.#options.roundCount ?? 3); round++) {
      const name = this.#options.fault ?? pick(this.#random, faultNames)
      const victim = pick(this.#random, this.#nodes.slice(0, cluster.pdMachines.length))
      if (faultsWithoutEffect.includes(name)) await this.#awaitBalanced()
      cluster.logger.info(`fault: ${name}, on ${victim.store.host}`)
      increment(this.faults, name)
      await (name === slowRestart ? this.#restartSlowly(victim) : this.#endure(name, victim))
      await this.#awaitHealthy(`after "${name}"`)
    }

    await this.#await(workload.stop())
    await this.#advanceUntil(maxRecoveryMs, () => findReplicaMismatch(cluster))
  }

  async #startCluster(): Promise<void> {
    const { cluster } = this
    await cluster.startPd()
    await this.#advance(checkIntervalMs)
    this.#nodes = cluster.machines.map((_, index) => new ClusterNode(cluster, index))
    for (const { store } of this.#nodes) {
      store.start()
      await this.#advanceUntil(minuteMs, () => (store.running ? undefined : `${store.host} is not up`))
    }
    const keys = splitKeys.map((key) => boundaryKey(cluster.apiVersion, 'raw', key))
    await this.#advanceUntil(maxRecoveryMs, () => findReplicaMismatch(cluster))
    await this.#advanceUntil(maxRecoveryMs, () => {
      const { regions, coordinator } = cluster.pd
      if (regions.count > 1) return undefined
      coordinator.split(regions.byKey(keys[0]!)!.region.id, 'use-keys', keys)
      return 'the first region has not been split'
    })
    await this.#awaitHealthy('after the start')
  }

  /** Injects a fault, lets the operator act while it lasts, and then repairs it. */
  async #endure(name: string, victim: ClusterNode): Promise<void> {
    const { cluster } = this
    const others = this.#nodes.filter((node) => node !== victim)
    const context = { cluster, random: this.#random, operator: this.#operator, victim, others }
    const fault = await (name in mistakes ? this.#await(mistakes[name]!(context)) : lastingFaults[name]!(context))
    if (victim.pd!.stray !== undefined) increment(this.events, 'stray cluster')
    const startedAt = cluster.clock.now()
    const durationMs = minuteMs * (this.#options.minutes ?? pick(this.#random, faultMinutes))
    const endsAt = startedAt + durationMs
    let namedAt = startedAt
    this.#hasBrokenNode = !(name in mistakes) && fault.expectedProblems.length > 0
    this.#checkFault = async () => {
      const problems = this.#problems()
      if (fault.isLatent?.() || (problems !== undefined && isNamed(fault, victim, problems, cluster)))
        namedAt = cluster.clock.now()
      if (problems?.some(({ type }) => type === 'quorum-lost')) return `a false alarm: ${describeProblems(problems)}`
      if (cluster.clock.now() - namedAt <= maxDetectionMs) return fault.check?.()
      return `the health report does not name "${name}" on ${victim.store.host}: ${describeProblems(problems)}`
    }

    // What the operator does would move leaders too, so the cluster is left alone at first.
    const findExcess = watchMovements(cluster)
    while (fault.maxMovements !== undefined && cluster.clock.now() < startedAt + (2 / 3) * durationMs) {
      await this.#advance(checkIntervalMs)
      const excess = findExcess(fault.maxMovements(cluster.clock.now() - startedAt))
      if (excess !== undefined) throw new Error(`with "${name}", ${excess}`)
    }

    const restartOther = () => this.#restartByRunbook(pick(this.#random, others), minuteMs)
    const actions = fault.isUnpredictable ? [async () => {}] : [() => this.#followAdvice(), restartOther]
    while (cluster.clock.now() < endsAt) {
      await this.#advance(Math.min(endsAt - cluster.clock.now(), randomBelow(this.#random, durationMs / 2)))
      if (cluster.clock.now() < endsAt) await pick(this.#random, actions)()
    }

    this.#checkFault = undefined
    cluster.logger.info('fault ended')
    // A store that the operator has removed must not return, so its machine joins as a new one.
    const { store } = victim
    const stateOf = () => cluster.pd.storeRecord(store.storeId!)!.meta.state
    if (stateOf() !== 'up') {
      await this.#advanceUntil(maxRecoveryMs, () => (stateOf() === 'tombstone' ? undefined : 'a removal has not ended'))
      store.replaceDisk()
    }
    await (name in mistakes ? this.#await(Promise.resolve(fault.end())) : fault.end())
    this.#hasBrokenNode = false
    victim.start()
  }

  async #followAdvice(): Promise<void> {
    for (const problem of this.#problems() ?? []) {
      if (!(await this.#await(this.#operator.follow(problem)))) continue
      this.cluster.logger.info(`followed the advice: ${problem.advice.command}`)
      return increment(this.events, `advice followed for ${problem.type}`)
    }
  }

  /** Returns false if `drain` has refused. */
  async #restartByRunbook(node: ClusterNode, downMs: number, beforeStart = () => {}): Promise<boolean> {
    this.cluster.logger.info(`draining ${node.store.host}`)
    const isStopped = await this.#await(this.#operator.stop(node))
    increment(this.events, isStopped ? 'restart by the runbook' : 'drain refused')
    if (!isStopped) return false
    // Long enough for a lost quorum to show as a stall.
    await this.#advance(downMs + minuteMs)
    beforeStart()
    await this.#await(this.#operator.start(node))
    return true
  }

  async #restartSlowly(node: ClusterNode): Promise<void> {
    const { behavior } = node.store.disk
    const isRestarted = await this.#restartByRunbook(node, 0, () => {
      behavior.engineBytesPerSecond = 3 * loadBytesPerSecond
    })
    if (!isRestarted) throw new Error(`drain has refused to stop ${node.store.host} of a healthy cluster`)
    await this.#advance(2 * minuteMs)
    Object.assign(behavior, healthyDisk)
  }

  async #awaitBalanced(): Promise<void> {
    const { cluster } = this
    // Flap damping keeps a store evicted for up to an hour, and from balancing for ten minutes.
    await this.#advanceUntil(70 * minuteMs, () => {
      const schedulers = cluster.pdLeaderMachine?.current?.coordinator.schedulers
      const summary = schedulers?.status('balance-leader-scheduler').summary ?? 'PD has no leader'
      return /^store |^PD /.test(summary) ? summary : undefined
    })
    // The hot region scheduler acts only after minutes of statistics, whatever the disks do.
    await this.#advance(8 * minuteMs)
  }

  async #awaitHealthy(when: string): Promise<void> {
    const findProblem = (tolerated?: string) => {
      const problems = this.#problems()?.filter(({ type }) => type !== tolerated)
      const isUp = this.cluster.machines.every(({ running }) => running !== undefined)
      return isUp && problems?.length === 0 ? undefined : `not healthy ${when}: ${describeProblems(problems)}`
    }
    await this.#advanceUntil(maxRecoveryMs, () => findProblem('store-restarting'))
    await this.#advanceUntil(stableUptimeMs + minuteMs, findProblem)
  }

  /** `undefined` while PD has no leader. */
  #problems(): ClusterProblem[] | undefined {
    const pd = this.cluster.pdLeaderMachine?.current
    return pd && findClusterProblems(pd)
  }

  async #await<T>(work: Promise<T>): Promise<T> {
    let isSettled = false
    const settled = work.finally(() => {
      isSettled = true
    })
    settled.catch(() => {})
    await this.#advanceUntil(2 * maxRecoveryMs, () => (isSettled ? undefined : 'the operator or a client hangs'))
    return settled
  }

  async #advanceUntil(maxMs: number, findObstacle: () => Promise<string | undefined> | string | undefined) {
    const deadline = this.cluster.clock.now() + maxMs
    for (let obstacle = await findObstacle(); obstacle !== undefined; obstacle = await findObstacle()) {
      if (this.cluster.clock.now() >= deadline) throw new Error(`timed out after ${maxMs} ms: ${obstacle}`)
      await this.#advance(checkIntervalMs)
    }
  }

  async #advance(ms: number): Promise<void> {
    const { cluster, workload } = this
    for (let leftMs = ms; leftMs > 0; leftMs -= checkIntervalMs) {
      await cluster.clock.advance(Math.min(leftMs, checkIntervalMs))
      this.#onProgress()
      // No fault of this mode is a reason for a process to stop.
      const failed = [...cluster.machines, ...cluster.pdMachines].find(({ failures }) => failures.length > 0)
      const violation =
        (failed && `${failed.host} has stopped: ${describeError(failed.failures[0])}`) ??
        [...this.#violations, ...workload.violations, ...observedViolations(cluster)][0] ??
        workload.findStall() ??
        (await findExceededBound(cluster)) ??
        (this.#nodes.length > 0 ? this.#properties.check(this.#problems(), this.#hasBrokenNode) : undefined) ??
        (await this.#properties.checkAddresses()) ??
        (await this.#checkFault?.())
      if (violation !== undefined) throw new Error(violation)
    }
  }
}

function isNamed(
  { expectedProblems }: LastingFault,
  { store, pd }: ClusterNode,
  problems: readonly ClusterProblem[],
  cluster: SimulatedCluster,
): boolean {
  const naming = problems.filter(
    ({ storeIds, memberNames }) => storeIds.includes(store.storeId!) || memberNames.includes(pd!.host),
  )
  // A store that has been removed, or whose replicas have all moved, harms nothing.
  const isIdle = cluster.pd.regions.storeLoad(store.storeId!).regionCount === 0
  return expectedProblems.every(
    (types) => naming.some(({ type }) => types.includes(type)) || (isIdle && !types.includes('pd-member-down')),
  )
}

function describeProblems(problems: readonly ClusterProblem[] | undefined): string {
  if (problems === undefined) return 'PD has no leader'
  return problems.map(({ type, message }) => `${type}: ${message}`).join(' ') || 'no problems'
}

function increment(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
