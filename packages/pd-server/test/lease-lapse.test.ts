// @module-tag slow
import { noTelemetry, type RpcStatusError, rpcStatus, type StreamHandler, streaming } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import { memberHttp, memberServices } from '@stratakv/pd-server/service'
import { pdMethods, regionToMessage } from '@stratakv/proto'
import {
  AllocIDRequest,
  GetMembersRequest,
  RegionHeartbeatRequest,
  RequestHeader,
  TsoRequest,
  type TsoResponse,
  UpdateGCSafePointRequest,
} from '@stratakv/proto/pdpb'
import { describe, expect, it } from 'vitest'
import { MemberGroup } from './member-group.ts'
import { bootstrap, region, stats, storeMeta, wholeRange } from './sample-driver.ts'

const leaseMs = 600
const electionIntervalMs = 4000
/** Long enough for a renewal and for a replicated write. */
const settleMs = 300
const usualLatencyMs = 0.5
const notLeader = { status: rpcStatus.unavailable, message: 'this PD member is not leader' }

/** Three members whose leader's lease expires long before an election, and a client that reaches the leader. */
async function startGroup() {
  const group = new MemberGroup(1)
  group.timing = { tickIntervalMs: 200, electionIntervalMs, leaseMs }
  await group.start()
  const leader = await group.leader()
  const member = leader.member!
  const pd = member.current!
  await group.clock.settle(bootstrap(pd), 1000)
  const rpc = inProcessRpc({ clock: group.clock }, group.servers)
  const header = RequestHeader.create({ clusterId: pd.id })

  return {
    group,
    leader,
    member,
    pd,
    rpc,
    header,
    /** Cuts the leader off from the other members until its lease has expired. */
    async expireLease() {
      group.isolate(leader)
      await group.until(() => member.current === undefined)
    },
    async renewLease() {
      group.heal()
      await group.until(() => member.current !== undefined)
      await group.clock.advance(settleMs)
    },
    allocId: () => observe(rpc.unary(leader.address, pdMethods.allocID, AllocIDRequest.create({ header }))),
    getMembers: () =>
      group.clock.settle(
        Promise.resolve(rpc.unary(leader.address, pdMethods.getMembers, GetMembersRequest.create())),
        1,
      ),
    openTso() {
      const stream = rpc.stream(leader.address, pdMethods.tso)
      const client = {
        responses: [] as TsoResponse[],
        error: undefined as RpcStatusError | undefined,
        request: (count: number) => stream.write(TsoRequest.create({ header, count })),
      }
      stream.onMessage((response) => client.responses.push(response))
      stream.onEnd((error) => {
        client.error = error
      })
      return client
    },
    [Symbol.asyncDispose]: () => group.stop(),
  }
}

/** Returns an object that stays empty until the call has a response or an error. */
function observe<T>(call: T | Promise<T>) {
  const outcome: { response?: T; error?: unknown } = {}
  Promise.resolve(call).then(
    (response) => Object.assign(outcome, { response }),
    (error) => Object.assign(outcome, { error }),
  )
  return outcome
}

describe('a PD leader whose lease has expired', () => {
  it.each(['before', 'during'])(
    'issues timestamps only after the renewal, in order, on a stream opened %s the lapse',
    async (opened) => {
      await using sample = await startGroup()
      const earlier = opened === 'before' ? sample.openTso() : undefined
      await sample.group.clock.advance(10)
      await sample.expireLease()
      const tso = earlier ?? sample.openTso()

      tso.request(1)
      tso.request(2)
      await sample.group.clock.advance(settleMs)
      expect(tso.responses).toEqual([])

      await sample.renewLease()
      expect(tso.responses.map(({ count }) => count)).toEqual([1, 2])
      expect(tso.error).toBeUndefined()
    },
  )

  it('holds back a TSO request whose window becomes durable during the lapse, until the renewal', async () => {
    await using sample = await startGroup()
    const { group, member } = sample
    const tso = sample.openTso()
    // An idle leader lets its window run out, so the next request must wait for a replicated write.
    await group.clock.advance(10_000)
    // Every round trip now takes longer than the lease, and at most six times as long.
    group.latencyMs = 2 * leaseMs
    tso.request(1)

    await group.clock.advance(6 * leaseMs + settleMs)
    expect(member.current).toBeUndefined()
    expect(tso.responses).toEqual([])

    group.latencyMs = usualLatencyMs
    await sample.renewLease()
    expect(tso.responses).toHaveLength(1)
    expect(tso.error).toBeUndefined()
  })

  it('counts a waiting TSO request against the memory quota until it has responded', async () => {
    await using sample = await startGroup()
    const { group, member, rpc, header } = sample
    const bindings = memberServices(member, { clock: group.clock, telemetry: noTelemetry(), rpc })
    const handle = bindings.find(({ method }) => method.path === pdMethods.tso.path)!.handle as StreamHandler<
      unknown,
      unknown
    >
    let retainedCount = 0
    const retainMessage = () => {
      retainedCount++
      return () => void retainedCount--
    }
    const address = 'with-quota:2379'
    group.servers.serve(address, [
      streaming(pdMethods.tso, (stream) => handle(Object.assign(stream, { retainMessage }))),
    ])
    await sample.expireLease()

    rpc.stream(address, pdMethods.tso).write(TsoRequest.create({ header, count: 1 }))
    await group.clock.advance(settleMs)
    expect(retainedCount).toBe(1)

    await sample.renewLease()
    expect(retainedCount).toBe(0)
  })

  it('keeps a region heartbeat stream open, but sends an operator step only after the renewal', async () => {
    await using sample = await startGroup()
    const { group, leader, pd, rpc, header } = sample
    const storeIds = [1, 2, 3]
    for (const id of storeIds) await group.clock.settle(pd.putStore(storeMeta(id)), 1000)
    for (const id of storeIds) await group.clock.settle(pd.storeHeartbeat(stats(id)), 1000)
    const message = regionToMessage(region(2, wholeRange, { confVer: 3, stores: storeIds }))
    const heartbeat = RegionHeartbeatRequest.create({ header, region: message, leader: message.peers[0], term: 5 })
    const stream = rpc.stream(leader.address, pdMethods.regionHeartbeat)
    const steps: unknown[] = []
    stream.onMessage((step) => steps.push(step))
    stream.write(heartbeat)
    await group.clock.advance(10)
    await sample.expireLease()

    const newLeaderStoreId = 2
    pd.coordinator.relocate(message.id, 'transfer', storeIds, newLeaderStoreId)
    stream.write(heartbeat)
    await group.clock.advance(settleMs)
    expect(steps).toEqual([])

    await sample.renewLease()
    stream.write(heartbeat)
    await group.clock.advance(10)
    expect(steps[0]).toMatchObject({ transferLeader: { peer: { storeId: newLeaderStoreId } } })
  })

  it('responds to a unary call only after the renewal', async () => {
    await using sample = await startGroup()
    await sample.expireLease()

    const call = sample.allocId()
    await sample.group.clock.advance(settleMs)
    expect(call).toEqual({})

    await sample.renewLease()
    expect(call.response?.id).toBeGreaterThan(0)
  })

  it('does not run a call that was cancelled while it waited', async () => {
    await using sample = await startGroup()
    const { group, leader, pd, rpc, header } = sample
    await sample.expireLease()
    const abort = new AbortController()
    const request = UpdateGCSafePointRequest.create({ header, safePoint: 1n })
    const call = observe(rpc.unary(leader.address, pdMethods.updateGCSafePoint, request, { signal: abort.signal }))
    await group.clock.advance(10)
    expect(call).toEqual({})

    abort.abort()
    await sample.renewLease()

    expect(pd.gc.gcSafePoint).toBe(0n)
  })

  it('responds to an HTTP request only after the renewal', async () => {
    await using sample = await startGroup()
    const handle = memberHttp(sample.member, { rpc: sample.rpc, forward: () => expect.unreachable() })
    await sample.expireLease()

    const call = observe(handle({ method: 'GET', path: '/pd/api/v1/stores', query: new URLSearchParams(), body: '' }))
    await sample.group.clock.advance(settleMs)
    expect(call).toEqual({})

    await sample.renewLease()
    expect(call.response?.status).toBe(200)
  })

  it('still names itself as the leader', async () => {
    await using sample = await startGroup()
    await sample.expireLease()

    expect((await sample.getMembers()).leader?.name).toBe(sample.member.self.name)
  })

  it('rejects the waiting requests when it steps down after a partition', async () => {
    await using sample = await startGroup()
    await sample.expireLease()
    const call = sample.allocId()
    const tso = sample.openTso()
    tso.request(1)
    await sample.group.clock.advance(settleMs)
    expect(call).toEqual({})
    expect(tso.error).toBeUndefined()

    await sample.group.until(() => sample.member.leader === undefined, electionIntervalMs)

    expect(call.error).toMatchObject(notLeader)
    expect(tso.error).toMatchObject(notLeader)
    expect(tso.responses).toEqual([])
  })

  it('rejects the waiting requests two election timeouts after the last renewal, if every later one is too late', async () => {
    await using sample = await startGroup()
    const { group, member } = sample
    const idleTso = sample.openTso()
    group.latencyMs = 2 * leaseMs
    await group.until(() => member.current === undefined)
    const call = sample.allocId()
    // The last renewal was at most one lease ago.
    await group.clock.advance(2 * electionIntervalMs - leaseMs - settleMs)
    expect(call).toEqual({})

    await group.clock.advance(leaseMs + 2 * settleMs)

    expect(member.leader?.id).toBe(member.self.id)
    expect(call.error).toMatchObject(notLeader)
    expect(idleTso.error).toMatchObject(notLeader)
    expect((await sample.getMembers()).leader).toBeUndefined()
    group.latencyMs = usualLatencyMs
  })

  it('rejects the waiting requests when it transfers its leadership', async () => {
    await using sample = await startGroup()
    const { group, leader, member } = sample
    const follower = group.machines.find((machine) => machine !== leader)!
    await sample.expireLease()
    const call = sample.allocId()
    await group.clock.advance(10)
    expect(call).toEqual({})

    observe(member.transferLeader(follower.member!.self.id))
    await group.clock.advance(10)

    expect(call.error).toMatchObject(notLeader)
  })

  it('rejects the waiting requests when it closes', async () => {
    await using sample = await startGroup()
    await sample.expireLease()
    const call = sample.allocId()
    await sample.group.clock.advance(10)
    expect(call).toEqual({})

    void sample.member.close()
    await sample.group.clock.advance(1)

    expect(call.error).toMatchObject(notLeader)
  })
})
