// @module-tag slow
import {
  compareBytes,
  emptyBytes,
  keyInRange,
  noTelemetry,
  RecoveryInProgressError,
  randomBelow,
  type StoreId,
  type StoreMeta,
  seededRandom,
  silentLogger,
} from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { type EmbeddedPlacementDriver, openPlacementDriver } from '@stratakv/pd-server'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { DiskSpaceGuard, PdWorker, StoreHeartbeater, StoreRemovedError } from '../../src/index.ts'
import { ClusterChaos } from './cluster-chaos.ts'
import { electionMs, learner, Scenario, text } from './scenario.ts'
import { SimulatedCluster } from './simulated-cluster.ts'

const metaOf = (id: StoreId): StoreMeta => ({
  id,
  address: `store-${id}:20160`,
  version: '6.1.0',
  state: 'up',
  labels: [],
  startTimestamp: 0,
  peerAddress: '',
  statusAddress: '',
  gitHash: '',
  deployPath: '',
})

/** PD regards a store as running for this long if it has never had a heartbeat from it. */
const noticeMs = 21_000

/** A PD for a cluster that has run without one so far. Only the stores passed to `connect` talk to it. */
class Recovery {
  readonly #cluster: SimulatedCluster
  readonly #disk = createMemoryDisk({ random: seededRandom(2) })
  readonly #connections = new Map<StoreId, () => Promise<unknown>>()
  pd!: EmbeddedPlacementDriver

  private constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  /** PD learns the current regions from their leaders. */
  static async open(cluster: SimulatedCluster, storeCount: number): Promise<Recovery> {
    const recovery = new Recovery(cluster)
    await recovery.#openPd()
    const { pd } = recovery
    await pd.allocateIds(100_000)
    await pd.bootstrap(metaOf(1), { ...cluster.firstRegion, peers: cluster.firstRegion.peers.slice(0, 1) })
    for (let id = 2; id <= storeCount; id++) await pd.putStore(metaOf(id))
    const noFlow = { bytesWritten: 0, keysWritten: 0, bytesRead: 0, keysRead: 0 }
    for (const { region, meta: leader, term, isLeader } of recovery.#replicas) {
      const heartbeat = { region, leader, term, ...noFlow, approximateSizeBytes: 0, approximateKeyCount: 0 }
      if (isLeader) await pd.regionHeartbeat(heartbeat).catch(() => {})
    }
    return recovery
  }

  get #replicas() {
    return this.#cluster.stores.flatMap(({ store }) => [...store.replicas.values()])
  }

  async #openPd(): Promise<void> {
    this.pd = await openPlacementDriver(
      { fs: this.#disk, clock: this.#cluster.clock, random: seededRandom(3), telemetry: noTelemetry() },
      {
        directory: '/pd',
        clientUrls: ['http://127.0.0.1:2379'],
        placement: { mergeScheduleLimit: 0, regionScheduleLimit: 0, leaderScheduleLimit: 0 },
      },
    )
  }

  async restartPd(): Promise<void> {
    const ids = [...this.#connections.keys()]
    for (const id of ids) await this.disconnect(id)
    await this.pd.close()
    await this.#openPd()
    await this.connect(...ids)
  }

  async connect(...ids: StoreId[]): Promise<void> {
    const { clock } = this.#cluster
    for (const id of ids) {
      const { store, kv } = this.#cluster.store(id)!
      const common = { store, clock, placementDriver: this.pd }
      const worker = new PdWorker(common, {
        heartbeatIntervalMs: 60_000,
        maxPeerDownMs: 600_000,
        splitCheckIntervalMs: 1e9,
        splitCheckDiffBytes: 1e9,
        stalePeers: { checkIntervalMs: 1e9, maxLeaderMissingMs: 1e9 },
        split: { splitBytes: 1e9, maxBytes: 2e9, splitKeys: 1e9, maxKeys: 2e9, maxSplitKeyCount: 10 },
      })
      const heartbeater = new StoreHeartbeater(
        {
          ...common,
          kv,
          engine: store.engine,
          telemetry: noTelemetry(),
          logger: silentLogger(),
          diskSpaceGuard: new DiskSpaceGuard({ reserveBytes: 0 }),
          diskSpace: async () => ({ capacityBytes: 2 ** 40, availableBytes: 2 ** 39 }),
          openLoopDelay: undefined,
          pdLog: { recordFailure() {}, recordSuccess() {} },
          reportRegions: () => worker.reportAll(),
        },
        { heartbeatIntervalMs: 2000, electionTimeoutMs: 60_000, startTimestamp: 0 },
      )
      await clock.settle(heartbeater.start(), electionMs)
      this.#connections.set(id, () => clock.settle(Promise.all([worker.close(), heartbeater.close()]), electionMs))
    }
  }

  async disconnect(id: StoreId): Promise<void> {
    await this.#connections.get(id)?.()
    this.#connections.delete(id)
  }

  /** Crashes the failed stores, connects the others, and waits until PD has noticed. */
  async lose(...failed: StoreId[]): Promise<void> {
    for (const id of failed) await this.#cluster.crashStore(id)
    await this.connect(...this.#cluster.stores.map(({ id }) => id))
    await this.#cluster.clock.advance(noticeMs)
  }

  start(failed: StoreId[], { isDryRun = false } = {}): void {
    this.pd.unsafeRecovery.start(failed, { timeoutMs: 300_000, isDryRun })
  }

  /** Resolves to the progress log as text. */
  async run(failed: StoreId[], { isDryRun = false } = {}): Promise<string> {
    this.start(failed, { isDryRun })
    const show = () => this.pd.unsafeRecovery.show()
    while (show().at(-1)!.info.startsWith('Collecting')) await this.#cluster.clock.advance(100)
    return JSON.stringify(show(), undefined, 1)
  }

  /** Reads a key where PD routes it, and checks that its region accepts writes. */
  async read(key: Uint8Array): Promise<string | undefined> {
    const { region, leader } = (await this.pd.regionByKey(key))!
    const { kv } = this.#cluster.store(leader!.storeId)!
    const context = { regionId: region.id, epoch: region.epoch }
    const read = async () => {
      await kv.write(context, [{ type: 'put', cf: 'write', key, value: key }])
      const snapshot = await kv.snapshot(context)
      const value = await snapshot.get('default', key)
      snapshot.release()
      return value && new TextDecoder().decode(value)
    }
    return this.#cluster.clock.settle(read(), 5 * electionMs)
  }

  async close(): Promise<void> {
    for (const id of [...this.#connections.keys()]) await this.disconnect(id)
    await this.#cluster.clock.settle(this.#cluster.close(), electionMs)
    await this.pd.close()
  }
}

const finished = 'Unsafe recovery finished'

describe('unsafe recovery', () => {
  it('keeps the applied and the uncommitted entries of the survivor, and rejects the failed stores', async () => {
    const scenario = await Scenario.start()
    await scenario.split()
    await scenario.put('a')
    await scenario.put('x', 2)
    const recovery = await Recovery.open(scenario.cluster, 4)
    // Store 2 receives the entry, but never learns that it is committed.
    scenario.cluster.network.isLost = ({ to }) => to.storeId === 1
    scenario.put('b').catch(() => {})
    await recovery.lose(1, 3)
    expect(await scenario.value(2, 'b')).toBeUndefined()

    const dryRun = await recovery.run([1, 3], { isDryRun: true })
    expect(dryRun).toContain('2 of 2 regions have lost their quorum')
    expect(dryRun).toMatch(/region 1 \[-inf, 6d\) continues from store 2: applied index \d+, 1 more entries/i)
    expect(await recovery.pd.store(1)).toMatchObject({ state: 'up' })
    expect(scenario.cluster.leaderOf(1)).toBeUndefined()

    expect(await recovery.run([1, 3])).toContain(finished)
    for (const key of ['a', 'b', 'x']) expect(await recovery.read(text(key))).toBe(key)
    await scenario.run(60_000)
    expect(scenario.leader().region.peers.map(({ storeId, role }) => `${storeId} ${role}`)).toEqual([
      '2 voter',
      '4 voter',
    ])
    await recovery.pd.removeTombstones()
    await recovery.restartPd()
    await expect(recovery.pd.putStore(metaOf(1))).rejects.toHaveProperty('code', 'PD_STORE_TOMBSTONE')
    await recovery.close()
  })

  it('does not let the last replica commit its own removal', async () => {
    const scenario = await Scenario.start()
    await scenario.put('a')
    await scenario.run()
    const recovery = await Recovery.open(scenario.cluster, 4)
    scenario.cluster.network.isLost = ({ to }) => to.storeId === 1
    // Store 2 receives the entry that removes it, but never learns that it is committed.
    scenario.remove(scenario.replica(2)!.meta).catch(() => {})
    await recovery.lose(1, 3)
    expect(await recovery.run([1, 3])).toContain(finished)
    expect(await recovery.read(text('a'))).toBe('a')
    await recovery.close()
  })

  it('promotes a learner, and replaces a region that has no replica with an empty one', async () => {
    const scenario = await Scenario.start()
    await scenario.split()
    await scenario.put('a')
    await scenario.put('x', 2)
    await scenario.add(learner(104))
    await scenario.until(() => scenario.value(4, 'a'))
    const recovery = await Recovery.open(scenario.cluster, 4)
    await recovery.lose(1, 2, 3)
    // Region 2 starts at `m`, which is 6d.
    expect(await recovery.run([1, 2, 3], { isDryRun: true })).toMatch(/All data in \[6d, \+inf\)/i)
    expect(await recovery.run([1, 2, 3])).toMatch(/created empty region \d+ \[6d, \+inf\)/i)
    expect(await recovery.read(text('a')), "from the learner's region").toBe('a')
    expect(await recovery.read(text('x')), 'from the empty region').toBeUndefined()
    await recovery.close()
  })

  it.each([
    ['prepared', (regionId: number) => regionId === 2],
    ['committed elsewhere', (regionId: number) => regionId === 1],
  ])('completes or rolls back a merge that is %s', async (_, isHiddenFromSurvivor) => {
    const scenario = await Scenario.start()
    await scenario.split()
    await scenario.put('a')
    await scenario.put('x', 2)
    await scenario.run()
    const { network } = scenario.cluster
    network.isLost = ({ regionId, to }) => to.storeId === 3 && isHiddenFromSurvivor(regionId)
    await scenario.merge()
    await scenario.until(() => scenario.replica(1) === undefined)
    await scenario.run(200)
    const recovery = await Recovery.open(scenario.cluster, 4)
    network.isLost = ({ from, to }) => from.storeId !== 3 || to.storeId !== 3
    await recovery.lose(1, 2)
    scenario.heal()
    expect(await recovery.run([1, 2])).toContain(finished)
    for (const key of ['a', 'x']) expect(await recovery.read(text(key))).toBe(key)
    await recovery.close()
  })

  it('stops failed stores that were only partitioned, and ignores their log even after a restart', async () => {
    const scenario = await Scenario.start()
    const { cluster } = scenario
    const recovery = await Recovery.open(cluster, 4)
    await recovery.connect(1)
    await recovery.disconnect(1)
    // The network separates stores 1 and 2 from stores 3 and 4.
    scenario.cluster.network.isLost = ({ from, to }) => from.storeId <= 2 !== to.storeId <= 2
    await recovery.connect(3, 4)
    await scenario.run(noticeMs)
    expect(await recovery.run([1, 2])).toContain(finished)
    // The failed side gets a higher term and conf_ver than the survivor.
    for (const id of [102, 101, 102, 101]) {
      await scenario.leader().transferLeader(id)
      await scenario.run()
    }
    for (let id = 500; id < 504; id++) {
      await scenario.add(learner(id, 9))
      await scenario.remove(learner(id, 9))
    }
    await scenario.put('diverged')
    await recovery.disconnect(3)
    await cluster.crashStore(3)
    await cluster.startStore(3)
    await recovery.connect(3)
    scenario.heal()
    await scenario.run(5 * electionMs)
    expect(cluster.store(3)!.store.failure).toBeUndefined()
    expect(await recovery.read(text('diverged'))).toBeUndefined()

    await expect(recovery.connect(1)).rejects.toHaveProperty('code', 'PD_STORE_TOMBSTONE')
    expect(await cluster.store(1)!.store.failed).toBeInstanceOf(StoreRemovedError)
    await recovery.close()
  })

  it('serves no requests from a forced leader', async () => {
    const scenario = await Scenario.start()
    for (const id of [1, 2]) await scenario.cluster.crashStore(id)
    const { store, kv } = scenario.on(3)
    const forceLeader = { failedStores: [1, 2], regionIds: [1] }
    const plan = { step: 1n, forceLeader, demotes: [], tombstones: [], creates: [] }
    const report = await scenario.cluster.clock.settle(store.recover(plan), electionMs)
    expect(report).toMatchObject({ step: 1n, peers: [{ isForceLeader: true }] })
    expect(() => kv.snapshot({ regionId: 1 })).toThrow(RecoveryInProgressError)
    await expect(scenario.put('a')).rejects.toThrow(RecoveryInProgressError)
    await scenario.cluster.close()
  })

  it('changes nothing if a store is up, unknown, or does not report', async () => {
    const scenario = await Scenario.start()
    const recovery = await Recovery.open(scenario.cluster, 4)
    await recovery.lose(1, 2)
    expect(() => recovery.start([1, 3])).toThrow('store 3 is up and connected')
    expect(await recovery.run([1, 2, 77])).toContain("Unsafe recovery failed: store 77 doesn't exist")
    expect(await recovery.run([1])).toMatch(/did not finish within 300 s[\s\S]*have not reported to PD: 2/)
    expect(await recovery.pd.stores({ includeTombstones: false })).toHaveLength(4)
    await recovery.close()
  })

  // To run more seeds, set STRATA_SEED=1..500.
  it('keeps the applied keys after random splits, merges, moves and interruptions', { tags: 'long' }, async () => {
    await forSeeds(10, async (_seed, random) => {
      const below = (bound: number) => randomBelow(random, bound)
      const storeIds = [1, 2, 3, 4, 5].slice(0, 3 + below(3))
      const cluster = await SimulatedCluster.start(random.fork('cluster'), {
        storeCount: storeIds.length + 2,
        voterCount: storeIds.length === 5 ? 3 + 2 * below(2) : 3,
        diskLatencyMs: 1 + below(10),
        options: {
          merge: { checkIntervalMs: 100, maxLogGap: 500, maxEntryBytes: 1024 * 1024 },
          hibernation: { isEnabled: below(2) === 0, staleCheckTicks: 200 },
          logGc: {
            intervalMs: 200,
            threshold: 10,
            maxCount: below(2) ? 20 : 5000,
            maxBytes: 2 ** 20,
            maxStoreBytes: 2 ** 40,
            maxReserveRounds: 3,
          },
        },
      })
      const { clock } = cluster
      const newStores = [storeIds.length + 1, storeIds.length + 2]
      for (const id of newStores) await cluster.crashStore(id)
      const replicas = () => cluster.stores.flatMap(({ store }) => [...store.replicas.values()])
      const keys: Uint8Array[] = []
      const write = () => {
        const key = text(`${String.fromCharCode(0x61 + below(9))}${keys.length}`)
        keys.push(key)
        const changes = [{ type: 'put', cf: 'default', key, value: key } as const]
        for (const replica of replicas()) {
          const { region, isLeader } = replica
          if (isLeader && keyInRange(key, region.startKey, region.endKey))
            replica.propose({ epoch: region.epoch, body: { type: 'write', changes } }).catch(() => {})
        }
        writer = clock.after(10 + below(200), write)
      }
      let writer = clock.after(0, write)
      const chaos = new ClusterChaos(cluster, random.fork('chaos'), storeIds)
      await clock.advance(2 * electionMs)
      for (let round = 5 + below(30); round > 0; round--) await chaos.round()
      // The last round is cut short, so that commands are in flight.
      const stopAtMs = below(60)
      const { advance } = clock
      clock.advance = () => Promise.resolve()
      await chaos.round()
      clock.advance = advance
      await clock.advance(stopAtMs)
      writer.cancel()

      const recovery = await Recovery.open(cluster, storeIds.length)
      const survivors = [...storeIds]
      const failed = Array.from(
        { length: 2 + below(storeIds.length - 2) },
        () => survivors.splice(below(survivors.length), 1)[0]!,
      )
      for (const id of failed) await cluster.crashStore(id)
      cluster.network.heal()
      Object.assign(cluster.network, { dropRate: 0, duplicateRate: 0 })
      for (const id of survivors) if (cluster.store(id) === undefined) await cluster.startStore(id)
      await recovery.lose()

      // With several survivors, the dry run may announce the loss of a range of which only an outdated copy exists.
      const dryRun = await recovery.run(failed, { isDryRun: true })
      const lost = [...dryRun.matchAll(/All data in \[(\S+), (\S+)\)/g)].map(([, ...bounds]) =>
        bounds.map((hex) => (hex!.endsWith('inf') ? emptyBytes : Buffer.from(hex!, 'hex'))),
      )
      const applied: Uint8Array[] = []
      for (const key of keys) {
        if (survivors.length > 1 && lost.some(([start, end]) => keyInRange(key, start!, end!))) continue
        for (const { store } of cluster.stores) {
          const isOwned = store.replicas.overlapping({ startKey: key, endKey: Uint8Array.of(...key, 0) })[0]?.hasData
          if (isOwned && (await store.engine.get('default', Uint8Array.of(0x7a, ...key)))) applied.push(key)
        }
      }

      for (let interruptions = below(3); interruptions > 0; interruptions--) {
        recovery.start(failed)
        await clock.advance(below(5000))
        const id = survivors[below(survivors.length)]!
        await recovery.disconnect(id)
        if (below(2) === 0) {
          await cluster.crashStore(id)
          await cluster.startStore(id)
        }
        await recovery.connect(id)
        await recovery.restartPd()
        await clock.advance(noticeMs)
      }
      expect(await recovery.run(failed)).toContain(finished)
      for (const id of newStores) {
        await recovery.pd.putStore(metaOf(id))
        await cluster.startStore(id)
        await recovery.connect(id)
      }
      await clock.advance(200_000)
      await chaos.checkReplicas()
      const leaders = replicas().filter(({ isLeader }) => isLeader)
      for (const { region } of leaders.sort((left, right) =>
        compareBytes(left.region.startKey, right.region.startKey),
      )) {
        const copies = region.peers.map(({ storeId }) => chaos.dataOf(storeId, region.startKey, region.endKey))
        expect(new Set(await Promise.all(copies)).size, `different copies of region ${region.id}`).toBe(1)
        expect(region.peers.map(({ role }) => role)).toEqual(['voter', 'voter', 'voter'])
      }
      for (const key of applied) expect(await recovery.read(key)).toBe(new TextDecoder().decode(key))
      await recovery.close()
    })
  })
})
