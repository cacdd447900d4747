import {
  ClusterSnapshot,
  getStoreDrain,
  isReported,
  type PdRequests,
  regionsAtRisk,
  regionsWithLaggingPeer,
  StoreDrainClient,
} from '@stratakv/client/internal/pd-http'
import { PdHttpStatusError, type PdRegions, type PdStore, type PdStores } from '@stratakv/client/pd-http'
import { type Clock, sleep } from '@stratakv/core'
import { CommandError } from '../command-error.ts'

function unknownStoreError(idOrAddress: string, stores: readonly PdStore[]): CommandError {
  const known = stores.map(({ store }) => `${store.id} (${store.address})`).join(', ')
  return new CommandError('STRATAKV_UNKNOWN_STORE', `store ${idOrAddress} not found. Known stores: ${known || 'none'}`)
}

export interface StoreDrainerDeps {
  readonly pd: PdRequests
  readonly clock: Clock
  /** Called several times per second with a description of what the command is waiting for. */
  readonly onProgress: (text: string) => void
}

const pollIntervalMs = 250
/** Large stores are polled less often, because listing their regions is expensive for PD. */
const maxListedRegionsPerSecond = 5000
/** Several of PD's election timeouts. */
const maxElectionMs = 20_000
/**
 * Minimum number of other running stores. With fewer, a region with three replicas loses quorum when the drained store
 * stops.
 */
const minOtherStores = 2

const unreportedReason = 'some of its regions have not reported to PD yet'

/**
 * Tells whether a store has sent a heartbeat since it was first asked about. PD's view is up to two heartbeats old, so
 * only a new one shows that a store is alive, and whether it has a backlog.
 */
function heartbeatWatcher(): (store: PdStore) => boolean {
  const first = new Map<number, string | undefined>()
  return ({ store: { id }, status: { last_heartbeat_ts } }) => {
    if (!first.has(id)) first.set(id, last_heartbeat_ts)
    return last_heartbeat_ts !== undefined && last_heartbeat_ts !== first.get(id)
  }
}

const waitError = (message: string) => new CommandError('STRATAKV_DRAIN_WAIT', message)

/** Evicts the leaders from a store before it is stopped, and waits for it to recover. */
export class StoreDrainer {
  readonly #deps: StoreDrainerDeps
  readonly #drainClient: StoreDrainClient
  /** The number of regions that the current check has listed. */
  #listedRegionCount = 0

  constructor(deps: StoreDrainerDeps) {
    this.#deps = deps
    this.#drainClient = new StoreDrainClient(deps.pd)
  }

  /**
   * @param idOrAddress the store's ID or address
   * @throws STRATAKV_UNKNOWN_STORE, and any `PdHttpClient` error
   */
  async findStore(idOrAddress: string): Promise<PdStore> {
    const stores = await this.#retryDuringElection(() => this.#listStores())
    const found = stores.find(({ store }) => String(store.id) === idOrAddress || store.address === idOrAddress)
    if (found === undefined) throw unknownStoreError(idOrAddress, stores)
    return found
  }

  /**
   * Starts evicting the store's leaders. Returns `already-evicted` if the store has an `evict-leader-scheduler` entry
   * that was not created by a drain. That entry is left unchanged and does not expire.
   * @throws STRATAKV_UNDRAINABLE_STORE, and any `PdHttpClient` error
   */
  async begin(target: PdStore, durationSeconds: number): Promise<'drained' | 'already-evicted'> {
    const { id, state_name } = target.store
    if (state_name !== 'Up')
      throw new CommandError(
        'STRATAKV_UNDRAINABLE_STORE',
        `store ${id} is ${state_name}: only a running store can be drained`,
      )
    const stores = await this.#retryDuringElection(() => this.#listStores())
    const otherCount = stores.filter(({ store }) => store.id !== id && store.state_name === 'Up').length
    if (otherCount < minOtherStores) {
      const others = otherCount === 0 ? 'no other store is' : 'only one other store is'
      throw new CommandError(
        'STRATAKV_UNDRAINABLE_STORE',
        `${others} running: regions would lose quorum without store ${id}. Start more stores first`,
      )
    }
    const isEvicted = () => this.#retryDuringElection(() => this.#drainClient.isEvicted(id))
    if (getStoreDrain(target) === undefined && (await isEvicted())) return 'already-evicted'
    const nowSeconds = Math.floor(this.#deps.clock.unixMs() / 1000)
    await this.#retryDuringElection(() => this.#drainClient.begin(target, durationSeconds, nowSeconds))
    return 'drained'
  }

  /** Ends the drain. Returns false if the store had no active drain. */
  async end({ store }: PdStore): Promise<boolean> {
    if (getStoreDrain(await this.#retryDuringElection(() => this.#getStore(store.id))) === undefined) return false
    await this.#retryDuringElection(() => this.#drainClient.end(store.id))
    return true
  }

  /**
   * Resolves when the store has no leaders, and PD and every region have a quorum without its node and the other drained
   * nodes. A node is a store, its PD member, and the other stores of its machine. Moves PD's leadership off the node.
   * Takes until the next heartbeats of the other stores.
   *
   * @returns the stores of other nodes that have a slow disk
   * @throws STRATAKV_DRAIN_WAIT after `timeoutMs`, if the drain has ended in the meantime, or if PD has too few members
   * on other nodes
   */
  async awaitStoppable({ store: { id, start_timestamp } }: PdStore, timeoutMs: number): Promise<readonly PdStore[]> {
    let slowStores: readonly PdStore[] = []
    const hasNewHeartbeat = heartbeatWatcher()
    await this.#pollUntil(`store ${id} cannot be stopped yet`, timeoutMs, async () => {
      const { store, status } = await this.#getStore(id)
      if (store.start_timestamp !== start_timestamp)
        throw waitError(`store ${id} restarted in the meantime, which ended the drain`)
      if (!(await this.#drainClient.isEvicted(id)))
        throw waitError(`the drain of store ${id} has ended in the meantime`)

      const cluster = await ClusterSnapshot.fetch(this.#deps.pd)
      const alive = cluster.stores.filter(hasNewHeartbeat)
      const pdReason = await this.#preparePd(cluster, id)
      if (pdReason !== undefined) return pdReason
      if (status.leader_count) return `${pluralize(status.leader_count, 'leader')} left`
      slowStores = cluster.slowStores.filter((each) => !cluster.nodeOf(id).includes(each))
      return this.#checkRegions(cluster, id, alive)
    })
    return slowStores
  }

  /** Returns why PD cannot do without the node of the store yet. */
  async #preparePd(cluster: ClusterSnapshot, id: number): Promise<string | undefined> {
    const { members, silentMembers } = cluster
    // Any member may be on this node, then.
    if (members.length === 0) return silentMembers[0] && `PD member ${silentMembers[0]} does not respond`
    const stopping = cluster.stoppingWith(id)
    const unknown = stopping.find(({ store, status }) => store.state_name === 'Up' && !status.last_heartbeat_ts)
    if (unknown !== undefined) return `store ${unknown.store.id} has sent no heartbeat yet`
    const [own] = cluster.membersOf(cluster.nodeOf(id))
    if (!own?.is_voter) return undefined

    const voters = members.filter(({ is_voter }) => is_voter)
    if (voters.length < 3)
      throw waitError(
        `stopping store ${id} stops PD, which has no quorum without its member ${own.name}. Run three members, or drain without --wait and accept the downtime`,
      )
    const lost = voters.filter((each) => cluster.membersOf(stopping).includes(each) || !cluster.isMemberHealthy(each))
    const remaining = voters.filter((each) => !lost.includes(each))
    if (remaining.length * 2 <= voters.length) {
      const neighbors = cluster.membersOf(cluster.nodeOf(id))
      const names = lost
        .filter((each) => each !== own)
        .map((each) => (neighbors.includes(each) ? `${each.name} (stops with this machine)` : each.name))
      return `PD would lose its quorum without the member ${own.name}. Unavailable: ${names.join(', ')}`
    }

    if (!own.is_leader) return undefined
    const successor = remaining.find((each) => !cluster.membersOf(cluster.slowStores).includes(each)) ?? remaining[0]!
    await this.#deps.pd.change('POST', `/leader/transfer/${encodeURIComponent(successor.name)}`)
    return "PD's leader has just moved"
  }

  /** Returns why some region cannot do without the node of the store yet. */
  async #checkRegions(cluster: ClusterSnapshot, id: number, alive: readonly PdStore[]): Promise<string | undefined> {
    const stopping = cluster.stoppingWith(id)
    const staying = cluster.stayingWithout(stopping)
    const toIds = (stores: readonly PdStore[]) => new Set(stores.map(({ store }) => store.id))

    for (const { store } of cluster.nodeOf(id)) {
      const regions = await this.#listRegionsOnStore(store.id)
      if (!regions.every(isReported)) return unreportedReason
      const atRisk = regionsAtRisk(regions, store.id, toIds(staying))
      if (atRisk.length > 0)
        return `${pluralize(atRisk.length, 'region')} would lose quorum without the store, including region ${atRisk[0]!.id}${cluster.describeFaults(atRisk[0]!, stopping)}`
      if (regionsAtRisk(regions, store.id, toIds(staying.filter((each) => alive.includes(each)))).length > 0)
        return 'waiting for the next heartbeats of the other stores'
    }
    return undefined
  }

  /**
   * Resolves when the store has restarted since the drain began, and its node has caught up: its stores are up and not
   * busy, none of their replicas is pending, and its PD member has the leader's log. Ends the drain if the restarted
   * store has not done so itself.
   *
   * @throws STRATAKV_DRAIN_WAIT after `timeoutMs`
   */
  async awaitRecovered({ store: { id } }: PdStore, timeoutMs: number): Promise<void> {
    const hasNewHeartbeat = heartbeatWatcher()
    await this.#pollUntil(`store ${id} has not recovered`, timeoutMs, async () => {
      const storeInfo = await this.#getStore(id)
      const drain = getStoreDrain(storeInfo)
      if (drain !== undefined) {
        if (drain.startTimestamp === (storeInfo.store.start_timestamp ?? 0)) return 'it has not restarted yet'
        // A StrataKV store ends its own drain after a restart. A TiKV store does not, so end it here.
        await this.#drainClient.end(id)
      }
      if (storeInfo.store.state_name !== 'Up') return `it is ${storeInfo.store.state_name}`

      const cluster = await ClusterSnapshot.fetch(this.#deps.pd)
      const node = cluster.nodeOf(id).filter(({ store }) => store.state_name !== 'Offline')
      const healthy = cluster.stores.filter((each) => cluster.faultOf(each) === undefined)
      for (const each of node) {
        // Comes first, because replicas do not catch up over a broken link.
        const other = cluster.findCutOff(each, healthy)
        if (other !== undefined) return `stores ${each.store.id} and ${other.store.id} do not reach each other`
        const regions = await this.#listRegionsOnStore(each.store.id)
        if (!regions.every(isReported)) return unreportedReason
        const laggingCount = regionsWithLaggingPeer(regions, each.store.id).length
        if (laggingCount > 0) return `${pluralize(laggingCount, 'replica')} still catching up`
        const fault = cluster.faultOf(each)
        if (fault !== undefined) return `store ${each.store.id} ${fault}`
      }
      // The heartbeat that a store sends at its start cannot show a backlog yet.
      if (node.filter(hasNewHeartbeat).length < node.length) return 'waiting for its next heartbeat'
      const member = cluster.membersOf(node).find((each) => !each.is_voter || !cluster.isMemberHealthy(each))
      return member && `its PD member ${member.name} has not caught up`
    })
  }

  /**
   * Retries an idempotent request for `maxElectionMs` while PD responds with a server error. Drains and restarts move
   * PD's leader. Meanwhile a member responds with 503 if it knows no leader, and with 500 if it knows an outdated one.
   */
  async #retryDuringElection<T>(request: () => Promise<T>): Promise<T> {
    const { clock } = this.#deps
    const deadline = clock.now() + maxElectionMs
    for (;;) {
      try {
        return await request()
      } catch (error) {
        if (!(error instanceof PdHttpStatusError && error.status >= 500) || clock.now() >= deadline) throw error
      }
      await sleep(clock, pollIntervalMs)
    }
  }

  async #listStores(): Promise<readonly PdStore[]> {
    return (await this.#deps.pd.get<PdStores>('/stores')).stores ?? []
  }

  #getStore(id: number): Promise<PdStore> {
    return this.#deps.pd.get<PdStore>(`/store/${id}`)
  }

  async #listRegionsOnStore(id: number) {
    const regions = (await this.#deps.pd.get<PdRegions>(`/regions/store/${id}`)).regions ?? []
    this.#listedRegionCount += regions.length
    return regions
  }

  /**
   * Polls `check` until it returns `undefined`. Any other result is the reason to keep waiting. Failed requests are
   * retried, because a PD leader election may be in progress.
   */
  async #pollUntil(description: string, timeoutMs: number, check: () => Promise<string | undefined>): Promise<void> {
    const { clock, onProgress } = this.#deps
    const deadline = clock.now() + timeoutMs
    for (;;) {
      this.#listedRegionCount = 0
      const reason = await check().catch((error) => {
        if (error instanceof CommandError && error.code === 'STRATAKV_DRAIN_WAIT') throw error
        return String(error instanceof Error ? error.message : error)
      })
      if (reason === undefined) return
      const remainingMs = deadline - clock.now()
      if (remainingMs <= 0) throw waitError(`${description}: ${reason}`)
      onProgress(`${description}: ${reason}`)
      const intervalMs = Math.max(pollIntervalMs, (1000 * this.#listedRegionCount) / maxListedRegionsPerSecond)
      await sleep(clock, Math.min(intervalMs, remainingMs))
    }
  }
}

function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
