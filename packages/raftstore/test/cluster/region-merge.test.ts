import { MergingModeError, type Region, type RegionId, RegionNotFoundError, seededRandom, sleep } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { CommandBody, PeerMessage } from '../../src/index.ts'
import { regionStateKey } from '../../src/keys.ts'
import { decodeRegionRecord } from '../../src/state-records.ts'
import { StalePeerChecker } from '../../src/worker/stale-peer-checker.ts'
import { baseTickMs, type ClusterOptions, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const text = (word: string) => new TextEncoder().encode(word)
const source = 1
const target = 2

/** Region 1 has the keys before `m` and region 2 the rest, on the first three stores. */
async function startSplit(options: Partial<ClusterOptions> = {}): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, voterCount: 3, ...options })
  await cluster.clock.advance(electionMs)
  await lead(cluster, source, 1)
  const requests = [{ splitKey: text('m'), regionId: target, peerIds: [201, 202, 203] }]
  await change(cluster, source, { type: 'split', requests, rightDerive: false })
  await cluster.clock.advance(electionMs)
  await lead(cluster, target, 1)
  await write(cluster, source, 'a', '1')
  await write(cluster, target, 'z', '2')
  await cluster.clock.advance(electionMs)
  return cluster
}

/** Moves the leadership of a region to a store. */
async function lead(cluster: SimulatedCluster, regionId: RegionId, storeId: number): Promise<void> {
  const { replica } = cluster.leaderOf(regionId)!
  const wanted = replica.region.peers.find((member) => member.storeId === storeId)!
  if (replica.meta.id !== wanted.id) replica.transferLeader(wanted.id)
  await cluster.clock.advance(electionMs)
  expect(cluster.leaderOf(regionId)!.store.id).toBe(storeId)
}

async function change(cluster: SimulatedCluster, regionId: RegionId, body: CommandBody): Promise<void> {
  const { replica } = cluster.leaderOf(regionId)!
  await cluster.clock.settle(replica.propose({ epoch: replica.region.epoch, body }), 5_000)
}

async function write(cluster: SimulatedCluster, regionId: RegionId, key: string, value: string): Promise<void> {
  const { store, replica } = cluster.leaderOf(regionId)!
  const put = { type: 'put', cf: 'default', key: text(key), value: text(value) } as const
  await cluster.clock.settle(store.kv.write({ regionId, epoch: replica.region.epoch }, [put]), 5_000)
}

async function merge(cluster: SimulatedCluster): Promise<void> {
  const { store } = cluster.leaderOf(source)!
  await cluster.clock.settle(store.store.mergeInto(source, cluster.leaderOf(target)!.replica.region), 5_000)
}

const regionOn = (cluster: SimulatedCluster, storeId: number, regionId: RegionId): Region | undefined =>
  cluster.store(storeId)!.store.replicas.get(regionId)?.region

const valueOn = (cluster: SimulatedCluster, storeId: number, key: string) =>
  cluster.store(storeId)!.engines.engine.get('default', text(`z${key}`))

async function until({ clock }: SimulatedCluster, isDone: () => boolean): Promise<void> {
  const deadline = clock.now() + 10 * electionMs
  while (!isDone() && clock.now() < deadline) await clock.advance(0.5)
  expect(isDone()).toBe(true)
}

/** Makes all calls of an engine's method wait until `ms` from now. */
function stallEngine(cluster: SimulatedCluster, storeId: number, method: 'write' | 'deleteRange', ms: number): void {
  const { engine } = cluster.store(storeId)!.engines
  const run = engine[method].bind(engine) as (...args: unknown[]) => Promise<void>
  const recovered = sleep(cluster.clock, ms)
  engine[method] = (...args: unknown[]) => recovered.then(() => run(...args))
}

/** Checks that on every store the target has the whole range and data, and the source is a tombstone without a log. */
async function expectMerged(cluster: SimulatedCluster): Promise<void> {
  for (const { id, store, engines } of cluster.stores) {
    expect(store.failure).toBeUndefined()
    expect(regionOn(cluster, id, source)).toBeUndefined()
    expect(regionOn(cluster, id, target)).toMatchObject({ startKey: text(''), endKey: text('') })
    expect(await valueOn(cluster, id, 'a')).toEqual(text('1'))
    expect(await valueOn(cluster, id, 'z')).toEqual(text('2'))
    const record = await engines.engine.get('raft', regionStateKey(source))
    expect(decodeRegionRecord(regionStateKey(source), record!)).toMatchObject({
      state: 'tombstone',
      merge: { target: { id: target } },
    })
    expect(engines.logEngine.lastIndex(source)).toBeUndefined()
  }
}

/** The regions were merged after the source's replica on store 4, which missed that, was removed. */
async function startMergedWithout4(role: 'voter' | 'learner' = 'voter'): Promise<SimulatedCluster> {
  const cluster = await startSplit({ storeCount: 4 })
  const peer = { id: 104, storeId: 4, role }
  const add = role === 'voter' ? 'add-node' : 'add-learner-node'
  await change(cluster, source, { type: 'change-peers', changes: [{ type: add, peer }] })
  await cluster.clock.advance(electionMs)
  expect(await valueOn(cluster, 4, 'a')).toEqual(text('1'))
  cluster.network.cut([1, 2, 3], [4])
  cluster.network.cut([4], [1, 2, 3])
  await change(cluster, source, { type: 'change-peers', changes: [{ type: 'remove-node', peer }] })
  await cluster.clock.advance(electionMs)
  await merge(cluster)
  await cluster.clock.advance(electionMs)
  expect(regionOn(cluster, 1, source)).toBeUndefined()
  expect(regionOn(cluster, 4, source)).toBeDefined()
  cluster.network.heal()
  return cluster
}

describe('two adjacent regions', () => {
  it('merge, keeping the data of both', async () => {
    const cluster = await startSplit()
    const sourceEpoch = cluster.leaderOf(source)!.replica.region.epoch
    const targetEpoch = cluster.leaderOf(target)!.replica.region.epoch
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    await expectMerged(cluster)
    expect(cluster.mergeCount, 'once per store').toBe(3)
    const { epoch } = cluster.leaderOf(target)!.replica.region
    // PrepareMerge raises the version of the source, and CommitMerge exceeds both versions.
    expect(epoch).toEqual({
      confVer: targetEpoch.confVer,
      version: Math.max(sourceEpoch.version + 1, targetEpoch.version) + 1,
    })
    await write(cluster, target, 'b', '3')
    await cluster.clock.advance(electionMs)
    expect(await valueOn(cluster, 2, 'b')).toEqual(text('3'))
    await cluster.close()
  })

  it('merge when their leaders are on different stores', async () => {
    const cluster = await startSplit()
    await lead(cluster, target, 2)
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    await expectMerged(cluster)
    await cluster.close()
  })

  it('finish merging after all stores have crashed midway', async () => {
    const cluster = await startSplit()
    // The target has no quorum, so it cannot commit the merge.
    await lead(cluster, target, 3)
    cluster.network.cut([3], [1, 2])
    cluster.network.cut([1, 2], [3])
    await merge(cluster)
    for (const id of [1, 2, 3]) await cluster.crashStore(id)
    cluster.network.heal()
    for (const id of [1, 2, 3]) await cluster.startStore(id)
    expect(cluster.store(1)!.store.replicas.get(source)!.merging).toMatchObject({ target: { id: target } })
    await cluster.clock.advance(3 * electionMs)
    await expectMerged(cluster)
    await cluster.close()
  })

  it('catch up a lagging source replica during the merge', async () => {
    const cluster = await startSplit()
    cluster.network.cut([1, 2], [3])
    cluster.network.cut([3], [1, 2])
    await write(cluster, source, 'b', '3')
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    expect(regionOn(cluster, 1, source)).toBeUndefined()
    expect(regionOn(cluster, 3, source)).toBeDefined()
    expect(await valueOn(cluster, 3, 'b')).toBeUndefined()
    cluster.network.heal()
    await cluster.clock.advance(2 * electionMs)
    await expectMerged(cluster)
    expect(await valueOn(cluster, 3, 'b')).toEqual(text('3'))
    await cluster.close()
  })

  it('let a snapshot of the target replace a lagging source', async () => {
    const cluster = await startSplit()
    cluster.network.cut([1, 2], [3])
    cluster.network.cut([3], [1, 2])
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    await write(cluster, target, 'b', '3')
    const { store, replica } = cluster.leaderOf(target)!
    await cluster.clock.settle(store.store.awaitApplied(), electionMs)
    const { index, term } = replica.progress.applied
    await change(cluster, target, { type: 'compact-log', index: index - 1, term })
    await cluster.crashStore(3)
    await cluster.startStore(3)
    cluster.network.heal()
    await cluster.clock.advance(8 * electionMs)
    expect(cluster.network.snapshotCount).toBeGreaterThan(0)
    expect(await valueOn(cluster, 3, 'b')).toEqual(text('3'))
    await expectMerged(cluster)
    await cluster.close()
  })

  it('keep the data of a region that a replaced source was still splitting off', async () => {
    const cluster = await startSplit()
    const splitOff = 3
    stallEngine(cluster, 3, 'write', 12 * electionMs)
    const requests = [{ splitKey: text('c'), regionId: splitOff, peerIds: [301, 302, 303] }]
    await change(cluster, source, { type: 'split', requests, rightDerive: true })
    await cluster.clock.advance(electionMs)
    // Store 3's response to this write tells the leader that it has committed the split.
    await write(cluster, source, 'e', '4')
    await cluster.clock.advance(baseTickMs)

    cluster.network.cut([1, 2], [3])
    cluster.network.cut([3], [1, 2])
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    await write(cluster, target, 'd', '3')
    await cluster.clock.advance(electionMs)
    const { index, term } = cluster.leaderOf(target)!.replica.progress.applied
    await change(cluster, target, { type: 'compact-log', index: index - 1, term })
    cluster.network.heal()
    await cluster.clock.advance(16 * electionMs)

    expect(cluster.store(3)!.store.failure).toBeUndefined()
    expect(regionOn(cluster, 3, source)).toBeUndefined()
    expect(regionOn(cluster, 3, splitOff)).toMatchObject({ startKey: text(''), endKey: text('c') })
    expect(await valueOn(cluster, 3, 'a')).toEqual(text('1'))
    expect(await valueOn(cluster, 3, 'd')).toEqual(text('3'))
    await cluster.close()
  })

  it("keep the source's range reserved while a target that was absorbing it is being removed", async () => {
    const cluster = await startSplit()
    const { store } = cluster.store(3)!
    await merge(cluster)
    await until(cluster, () => store.replicas.get(source)!.merging !== undefined)
    stallEngine(cluster, 3, 'write', electionMs)
    stallEngine(cluster, 3, 'deleteRange', 4 * electionMs)
    await until(cluster, () => store.replicas.get(source)!.applyTarget.isMerged)

    const region = regionOn(cluster, 3, target)!
    store.removeIfStale({ ...region, peers: [], epoch: { ...region.epoch, confVer: region.epoch.confVer + 1 } })
    await cluster.clock.advance(2 * electionMs)
    const owners = store.replicas.overlapping({ startKey: text('a'), endKey: text('b') })
    expect(owners.map(({ regionId }) => regionId)).toEqual([target])
    await cluster.clock.advance(4 * electionMs)
    await cluster.close()
  })

  it('apply no snapshot to a region that a split is about to create', async () => {
    const cluster = await startSplit()
    const { network, clock } = cluster
    const splitOff = 3
    network.isLost = ({ to }) => to.storeId === 3
    // Region 3 gets [c, m) from region 1, absorbs region 2, and then keeps only the keys from `p` on.
    const first = [{ splitKey: text('c'), regionId: splitOff, peerIds: [301, 302, 303] }]
    await change(cluster, source, { type: 'split', requests: first, rightDerive: false })
    await clock.advance(electionMs)
    await lead(cluster, splitOff, 1)
    await clock.settle(cluster.store(1)!.store.mergeInto(target, regionOn(cluster, 1, splitOff)!), electionMs)
    await clock.advance(electionMs)
    const second = [{ splitKey: text('p'), regionId: 4, peerIds: [401, 402, 403] }]
    await change(cluster, splitOff, { type: 'split', requests: second, rightDerive: true })
    await write(cluster, splitOff, 'z', '3')

    // Store 3 creates an empty replica of region 3, and then gets the first split, whose write stalls.
    const isSnapshot = ({ message }: PeerMessage) => message.type === 'snapshot'
    network.isLost = (message) => message.to.storeId === 3 && (message.regionId === source || isSnapshot(message))
    await until(cluster, () => regionOn(cluster, 3, splitOff) !== undefined)
    stallEngine(cluster, 3, 'write', 8 * electionMs)
    network.isLost = isSnapshot
    await until(
      cluster,
      () => cluster.store(3)!.store.replicas.get(source)!.applyTarget.state.region.endKey[0] === text('c')[0],
    )
    network.isLost = () => false
    await clock.advance(24 * electionMs)

    expect(cluster.store(3)!.store.failure).toBeUndefined()
    expect(regionOn(cluster, 3, splitOff)).toMatchObject({ startKey: text('p'), endKey: text('') })
    expect(await valueOn(cluster, 3, 'z')).toEqual(text('3'))
    await cluster.close()
  })

  it('leave no source behind when the target skips the merge through a snapshot without its keys', async () => {
    const cluster = await startSplit()
    cluster.network.cut([1, 2], [3])
    cluster.network.cut([3], [1, 2])
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    const requests = [{ splitKey: text('m'), regionId: 3, peerIds: [301, 302, 303] }]
    await change(cluster, target, { type: 'split', requests, rightDerive: true })
    await write(cluster, target, 'z', '3')
    await cluster.clock.advance(electionMs)
    const { index, term } = cluster.leaderOf(target)!.replica.progress.applied
    await change(cluster, target, { type: 'compact-log', index: index - 1, term })
    // Store 3 learns of the merge only after the snapshot.
    cluster.network.isLost = ({ regionId }) => regionId === source
    cluster.network.heal()
    await cluster.clock.advance(8 * electionMs)
    expect(await valueOn(cluster, 3, 'z')).toEqual(text('3'))
    expect(regionOn(cluster, 3, source)).toBeDefined()
    cluster.network.isLost = () => false
    await cluster.clock.advance(8 * electionMs)
    expect(regionOn(cluster, 3, source)).toBeUndefined()
    expect(regionOn(cluster, 3, 3)).toMatchObject({ startKey: text(''), endKey: text('m') })
    expect(await valueOn(cluster, 3, 'a')).toEqual(text('1'))
    await cluster.close()
  })

  it('roll back the merge if the target changes before committing it', async () => {
    const cluster = await startSplit()
    const { store, replica } = cluster.leaderOf(source)!
    const requests = [{ splitKey: text('p'), regionId: 3, peerIds: [301, 302, 303] }]
    const old = cluster.leaderOf(target)!.replica.region
    const { version } = replica.region.epoch
    const split = change(cluster, target, { type: 'split', requests, rightDerive: false })
    await store.store.mergeInto(source, old).catch(() => {})
    await split
    await cluster.clock.advance(2 * electionMs)
    expect(replica.merging).toBeUndefined()
    expect(replica.region.epoch.version, 'after PrepareMerge and RollbackMerge').toBe(version + 2)
    expect(replica.isLeader).toBe(true)
    await write(cluster, source, 'b', '3')
    await cluster.clock.advance(electionMs)
    for (const { id } of cluster.stores) {
      expect(await valueOn(cluster, id, 'b')).toEqual(text('3'))
      expect(regionOn(cluster, id, source)!.endKey).toEqual(text('m'))
    }
    await cluster.close()
  })

  it('reject reads and writes on the source during the merge', async () => {
    const cluster = await startSplit()
    await lead(cluster, target, 3)
    cluster.network.cut([3], [1, 2])
    cluster.network.cut([1, 2], [3])
    await merge(cluster)
    const { kv } = cluster.store(1)!
    const put = { type: 'put', cf: 'default', key: text('a'), value: text('9') } as const
    await expect(kv.write({ regionId: source }, [put])).rejects.toThrow(MergingModeError)
    expect(() => kv.snapshot({ regionId: source })).toThrow(MergingModeError)
    cluster.network.heal()
    await cluster.clock.advance(2 * electionMs)
    await expectMerged(cluster)
    expect(() => kv.snapshot({ regionId: source })).toThrow(RegionNotFoundError)
    await cluster.close()
  })

  it('serve no lease read on the source once others have committed the merge, even if the local disk lags', async () => {
    const cluster = await startSplit()
    await lead(cluster, target, 3)
    await write(cluster, source, 'a', '1')
    const slow = cluster.store(1)!
    // The other two peers commit the merge. The local Raft node returns the entry only once it is persisted.
    slow.engines.logDisk.latencyMs = 400
    slow.store.mergeInto(source, cluster.leaderOf(target)!.replica.region).catch(() => {})
    while (regionOn(cluster, 3, source) !== undefined) await cluster.clock.advance(1)
    expect(slow.store.replicas.get(source)).toMatchObject({ isLeader: true })
    expect(slow.store.replicas.get(source)!.reads.canReadLocally(cluster.clock.now())).toBe(false)
    slow.engines.logDisk.latencyMs = 1
    await cluster.clock.advance(electionMs)
    await expectMerged(cluster)
    await cluster.close()
  })

  it('leave no stale source replica that missed both its removal and the merge', async () => {
    const cluster = await startMergedWithout4()
    await cluster.clock.advance(4 * electionMs)
    expect(regionOn(cluster, 4, source)).toBeUndefined()
    expect(await valueOn(cluster, 4, 'a')).toBeUndefined()
    await cluster.close()
  })

  it('leave no stale source learner either, although it never requests votes', async () => {
    const cluster = await startMergedWithout4('learner')
    await cluster.clock.advance(4 * electionMs)
    expect(regionOn(cluster, 4, source)).toBeDefined()
    const errors: Error[] = []
    const { store } = cluster.store(4)!
    // The tombstone message for a merged region.
    const placementDriver = { regionById: async () => undefined }
    const { clock } = cluster
    const stalePeers = new StalePeerChecker(
      { store, placementDriver, clock, onError: (error) => errors.push(error) },
      { checkIntervalMs: electionMs, maxLeaderMissingMs: 3 * electionMs },
    )
    await clock.advance(8 * electionMs)
    expect(regionOn(cluster, 4, source)).toBeUndefined()
    expect(await valueOn(cluster, 4, 'a')).toBeUndefined()
    expect(errors).toEqual([])
    await stalePeers.close()
    await cluster.close()
  })

  it('leave no stale source replica whose known peers have all been removed too', async () => {
    const cluster = await startSplit({ storeCount: 4 })
    const changePeer = async (type: 'add-node' | 'remove-node', storeId: number) => {
      for (const regionId of [source, target]) {
        const { peers } = cluster.leaderOf(regionId)!.replica.region
        const added = { id: 100 * regionId + storeId, storeId, role: 'voter' } as const
        const peer = peers.find((each) => each.storeId === storeId) ?? added
        await change(cluster, regionId, { type: 'change-peers', changes: [{ type, peer }] })
      }
      await cluster.clock.advance(electionMs)
    }
    await cluster.crashStore(3)
    await changePeer('add-node', 4)
    await changePeer('remove-node', 2)
    for (const regionId of [source, target]) await lead(cluster, regionId, 4)
    await changePeer('remove-node', 3)
    await changePeer('remove-node', 1)
    await merge(cluster)
    await cluster.clock.advance(electionMs)
    for (const storeId of [1, 2, 4]) expect(regionOn(cluster, storeId, source), `on store ${storeId}`).toBeUndefined()

    await cluster.startStore(3)
    // As the check for stale peers does. PD no longer knows the source.
    for (const replica of cluster.store(3)!.store.replicas.values()) replica.peerTracker.wakeUpAll()
    await cluster.clock.advance(4 * electionMs)
    expect(regionOn(cluster, 3, source)).toBeUndefined()
    expect(await valueOn(cluster, 3, 'a')).toBeUndefined()
    expect(await valueOn(cluster, 4, 'a')).toEqual(text('1'))
    await cluster.close()
  })

  it('can be added, once merged, to a store that still has such a replica', async () => {
    const cluster = await startMergedWithout4()
    await cluster.crashStore(4)
    // The replica learns that its region was merged, but is not destroyed yet.
    await cluster.startStore(4, { merge: { checkIntervalMs: 1e9, maxLogGap: 10, maxEntryBytes: 64 * 1024 } })
    const { store } = cluster.leaderOf(target)!
    await cluster.clock.advance(4 * electionMs)
    expect(cluster.store(4)!.store.replicas.get(source)?.knownMergedInto).toMatchObject({ id: target })
    const learner = { id: 204, storeId: 4, role: 'learner' } as const
    await change(cluster, target, { type: 'change-peers', changes: [{ type: 'add-learner-node', peer: learner }] })
    await cluster.clock.advance(4 * electionMs)
    expect(store.store.failure).toBeUndefined()
    expect(regionOn(cluster, 4, source)).toBeUndefined()
    expect(await valueOn(cluster, 4, 'a')).toEqual(text('1'))
    expect(await valueOn(cluster, 4, 'z')).toEqual(text('2'))
    await cluster.close()
  })
})
