import { type Rpc, RpcStatusError, rpcStatus } from '@stratakv/core'
import { PdClient, PdUnavailableError } from '@stratakv/grpc/pd-client'
import { flushPromises, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { addresses, type ScriptedPds, scriptedPds } from './scripted-pd.ts'

const [first, second, third] = addresses

/** Stops the first member. The others have not noticed and still report it as the leader. */
function killLeader(pds: ScriptedPds): void {
  pds.stop(first)
  for (const address of [second, third]) pds.views.set(address, first)
}

/** Makes the second member the leader, before any other member knows. */
function electSecond(pds: ScriptedPds): void {
  pds.leader = second
  pds.views.set(second, second)
}

const peer = { id: 3, storeId: 1, role: 'voter' as const }
const report = {
  region: {
    id: 2,
    startKey: new Uint8Array(),
    endKey: new Uint8Array(),
    epoch: { confVer: 1, version: 1 },
    peers: [peer],
  },
  leader: peer,
  term: 5,
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  approximateSizeBytes: 0,
  approximateKeyCount: 0,
}

const timeAt = (pds: ScriptedPds, call: Promise<unknown>) => call.then(() => pds.clock.now())

describe('PD client during a leader change', () => {
  it.each([
    ['a call', (pd: PdClient) => pd.allocateIds(1)],
    ['a timestamp', (pd: PdClient) => pd.timestamps(1)],
  ])('%s reaches the new leader within 100 ms of its election', async (_what, request) => {
    const pds = scriptedPds()
    const pd = pds.client()
    await request(pd)
    killLeader(pds)
    const respondedAt = timeAt(pds, request(pd))
    await pds.clock.advance(3000)
    const electedAt = pds.clock.now()
    electSecond(pds)
    expect((await pds.clock.settle(respondedAt, 1000)) - electedAt).toBeLessThanOrEqual(100)
    pd.close()
  })

  it('the PD client looks for the leader at most 20 times per second, however many requests are waiting', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.clusterId()
    killLeader(pds)
    const callers = Array.from({ length: 500 }, () => pd.allocateIds(1))
    const callsBefore = pds.memberCalls
    await pds.clock.advance(2000)
    // Two members are left, and each search queries both.
    expect(pds.memberCalls - callsBefore).toBeLessThanOrEqual(2 * (2 * 20 + 1))
    electSecond(pds)
    await pds.clock.settle(Promise.all(callers), 1000)
    pd.close()
    pds.clock.assertIdle()
  })

  it.each([
    ['a call', (pd: PdClient) => pd.allocateIds(1)],
    ['a timestamp', (pd: PdClient) => pd.timestamps(1)],
  ])('%s that waits a second for the leader queries the others at most four times each', async (_what, request) => {
    const pds = scriptedPds()
    const pd = pds.client()
    await request(pd)
    await pds.clock.advance(1000)
    pds.frozen.add(first)
    const callsBefore = pds.memberCalls
    const response: Promise<unknown> = request(pd)
    await pds.clock.advance(1000)
    const [leaderQueryCount, followerCount] = [1, 2]
    expect(pds.memberCalls - callsBefore).toBeLessThanOrEqual(leaderQueryCount + 4 * followerCount)
    electSecond(pds)
    await pds.clock.settle(response, 5000)
    pd.close()
  })

  it('abandons an unresponsive leader as soon as another is elected', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.timestamps(1)
    pds.onTso = (address) => address === first
    const timestamp = pd.timestamps(1)
    await pds.clock.advance(1000)
    pds.views.set(first, first)
    electSecond(pds)
    const electedAt = pds.clock.now()
    expect((await pds.clock.settle(timeAt(pds, timestamp), 1000)) - electedAt).toBeLessThanOrEqual(250)
    pd.close()
  })

  it.each([
    ['a call', (pd: PdClient) => pd.allocateIds(1)],
    ['a timestamp', (pd: PdClient) => pd.timestamps(1)],
  ])('%s leaves a frozen leader within 100 ms of the election', async (_what, request) => {
    const pds = scriptedPds()
    const pd = pds.client()
    await request(pd)
    pds.frozen.add(first)
    const respondedAt = timeAt(pds, request(pd))
    await pds.clock.advance(2000)
    const electedAt = pds.clock.now()
    electSecond(pds)
    expect((await pds.clock.settle(respondedAt, 5000)) - electedAt).toBeLessThanOrEqual(100)
    pd.close()
  })

  it('a call that reaches the new leader before it serves is retried within 100 ms', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.clusterId()
    killLeader(pds)
    const respondedAt = timeAt(pds, pd.allocateIds(1))
    await pds.clock.advance(2000)
    pds.views.set(third, second)
    await pds.clock.advance(100)
    const electedAt = pds.clock.now()
    electSecond(pds)
    expect((await pds.clock.settle(respondedAt, 5000)) - electedAt).toBeLessThanOrEqual(100)
    pd.close()
  })

  it('only the region heartbeats that a frozen leader has lost are sent again, within 100 ms of the election', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.regionHeartbeat({ ...report, region: { ...report.region, id: 9 } })
    await pds.clock.advance(1000)
    pds.frozen.add(first)
    await pd.regionHeartbeat(report)
    await pds.clock.advance(2000)
    electSecond(pds)
    await pds.clock.advance(100)
    expect(pds.reports).toEqual([first, first, second])
    pd.close()
  })

  it('a node that shuts down waits for an election, but not for a PD without a quorum', async () => {
    const pds = scriptedPds()
    const stopped = new Set<string>([first])
    const refused = new RpcStatusError(rpcStatus.unavailable, 'refused', { cause: { code: 'ECONNREFUSED' } })
    const unary: Rpc['unary'] = (address, ...rest) =>
      stopped.has(address) ? Promise.reject(refused) : pds.rpc.unary(address, ...rest)
    const deps = { rpc: { unary } as Rpc, clock: pds.clock, random: seededRandom(1), closing: AbortSignal.abort() }
    const pd = new PdClient(deps, { endpoints: addresses })
    let error: unknown
    pd.allocateIds(1).catch((thrown) => (error = thrown))
    await pds.clock.advance(2000)
    expect(error).toBeUndefined()
    stopped.add(second)
    await pds.clock.advance(200)
    expect(error).toBeInstanceOf(PdUnavailableError)
    pd.close()
  })

  it('a store resends its region heartbeats to the new PD leader immediately after a leader change', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    let renewedCount = 0
    const heartbeats = pd.openRegionHeartbeats(
      1,
      () => {},
      () => {
        renewedCount++
        void heartbeats.report(report)
      },
    )
    await heartbeats.report(report)
    await flushPromises()
    expect(pds.reportStreams).toEqual([first])
    killLeader(pds)
    await pds.clock.advance(2000)
    expect(renewedCount).toBe(0)
    electSecond(pds)
    await pds.clock.advance(2000)
    expect(pds.reportStreams).toEqual([first, second])
    expect(renewedCount).toBe(1)
    // The stream can also break while the leader stays the same (tikv#13094).
    pds.views.clear()
    pds.stop(second)
    pds.start(second)
    await pds.clock.advance(2000)
    expect(pds.reportStreams).toEqual([first, second, second])
    heartbeats.close()
    pd.close()
    pds.clock.assertIdle()
  })
})
