// @module-tag slow
import { type Peer, RegionNotFoundError, type RegionWithLeader } from '@stratakv/core'
import { newMessage } from '@stratakv/raft/internal'
import { describe, expect, it } from 'vitest'
import { applyStateKey, regionStateKey } from '../../src/keys.ts'
import { toPeerMessage } from '../../src/replica/outgoing-message.ts'
import { decodeApplyState, decodeRegionRecord, encodeRaftState, raftStateKey } from '../../src/state-records.ts'
import { StalePeerChecker } from '../../src/worker/stale-peer-checker.ts'
import { electionMs, learner, Scenario } from './scenario.ts'

/** Log GC would turn the appends that these tests wait for into snapshots. */
const options = {
  logGc: { intervalMs: 1e9, threshold: 50, maxCount: 1e4, maxBytes: 1e6, maxStoreBytes: 2 ** 40, maxReserveRounds: 6 },
}

async function stateOn4(s: Scenario, regionId = 1) {
  const record = await s.on(4).engines.engine.get('raft', regionStateKey(regionId))
  return record && decodeRegionRecord(regionStateKey(regionId), record).state
}

async function destroyOn4(s: Scenario, peer: Peer, regionId = 1) {
  await s.remove(peer, regionId)
  s.on(4).store.removeIfStale(s.leader(regionId).region)
}

/** Store 4 has the key `x` in region 2, and no replica of region 1. */
async function startWithNeighbor() {
  const s = await Scenario.start({ options })
  await s.put('x')
  await s.split()
  await s.add(learner(204), 2)
  await s.run()
  expect(await s.value(4, 'x')).toBe('x')
  return s
}

describe('a restart', () => {
  it('does not wait for a learner to lead a region whose only voter is elsewhere', async () => {
    const s = await Scenario.start({ voterCount: 1 })
    await s.add(learner(104))
    await s.run()
    await s.restart(4)
    expect(s.replica(4)!.isInitialized).toBe(true)
    await s.cluster.clock.settle(s.on(4).store.waitForSoleVoterLeaders(), electionMs)
    await s.end()
  })

  it('a peer records the applied index of its own removal before its tombstone, and a restart finishes destroying it', async () => {
    const s = await Scenario.start({ options })
    await s.put('a')
    await s.add(learner(104))
    await s.run()
    s.on(4).engines.kvDisk.latencyMs = 100
    // The leader applies the removal late, so the peer learns that it is committed.
    s.on(1).engines.kvDisk.latencyMs = 20
    s.cluster.network.isLost = ({ isTombstone }) => isTombstone
    await s.remove(learner(104))
    await s.until(() => s.replica(4)!.applyTarget.state.region.peers.length === 3)
    await s.cluster.clock.settle(s.on(4).store.close(), electionMs)
    expect(await stateOn4(s)).toBe('normal')
    const applyState = await s.on(4).engines.engine.get('raft', applyStateKey(1))
    expect(decodeApplyState(applyStateKey(1), applyState!).applied).toEqual(s.leader().progress.applied)
    await s.restart(4)
    await s.run()
    expect([await stateOn4(s), await s.value(4, 'a')]).toEqual(['tombstone', undefined])
    expect(s.on(4).store.replicas.isRemoved(1, learner(104))).toBe(true)
    await s.end()
  })

  it('keeps the data of other regions, and the term of a new peer, where a tombstone is', async () => {
    const s = await startWithNeighbor()
    s.holdSnapshots(4, 1)
    await s.add(learner(104))
    await s.run()
    await destroyOn4(s, learner(104))
    await s.add(learner(105))
    await s.run()
    expect([await stateOn4(s), s.replica(4)!.meta.id]).toEqual(['tombstone', 105])
    await s.restart(4)
    expect(await s.value(4, 'x')).toBe('x')
    expect(s.on(4).engines.logEngine.regions()).toContain(1)
    await s.end()
  })

  it('grants no vote while the lease of the leader may be valid', async () => {
    const s = await Scenario.start({ options })
    s.isolate(3)
    await s.restart(3)
    const { term, meta } = s.replica(3)!
    const vote = toPeerMessage(
      newMessage('vote', 103, 102, term + 1, { index: 99, logTerm: term }),
      s.replica(2)!,
      meta,
    )
    for (const expected of [term, term + 1]) {
      s.on(3).store.receive(vote)
      await s.run()
      expect(s.replica(3)!.term).toBe(expected)
    }
    await s.end()
  })
})

describe('an uninitialized peer that has received a message from a leader', () => {
  it('a restarted uninitialized peer grants no vote while the leader lease may still be valid', async () => {
    const s = await Scenario.start({ options })
    s.holdSnapshots(4, 1)
    await s.add({ id: 104, storeId: 4, role: 'voter' })
    await s.run()
    const { term, meta } = s.replica(4)!
    s.isolate(4)
    await s.run(20)
    await s.restart(4)
    s.on(4).store.receive(
      toPeerMessage(newMessage('vote', 104, 102, term + 1, { index: 99, logTerm: term }), s.replica(2)!, meta),
    )
    await s.run(20)
    expect(s.replica(4)!.term).toBe(term)
    await s.end()
  })
})

describe('the vote of an uninitialized peer', () => {
  /**
   * Peer 205 has replaced 204 in region 2. Store 4 knows neither, and its snapshot of region 1 from before the split is
   * held.
   */
  async function startUnaware() {
    const s = await Scenario.start({ options })
    const granted: string[] = []
    s.cluster.network.isLost = ({ regionId, from, to, message }) => {
      if (from.storeId === 4 && message.type === 'vote-response' && !message.reject)
        granted.push(`${from.id} for ${to.id}`)
      return regionId === 2 && (from.storeId === 4 || to.storeId === 4)
    }
    const parent = s.holdSnapshots(4, 1)
    await s.put('x')
    await s.add(learner(104))
    await s.until(() => parent.messages.length > 0)
    await s.split()
    await s.remove(learner(204), 2)
    await s.add({ id: 205, storeId: 4, role: 'voter' }, 2)
    const { term } = s.leader(2)
    /** Retries, because a request may only destroy an older peer, or arrive during the lease. */
    const requestVote = async (id: number, candidateId: number) => {
      const vote = newMessage('vote', id, candidateId, term + 1, { index: 99, logTerm: term })
      for (let attempt = 0; attempt < 3; attempt++) {
        s.on(4).store.receive(toPeerMessage(vote, s.replica(candidateId - 200, 2)!, { id, storeId: 4, role: 'voter' }))
        await s.run()
      }
    }
    return {
      s,
      parent,
      requestVote,
      votesOf: (id: number) => [...new Set(granted)].filter((v) => v.startsWith(`${id}`)),
    }
  }

  it('survives a restart and a late split that names an older peer', async () => {
    const { s, parent, requestVote, votesOf } = await startUnaware()
    await requestVote(205, 202)
    await s.restart(4)
    await s.run(500)
    parent.release()
    await s.until(() => s.replica(4)!.region.epoch.version === 2)
    await requestVote(205, 203)
    expect(votesOf(205)).toEqual(['205 for 202'])
    s.heal()
    await s.run(3 * electionMs)
    expect([s.replica(4, 2)!.meta.id, s.replica(4, 2)!.hasData, await s.value(4, 'x')]).toEqual([205, true, 'x'])
    await s.end()
  })

  it.each(['cast', 'inherited'])(
    'survives a restart and a late message to an older peer, if it was %s',
    async (how) => {
      const { s, requestVote, votesOf } = await startUnaware()
      if (how === 'inherited') {
        await requestVote(204, 202)
        await s.restart(4)
      }
      await requestVote(205, 202)
      await s.restart(4)
      await requestVote(204, 202)
      await requestVote(205, 203)
      expect(votesOf(205)).toEqual(['205 for 202'])
      await s.end()
    },
  )

  it('is read from a log that has no peer id', async () => {
    const { s, requestVote, votesOf } = await startUnaware()
    const value = encodeRaftState({ hardState: { term: s.leader(2).term + 1, vote: 202, commit: 0 }, lastIndex: 0 })
    const { logEngine } = s.on(4).engines
    const written = logEngine.write([{ type: 'put', regionId: 2, key: raftStateKey, value }], { sync: true })
    await s.cluster.clock.settle(Promise.resolve(written), electionMs)
    await s.restart(4)
    await requestVote(205, 203)
    await requestVote(205, 202)
    expect(votesOf(205)).toEqual(['205 for 202'])
    await s.end()
  })
})

describe('a snapshot', () => {
  it('a peer that is destroyed while it applies a snapshot is not revived by that snapshot', async () => {
    const s = await Scenario.start({ options })
    await s.put('a')
    s.on(4).engines.kvDisk.latencyMs = 200
    await s.add(learner(104))
    await s.until(() => s.on(4).store.snapshotCounts.applying === 1)
    s.isolate(4)
    await destroyOn4(s, learner(104))
    await s.run()
    expect([await stateOn4(s), await s.value(4, 'a')]).toEqual(['tombstone', undefined])
    await s.restart(4)
    expect(s.replica(4)).toBeUndefined()
    await s.end()
  })

  it('and the entries that arrive together with it are durable when they are acknowledged', async () => {
    const s = await Scenario.start({ options })
    const held = s.holdSnapshots(4, 1)
    await s.add(learner(104))
    await s.until(() => held.messages.length > 0)
    await s.put('a')
    const { index, term } = held.messages[0]!.message.snapshot!
    const entries = s.leader().log.entries(index + 1, index + 2, 1e6)
    const { store } = s.on(4)
    const receive = store.receive.bind(store)
    store.receive = (message) => {
      if (message.message.type !== 'snapshot') return
      receive(message)
      receive({ ...message, message: newMessage('append', 104, 101, term, { index, logTerm: term, entries }) })
    }
    held.release()
    await s.until(() => s.leader().node.progress.get(104)!.match === index + 1)
    await s.restart(4)
    expect(s.replica(4)!.node.lastIndex).toBe(index + 1)
    await s.end()
  })

  it.each([0, 30])(
    'applying a snapshot completes after a crash at any step, over a log with %i uncommitted entries',
    async (count) => {
      for (let crashMs = 0; crashMs < 6; crashMs++) {
        const s = await Scenario.start({ options, storeCount: 3 })
        const old = s.leader()
        s.isolate(1)
        for (let at = 0; at < count; at++)
          old.proposeOrForward({ epoch: old.region.epoch, body: { type: 'write', changes: [] } })
        await s.run(2 * electionMs)
        await s.put('a')
        await s.compact()
        s.heal()
        await s.until(() => !old.hasData)
        await s.run(crashMs)
        await s.restart(1)
        await s.put('b')
        await s.run()
        await s.restart(1)
        await s.run(500)
        expect([await s.value(1, 'a'), await s.value(1, 'b')]).toEqual(['a', 'b'])
        expect(s.replica(1)!.node.lastIndex).toBe(s.leader().node.lastIndex)
        await s.end()
      }
    },
  )

  it('an applied snapshot is persisted before its file is deleted', async () => {
    const s = await Scenario.start({ options })
    await s.put('a')
    await s.add(learner(104))
    await s.until(() => s.replica(4)?.hasData)
    await s.cluster.diskOf(4).syncDirectory('/snapshots')
    expect(await s.cluster.diskOf(4).list('/snapshots')).toEqual([])
    await s.restart(4)
    expect(await s.value(4, 'a')).toBe('a')
    await s.end()
  })

  it('no snapshot file is left when the receiving peer is destroyed during the transfer', async () => {
    const s = await Scenario.start({ options })
    await s.put('a')
    await s.add(learner(104))
    await s.until(() => s.on(4).store.snapshotCounts.receiving === 1)
    s.on(4).store.removeIfStale(s.cluster.firstRegion)
    await s.run()
    expect(await s.cluster.diskOf(4).list('/snapshots')).toEqual([])
    await s.end()
  })
})

describe('a split that is applied after messages have created the new peer', () => {
  /** Store 4 has the uninitialized peer 204. The snapshot of region 1 from before the split is held. */
  async function startLate() {
    const s = await Scenario.start({ options })
    const parent = s.holdSnapshots(4, 1)
    const child = s.holdSnapshots(4, 2)
    await s.put('x')
    await s.add(learner(104))
    await s.until(() => parent.messages.length > 0)
    await s.split()
    expect(s.replica(4, 2)).toMatchObject({ isInitialized: false })
    const applySplit = async () => {
      s.cluster.network.isLost = ({ regionId, to }) => regionId === 2 && to.storeId === 4
      await s.run(500)
      parent.release()
      await s.until(() => s.replica(4)!.applyTarget.state.region.epoch.version === 2)
    }
    return { s, child, applySplit }
  }

  it('survives a restart before the first append', async () => {
    const { s, applySplit } = await startLate()
    await applySplit()
    await s.run()
    await s.restart(4)
    expect([s.replica(4, 2)!.isInitialized, s.replica(4, 2)!.term]).toEqual([true, s.leader(2).term])
    await s.end()
  })

  it('does not let the peer vote during the lease of a leader that has contacted it', async () => {
    const { s, applySplit } = await startLate()
    await applySplit()
    await s.until(() => s.replica(4, 2)!.isInitialized)
    const { term, meta } = s.replica(4, 2)!
    s.on(4).store.receive(
      toPeerMessage(newMessage('vote', 204, 202, term + 1, { index: 99, logTerm: term }), s.replica(2, 2)!, meta),
    )
    await s.run(20)
    expect(s.replica(4, 2)!.term).toBe(term)
    await s.end()
  })

  it('keeps the hard state that the peer had before a restart', async () => {
    const { s, applySplit } = await startLate()
    s.isolate(4)
    await s.run(20)
    await s.restart(4)
    await applySplit()
    await s.run()
    expect([s.replica(4, 2)!.isInitialized, s.replica(4, 2)!.term]).toEqual([true, s.leader(2).term])
    await s.end()
  })

  it('applying a split late does not revive a new peer that was already destroyed', async () => {
    const { s, child, applySplit } = await startLate()
    await destroyOn4(s, learner(204), 2)
    await applySplit()
    child.release()
    await s.run()
    expect([await stateOn4(s, 2), s.replica(4, 2)?.meta]).toEqual(['tombstone', undefined])
    await s.end()
  })

  it('does not replace a newer peer', async () => {
    const { s, child, applySplit } = await startLate()
    await s.remove(learner(204), 2)
    await s.add(learner(205), 2)
    await s.run()
    await applySplit()
    await s.run()
    expect(s.replica(4, 2)!.meta.id).toBe(205)
    s.heal()
    child.release()
    await s.put('y', 2)
    await s.run()
    expect([await s.value(4, 'x'), await s.value(4, 'y')]).toEqual(['x', 'y'])
    await s.end()
  })

  it('an uninitialized peer that is removed while the split that initializes it is being written is destroyed with its data', async () => {
    const { s, applySplit } = await startLate()
    s.on(4).engines.kvDisk.latencyMs = 200
    await applySplit()
    await destroyOn4(s, learner(204), 2)
    await s.run()
    expect([await stateOn4(s, 2), s.replica(4, 2)?.meta, await s.value(4, 'x')]).toEqual([
      'tombstone',
      undefined,
      undefined,
    ])
    await s.end()
  })
})

describe('a removed peer', () => {
  it('a destroyed peer rejects commands and writes nothing to the Raft log when a late event reaches it', async () => {
    const s = await Scenario.start({ options })
    await s.add(learner(104))
    await s.run()
    s.isolate(4)
    await s.remove(learner(104))
    const replica = s.replica(4)!
    // The new term is not persisted yet when the peer is destroyed.
    replica.step(toPeerMessage(newMessage('heartbeat', 104, 101, 99), s.leader(), replica.meta))
    s.on(4).store.removeIfStale(s.leader().region)
    await s.run()
    replica.reportSnapshot(101, false)
    await s.run()
    expect(s.on(4).engines.logEngine.regions()).toEqual([])
    await expect(
      replica.propose({ epoch: replica.region.epoch, body: { type: 'write', changes: [] } }),
    ).rejects.toThrow(RegionNotFoundError)
    await s.end()
  })

  it('a removed peer is destroyed by a tombstone message even if its role has changed', async () => {
    const s = await Scenario.start({ options })
    s.isolate(3)
    await s.add(learner(103, 3))
    await s.remove(learner(103, 3))
    expect(s.replica(3)!.meta.role).toBe('voter')
    s.on(3).store.receive({
      ...toPeerMessage(newMessage('heartbeat', 103, 101, 0), s.leader(), learner(103, 3)),
      isTombstone: true,
    })
    await s.run()
    expect(s.replica(3)?.meta).toBeUndefined()
    await s.end()
  })

  async function checkStalePeers(s: Scenario, maxLeaderMissingMs: number, route?: RegionWithLeader) {
    const placementDriver = { regionById: async () => route }
    const stalePeers = new StalePeerChecker(
      {
        store: s.on(4).store,
        placementDriver,
        clock: s.cluster.clock,
        onError: (error) => expect.unreachable(error.message),
      },
      { checkIntervalMs: electionMs, maxLeaderMissingMs },
    )
    expect(s.replica(4)).toBeDefined()
    s.heal()
    await s.run(4 * electionMs)
    await stalePeers.close()
  }

  it('a new peer is not destroyed because of an older record that PD has loaded from disk', async () => {
    const s = await Scenario.start({ options })
    const { region } = s.leader()
    s.holdSnapshots(4, 1)
    await s.add(learner(104))
    await s.run()
    for (const storeId of [1, 2, 3]) await s.cluster.crashStore(storeId)
    await checkStalePeers(s, electionMs, { region, leader: undefined })
    expect(s.replica(4)).toBeDefined()
    await s.end()
  })

  it('a removed learner is destroyed long before max-leader-missing-duration has passed', async () => {
    const s = await Scenario.start({ options })
    await s.add(learner(104))
    await s.run()
    s.isolate(4)
    await s.remove(learner(104))
    await checkStalePeers(s, 1e9)
    expect(await stateOn4(s)).toBe('tombstone')
    await s.end()
  })

  it('a removed peer that was never initialized is destroyed after its region is merged', async () => {
    const s = await Scenario.start({ options })
    await s.split()
    s.holdSnapshots(4, 1)
    await s.add(learner(104))
    await s.run()
    s.isolate(4)
    await s.remove(learner(104))
    await s.run()
    await s.merge()
    await s.run()
    await checkStalePeers(s, electionMs)
    expect(await stateOn4(s)).toBe('tombstone')
    await s.end()
  })

  it('destroying a stale peer of a merge source does not delete the snapshot data of the merge target', async () => {
    const s = await Scenario.start({ options })
    await s.put('a')
    await s.split()
    await s.add(learner(104))
    await s.run()
    await s.cluster.crashStore(4)
    await s.remove(learner(104))
    const { region } = s.leader()
    await s.run()
    await s.merge()
    await s.run()
    await s.cluster.startStore(4, { merge: { checkIntervalMs: 1e9, maxLogGap: 10, maxEntryBytes: 65_536 } })
    s.replica(4)!.peerTracker.wakeUpAll()
    const held = s.holdSnapshots(4, 2)
    await s.add(learner(204), 2)
    await s.until(() => held.messages.length > 0)
    s.on(4).engines.logDisk.latencyMs = 200
    s.on(4).store.removeIfStale(region)
    held.release()
    await s.run(2 * electionMs)
    expect([await stateOn4(s), await s.value(4, 'a')]).toEqual(['tombstone', 'a'])
    await s.end()
  })
})

it('a leader transfer succeeds when the target is still applying its promotion', async () => {
  const s = await Scenario.start({ options })
  await s.add(learner(104))
  await s.run()
  s.on(4).engines.kvDisk.latencyMs = 100
  await s.add({ id: 104, storeId: 4, role: 'voter' })
  await s.run(10)
  await s.leader().transferLeader(104)
  await s.run(500)
  expect(s.leader().meta.id).toBe(104)
  await s.end()
})
