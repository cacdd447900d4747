import type { Peer, Region, RegionId, SeededRandom, StoreId } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { createReferenceChecksum } from '@stratakv/wasm'
import { DiskSpaceGuard, prepareRegions } from '../../src/index.ts'
import { RaftKv } from '../../src/raft-kv.ts'
import type { Replica } from '../../src/replica/replica.ts'
import { RaftStore } from '../../src/store/raft-store.ts'
import type { RaftStoreOptions } from '../../src/store/raft-store-options.ts'
import { anyStoreOptions, wholeRegion } from '../store-fixture.ts'
import { type CrashableEngines, crashableEngines, newStoredEngines, type StoredEngines } from './crashable-engines.ts'
import { SimulatedNetwork } from './simulated-network.ts'
import { strictObserver } from './strict-observer.ts'

export const baseTickMs = 100
export const electionTicks = 10
export const reserveBytes = 1024 * 1024

export interface ClusterOptions {
  readonly storeCount: number
  /** How many stores have a voter of the first region. Default: all. */
  readonly voterCount?: number
  readonly diskLatencyMs?: number
  readonly options?: Partial<RaftStoreOptions>
}

export interface ClusterStore {
  readonly id: StoreId
  readonly engines: CrashableEngines
  readonly store: RaftStore
  readonly kv: RaftKv
  /** Has unlimited space until a test reports some. */
  readonly diskSpace: DiskSpaceGuard
}

/** Stores on one simulated clock and network. When a store crashes, its disks may lose what was not synced. */
export class SimulatedCluster {
  readonly clock: SimulatedClock = simulatedClock()
  readonly network: SimulatedNetwork
  readonly #random: SeededRandom
  readonly #options: ClusterOptions
  readonly #running = new Map<StoreId, ClusterStore>()
  readonly #stored = new Map<StoreId, StoredEngines>()
  readonly #disks = new Map<StoreId, MemoryDisk>()
  #startCount = 0
  /** Number of replicas that have applied a merge. */
  mergeCount = 0
  readonly firstRegion: Region

  private constructor(random: SeededRandom, options: ClusterOptions) {
    this.#random = random
    this.#options = options
    this.network = new SimulatedNetwork(this.clock, random.fork('network'))
    const voters = options.voterCount ?? options.storeCount
    this.firstRegion = wholeRegion(
      Array.from({ length: voters }, (_, at): Peer => ({ id: 101 + at, storeId: at + 1, role: 'voter' })),
    )
  }

  static async start(random: SeededRandom, options: ClusterOptions): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster(random, options)
    const { firstRegion } = cluster
    for (let id = 1; id <= options.storeCount; id++) {
      const stored = newStoredEngines()
      if (firstRegion.peers.some(({ storeId }) => storeId === id)) {
        await prepareRegions(stored.engine, [firstRegion])
      }
      cluster.#stored.set(id, stored)
      cluster.#disks.set(id, createMemoryDisk({ random: random.fork(`disk ${id}`) }))
      await cluster.startStore(id)
    }
    return cluster
  }

  get stores(): ClusterStore[] {
    return [...this.#running.values()]
  }

  store(id: StoreId): ClusterStore | undefined {
    return this.#running.get(id)
  }

  /** The disk that holds the snapshot files of a store. */
  diskOf(id: StoreId): MemoryDisk {
    return this.#disks.get(id)!
  }

  async startStore(id: StoreId, options: Partial<RaftStoreOptions> = {}): Promise<ClusterStore> {
    const random = this.#random.fork(`store ${id}, start ${++this.#startCount}`)
    const engines = await crashableEngines(this.clock, random, this.#stored.get(id)!, this.#options.diskLatencyMs ?? 1)
    const held: { store?: RaftStore } = {}
    const transport = this.network.attach(id, {
      receive: (message) => held.store?.receive(message),
      receiveLiveness: (report) => held.store?.receiveLiveness(report),
      async takeSnapshot(message, chunks) {
        if (held.store === undefined) throw new Error('not open yet')
        await held.store.receiveSnapshot(message, chunks)
      },
    })
    const { engine, logEngine } = engines
    const fileSystem = this.#disks.get(id)!
    const diskSpace = new DiskSpaceGuard({ reserveBytes })
    const store = await this.clock.settle(
      RaftStore.open(
        {
          engine,
          logEngine,
          fileSystem,
          diskSpace,
          checksum: createReferenceChecksum(),
          transport,
          clock: this.clock,
          random,
        },
        anyStoreOptions({ storeId: id, ...this.#options.options, ...options }),
      ),
      60_000,
    )
    held.store = store
    store.observe({
      onRegionChange: ({ type }) => {
        if (type === 'merge') this.mergeCount++
      },
    })
    store.observe(strictObserver())
    const kv = new RaftKv({ store, diskSpace }, { raftEntryMaxBytes: 64 * 1024 })
    const running = { id, engines, store, kv, diskSpace }
    this.#running.set(id, running)
    return running
  }

  /** Stops a store as a power failure would. */
  async crashStore(id: StoreId): Promise<void> {
    const running = this.#running.get(id)
    if (running === undefined) return
    this.#running.delete(id)
    this.network.detach(id)
    this.#stored.set(id, await running.engines.crash())
    this.#disks.set(id, this.#disks.get(id)!.cloneAfterPowerFailure())
    // The old store is abandoned, but its timers have to stop.
    void running.store.close()
  }

  /** The replica that leads a region, with its store. It may be a leader that does not know yet that it was deposed. */
  leaderOf(regionId: RegionId): { readonly store: ClusterStore; readonly replica: Replica } | undefined {
    for (const store of this.stores) {
      const replica = store.store.replicas.get(regionId)
      if (replica?.isLeader) return { store, replica }
    }
    return undefined
  }

  async close(): Promise<void> {
    for (const { store } of this.stores) await store.close()
  }
}
