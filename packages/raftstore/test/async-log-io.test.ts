import { MiB, type RaftLogEngine, seededRandom } from '@stratakv/core'
import { createMemoryRaftLog } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { LogWriter } from '../src/store/log-writer.ts'
import { electionMs, text } from './cluster/scenario.ts'
import { baseTickMs, SimulatedCluster } from './cluster/simulated-cluster.ts'

/** A region with a leader, on stores whose log writes can be blocked until `release`. */
async function startCluster(storeCount: number, storeIoPoolSize: number) {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount, options: { storeIoPoolSize } })
  await cluster.clock.advance(2 * electionMs)
  const leader = cluster.leaderOf(1)!.store
  const followerLogs = cluster.stores.filter(({ id }) => id !== leader.id).map(({ engines }) => engines.logEngine)
  // Shorter than an election timeout.
  const run = () => cluster.clock.advance(2 * baseTickMs)
  let unblock = () => {}
  const released = new Promise<void>((resolve) => {
    unblock = resolve
  })
  const block = (log: RaftLogEngine) => {
    const write = log.write.bind(log)
    log.write = (changes, options) => released.then(() => write(changes, options))
  }
  const release = () => {
    unblock()
    return run()
  }
  const acknowledged: string[] = []
  const put = (key: string) => {
    const change = { type: 'put', cf: 'default', key: text(key), value: text(key) } as const
    void leader.kv.write({ regionId: 1 }, [change]).then(() => acknowledged.push(key))
    return run()
  }
  onTestFinished(() => release().then(() => cluster.clock.settle(cluster.close(), 60_000)))
  return { leaderLog: leader.engines.logEngine, followerLogs, block, release, put, acknowledged }
}

describe('a leader whose log write is blocked', () => {
  it.each([
    { behavior: 'replicates later proposals', poolSize: 1, replicatedCount: 2 },
    { behavior: 'holds back later proposals', poolSize: 0, replicatedCount: 1 },
  ])('$behavior with storeIoPoolSize $poolSize', async ({ poolSize, replicatedCount }) => {
    const { leaderLog, followerLogs, block, release, put, acknowledged } = await startCluster(3, poolSize)
    const lastIndex = leaderLog.lastIndex(1)!
    const newEntryCount = (log: RaftLogEngine) => log.lastIndex(1)! - lastIndex
    block(leaderLog)
    await put('a')
    await put('b')
    expect(newEntryCount(leaderLog)).toBe(0)
    expect(followerLogs.map(newEntryCount)).toEqual([replicatedCount, replicatedCount])
    await release()
    expect(acknowledged).toEqual(['a', 'b'])
  })
})

describe.each([0, 1])('with storeIoPoolSize %i, a write is not acknowledged', (poolSize) => {
  it.each([
    ['before it is durable on a sole voter', { storeCount: 1, blocksLeader: true, blockedFollowerCount: 0 }],
    ['while it is durable only on a follower', { storeCount: 3, blocksLeader: true, blockedFollowerCount: 1 }],
    ['while it is durable only on the leader', { storeCount: 3, blocksLeader: false, blockedFollowerCount: 2 }],
  ])('%s', async (_, { storeCount, blocksLeader, blockedFollowerCount }) => {
    const { leaderLog, followerLogs, block, release, put, acknowledged } = await startCluster(storeCount, poolSize)
    if (blocksLeader) block(leaderLog)
    for (const log of followerLogs.slice(0, blockedFollowerCount)) block(log)
    await put('a')
    expect(acknowledged).toEqual([])
    await release()
    expect(acknowledged).toEqual(['a'])
  })
})

it('reports no part of a split batch as durable before that part is synced', async () => {
  const engine = createMemoryRaftLog()
  const unsynced: number[] = []
  const synced: number[] = []
  const write = vi.spyOn(engine, 'write').mockImplementation(async (changes, { sync }) => {
    unsynced.push(...changes.map(({ regionId }) => regionId))
    if (sync) synced.push(...unsynced.splice(0))
    return 0
  })
  const writer = new LogWriter(engine, { poolSize: 1, clock: simulatedClock() }, { onWritten() {}, onFailed() {} })
  const entries = new Array(512).fill(new Uint8Array(MiB(1)))
  const wasSynced: boolean[] = []
  for (const regionId of [1, 2, 3])
    writer.add([{ type: 'append', regionId, firstIndex: 1, entries }], () => wasSynced.push(synced.includes(regionId)))
  await writer.drained()
  expect(write.mock.calls.length, 'parts of the batch').toBeGreaterThan(1)
  expect(wasSynced).toEqual([true, true, true])
})
