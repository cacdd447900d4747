// @module-tag slow

import { type Peer, RegionNotFoundError, type RegionWithLeader } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { applyStateKey, regionStateKey } from '../../src/keys.ts'
import { toPeerMessage } from '../../src/replica/outgoing-message.ts'
import {
  decodeApplyState,
  decodeRaftState,
  decodeRegionRecord,
  encodeRaftState,
  raftStateKey,
} from '../../src/state-records.ts'
import { StalePeerChecker } from '../../src/worker/stale-peer-checker.ts'
import { raftMessage } from './raft-message.ts'
import { electionMs, learner, Scenario } from './scenario.ts'

/** Log GC would turn the appends that these tests wait for into snapshots. */
const options = {
  logGc: { intervalMs: 1e9, threshold: 50, maxCount: 1e4, maxBytes: 1e6, maxStoreBytes: 2 ** 40, maxReserveRounds: 6 },
}
const versionAfterSplit = 2
/** A candidate's last index that is beyond every log in these tests, so its log is no reason to refuse it a vote. */
const upToDateIndex = 99

/** The state in the region's record on store 4. */
async function stateOn4(scenario: Scenario, regionId = 1) {
  const record = await scenario.on(4).engines.engine.get('raft', regionStateKey(regionId))
  return record && decodeRegionRecord(regionStateKey(regionId), record).state
}

/** Removes a peer from its region, and tells store 4, as the check for stale peers would. */
async function destroyOn4(scenario: Scenario, peer: Peer, regionId = 1) {
  await scenario.remove(peer, regionId)
  scenario.on(4).store.removeIfStale(scenario.leader(regionId).region)
}

/** Store 4 has the key `x` in region 2, and no replica of region 1. */
async function startWithNeighbor() {
  const scenario = await Scenario.start({ options })
  await scenario.put('x')
  await scenario.split()
  await scenario.add(learner(204), 2)
  await scenario.run()
  expect(await scenario.value(4, 'x')).toBe('x')
  return scenario
}

describe('a restart', () => {
  it('does not wait for a learner to lead a region whose only voter is elsewhere', async () => {
    const scenario = await Scenario.start({ voterCount: 1 })
    await scenario.add(learner(104))
    await scenario.run()
    await scenario.restart(4)
    expect(scenario.replica(4)!.isInitialized).toBe(true)
    await scenario.cluster.clock.settle(scenario.on(4).store.waitForSoleVoterLeaders(), electionMs)
    await scenario.end()
  })

  it('a peer records the applied index of its own removal before its tombstone, and a restart finishes destroying it', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.put('a')
    await scenario.add(learner(104))
    await scenario.run()
    scenario.on(4).engines.kvDisk.latencyMs = 100
    // The leader applies the removal late, so the peer learns that it is committed.
    scenario.on(1).engines.kvDisk.latencyMs = 20
    scenario.cluster.network.isLost = ({ isTombstone }) => isTombstone
    await scenario.remove(learner(104))
    await scenario.until(() => scenario.replica(4)!.applyTarget.state.region.peers.length === 3)
    await scenario.cluster.clock.settle(scenario.on(4).store.close(), electionMs)
    expect(await stateOn4(scenario)).toBe('normal')
    const applyState = await scenario.on(4).engines.engine.get('raft', applyStateKey(1))
    expect(decodeApplyState(applyStateKey(1), applyState!).applied).toEqual(scenario.leader().progress.applied)

    await scenario.restart(4)
    await scenario.run()
    expect(await stateOn4(scenario)).toBe('tombstone')
    expect(await scenario.value(4, 'a')).toBeUndefined()
    expect(scenario.on(4).store.replicas.isRemoved(1, learner(104))).toBe(true)
    await scenario.end()
  })

  it('keeps the data of other regions, and the term of a new peer, where a tombstone is', async () => {
    const scenario = await startWithNeighbor()
    scenario.holdSnapshots(4, 1)
    await scenario.add(learner(104))
    await scenario.run()
    await destroyOn4(scenario, learner(104))
    await scenario.add(learner(105))
    await scenario.run()
    expect(await stateOn4(scenario), 'of peer 104').toBe('tombstone')
    expect(scenario.replica(4)!.meta.id).toBe(105)
    const { term } = scenario.replica(4)!

    await scenario.restart(4)
    expect(await scenario.value(4, 'x')).toBe('x')
    const { logEngine } = scenario.on(4).engines
    expect(logEngine.regions()).toContain(1)
    expect(decodeRaftState((await logEngine.get(1, raftStateKey))!).hardState.term).toBe(term)
    await scenario.end()
  })

  it('grants no vote while the lease of the leader may be valid', async () => {
    const scenario = await Scenario.start({ options })
    scenario.isolate(3)
    await scenario.restart(3)
    const { term, meta } = scenario.replica(3)!
    const vote = toPeerMessage(
      raftMessage({ type: 'vote', from: 102, to: 103, term: term + 1, index: upToDateIndex, logTerm: term }),
      scenario.replica(2)!,
      meta,
    )
    scenario.on(3).store.receive(vote)
    await scenario.run()
    expect(scenario.replica(3)!.term, 'after a request during the lease').toBe(term)

    scenario.on(3).store.receive(vote)
    await scenario.run()
    expect(scenario.replica(3)!.term, 'after a later request').toBe(term + 1)
    await scenario.end()
  })
})

describe('an uninitialized peer that has received a message from a leader', () => {
  it('a restarted uninitialized peer grants no vote while the leader lease may still be valid', async () => {
    const scenario = await Scenario.start({ options })
    scenario.holdSnapshots(4, 1)
    await scenario.add({ id: 104, storeId: 4, role: 'voter' })
    await scenario.run()
    const { term, meta } = scenario.replica(4)!
    scenario.isolate(4)
    await scenario.run(20)
    await scenario.restart(4)
    const vote = toPeerMessage(
      raftMessage({ type: 'vote', from: 102, to: 104, term: term + 1, index: upToDateIndex, logTerm: term }),
      scenario.replica(2)!,
      meta,
    )
    scenario.on(4).store.receive(vote)
    await scenario.run(20)
    expect(scenario.replica(4)!.term, 'after a request during the lease').toBe(term)

    await scenario.run(electionMs)
    scenario.on(4).store.receive(vote)
    await scenario.run(20)
    expect(scenario.replica(4)!.term, 'after the same request once the lease has ended').toBe(term + 1)
    await scenario.end()
  })
})

describe('the vote of an uninitialized peer', () => {
  /**
   * Peer 205 has replaced 204 in region 2. Store 4 knows neither, and its snapshot of region 1 from before the split is
   * held.
   */
  async function startUnaware() {
    const scenario = await Scenario.start({ options })
    const granted: string[] = []
    scenario.cluster.network.isLost = ({ regionId, from, to, message }) => {
      if (from.storeId === 4 && message.type === 'vote-response' && !message.reject)
        granted.push(`${from.id} for ${to.id}`)
      return regionId === 2 && (from.storeId === 4 || to.storeId === 4)
    }
    const parent = scenario.holdSnapshots(4, 1)
    await scenario.put('x')
    await scenario.add(learner(104))
    await scenario.until(() => parent.messages.length > 0)
    await scenario.split()
    await scenario.remove(learner(204), 2)
    await scenario.add({ id: 205, storeId: 4, role: 'voter' }, 2)
    const { term } = scenario.leader(2)
    /**
     * Asks a peer on store 4 for its vote, always in the same term. Retries, because a request may only destroy an
     * older peer, or arrive during the lease.
     */
    const requestVote = async ({ voter: id, candidate: candidateId }: { voter: number; candidate: number }) => {
      const vote = raftMessage({
        type: 'vote',
        from: candidateId,
        to: id,
        term: term + 1,
        index: upToDateIndex,
        logTerm: term,
      })
      for (let attempt = 0; attempt < 3; attempt++) {
        scenario
          .on(4)
          .store.receive(
            toPeerMessage(vote, scenario.replica(candidateId - 200, 2)!, { id, storeId: 4, role: 'voter' }),
          )
        await scenario.run()
      }
    }
    return {
      scenario,
      parent,
      requestVote,
      votesOf: (id: number) => [...new Set(granted)].filter((vote) => vote.startsWith(`${id}`)),
    }
  }

  it('survives a restart and a late split that names an older peer', async () => {
    const { scenario, parent, requestVote, votesOf } = await startUnaware()
    await requestVote({ voter: 205, candidate: 202 })
    await scenario.restart(4)
    await scenario.run(500)
    parent.release()
    await scenario.until(() => scenario.replica(4)!.region.epoch.version === versionAfterSplit)
    await requestVote({ voter: 205, candidate: 203 })
    expect(votesOf(205)).toEqual(['205 for 202'])

    scenario.heal()
    await scenario.run(3 * electionMs)
    expect(scenario.replica(4, 2)!.meta.id).toBe(205)
    expect(scenario.replica(4, 2)!.hasData).toBe(true)
    expect(await scenario.value(4, 'x')).toBe('x')
    await scenario.end()
  })

  it.each(['cast', 'inherited'])(
    'survives a restart and a late message to an older peer, if it was %s',
    async (how) => {
      const { scenario, requestVote, votesOf } = await startUnaware()
      if (how === 'inherited') {
        await requestVote({ voter: 204, candidate: 202 })
        await scenario.restart(4)
      }
      await requestVote({ voter: 205, candidate: 202 })
      await scenario.restart(4)
      await requestVote({ voter: 204, candidate: 202 })
      await requestVote({ voter: 205, candidate: 203 })
      expect(votesOf(205)).toEqual(['205 for 202'])
      await scenario.end()
    },
  )

  it('is read from a log that has no peer id', async () => {
    const { scenario, requestVote, votesOf } = await startUnaware()
    const value = encodeRaftState({
      hardState: { term: scenario.leader(2).term + 1, vote: 202, commit: 0 },
      lastIndex: 0,
    })
    const { logEngine } = scenario.on(4).engines
    const written = logEngine.write([{ type: 'put', regionId: 2, key: raftStateKey, value }], { sync: true })
    await scenario.cluster.clock.settle(Promise.resolve(written), electionMs)
    await scenario.restart(4)
    await requestVote({ voter: 205, candidate: 203 })
    await requestVote({ voter: 205, candidate: 202 })
    expect(votesOf(205)).toEqual(['205 for 202'])
    await scenario.end()
  })
})

describe('a snapshot', () => {
  it('a peer that is destroyed while it applies a snapshot is not revived by that snapshot', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.put('a')
    scenario.on(4).engines.kvDisk.latencyMs = 200
    await scenario.add(learner(104))
    await scenario.until(() => scenario.on(4).store.snapshotCounts.applying === 1)
    scenario.isolate(4)
    await destroyOn4(scenario, learner(104))
    await scenario.run()
    expect(await stateOn4(scenario)).toBe('tombstone')
    expect(await scenario.value(4, 'a')).toBeUndefined()
    await scenario.restart(4)
    expect(scenario.replica(4)).toBeUndefined()
    await scenario.end()
  })

  it('and the entries that arrive together with it are durable when they are acknowledged', async () => {
    const scenario = await Scenario.start({ options })
    const held = scenario.holdSnapshots(4, 1)
    await scenario.add(learner(104))
    await scenario.until(() => held.messages.length > 0)
    await scenario.put('a')
    const { index, term } = held.messages[0]!.message.snapshot!
    const entries = scenario.leader().log.entries(index + 1, index + 2, 1e6)
    const { store } = scenario.on(4)
    const receive = store.receive.bind(store)
    // Store 4 gets the snapshot and the next entry in one poll round, and nothing else.
    store.receive = (message) => {
      if (message.message.type !== 'snapshot') return
      receive(message)
      receive({
        ...message,
        message: raftMessage({ type: 'append', from: 101, to: 104, term, index, logTerm: term, entries }),
      })
    }
    held.release()
    await scenario.until(() => scenario.leader().node.progress.get(104)!.match === index + 1)
    await scenario.restart(4)
    expect(scenario.replica(4)!.node.lastIndex).toBe(index + 1)
    await scenario.end()
  })

  it.each([0, 30])(
    'applying a snapshot completes after a crash at any step, over a log with %i uncommitted entries',
    async (count) => {
      for (let crashMs = 0; crashMs < 6; crashMs++) {
        const scenario = await Scenario.start({ options, storeCount: 3 })
        const old = scenario.leader()
        scenario.isolate(1)
        for (let at = 0; at < count; at++)
          old.proposeOrForward({ epoch: old.region.epoch, body: { type: 'write', changes: [] } })
        await scenario.run(2 * electionMs)
        await scenario.put('a')
        await scenario.compact()
        scenario.heal()
        await scenario.until(() => !old.hasData)
        await scenario.run(crashMs)
        await scenario.restart(1)
        await scenario.put('b')
        await scenario.run()
        await scenario.restart(1)
        await scenario.run(500)
        expect(await scenario.value(1, 'a')).toBe('a')
        expect(await scenario.value(1, 'b')).toBe('b')
        expect(scenario.replica(1)!.node.lastIndex).toBe(scenario.leader().node.lastIndex)
        await scenario.end()
      }
    },
  )

  it('an applied snapshot is persisted before its file is deleted', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.put('a')
    await scenario.add(learner(104))
    await scenario.until(() => scenario.replica(4)?.hasData)
    await scenario.cluster.diskOf(4).syncDirectory('/snapshots')
    expect(await scenario.cluster.diskOf(4).list('/snapshots')).toEqual([])
    await scenario.restart(4)
    expect(await scenario.value(4, 'a')).toBe('a')
    await scenario.end()
  })

  it('no snapshot file is left when the receiving peer is destroyed during the transfer', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.put('a')
    await scenario.add(learner(104))
    await scenario.until(() => scenario.on(4).store.snapshotCounts.receiving === 1)
    scenario.on(4).store.removeIfStale(scenario.cluster.firstRegion)
    await scenario.run()
    expect(await scenario.cluster.diskOf(4).list('/snapshots')).toEqual([])
    await scenario.end()
  })
})

describe('a split that is applied after messages have created the new peer', () => {
  /** Store 4 has the uninitialized peer 204. The snapshot of region 1 from before the split is held. */
  async function startLate() {
    const scenario = await Scenario.start({ options })
    const parent = scenario.holdSnapshots(4, 1)
    const child = scenario.holdSnapshots(4, 2)
    await scenario.put('x')
    await scenario.add(learner(104))
    await scenario.until(() => parent.messages.length > 0)
    await scenario.split()
    expect(scenario.replica(4, 2)).toMatchObject({ isInitialized: false })
    const applySplit = async () => {
      scenario.cluster.network.isLost = ({ regionId, to }) => regionId === 2 && to.storeId === 4
      await scenario.run(500)
      parent.release()
      await scenario.until(() => scenario.replica(4)!.applyTarget.state.region.epoch.version === versionAfterSplit)
    }
    return { scenario, child, applySplit }
  }

  it('survives a restart before the first append', async () => {
    const { scenario, applySplit } = await startLate()
    await applySplit()
    await scenario.run()
    await scenario.restart(4)
    expect(scenario.replica(4, 2)!.isInitialized).toBe(true)
    expect(scenario.replica(4, 2)!.term).toBe(scenario.leader(2).term)
    await scenario.end()
  })

  it('does not let the peer vote during the lease of a leader that has contacted it', async () => {
    const { scenario, applySplit } = await startLate()
    await applySplit()
    await scenario.until(() => scenario.replica(4, 2)!.isInitialized)
    const { term, meta } = scenario.replica(4, 2)!
    const vote = toPeerMessage(
      raftMessage({ type: 'vote', from: 202, to: 204, term: term + 1, index: upToDateIndex, logTerm: term }),
      scenario.replica(2, 2)!,
      meta,
    )
    scenario.on(4).store.receive(vote)
    await scenario.run(20)
    expect(scenario.replica(4, 2)!.term, 'after a request during the lease').toBe(term)

    await scenario.run(electionMs)
    scenario.on(4).store.receive(vote)
    await scenario.run(20)
    expect(scenario.replica(4, 2)!.term, 'after the same request once the lease has ended').toBe(term + 1)
    await scenario.end()
  })

  it('keeps the hard state that the peer had before a restart', async () => {
    const { scenario, applySplit } = await startLate()
    scenario.isolate(4)
    await scenario.run(20)
    await scenario.restart(4)
    await applySplit()
    await scenario.run()
    expect(scenario.replica(4, 2)!.isInitialized).toBe(true)
    expect(scenario.replica(4, 2)!.term).toBe(scenario.leader(2).term)
    await scenario.end()
  })

  it('applying a split late does not revive a new peer that was already destroyed', async () => {
    const { scenario, child, applySplit } = await startLate()
    await destroyOn4(scenario, learner(204), 2)
    await applySplit()
    child.release()
    await scenario.run()
    expect(await stateOn4(scenario, 2)).toBe('tombstone')
    expect(scenario.replica(4, 2)?.meta).toBeUndefined()
    await scenario.end()
  })

  it('does not replace a newer peer', async () => {
    const { scenario, child, applySplit } = await startLate()
    await scenario.remove(learner(204), 2)
    await scenario.add(learner(205), 2)
    await scenario.run()
    await applySplit()
    await scenario.run()
    expect(scenario.replica(4, 2)!.meta.id).toBe(205)
    scenario.heal()
    child.release()
    await scenario.put('y', 2)
    await scenario.run()
    expect(await scenario.value(4, 'x')).toBe('x')
    expect(await scenario.value(4, 'y')).toBe('y')
    await scenario.end()
  })

  it('an uninitialized peer that is removed while the split that initializes it is being written is destroyed with its data', async () => {
    const { scenario, applySplit } = await startLate()
    scenario.on(4).engines.kvDisk.latencyMs = 200
    await applySplit()
    await destroyOn4(scenario, learner(204), 2)
    await scenario.run()
    expect(await stateOn4(scenario, 2)).toBe('tombstone')
    expect(scenario.replica(4, 2)?.meta).toBeUndefined()
    expect(await scenario.value(4, 'x')).toBeUndefined()
    await scenario.end()
  })
})

describe('a removed peer', () => {
  it('a destroyed peer rejects commands and writes nothing to the Raft log when a late event reaches it', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.add(learner(104))
    await scenario.run()
    scenario.isolate(4)
    await scenario.remove(learner(104))
    const replica = scenario.replica(4)!
    // The new term is not persisted yet when the peer is destroyed.
    const newTerm = 99
    replica.step(
      toPeerMessage(
        raftMessage({ type: 'heartbeat', from: 101, to: 104, term: newTerm }),
        scenario.leader(),
        replica.meta,
      ),
    )
    scenario.on(4).store.removeIfStale(scenario.leader().region)
    await scenario.run()
    replica.reportSnapshot(101, false)
    await scenario.run()
    expect(scenario.on(4).engines.logEngine.regions()).toEqual([])
    await expect(
      replica.propose({ epoch: replica.region.epoch, body: { type: 'write', changes: [] } }),
    ).rejects.toThrow(RegionNotFoundError)
    await scenario.end()
  })

  it('a removed peer is destroyed by a tombstone message even if its role has changed', async () => {
    const scenario = await Scenario.start({ options })
    scenario.isolate(3)
    await scenario.add(learner(103, 3))
    await scenario.remove(learner(103, 3))
    expect(scenario.replica(3)!.meta.role).toBe('voter')
    scenario.on(3).store.receive({
      ...toPeerMessage(
        raftMessage({ type: 'heartbeat', from: 101, to: 103, term: 0 }),
        scenario.leader(),
        learner(103, 3),
      ),
      isTombstone: true,
    })
    await scenario.run()
    expect(scenario.replica(3)?.meta).toBeUndefined()
    await scenario.end()
  })

  /** Heals the network and runs the check for stale peers on store 4, against a PD that returns `route`. */
  async function checkStalePeers(
    scenario: Scenario,
    { maxLeaderMissingMs, route }: { maxLeaderMissingMs: number; route?: RegionWithLeader },
  ) {
    const placementDriver = { regionById: async () => route }
    const stalePeers = new StalePeerChecker(
      {
        store: scenario.on(4).store,
        placementDriver,
        clock: scenario.cluster.clock,
        onError: (error) => expect.unreachable(error.message),
      },
      { checkIntervalMs: electionMs, maxLeaderMissingMs },
    )
    expect(scenario.replica(4)).toBeDefined()
    scenario.heal()
    await scenario.run(4 * electionMs)
    await stalePeers.close()
  }

  it('a new peer is not destroyed because of an older record that PD has loaded from disk', async () => {
    const scenario = await Scenario.start({ options })
    const { region } = scenario.leader()
    scenario.holdSnapshots(4, 1)
    await scenario.add(learner(104))
    await scenario.run()
    for (const storeId of [1, 2, 3]) await scenario.cluster.crashStore(storeId)
    await checkStalePeers(scenario, { maxLeaderMissingMs: electionMs, route: { region, leader: undefined } })
    expect(scenario.replica(4)).toBeDefined()
    await scenario.end()
  })

  it('a removed learner is destroyed long before max-leader-missing-duration has passed', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.add(learner(104))
    await scenario.run()
    scenario.isolate(4)
    await scenario.remove(learner(104))
    await checkStalePeers(scenario, { maxLeaderMissingMs: 1e9 })
    expect(await stateOn4(scenario)).toBe('tombstone')
    await scenario.end()
  })

  it('a removed peer that was never initialized is destroyed after its region is merged', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.split()
    scenario.holdSnapshots(4, 1)
    await scenario.add(learner(104))
    await scenario.run()
    scenario.isolate(4)
    await scenario.remove(learner(104))
    await scenario.run()
    await scenario.merge()
    await scenario.run()
    await checkStalePeers(scenario, { maxLeaderMissingMs: electionMs })
    expect(await stateOn4(scenario)).toBe('tombstone')
    await scenario.end()
  })

  it('destroying a stale peer of a merge source does not delete the snapshot data of the merge target', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.put('a')
    await scenario.split()
    await scenario.add(learner(104))
    await scenario.run()
    await scenario.cluster.crashStore(4)
    await scenario.remove(learner(104))
    const { region } = scenario.leader()
    await scenario.run()
    await scenario.merge()
    await scenario.run()
    await scenario.cluster.startStore(4, { merge: { checkIntervalMs: 1e9, maxLogGap: 10, maxEntryBytes: 65_536 } })
    scenario.replica(4)!.peerTracker.wakeUpAll()
    const held = scenario.holdSnapshots(4, 2)
    await scenario.add(learner(204), 2)
    await scenario.until(() => held.messages.length > 0)

    // The source is destroyed slowly, while the snapshot of the target, which covers its range, arrives.
    scenario.on(4).engines.logDisk.latencyMs = 200
    scenario.on(4).store.removeIfStale(region)
    held.release()
    await scenario.run(2 * electionMs)
    expect(await stateOn4(scenario), 'of the source').toBe('tombstone')
    expect(await scenario.value(4, 'a')).toBe('a')
    await scenario.end()
  })
})

it('a leader transfer succeeds when the target is still applying its promotion', async () => {
  const scenario = await Scenario.start({ options })
  await scenario.add(learner(104))
  await scenario.run()
  scenario.on(4).engines.kvDisk.latencyMs = 100
  await scenario.add({ id: 104, storeId: 4, role: 'voter' })
  await scenario.run(10)
  await scenario.leader().transferLeader(104)
  await scenario.run(500)
  expect(scenario.leader().meta.id).toBe(104)
  await scenario.end()
})
