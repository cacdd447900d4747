import { describeClusters, groupByCluster } from '@stratakv/client/internal/pd-http'
import type { HttpTransport } from '@stratakv/client/pd-http'
import { physicalMs, type Region } from '@stratakv/core'
import type { ClusterProblem } from '@stratakv/pd-server'
import { pdAddressOf } from '../world/pd-machine.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import type { StoreMachine, StoreProcess } from '../world/simulated-store.ts'
import type { Operator } from './operator.ts'
import { minuteMs, storeConfig } from './settings.ts'

/** The report must not be clean once a property has been false for this long. PD itself waits for three minutes. */
const maxUnnoticedMs = 6 * minuteMs
/** A problem may be reported this long after its property was last in doubt. PD learns of changes from heartbeats. */
const maxStaleMs = 3 * minuteMs
/** A new PD leader has no history, so it needs this long to notice a lack of progress. It sees placement at once. */
const newLeaderMs = 4 * minuteMs
const hourMs = 60 * minuteMs

/** Between these two, a report may go either way. */
interface Verdict {
  readonly isFalse: boolean
  readonly isInDoubt: boolean
}

/** Computes the properties of a healthy cluster from the machines themselves, and compares the health report with them. */
export class PropertyChecker {
  readonly #cluster: SimulatedCluster
  readonly #operator: Operator
  /** By the type of problem that denies the property. */
  readonly #history = new Map<string, { trueAt: number; doubtedAt: number }>()
  readonly #processes = new Map<StoreMachine, { last: StoreProcess | undefined; restartedAt: number[] }>()
  #leader: { readonly pd: unknown; readonly since: number } | undefined
  #excessLeaders = 0
  #gcAgeMs = 0

  constructor(cluster: SimulatedCluster, operator: Operator) {
    this.#cluster = cluster
    this.#operator = operator
  }

  /**
   * Must be called every few seconds. Returns a violation.
   * @param hasBrokenNode leaders need not be balanced meanwhile, because that node may be unable to take any
   */
  check(problems: readonly ClusterProblem[] | undefined, hasBrokenNode: boolean): string | undefined {
    const now = this.#cluster.clock.now()
    const { pd } = this.#cluster
    if (this.#leader?.pd !== pd) this.#leader = { pd, since: now }
    const hasHistory = now - this.#leader.since > newLeaderMs

    for (const [type, { isFalse, isInDoubt }] of Object.entries(this.#verdicts(hasBrokenNode))) {
      const history = this.#history.get(type) ?? { trueAt: now, doubtedAt: now }
      this.#history.set(type, history)
      if (!isFalse) history.trueAt = now
      if (isInDoubt) history.doubtedAt = now

      const isDue = now - history.trueAt > maxUnnoticedMs && (hasHistory || type === 'single-point-of-failure')
      if (problems?.length === 0 && isDue)
        return `the report is clean, but lacks ${type}; leaders per store: ${this.#leaderCounts()}`
      const reported = problems?.find((problem) => problem.type === type)
      if (reported !== undefined && now - history.doubtedAt > maxStaleMs) return `a false alarm: ${reported.message}`
    }
    return undefined
  }

  /** Checks that `doctor` finds several clusters at PD's addresses exactly if there are. Returns a violation. */
  async checkAddresses(): Promise<string | undefined> {
    const { pdMachines } = this.#cluster
    const send: HttpTransport = async ({ address, method, path }) => {
      const machine = pdMachines.find(({ host }) => pdAddressOf(host) === address)!
      const response = await (machine.stray ?? machine).http?.({ method, path, query: new URLSearchParams(), body: '' })
      if (response === undefined) throw new Error('connection refused')
      return { status: response.status, text: String(response.body) }
    }
    const clusters = await groupByCluster(
      { endpoints: pdMachines.map(({ host }) => pdAddressOf(host)) },
      minuteMs,
      send,
    )

    const hasStray = pdMachines.some(({ stray }) => stray?.current !== undefined)
    if (hasStray === clusters.length > 1) return undefined
    return `${hasStray ? 'a stray cluster is not noticed' : 'a false alarm'}: ${describeClusters(clusters)}`
  }

  #leaderCounts(): string {
    return this.#cluster.machines.map(({ running }) => running?.node.store.leaderRegions.length ?? 'down').join(', ')
  }

  #verdicts(hasBrokenNode: boolean): Record<string, Verdict> {
    const running = this.#cluster.machines.flatMap(({ running }) => running ?? [])
    const regions = running.flatMap(({ node }) => node.store.leaderRegions)
    const votersOf = ({ peers }: Region) => peers.filter(({ role }) => role !== 'learner')
    // Each store has a machine of its own, and there are at least three.
    const isFragile = regions.some((region) => votersOf(region).length < 3)
    const runningIds = running.map(({ node }) => node.store.storeId)
    const isDegraded = regions.some((region) => votersOf(region).some(({ storeId }) => !runningIds.includes(storeId)))
    const isLeaving = this.#cluster.pd
      .storeRecords({ includeTombstones: false })
      .some(({ meta }) => meta.state !== 'up')
    const isSilent = runningIds.some((id) => !this.#cluster.pd.isStoreReachable(id))

    return {
      'single-point-of-failure': { isFalse: isFragile, isInDoubt: isFragile },
      'store-restarting': this.#restarts(),
      // A repair that is needed and stands still also leaves a region fragile, or a store down.
      'repair-stalled': { isFalse: false, isInDoubt: isFragile || isDegraded || isLeaving || isSilent },
      'balancing-stalled': this.#balance(running, hasBrokenNode),
      'gc-blocked': this.#gc(),
    }
  }

  #restarts(): Verdict {
    const now = this.#cluster.clock.now()
    for (const machine of this.#cluster.machines) {
      const seen = this.#processes.get(machine) ?? { last: machine.running, restartedAt: [] }
      this.#processes.set(machine, seen)
      if (machine.running !== undefined && machine.running !== seen.last) seen.restartedAt.push(now)
      seen.last = machine.running ?? seen.last
    }
    const mostWithin = (ms: number) =>
      Math.max(
        ...[...this.#processes.values()].map(({ restartedAt }) => restartedAt.filter((at) => now - at < ms).length),
      )
    return { isFalse: mostWithin(5 * minuteMs) >= 3, isInDoubt: mostWithin(hourMs) >= 3 }
  }

  /**
   * Counts only pairs of stores that share most regions, because a leader cannot move anywhere else. A store that is being
   * drained is meant to have no leaders.
   */
  #balance(running: readonly StoreProcess[], hasBrokenNode: boolean): Verdict {
    const stores = running.map(({ node: { store } }) => ({ id: store.storeId, led: store.leaderRegions }))
    const excess = (slack: number, minShared: number) =>
      stores.flatMap((high) =>
        stores.flatMap((low) => {
          const shared = high.led.filter(({ peers }) => peers.some(({ storeId }) => storeId === low.id))
          const count = high.led.length - 2 * low.led.length - slack
          const isTarget = low.id !== this.#operator.drainingStoreId
          return isTarget && count > 0 && shared.length >= minShared ? count : []
        }),
      )
    const work = Math.max(0, ...excess(12, 5))
    const hasMoved = work < this.#excessLeaders
    this.#excessLeaders = work
    return { isFalse: work > 0 && !hasMoved && !hasBrokenNode, isInDoubt: excess(8, 1).length > 0 }
  }

  #gc(): Verdict {
    const { pd, pdLeaderMachine } = this.#cluster
    if (pdLeaderMachine !== undefined)
      this.#gcAgeMs = pd.unixMs() - Math.max(physicalMs(pd.gc.gcSafePoint), pd.bootstrapTimeMs ?? 0)
    const dueMs = storeConfig['gc.life-time'] + storeConfig['gc.blocked-threshold']
    // A run takes 100 s, and the next one follows after the interval.
    return { isFalse: this.#gcAgeMs > dueMs + 2 * storeConfig['gc.run-interval'], isInDoubt: this.#gcAgeMs > dueMs }
  }
}
