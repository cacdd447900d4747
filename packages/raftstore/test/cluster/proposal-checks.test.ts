import type { PeerChange, PlacementDriver, RegionHeartbeat, RegionOperator } from '@stratakv/core'
import { newMessage } from '@stratakv/raft/internal'
import { describe, expect, it } from 'vitest'
import { type CommandBody, PdWorker, type PeerMessage } from '../../src/index.ts'
import { toPeerMessage } from '../../src/replica/outgoing-message.ts'
import { encodeCommand } from '../../src/wire/command-codec.ts'
import { electionMs, learner, Scenario, text } from './scenario.ts'

const far = 2 ** 30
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
    const s = await Scenario.start()
    const { lastIndex } = s.leader().node
    await expect(s.propose(body as CommandBody)).rejects.toMatchObject({ code: `RAFTSTORE_${code}` })
    expect(s.leader().node.lastIndex).toBe(lastIndex)
    await s.put('a')
    await s.end()
  })

  it('is rejected if it splits into a region that exists', async () => {
    const s = await Scenario.start()
    await s.split()
    await expect(s.propose(split({ splitKey: text('c') }) as CommandBody)).rejects.toThrow('region 2 exists')
    await s.end()
  })

  it('is dropped when another store forwards it', async () => {
    const s = await Scenario.start()
    const { region, meta, node } = s.leader()
    const { lastIndex } = node
    const valid = encodeCommand({ epoch: region.epoch, body: split({}) as CommandBody })
    for (const data of [text('garbage'), valid]) {
      const entries = [{ type: 'normal', term: 0, index: 0, data, context: text('') } as const]
      s.on(1).store.receive(toPeerMessage(newMessage('propose', 101, 102, 0, { entries }), s.replica(2)!, meta))
    }
    await s.run(50)
    expect(node.lastIndex).toBe(lastIndex)
    await s.end()
  })
})

it('a malformed Raft message is dropped, and the store keeps serving', async () => {
  const s = await Scenario.start()
  const { meta, node } = s.leader()
  const { term } = node
  const entries = [{ type: 'normal', term, index: 1000, data: text(''), context: text('') } as const]
  s.on(1).store.receive(toPeerMessage(newMessage('append', 101, 102, term + 1, { entries }), s.replica(2)!, meta))
  await s.run(50)
  expect(node.term).toBe(term)
  await s.put('a')
  await s.end()
})

/** Connects store 1 to a PD that records heartbeats and sends the operators that the test chooses. */
function connectPd(s: Scenario) {
  const heartbeats: RegionHeartbeat[] = []
  let send = (_operator: RegionOperator) => {}
  const placementDriver = {
    openRegionHeartbeats(_storeId: number, onOperator: typeof send) {
      send = onOperator
      return { report: async (heartbeat: RegionHeartbeat) => heartbeats.push(heartbeat), close() {} }
    },
  } as unknown as PlacementDriver
  new PdWorker(
    { store: s.on(1).store, placementDriver, clock: s.cluster.clock },
    {
      heartbeatIntervalMs: far,
      maxPeerDownMs: far,
      splitCheckIntervalMs: far,
      splitCheckDiffBytes: far,
      stalePeers: { checkIntervalMs: far, maxLeaderMissingMs: far },
      split: { splitBytes: far, maxBytes: far, splitKeys: far, maxKeys: far, maxSplitKeyCount: 1 },
    },
  )
  async function isApplied(...changes: PeerChange[]): Promise<boolean> {
    const { region, meta } = s.leader()
    send({ regionId: 1, epoch: region.epoch, targetPeer: meta, step: { type: 'change-peers', changes } })
    await s.run()
    return s.replica(1)?.region.epoch.confVer !== region.epoch.confVer
  }
  return { heartbeats, isApplied }
}

describe('a conf change', () => {
  it('a conf change is rejected if the responsive voters would not form a quorum afterwards', async () => {
    const s = await Scenario.start()
    const { isApplied } = connectPd(s)
    await s.add(learner(104))
    s.isolate(3)
    await s.run(4 * electionMs)
    expect(await isApplied({ type: 'remove', peer: voter(2) })).toBe(false)
    expect(await isApplied({ type: 'add-learner', peer: voter(2) })).toBe(false)
    expect(await isApplied({ type: 'add-voter', peer: voter(5) })).toBe(false)
    expect(await isApplied({ type: 'add-learner', peer: voter(2) }, { type: 'add-voter', peer: voter(4) })).toBe(true)
    expect(await isApplied()).toBe(true)
    expect(await isApplied({ type: 'remove', peer: voter(2) })).toBe(true)
    expect(await isApplied({ type: 'remove', peer: voter(3) })).toBe(true)
    await s.end()
  })

  it('wakes a hibernated region to find the responsive voters', async () => {
    const s = await Scenario.start({ options: { hibernation: { isEnabled: true, staleCheckTicks: far } } })
    await s.run(10 * electionMs)
    expect(s.leader().isHibernating).toBe(true)
    expect(await connectPd(s).isApplied({ type: 'remove', peer: voter(2) })).toBe(true)
    await s.end()
  })

  it('is rejected if it removes or demotes the leader', async () => {
    const s = await Scenario.start()
    const { isApplied } = connectPd(s)
    expect(await isApplied({ type: 'remove', peer: voter(1) })).toBe(false)
    expect(await isApplied({ type: 'add-learner', peer: voter(1) })).toBe(false)
    await s.end()
  })

  it('that demotes the leader anyway makes it step down', async () => {
    const s = await Scenario.start({ voterCount: 2 })
    await s.add(learner(101, 1))
    await s.run(2 * electionMs)
    expect(s.leader().meta.id).toBe(102)
    await s.end()
  })
})

it('the first heartbeat after a split reports a peer that does not exist yet as pending', async () => {
  const s = await Scenario.start()
  const { heartbeats } = connectPd(s)
  s.isolate(3)
  await s.split()
  expect(heartbeats.find(({ region }) => region.id === 2)!.pendingPeers?.map(({ id }) => id)).toContain(203)
  await s.end()
})

describe('a merge', () => {
  const options = {
    logGc: {
      intervalMs: far,
      threshold: 50,
      maxCount: far,
      maxBytes: far,
      maxStoreBytes: 2 ** 40,
      maxReserveRounds: 6,
    },
  }

  it('a merge is rejected while a snapshot of the source region that is ahead of a follower is in flight', async () => {
    const s = await Scenario.start({ options })
    const { network } = s.cluster
    await s.split()
    const held = s.holdSnapshots(3, 1)
    const delayed: PeerMessage[] = []
    network.isLost = (each) => each.from.id === 103 && each.message.type === 'append-response' && delayed.push(each) > 0
    await s.put('a')
    await s.compact()
    await s.put('b')
    await s.run(20)
    await expect(s.merge()).rejects.toMatchObject({ code: 'RAFTSTORE_MERGE' })
    network.isLost = ({ to, message }) => to.id === 103 && message.type === 'append'
    await s.put('c')
    await s.run(20)
    s.on(1).store.reportUnreachable(3)
    await s.until(() => held.messages.length > 0)
    for (const message of delayed) s.on(1).store.receive(message)
    await s.run(20)
    expect(s.leader().node.progress.get(103)!.state).toBe('replicate')
    await expect(s.merge()).rejects.toThrow('snapshot')
    s.heal()
    held.release()
    await s.run()
    await s.merge()
    await s.end()
  })

  it('a merge includes the committed log entries that the source leader has not yet persisted', async () => {
    const s = await Scenario.start({ options })
    await s.split()
    const leader = s.leader()
    const { persisted } = leader.node.status
    s.on(1).engines.logDisk.latencyMs = 600
    leader.proposeOrForward({ epoch: leader.region.epoch, body: { type: 'write', changes: [] } })
    await s.until(() => leader.peerTracker.otherPeersProgress.every(({ committed }) => committed > persisted))
    s.on(1)
      .store.mergeInto(1, s.leader(2).region)
      .catch(() => {})
    await s.until(() => s.replica(2)!.merging)
    expect(s.replica(2)!.merging!.minIndex).toBe(persisted + 1)
    await s.end()
  })
})
