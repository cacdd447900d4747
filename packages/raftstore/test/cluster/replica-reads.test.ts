import {
  EpochNotMatchError,
  type KvContext,
  MergingModeError,
  NotLeaderError,
  ReadIndexNotReadyError,
  type ReplicaRead,
  StoreStoppedError,
  seededRandom,
} from '@stratakv/core'
import type { ReplicaReadGuard } from '@stratakv/core/internal'
import { newMessage } from '@stratakv/raft/internal'
import { afterEach, describe, expect, it } from 'vitest'
import { learner, Scenario } from './scenario.ts'
import { baseTickMs, type ClusterStore, electionTicks, reserveBytes, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const context: KvContext = { regionId: 1, replicaRead: true }
const key = Uint8Array.of(0x61)
const put = (value: number) => ({ type: 'put', cf: 'default', key, value: Uint8Array.of(value) }) as const
const read: ReplicaRead = { readTs: 7n, ranges: [{ start: key, end: Uint8Array.of(0x61, 0) }] }

let cluster: SimulatedCluster

/** Three stores, on which the key has the value 1. */
async function start({ isHibernating = false } = {}): Promise<void> {
  // A leader whose disk hangs must stay in place.
  const options = { hibernation: { isEnabled: isHibernating, staleCheckTicks: 100 }, failureTimeoutMs: 600_000 }
  cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, options })
  await cluster.clock.advance(electionMs)
  await write(1)
}

// Its disks need time to finish their writes.
afterEach(() => cluster.clock.settle(cluster.close(), 60_000))

const leader = () => cluster.leaderOf(1)!.store
const followers = () => cluster.stores.filter(({ id }) => id !== leader().id)
const write = (value: number) => cluster.clock.settle(leader().kv.write({ regionId: 1 }, [put(value)]), 5_000)

/** The value of the key, as `store` reads it. */
async function valueAt({ kv }: ClusterStore, what?: ReplicaRead, at = context): Promise<number | undefined> {
  const snapshot = await kv.snapshot(at, what)
  const value = await snapshot.get('default', key)
  snapshot.release()
  return value?.[0]
}

/** Like `valueAt`, but advances the clock until the read finishes. */
const readSettled = (store: ClusterStore, what?: ReplicaRead, at = context) =>
  cluster.clock.settle(valueAt(store, what, at), 60_000)

function isolate({ id }: ClusterStore): void {
  const others = cluster.stores.map((store) => store.id).filter((other) => other !== id)
  cluster.network.cut([id], others)
  cluster.network.cut(others, [id])
}

describe('a follower read', () => {
  it('sees every acknowledged write, and requires replicaRead', async () => {
    await start()
    for (let value = 2; value < 20; value++) {
      await write(value)
      for (const store of cluster.stores) expect(await readSettled(store)).toBe(value)
    }
    for (const { kv } of followers()) {
      expect(() => kv.snapshot({ regionId: 1 })).toThrow(NotLeaderError)
      await expect(kv.write(context, [put(0)])).rejects.toThrow(NotLeaderError)
    }
  })

  it('wakes up a hibernating region', async () => {
    await start({ isHibernating: true })
    await cluster.clock.advance(2 * electionMs)
    const [follower] = followers()
    expect(cluster.stores.every(({ store }) => store.replicas.get(1)!.isHibernating)).toBe(true)
    const before = cluster.clock.now()
    expect(await readSettled(follower!)).toBe(1)
    expect(cluster.clock.now() - before).toBeLessThan(baseTickMs * electionTicks)
    expect(cluster.leaderOf(1)!.replica.isHibernating).toBe(false)
  })

  it('is retried when its ReadIndex request is lost', async () => {
    await start()
    const [follower] = followers()
    isolate(follower!)
    const value = valueAt(follower!)
    await cluster.clock.advance(baseTickMs)
    cluster.network.heal()
    expect(await cluster.clock.settle(value, electionMs)).toBe(1)
  })

  it('is resent to the new leader after a leader change', async () => {
    await start()
    const [reader, next] = followers()
    cluster.network.cut([reader!.id], [leader().id])
    const value = valueAt(reader!)
    await cluster.clock.advance(baseTickMs)
    await cluster.clock.settle(cluster.leaderOf(1)!.replica.transferLeader(100 + next!.id), 5_000)
    expect(await cluster.clock.settle(value, electionMs)).toBe(1)
    expect(leader().id).toBe(next!.id)
  })

  it('is resent when the same leader is elected in a later term', async () => {
    await start()
    const [first, [reader, other]] = [leader(), followers()]
    cluster.network.isLost = ({ message, to }) => message.type === 'append' && to.storeId === reader!.id
    await write(2)
    const value = valueAt(reader!)
    await cluster.clock.advance(20)

    // The reader has its read index, and never hears of the leader in between.
    isolate(reader!)
    for (const { id } of [other!, first]) {
      await cluster.clock.settle(cluster.leaderOf(1)!.replica.transferLeader(100 + id), 5_000)
      await cluster.clock.advance(baseTickMs)
      expect(leader().id).toBe(id)
    }
    let requestCount = 0
    cluster.network.isLost = ({ message }) => {
      if (message.type === 'read-index') requestCount++
      return false
    }
    cluster.network.heal()
    expect(await cluster.clock.settle(value, electionMs)).toBe(2)
    expect(requestCount, 'ReadIndex requests in the new term').toBe(1)
  })

  it('fails when no leader responds', async () => {
    await start()
    const [follower] = followers()
    isolate(follower!)
    const before = cluster.clock.now()
    const error = await readSettled(follower!).catch((failure: unknown) => failure)
    expect(error).toBeOneOf([expect.any(ReadIndexNotReadyError), expect.any(NotLeaderError)])
    expect(cluster.clock.now() - before).toBeLessThanOrEqual(baseTickMs * electionTicks)
    await cluster.clock.advance(2 * electionMs)
    // The follower has lost its leader, and reports that immediately.
    await expect(valueAt(follower!)).rejects.toThrow(NotLeaderError)
  })

  it('a follower read times out when the follower does not receive the entries up to the read index', async () => {
    await start()
    const [follower] = followers()
    // ReadIndex messages and heartbeats are still delivered.
    cluster.network.isLost = ({ message, to }) => message.type === 'append' && to.storeId === follower!.id
    await write(2)
    await expect(readSettled(follower!)).rejects.toThrow(ReadIndexNotReadyError)
    cluster.network.isLost = () => false
    await cluster.clock.advance(electionMs)
    expect(await readSettled(follower!)).toBe(2)
  })

  it('is rejected if the region was split during the wait', async () => {
    await start()
    const [follower] = followers()
    const epoch = cluster.firstRegion.epoch
    const { replica } = cluster.leaderOf(1)!
    const requests = [{ splitKey: Uint8Array.of(0x60), regionId: 2, peerIds: [201, 202, 203] }]
    const split = replica.propose({ epoch, body: { type: 'split', requests, rightDerive: true } })
    await cluster.clock.settle(split, 5_000)
    // The follower does not know that the split is committed, so it accepts the request.
    expect(follower!.store.replicas.get(1)!.region.epoch).toEqual(epoch)
    await expect(readSettled(follower!, undefined, { ...context, epoch })).rejects.toThrow(EpochNotMatchError)
  })

  it('is rejected while the region is being merged', async () => {
    await start()
    const { replica } = cluster.leaderOf(1)!
    const requests = [{ splitKey: Uint8Array.of(0x62), regionId: 2, peerIds: [201, 202, 203] }]
    const { epoch } = cluster.firstRegion
    await cluster.clock.settle(replica.propose({ epoch, body: { type: 'split', requests, rightDerive: true } }), 5_000)
    await cluster.clock.advance(electionMs)
    const { store, replica: source } = cluster.leaderOf(2)!
    await cluster.clock.settle(store.store.mergeInto(2, cluster.leaderOf(1)!.replica.region), 5_000)
    const reader = cluster.stores.find(({ id }) => id !== store.id)!
    // The reader does not know that the merge is prepared.
    expect(reader.store.replicas.get(2)!.merging).toBeUndefined()
    const at = { regionId: source.regionId, replicaRead: true }
    await expect(readSettled(reader, undefined, at)).rejects.toThrow(MergingModeError)
  })
})

describe('a leader read while the disk of the leader hangs', () => {
  const hangMs = 20 * electionMs
  const onLeader = { regionId: 1 }

  /** Commits a write through the followers alone. */
  async function commitWithoutLeaderDisk(value: number): Promise<void> {
    const { logDisk } = leader().engines
    logDisk.latencyMs = hangMs
    leader()
      .kv.write(onLeader, [put(value)])
      .catch(() => {})
    await cluster.clock.advance(2 * baseTickMs)
    logDisk.latencyMs = 1
  }

  /** Lets time pass. Reads keep the lease valid. */
  async function keepReading(durationMs: number): Promise<void> {
    const { reads } = cluster.leaderOf(1)!.replica
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += baseTickMs) {
      reads.waitReadable()?.catch(() => {})
      await cluster.clock.advance(baseTickMs)
    }
    expect(reads.canReadLocally(cluster.clock.now())).toBe(true)
  }

  it.each([0, electionMs, 3 * electionMs])('sees what a follower has returned %i ms earlier', async (delayMs) => {
    await start()
    await commitWithoutLeaderDisk(2)
    expect(await readSettled(followers()[0]!)).toBe(2)
    await keepReading(delayMs)
    expect(await readSettled(leader(), undefined, onLeader)).toBe(2)
  })

  it('does not wait for the disk if no follower has asked for a read index in this term', async () => {
    await start()
    expect(await readSettled(followers()[0]!)).toBe(1)
    // The leadership moves away and back, which starts a new term.
    for (const { id } of [followers()[0]!, leader()]) {
      await cluster.clock.settle(cluster.leaderOf(1)!.replica.transferLeader(100 + id), 5_000)
      await cluster.clock.advance(electionMs)
    }
    await commitWithoutLeaderDisk(2)
    expect(await valueAt(leader(), undefined, onLeader)).toBe(1)
  })

  it('does not wait for the disk because the previous leader had a read when it was deposed', async () => {
    await start()
    const [previous, [next]] = [cluster.leaderOf(1)!.replica, followers()]
    let requestCount = 0
    cluster.network.isLost = ({ message }) => {
      if (message.type === 'read-index') requestCount++
      return false
    }
    // The read and the first message of the next leader arrive in the same poll round.
    previous.reads.revokeLease(previous.term)
    const outcome = previous.reads.waitReadable()!
    const from = previous.peerTracker.byId(100 + next!.id)!
    const message = newMessage('heartbeat', previous.meta.id, from.id, previous.term + 1)
    const { epoch } = previous.region
    previous.step({ regionId: 1, epoch, from, to: previous.meta, range: undefined, isTombstone: false, message })
    await expect(cluster.clock.settle(outcome, baseTickMs)).rejects.toThrow(NotLeaderError)
    await cluster.clock.advance(baseTickMs)
    expect(requestCount, 'ReadIndex requests that would make the next leader wait').toBe(0)
  })
})

it('a failed store that is the only voter rejects reads if a learner has returned a newer value', async () => {
  const scenario = await Scenario.start({ voterCount: 1 })
  cluster = scenario.cluster
  await scenario.add(learner(104))
  await write(1)
  await scenario.run()

  // With little free space, a write is acknowledged only when it is in the engine.
  const voter = leader()
  voter.diskSpace.report(100 * reserveBytes)
  let failWrite = () => {}
  voter.engines.engine.write = () =>
    new Promise((_, reject) => {
      failWrite = () => reject(new Error('EIO'))
    })
  voter.kv.write({ regionId: 1 }, [put(2)]).catch(() => {})
  await cluster.clock.advance(baseTickMs)
  expect(await readSettled(scenario.on(4))).toBe(2)

  failWrite()
  await scenario.until(() => voter.store.failure)
  await expect(valueAt(voter, undefined, { regionId: 1 })).rejects.toThrow(StoreStoppedError)
})

describe('a transactional follower read', () => {
  class Locked extends Error {}

  /** Records the reads that it checks, and rejects those at `rejectedTs`. */
  function guardAt(checked: ReplicaRead[], rejectedTs?: bigint): ReplicaReadGuard {
    return {
      check(what) {
        checked.push(what)
        return what.readTs === rejectedTs ? Uint8Array.of(Number(what.readTs)) : undefined
      },
      toError: (rejection) => new Locked(`locked at ${rejection[0]}`),
    }
  }

  it('is checked on the store of the leader', async () => {
    await start()
    const checked = new Map(cluster.stores.map(({ id }) => [id, [] as ReplicaRead[]]))
    for (const { id, store } of cluster.stores) store.setReadGuard(guardAt(checked.get(id)!))
    const [first, second] = followers()
    expect(await readSettled(first!, read)).toBe(1)
    expect(checked.get(leader().id)).toEqual([read])
    expect(checked.get(first!.id)).toEqual([])
    expect(checked.get(second!.id)).toEqual([])
  })

  it('is rejected by a conflicting lock, without affecting other reads in the same batch', async () => {
    await start()
    const lockedTs = 8n
    for (const { store } of cluster.stores) store.setReadGuard(guardAt([], lockedTs))
    const [follower] = followers()
    const reads = [undefined, read, { ...read, readTs: lockedTs }, { ...read, readTs: lockedTs + 1n }]
    const outcomes = Promise.allSettled(reads.map((what) => valueAt(follower!, what)))
    const [raw, earlier, locked, later] = await cluster.clock.settle(outcomes, 5_000)
    expect(locked).toEqual({ status: 'rejected', reason: new Locked(`locked at ${lockedTs}`) })
    for (const other of [raw, earlier, later]) expect(other).toEqual({ status: 'fulfilled', value: 1 })
  })

  it('waits until the store of the leader has a guard', async () => {
    await start()
    const [follower] = followers()
    const value = valueAt(follower!, read)
    await cluster.clock.advance(2 * baseTickMs)
    expect(await Promise.race([value, 'waiting'])).toBe('waiting')

    leader().store.setReadGuard(guardAt([]))
    expect(await cluster.clock.settle(value, electionMs)).toBe(1)
  })
})
