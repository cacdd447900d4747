import { readdirSync } from 'node:fs'
import { constants, cpus, setPriority } from 'node:os'
import { StrataCluster } from '@stratakv/conformance'
import { sleep, systemClock } from '@stratakv/core'
import type { Driver } from '../kv/driver.ts'
import type { Phase, PhasedWriter } from './phased-writer.ts'

export const storeCount = 3
export const valueBytes = 1024
export const recordCount = 30_000

const balanceTolerance = 0.05
const pollIntervalMs = 100
const maxWaitMs = 300_000

const clock = systemClock()

/**
 * The phases of a round, in order. The last store loses its leaders by an eviction, and then by two restarts.
 *
 * - `catch-up`: the restarted store is serving, and has no leader yet.
 * - `warm-transfers`, `cold-transfers`: from its first leader until every store's leader count is within 5% of the mean.
 * - `low-priority-catch-up`: the restarted store gets only the CPU time that the others leave, as if it did not share
 *   their cores.
 */
export type PhaseName =
  | 'start'
  | 'before'
  | 'eviction'
  | 'warm-transfers'
  | 'pause'
  | 'restart'
  | 'catch-up'
  | 'cold-transfers'
  | 'after'
  | 'second-restart'
  | 'low-priority-catch-up'

export interface MeasuredPhase extends Phase {
  readonly seconds: number
  /** The CPU time of all processes on the machine, divided by the number of cores. */
  readonly busySeconds: number
}

export type Phases = Readonly<Record<PhaseName, MeasuredPhase>>

export interface RoundPlan {
  readonly driver: Driver
  readonly writer: PhasedWriter
  readonly regionCount: number
  readonly warmUpMs: number
  /** The duration of each phase in which no leader moves. */
  readonly steadyMs: number
  /** The offered load, as a fraction of the peak throughput. */
  readonly load: number
  readonly seed: number
}

/** Starts a cluster, warms it up, and takes it through the phases. */
export async function runRound(plan: RoundPlan): Promise<Phases> {
  const { driver, writer, regionCount, warmUpMs, steadyMs, seed } = plan
  const cluster = await StrataCluster.start({ storeCount }, clock)
  try {
    await writer.split(cluster.pdAddress, { regionCount, recordCount })
    await waitForStores(cluster, isBalanced(regionCount))
    const measurePeak = (durationMs: number) =>
      driver.drive(
        { target: 'stratakv', impl: 'stratakv', address: cluster.pdAddress, stop: async () => {} },
        { operation: 'raw-put', callerCount: 32, durationMs, recordCount, valueBytes, seed },
      )

    await measurePeak(warmUpMs)
    const peak = await measurePeak(steadyMs)
    const phases = await runPhases(cluster, plan, plan.load * peak.opsPerSecond)
    await cluster.stop()
    return phases
  } finally {
    await cluster.remove()
  }
}

async function runPhases(cluster: StrataCluster, plan: RoundPlan, writesPerSecond: number): Promise<Phases> {
  const { writer, regionCount, steadyMs, seed } = plan
  const store = cluster.stores.at(-1)!
  const findIn = (stores: readonly PdStore[]) => stores.find((each) => each.store.address === cluster.addressOf(store))!
  const { id } = findIn(await listStores(cluster)).store
  const hasLeaders = (stores: readonly PdStore[]) => leaderCountOf(findIn(stores)) > 0
  const restart = async () => {
    await store.stop('SIGTERM')
    await waitForStores(cluster, (stores) => !hasLeaders(stores))
    await cluster.restart(store)
  }

  const steps: Record<PhaseName, () => Promise<unknown>> = {
    // The client fills its region cache.
    start: () => sleep(clock, steadyMs),
    before: () => sleep(clock, steadyMs),
    async eviction() {
      const body = JSON.stringify({ name: 'evict-leader-scheduler', store_id: id })
      await request(cluster, 'schedulers', { method: 'POST', body })
      await waitForStores(cluster, (stores) => !hasLeaders(stores))
      await sleep(clock, steadyMs / 2)
      await request(cluster, `schedulers/evict-leader-scheduler-${id}`, { method: 'DELETE' })
      await waitForStores(cluster, hasLeaders)
    },
    'warm-transfers': () => waitForStores(cluster, isBalanced(regionCount)),
    pause: () => sleep(clock, steadyMs / 2),
    restart,
    'catch-up': () => waitForStores(cluster, hasLeaders),
    'cold-transfers': () => waitForStores(cluster, isBalanced(regionCount)),
    after: () => sleep(clock, steadyMs),
    'second-restart': restart,
    // It is the last phase, because raising the priority again would need privileges.
    async 'low-priority-catch-up'() {
      setLowestPriority(store.program!.pid)
      await waitForStores(cluster, hasLeaders)
    },
  }

  const writes = writer.write(cluster.pdAddress, { writesPerSecond, recordCount, valueBytes, seed })
  const times: Omit<MeasuredPhase, keyof Phase>[] = []
  let phases: readonly Phase[]
  try {
    for (const step of Object.values(steps)) {
      if (times.length > 0) writes.nextPhase()
      const [startedAt, busyBefore] = [clock.now(), machineBusySeconds()]
      await step()
      times.push({ seconds: (clock.now() - startedAt) / 1000, busySeconds: machineBusySeconds() - busyBefore })
    }
  } finally {
    phases = await writes.end()
  }
  if (phases.length !== times.length) throw new Error(`the writer has seen ${phases.length} of ${times.length} phases`)
  return Object.fromEntries(Object.keys(steps).map((name, at) => [name, { ...phases[at], ...times[at] }])) as Phases
}

/** On Linux, each thread has a priority of its own. */
function setLowestPriority(pid: number): void {
  const ids = process.platform === 'linux' ? readdirSync(`/proc/${pid}/task`).map(Number) : [pid]
  for (const id of ids) {
    try {
      setPriority(id, constants.priority.PRIORITY_LOW)
    } catch (error) {
      const hasThreadEnded = (error as { info?: { code: string } }).info?.code === 'ESRCH'
      if (!hasThreadEnded) throw error
    }
  }
}

function machineBusySeconds(): number {
  const cores = cpus()
  return (
    cores.reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0) / cores.length / 1000
  )
}

/** A store in a response of PD's HTTP API. */
interface PdStore {
  readonly store: { readonly id: number; readonly address: string }
  readonly status: { readonly leader_count?: number }
}

const leaderCountOf = ({ status }: PdStore) => status.leader_count ?? 0

const isBalanced = (regionCount: number) => (stores: readonly PdStore[]) => {
  const counts = stores.map(leaderCountOf)
  const mean = counts.reduce((sum, count) => sum + count, 0) / storeCount
  const isEven = counts.every((count) => Math.abs(count - mean) <= Math.max(1, mean * balanceTolerance))
  return mean * storeCount >= regionCount && isEven
}

async function waitForStores(cluster: StrataCluster, isDone: (stores: readonly PdStore[]) => boolean): Promise<void> {
  for (const deadline = clock.now() + maxWaitMs; ; ) {
    await sleep(clock, pollIntervalMs)
    const stores = await listStores(cluster)
    if (isDone(stores)) return
    if (clock.now() > deadline)
      throw new Error(`the leader counts are still ${stores.map(leaderCountOf).join(', ')} after ${maxWaitMs / 1000} s`)
  }
}

async function listStores(cluster: StrataCluster): Promise<readonly PdStore[]> {
  return ((await request(cluster, 'stores')) as { stores: readonly PdStore[] }).stores
}

async function request({ pdAddress }: StrataCluster, path: string, init?: RequestInit): Promise<unknown> {
  const response = await fetch(`http://${pdAddress}/pd/api/v1/${path}`, init)
  if (!response.ok) throw new Error(`PD request ${path} failed: ${response.status} ${await response.text()}`)
  return response.json()
}
