import { type Peer, type RegionId, type StoreId, seededRandom } from '@stratakv/core'
import { expect } from 'vitest'
import type { CommandBody, PeerMessage } from '../../src/index.ts'
import type { Replica } from '../../src/replica/replica.ts'
import { baseTickMs, type ClusterOptions, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

export const electionMs = 2 * electionTicks * baseTickMs
export const text = (word: string) => new TextEncoder().encode(word)
export const learner = (id: number, storeId = 4): Peer => ({ id, storeId, role: 'learner' })

/** Steps for tests that script one exact interleaving in a simulated cluster. */
export class Scenario {
  readonly cluster: SimulatedCluster

  private constructor(cluster: SimulatedCluster) {
    this.cluster = cluster
  }

  /** By default region 1 has the voters 101 to 103 on stores 1 to 3, and store 4 is empty. Store 1 leads. */
  static async start(options: Partial<ClusterOptions> = {}): Promise<Scenario> {
    const scenario = new Scenario(
      await SimulatedCluster.start(seededRandom(1), { storeCount: 4, voterCount: 3, ...options }),
    )
    await scenario.run()
    await scenario.leader().transferLeader(101)
    await scenario.run()
    return scenario
  }

  run(ms = electionMs) {
    return this.cluster.clock.advance(ms)
  }

  async until(isDone: () => unknown): Promise<void> {
    for (let ms = 0; !(await isDone()); ms++) {
      if (ms > 5 * electionMs) throw new Error(`timed out waiting for ${isDone}`)
      await this.run(1)
    }
  }

  /** The running store with this id. */
  on(storeId: StoreId) {
    return this.cluster.store(storeId)!
  }

  replica(storeId: StoreId, regionId = 1): Replica | undefined {
    return this.on(storeId).store.replicas.get(regionId)
  }

  leader(regionId = 1): Replica {
    return this.cluster.leaderOf(regionId)!.replica
  }

  /** Reads a key from a store's engine, bypassing Raft. */
  async value(storeId: StoreId, key: string): Promise<string | undefined> {
    const value = await this.on(storeId).engines.engine.get('default', text(`z${key}`))
    return value && new TextDecoder().decode(value)
  }

  propose(body: CommandBody, regionId = 1): Promise<void> {
    const leader = this.leader(regionId)
    return this.cluster.clock.settle(leader.propose({ epoch: leader.region.epoch, body }), electionMs)
  }

  /** Writes a key with itself as the value. */
  put(key: string, regionId = 1): Promise<void> {
    return this.propose(
      { type: 'write', changes: [{ type: 'put', cf: 'default', key: text(key), value: text(key) }] },
      regionId,
    )
  }

  add(peer: Peer, regionId = 1): Promise<void> {
    const type = peer.role === 'voter' ? 'add-node' : 'add-learner-node'
    return this.propose({ type: 'change-peers', changes: [{ type, peer }] }, regionId)
  }

  remove(peer: Peer, regionId = 1): Promise<void> {
    return this.propose({ type: 'change-peers', changes: [{ type: 'remove-node', peer }] }, regionId)
  }

  /** Moves the keys from `m` on into the new region 2, whose peer on store N has the id 200 + N. */
  async split(): Promise<void> {
    const peerIds = this.leader().region.peers.map(({ storeId }) => 200 + storeId)
    await this.propose({ type: 'split', requests: [{ splitKey: text('m'), regionId: 2, peerIds }], rightDerive: false })
    await this.run(500)
  }

  /** Merges region 1 into region 2. */
  merge(): Promise<void> {
    return this.cluster.clock.settle(this.on(1).store.mergeInto(1, this.leader(2).region), electionMs)
  }

  /** Truncates the log of region 1, so that a peer that lags needs a snapshot. */
  async compact(): Promise<void> {
    await this.run(20)
    await this.propose({ type: 'compact-log', ...this.leader().progress.applied })
  }

  /** Delays the snapshots of a region sent to a store until `release` is called. */
  holdSnapshots(storeId: StoreId, regionId: RegionId) {
    const { store } = this.on(storeId)
    const receive = store.receiveSnapshot.bind(store)
    const held = { messages: [] as PeerMessage[], release() {} }
    const released = new Promise<void>((resolve) => {
      held.release = resolve
    })
    store.receiveSnapshot = async (message, chunks) => {
      if (message.regionId === regionId) {
        held.messages.push(message)
        await released
      }
      const current = this.on(storeId).store
      return current === store ? receive(message, chunks) : current.receiveSnapshot(message, chunks)
    }
    return held
  }

  isolate(storeId: StoreId): void {
    this.cluster.network.isLost = ({ from, to }) => from.storeId === storeId || to.storeId === storeId
  }

  heal(): void {
    this.cluster.network.isLost = () => false
  }

  async restart(storeId: StoreId): Promise<void> {
    expect(this.on(storeId).store.failure).toBeUndefined()
    await this.cluster.crashStore(storeId)
    await this.cluster.startStore(storeId)
  }

  /** Checks that no store has failed, and closes all. */
  async end(): Promise<void> {
    for (const { store } of this.cluster.stores) expect(store.failure).toBeUndefined()
    await this.cluster.clock.settle(this.cluster.close(), 60_000)
  }
}
