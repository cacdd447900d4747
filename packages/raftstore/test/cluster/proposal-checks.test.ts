import type { PeerChange, PlacementDriver, RegionHeartbeat, RegionOperator } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { type CommandBody, PdWorker, type PeerMessage } from '../../src/index.ts'
import { toPeerMessage } from '../../src/replica/outgoing-message.ts'
import { encodeCommand } from '../../src/wire/command-codec.ts'
import { raftMessage } from './raft-message.ts'
import { electionMs, learner, Scenario, text } from './scenario.ts'

const neverReached = 2 ** 30
const key = text('m')
const voter = (storeId: number) => ({ id: 100 + storeId, storeId, role: 'voter' }) as const
const write = (change: unknown) => ({ type: 'write', changes: [change] })
const addLearners = (...peers: unknown[]) => ({
  type: 'change-peers',
  changes: peers.map((peer) => ({ type: 'add-learner-node', peer })),
})
const split = (...requests: object[]) => ({
  type: 'split',
  rightDerive: true,
  requests: requests.map((request) => ({ splitKey: key, regionId: 2, peerIds: [201, 202, 203], ...request })),
})

describe('an invalid command', () => {
  it.each([
    ['an unknown column family', write({ type: 'put', cf: 'other', key, value: key }), 'INVALID_WRITE'],
    ['an unknown type of change', write({ type: 'merge', cf: 'default', key, value: key }), 'INVALID_WRITE'],
    ['a string as a value', write({ type: 'put', cf: 'default', key, value: 'v' }), 'INVALID_WRITE'],
    ['the peer id of another store', addLearners(learner(102)), 'PEER_CHANGE'],
    ['peer id 0', addLearners(learner(0)), 'PEER_CHANGE'],
    ['store id 0', addLearners(learner(104, 0)), 'PEER_CHANGE'],
    ['a joint change of learners only', addLearners(learner(104), learner(105, 5)), 'PEER_CHANGE'],
    ['a split into the same region id', split({ regionId: 1 }), 'SPLIT'],
    ['a split into region 0', split({ regionId: 0 }), 'SPLIT'],
    ['a split with one region id twice', split({}, { splitKey: text('n') }), 'SPLIT'],
    ['a split with one peer id twice', split({ peerIds: [201, 201, 203] }), 'SPLIT'],
    ['a split with peer id 0', split({ peerIds: [0, 202, 203] }), 'SPLIT'],
    ['a split above the entry size limit', split({ splitKey: new Uint8Array(70_000) }), 'SPLIT'],
  ])('is rejected before it is replicated: %s', async (_name, body, code) => {
    const scenario = await Scenario.start()
    const { lastIndex } = scenario.leader().node
    await expect(scenario.propose(body as CommandBody)).rejects.toMatchObject({ code: `RAFTSTORE_${code}` })
    expect(scenario.leader().node.lastIndex).toBe(lastIndex)
    await scenario.put('a')
    await scenario.end()
  })

  it('is rejected if it splits into a region that exists', async () => {
    const scenario = await Scenario.start()
    await scenario.split()
    await expect(scenario.propose(split({ splitKey: text('c') }) as CommandBody)).rejects.toThrow('region 2 exists')
    await scenario.end()
  })

  it('is dropped when another store forwards it', async () => {
    const scenario = await Scenario.start()
    const { region, meta, node } = scenario.leader()
    const { lastIndex } = node
    const valid = encodeCommand({ epoch: region.epoch, body: split({}) as CommandBody })
    for (const data of [text('garbage'), valid]) {
      const entries = [{ type: 'normal', term: 0, index: 0, data, context: text('') } as const]
      scenario
        .on(1)
        .store.receive(
          toPeerMessage(
            raftMessage({ type: 'propose', from: 102, to: 101, term: 0, entries }),
            scenario.replica(2)!,
            meta,
          ),
        )
    }
    await scenario.run(50)
    expect(node.lastIndex).toBe(lastIndex)
    await scenario.end()
  })
})

it('a malformed Raft message is dropped, and the store keeps serving', async () => {
  const scenario = await Scenario.start()
  const { meta, node } = scenario.leader()
  const { term } = node
  const entries = [{ type: 'normal', term, index: 1000, data: text(''), context: text('') } as const]
  scenario
    .on(1)
    .store.receive(
      toPeerMessage(
        raftMessage({ type: 'append', from: 102, to: 101, term: term + 1, entries }),
        scenario.replica(2)!,
        meta,
      ),
    )
  await scenario.run(50)
  expect(node.term).toBe(term)
  await scenario.put('a')
  await scenario.end()
})

/** Connects store 1 to a PD that records heartbeats and sends the operators that the test chooses. */
function connectPd(scenario: Scenario) {
  const heartbeats: RegionHeartbeat[] = []
  let send = (_operator: RegionOperator) => {}
  const placementDriver = {
    openRegionHeartbeats(_storeId: number, onOperator: typeof send) {
      send = onOperator
      return { report: async (heartbeat: RegionHeartbeat) => heartbeats.push(heartbeat), close() {} }
    },
  } as unknown as PlacementDriver
  new PdWorker(
    { store: scenario.on(1).store, placementDriver, clock: scenario.cluster.clock },
    {
      heartbeatIntervalMs: neverReached,
      maxPeerDownMs: neverReached,
      splitCheckIntervalMs: neverReached,
      splitCheckDiffBytes: neverReached,
      stalePeers: { checkIntervalMs: neverReached, maxLeaderMissingMs: neverReached },
      split: {
        splitBytes: neverReached,
        maxBytes: neverReached,
        splitKeys: neverReached,
        maxKeys: neverReached,
        maxSplitKeyCount: 1,
      },
    },
  )
  /** Sends a conf change as an operator, and returns whether the region has applied it. */
  async function isApplied(...changes: PeerChange[]): Promise<boolean> {
    const { region, meta } = scenario.leader()
    send({ regionId: 1, epoch: region.epoch, targetPeer: meta, step: { type: 'change-peers', changes } })
    await scenario.run()
    return scenario.replica(1)?.region.epoch.confVer !== region.epoch.confVer
  }
  return { heartbeats, isApplied }
}

describe('a conf change', () => {
  it('a conf change is rejected if the responsive voters would not form a quorum afterwards', async () => {
    const scenario = await Scenario.start()
    const { isApplied } = connectPd(scenario)
    await scenario.add(learner(104))
    scenario.isolate(3)
    await scenario.run(4 * electionMs)

    // Of the voters 1 to 3, only 1 and 2 respond. Store 5 does not exist.
    expect(await isApplied({ type: 'remove', peer: voter(2) })).toBe(false)
    expect(await isApplied({ type: 'add-learner', peer: voter(2) })).toBe(false)
    expect(await isApplied({ type: 'add-voter', peer: voter(5) })).toBe(false)

    // Swapping voter 2 for learner 4 keeps a quorum. An empty change leaves the joint configuration.
    expect(await isApplied({ type: 'add-learner', peer: voter(2) }, { type: 'add-voter', peer: voter(4) })).toBe(true)
    expect(await isApplied()).toBe(true)
    expect(await isApplied({ type: 'remove', peer: voter(2) })).toBe(true)
    expect(await isApplied({ type: 'remove', peer: voter(3) })).toBe(true)
    await scenario.end()
  })

  it('wakes a hibernated region to find the responsive voters', async () => {
    const scenario = await Scenario.start({
      options: { hibernation: { isEnabled: true, staleCheckTicks: neverReached } },
    })
    await scenario.run(10 * electionMs)
    expect(scenario.leader().isHibernating).toBe(true)
    expect(await connectPd(scenario).isApplied({ type: 'remove', peer: voter(2) })).toBe(true)
    await scenario.end()
  })

  it('is rejected if it removes or demotes the leader', async () => {
    const scenario = await Scenario.start()
    const { isApplied } = connectPd(scenario)
    expect(await isApplied({ type: 'remove', peer: voter(1) })).toBe(false)
    expect(await isApplied({ type: 'add-learner', peer: voter(1) })).toBe(false)
    await scenario.end()
  })

  it('that demotes the leader anyway makes it step down', async () => {
    const scenario = await Scenario.start({ voterCount: 2 })
    await scenario.add(learner(101, 1))
    await scenario.run(2 * electionMs)
    expect(scenario.leader().meta.id).toBe(102)
    await scenario.end()
  })
})

it('the first heartbeat after a split reports a peer that does not exist yet as pending', async () => {
  const scenario = await Scenario.start()
  const { heartbeats } = connectPd(scenario)
  scenario.isolate(3)
  await scenario.split()
  expect(heartbeats.find(({ region }) => region.id === 2)!.pendingPeers?.map(({ id }) => id)).toContain(203)
  await scenario.end()
})

describe('a merge', () => {
  const options = {
    logGc: {
      intervalMs: neverReached,
      threshold: 50,
      maxCount: neverReached,
      maxBytes: neverReached,
      maxStoreBytes: 2 ** 40,
      maxReserveRounds: 6,
    },
  }

  it('a merge is rejected while a snapshot of the source region that is ahead of a follower is in flight', async () => {
    const scenario = await Scenario.start({ options })
    const { network } = scenario.cluster
    await scenario.split()
    const held = scenario.holdSnapshots(3, 1)
    const delayed: PeerMessage[] = []
    // The leader does not learn of the progress of peer 103, and compacts the entries that it seems to lack.
    network.isLost = (each) => each.from.id === 103 && each.message.type === 'append-response' && delayed.push(each) > 0
    await scenario.put('a')
    await scenario.compact()
    await scenario.put('b')
    await scenario.run(20)
    await expect(scenario.merge()).rejects.toMatchObject({ code: 'RAFTSTORE_MERGE' })

    // It sends a snapshot. The late responses then make it replicate again, while the snapshot is still in flight.
    // Appends to peer 103 are dropped, so that it lacks `c` and stays behind the snapshot.
    network.isLost = ({ to, message }) => to.id === 103 && message.type === 'append'
    await scenario.put('c')
    await scenario.run(20)
    scenario.on(1).store.reportUnreachable(3)
    await scenario.until(() => held.messages.length > 0)
    for (const message of delayed) scenario.on(1).store.receive(message)
    await scenario.run(20)
    expect(scenario.leader().node.progress.get(103)!.state).toBe('replicate')
    await expect(scenario.merge()).rejects.toThrow('snapshot')

    scenario.heal()
    held.release()
    await scenario.run()
    await scenario.merge()
    await scenario.end()
  })

  it('a merge includes the committed log entries that the source leader has not yet persisted', async () => {
    const scenario = await Scenario.start({ options })
    await scenario.split()
    const leader = scenario.leader()
    const { persisted } = leader.node.status
    scenario.on(1).engines.logDisk.latencyMs = 600
    leader.proposeOrForward({ epoch: leader.region.epoch, body: { type: 'write', changes: [] } })
    await scenario.until(() => leader.peerTracker.otherPeersProgress.every(({ committed }) => committed > persisted))
    scenario
      .on(1)
      .store.mergeInto(1, scenario.leader(2).region)
      .catch(() => {})
    await scenario.until(() => scenario.replica(2)!.merging)
    expect(scenario.replica(2)!.merging!.minIndex, 'the first entry that the merge carries').toBe(persisted + 1)
    await scenario.end()
  })
})
