import type {
  Peer,
  Region,
  RegionHeartbeats,
  RegionId,
  RegionOperator,
  StoreId,
  StoreLabel,
  StoreStats,
} from '@stratakv/core'
import { compareBytes, randomBelow, randomFraction } from '@stratakv/core'
import type { SeededRandom } from '@stratakv/testkit'
import { bootstrap, region as regionAt, type SampleDriver, stats, storeMeta } from './sample-driver.ts'

/** How the simulated stores execute operator steps. */
export interface StoreBehavior {
  /** Maximum delay until a step takes effect. */
  readonly maxLatencyMs: number
  /** Maximum time for a new replica to catch up. */
  readonly maxFillMs: number
  /** Fraction of steps that are lost. */
  readonly failureRate: number
}

export interface SimulatedStore {
  readonly id: StoreId
  isAlive: boolean
  diedAtMs: number
  heartbeats: RegionHeartbeats | undefined
}

interface SimulatedRegion {
  region: Region
  leader: Peer
  term: number
  sizeMiB: number
  /** Peers that still wait for data, with the time at which they will have it. */
  readonly filledAtMs: Map<number, number>
  reportedAtMs: number
  isChanged: boolean
}

/** Any operator step except a split, which is asynchronous. */
type DirectOperator = RegionOperator & { readonly step: Exclude<RegionOperator['step'], { readonly type: 'split' }> }

interface PendingCommand {
  readonly dueAtMs: number
  readonly operator: RegionOperator
}

const firstTerm = 6
const downAfterMs = 10_000
const regionIntervalMs = 30_000
const heartbeatIntervalMs = 10_000

/**
 * Simulated stores that hold regions, crash, restart and execute operator steps. There is no data and no Raft: only the
 * outcome is simulated.
 */
export class SimulatedStores {
  readonly stores = new Map<StoreId, SimulatedStore>()
  readonly regions = new Map<RegionId, SimulatedRegion>()
  readonly #sample: SampleDriver
  readonly #random: SeededRandom
  readonly #maxReplicas: number
  behavior: StoreBehavior
  /** Overrides for the stats that a store reports. */
  readonly health = new Map<StoreId, Partial<StoreStats>>()
  /** Number of operator steps that stores have received. */
  receivedCount = 0
  #pendingCommands: PendingCommand[] = []
  #storesReportedAtMs = Number.NEGATIVE_INFINITY

  constructor(sample: SampleDriver, random: SeededRandom, behavior: StoreBehavior, maxReplicas = 3) {
    this.#sample = sample
    this.#random = random
    this.#maxReplicas = maxReplicas
    this.behavior = behavior
  }

  /**
   * Creates stores 1 to `storeCount`, and regions that cover all keys. The replicas are spread over the stores
   * round-robin.
   */
  async start(
    storeCount: number,
    regionCount: number,
    replicaCount: number,
    labels: (id: StoreId) => StoreLabel[] = () => [],
  ) {
    const { pd } = this.#sample
    await bootstrap(pd)
    for (let id = 1; id <= storeCount; id++) await this.join(id, labels(id))
    const firstId = await pd.allocateIds(regionCount * (replicaCount + 1) + 1000)
    for (let index = 0; index < regionCount; index++) {
      const bounds = [index === 0 ? '' : boundary(index), index === regionCount - 1 ? '' : boundary(index + 1)] as const
      const id = firstId + index * (replicaCount + 1)
      const on = Array.from({ length: replicaCount }, (_, replica) => 1 + ((index + replica) % storeCount))
      const base = regionAt(id, bounds, { version: 2 })
      const peers = on.map((storeId, replica): Peer => ({ id: id + 1 + replica, storeId, role: 'voter' }))
      this.regions.set(id, {
        region: { ...base, peers },
        leader: peers[0]!,
        term: firstTerm,
        sizeMiB: 1 + randomBelow(this.#random, 60),
        filledAtMs: new Map(),
        reportedAtMs: Number.NEGATIVE_INFINITY,
        isChanged: true,
      })
    }
    await this.step()
  }

  async join(id: StoreId, labels: readonly StoreLabel[] = []): Promise<void> {
    await this.#sample.pd.putStore(storeMeta(id, { labels }))
    const store: SimulatedStore = { id, isAlive: true, diedAtMs: 0, heartbeats: undefined }
    this.stores.set(id, store)
    this.#listen(store)
    await this.#sample.pd.storeHeartbeat(stats(id))
  }

  kill(id: StoreId): void {
    const store = this.stores.get(id)!
    store.isAlive = false
    store.diedAtMs = this.now
    store.heartbeats?.close()
  }

  revive(id: StoreId): void {
    const store = this.stores.get(id)!
    store.isAlive = true
    this.#listen(store)
    this.#storesReportedAtMs = Number.NEGATIVE_INFINITY
    for (const each of this.regions.values()) each.isChanged = true
  }

  /** Splits a region at an arbitrary key, regardless of running operators. */
  async split(id: RegionId): Promise<void> {
    const region = this.regions.get(id)?.region
    const start = new TextDecoder().decode(region?.startKey)
    const isInside = (key: Uint8Array) => region?.endKey.length === 0 || compareBytes(key, region!.endKey) < 0
    const at = ['5', '0'].map((digit) => new TextEncoder().encode(start + digit)).find(isInside)
    if (region !== undefined && at !== undefined) await this.splitAt(id, at)
  }

  /** Splits a region. The old id keeps the right half. Does nothing if the key is not inside, or the region cannot commit. */
  async splitAt(id: RegionId, at: Uint8Array): Promise<void> {
    const each = this.regions.get(id)
    if (each === undefined || !this.stores.get(each.leader.storeId)!.isAlive || !this.hasQuorum(each)) return
    const { region } = each
    const isInside =
      compareBytes(region.startKey, at) < 0 && (region.endKey.length === 0 || compareBytes(at, region.endKey) < 0)
    if (!isInside) return
    const [ids] = await this.#sample.pd.askSplit(region, 1).catch(() => [])
    if (ids === undefined) return
    const epoch = { ...region.epoch, version: region.epoch.version + 1 }
    const newId = (peer: Peer) => ids.peerIds[region.peers.findIndex((other) => other.id === peer.id)]!
    const peers = region.peers.map((peer) => ({ ...peer, id: newId(peer) }))
    const sizeMiB = Math.max(1, Math.floor(each.sizeMiB / 2))
    this.regions.set(ids.regionId, {
      region: { ...region, id: ids.regionId, endKey: at, epoch, peers },
      leader: peers.find(({ storeId }) => storeId === each.leader.storeId)!,
      term: each.term,
      sizeMiB,
      filledAtMs: new Map([...each.filledAtMs].map(([peerId, ms]) => [newId({ ...each.leader, id: peerId }), ms])),
      reportedAtMs: Number.NEGATIVE_INFINITY,
      isChanged: true,
    })
    each.region = { ...region, startKey: at, epoch }
    each.sizeMiB = sizeMiB
    each.isChanged = true
  }

  get now(): number {
    return this.#sample.clock.now()
  }

  /** Advances time by half a second: stores execute due steps, elect leaders and send heartbeats. */
  async step(): Promise<void> {
    await this.#sample.clock.advance(500)
    const due = this.#pendingCommands.filter(({ dueAtMs }) => dueAtMs <= this.now)
    this.#pendingCommands = this.#pendingCommands.filter(({ dueAtMs }) => dueAtMs > this.now)
    for (const { operator } of due) {
      const { step, regionId } = operator
      if (step.type !== 'split') this.#execute({ ...operator, step })
      else for (const key of step.keys) await this.splitAt(regionId, key)
    }
    for (const each of this.regions.values()) this.#advanceRegion(each)
    if (this.now - this.#storesReportedAtMs >= heartbeatIntervalMs) {
      this.#storesReportedAtMs = this.now
      for (const { id, isAlive } of this.stores.values()) {
        const state = this.#sample.pd.storeRecord(id)?.meta.state
        const regionCount = [...this.regions.values()].filter(({ region }) =>
          region.peers.some(({ storeId }) => storeId === id),
        ).length
        if (isAlive && state !== 'tombstone')
          await this.#sample.pd.storeHeartbeat({ ...stats(id), regionCount, ...this.health.get(id) })
      }
    }
    for (const each of [...this.regions.values()]) await this.#report(each)
  }

  /** Number of peers that are really on the store, which PD may not know yet. */
  peerCount(id: StoreId): number {
    return [...this.regions.values()].filter(({ region }) => region.peers.some(({ storeId }) => storeId === id)).length
  }

  leaderCount(id: StoreId): number {
    return [...this.regions.values()].filter(({ leader }) => leader.storeId === id).length
  }

  /** Number of leader changes of each region. */
  leaderChangeCounts(): number[] {
    return [...this.regions.values()].map(({ term }) => term - firstTerm)
  }

  /** True for a peer that counts for a commit: its store is alive and it has its data. */
  isHealthy(of: SimulatedRegion, peer: Peer): boolean {
    return this.stores.get(peer.storeId)?.isAlive === true && (of.filledAtMs.get(peer.id) ?? 0) <= this.now
  }

  hasQuorum(of: SimulatedRegion): boolean {
    const majority = (peers: readonly Peer[]) =>
      peers.length === 0 || peers.filter((peer) => this.isHealthy(of, peer)).length > peers.length / 2
    const { peers } = of.region
    return (
      majority(peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter')) &&
      majority(peers.filter(({ role }) => role === 'voter' || role === 'demoting-voter'))
    )
  }

  #listen(store: SimulatedStore): void {
    store.heartbeats = this.#sample.pd.openRegionHeartbeats(store.id, (operator) => {
      this.receivedCount++
      if (randomFraction(this.#random) < this.behavior.failureRate) return
      const dueAtMs = this.now + randomBelow(this.#random, this.behavior.maxLatencyMs + 1)
      this.#pendingCommands.push({ dueAtMs, operator })
    })
  }

  #advanceRegion(each: SimulatedRegion): void {
    for (const [id, at] of each.filledAtMs) {
      if (at > this.now) continue
      each.filledAtMs.delete(id)
      each.isChanged = true
    }
    if (this.stores.get(each.leader.storeId)!.isAlive || !this.hasQuorum(each)) return
    const candidates = each.region.peers.filter((peer) => peer.role !== 'learner' && this.isHealthy(each, peer))
    if (candidates.length > 0) this.#lead(each, candidates[randomBelow(this.#random, candidates.length)]!)
  }

  async #report(each: SimulatedRegion): Promise<void> {
    const store = this.stores.get(each.leader.storeId)!
    const isDue = each.isChanged || this.now - each.reportedAtMs >= regionIntervalMs
    if (!isDue || !store.isAlive || !this.hasQuorum(each)) return
    each.isChanged = false
    each.reportedAtMs = this.now
    const downPeers = each.region.peers.flatMap((peer) => {
      const { isAlive, diedAtMs } = this.stores.get(peer.storeId)!
      const silentMs = this.now - diedAtMs
      return isAlive || silentMs < downAfterMs ? [] : [{ peer, downSeconds: Math.floor(silentMs / 1000) }]
    })
    const pendingPeers = each.region.peers.filter(({ id }) => each.filledAtMs.has(id))
    await store.heartbeats!.report({
      region: each.region,
      leader: each.leader,
      term: each.term,
      bytesWritten: 0,
      keysWritten: 0,
      bytesRead: 0,
      keysRead: 0,
      approximateSizeBytes: each.sizeMiB * 2 ** 20,
      approximateKeyCount: each.sizeMiB * 1000,
      downPeers,
      pendingPeers,
    })
  }

  #execute({ regionId, epoch, targetPeer, step }: DirectOperator): void {
    const each = this.regions.get(regionId)
    if (each === undefined || each.leader.id !== targetPeer.id || !this.stores.get(targetPeer.storeId)!.isAlive) return
    const { region } = each
    if (region.epoch.confVer !== epoch.confVer || region.epoch.version !== epoch.version) return
    if (!this.hasQuorum(each)) return
    const healthyBefore = this.#healthyVoters(each)
    switch (step.type) {
      case 'change-peer':
        this.#change(each, [step.change], false)
        break
      case 'change-peers':
        if (step.changes.length === 0) this.#leaveJoint(each)
        else this.#change(each, step.changes, step.changes.length > 1)
        break
      case 'transfer-leader': {
        const target = region.peers.find(({ id }) => id === step.peer.id)
        if (target !== undefined && target.role !== 'learner' && this.isHealthy(each, target)) this.#lead(each, target)
        break
      }
      case 'merge':
        this.#merge(each, step.target.id)
        break
    }
    if (!this.regions.has(regionId)) return
    const healthyAfter = this.#healthyVoters(each)
    if (healthyAfter < Math.min(healthyBefore, this.#maxReplicas) - 1)
      throw new Error(
        `region ${regionId} went from ${healthyBefore} healthy voters to ${healthyAfter}: ${JSON.stringify(step)}`,
      )
    if (!this.hasQuorum(each)) throw new Error(`region ${regionId} lost its quorum to ${JSON.stringify(step)}`)
  }

  #healthyVoters(each: SimulatedRegion): number {
    return each.region.peers.filter((peer) => peer.role !== 'learner' && this.isHealthy(each, peer)).length
  }

  #change(
    each: SimulatedRegion,
    changes: readonly { readonly type: 'add-voter' | 'add-learner' | 'remove'; readonly peer: Peer }[],
    joint: boolean,
  ): void {
    if (each.region.peers.some(({ role }) => role === 'incoming-voter' || role === 'demoting-voter')) return
    let peers = [...each.region.peers]
    for (const { type, peer } of changes) {
      const known = peers.find(({ storeId }) => storeId === peer.storeId)
      if (known !== undefined && known.id !== peer.id) return
      const withRole = (role: Peer['role']) => peers.map((other) => (other === known ? { ...other, role } : other))
      if (type === 'remove') {
        if (known === undefined || known.id === each.leader.id || joint) return
        peers = peers.filter((other) => other !== known)
      } else if (known === undefined) {
        if (type === 'add-voter' || joint) throw new Error('a voter was added without being a learner first')
        peers = [...peers, { ...peer, role: 'learner' }]
        each.filledAtMs.set(peer.id, this.now + randomBelow(this.#random, this.behavior.maxFillMs + 1) + 1)
      } else if (type === 'add-voter') {
        if (known.role !== 'learner') return
        peers = withRole(joint ? 'incoming-voter' : 'voter')
      } else {
        if (known.role === 'learner') return
        peers = withRole(joint ? 'demoting-voter' : 'learner')
      }
    }
    this.#become(each, peers, changes.length)
  }

  #leaveJoint(each: SimulatedRegion): void {
    const { peers } = each.region
    const moving = peers.filter(({ role }) => role === 'incoming-voter' || role === 'demoting-voter')
    if (moving.length === 0 || moving.some(({ id, role }) => id === each.leader.id && role === 'demoting-voter')) return
    const settle = (peer: Peer): Peer =>
      peer.role === 'incoming-voter'
        ? { ...peer, role: 'voter' }
        : peer.role === 'demoting-voter'
          ? { ...peer, role: 'learner' }
          : peer
    this.#become(each, peers.map(settle), moving.length)
  }

  #become(each: SimulatedRegion, peers: readonly Peer[], confVerDelta: number): void {
    const { epoch } = each.region
    each.region = { ...each.region, peers, epoch: { ...epoch, confVer: epoch.confVer + confVerDelta } }
    each.leader = peers.find(({ id }) => id === each.leader.id)!
    for (const id of each.filledAtMs.keys()) if (!peers.some((peer) => peer.id === id)) each.filledAtMs.delete(id)
    each.isChanged = true
  }

  #lead(each: SimulatedRegion, leader: Peer): void {
    each.leader = leader
    each.term++
    each.isChanged = true
  }

  #merge(source: SimulatedRegion, targetId: RegionId): void {
    const target = this.regions.get(targetId)
    if (target === undefined) return
    const storesOf = (of: SimulatedRegion) => of.region.peers.map(({ storeId, role }) => `${storeId} ${role}`).sort()
    if (storesOf(source).join() !== storesOf(target).join()) throw new Error('a merge of regions on different stores')
    const { region: left } = source
    const { region: right } = target
    const isBefore = String(left.endKey) === String(right.startKey) && left.endKey.length > 0
    if (!isBefore && String(right.endKey) !== String(left.startKey))
      throw new Error('a merge of regions that are not adjacent')
    target.region = {
      ...right,
      startKey: isBefore ? left.startKey : right.startKey,
      endKey: isBefore ? right.endKey : left.endKey,
      epoch: { ...right.epoch, version: Math.max(left.epoch.version + 1, right.epoch.version) + 1 },
    }
    target.sizeMiB += source.sizeMiB
    target.isChanged = true
    this.regions.delete(left.id)
  }
}

function boundary(index: number): string {
  return `k${index.toString().padStart(6, '0')}`
}
