// @module-tag slow
import { type MethodDefinition, type RpcStatusError, rpcStatus } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import { PdNotLeaderError } from '@stratakv/pd-server'
import { etcdKvMethods, etcdLeaseMethods, etcdWatchMethods } from '@stratakv/proto'
import { PutRequest, RangeRequest, WatchCreateRequest } from '@stratakv/proto/etcdserverpb'
import { describe, expect, it } from 'vitest'
import { type GroupMachine, MemberGroup } from './member-group.ts'
import { key } from './sample-driver.ts'

async function startGroup() {
  const group = new MemberGroup(21)
  await group.start()
  const leader = await group.leader()
  const [follower, other] = group.machines.filter((each) => each !== leader) as [GroupMachine, GroupMachine]
  await group.until(() => follower.member!.leader !== undefined)
  const rpc = inProcessRpc({ clock: group.clock }, group.servers)
  const send = <Req, Res>(method: MethodDefinition<Req, Res>, request: Req, to = follower, metadata = {}) =>
    group.clock.settle(Promise.resolve(rpc.unary(to.address, method, request, { metadata })), 10_000)
  const open = <Req, Res>(method: MethodDefinition<Req, Res>, metadata = {}) => {
    const stream = rpc.stream(follower.address, method, { metadata })
    const client = { stream, received: [] as Res[], error: undefined as RpcStatusError | undefined }
    stream.onMessage((response) => client.received.push(response))
    stream.onEnd((error) => {
      client.error = error
    })
    return client
  }
  const watch = (startRevision: number) => {
    const client = open(etcdWatchMethods.watch)
    const value = WatchCreateRequest.create({ key: key('a'), startRevision })
    client.stream.write({ requestUnion: { case: 'createRequest', value } })
    const revisions = () => client.received.flatMap(({ events }) => events.map(({ kv }) => kv!.modRevision))
    return Object.assign(client, { revisions })
  }
  const put = (to = follower) => send(etcdKvMethods.put, PutRequest.create({ key: key('a') }), to)
  return { group, leader, follower, other, send, open, watch, put }
}

describe('etcd calls on a multi-member PD', () => {
  it('end a forwarded watch when the leader hangs, and resume it on the new leader', async () => {
    const { group, leader, watch, put } = await startGroup()
    const first = watch(0)
    await group.clock.advance(10)
    await put()
    await group.until(() => first.revisions().length === 1)
    leader.clock.pause()
    await group.until(() => first.error !== undefined)
    expect(first.error).toMatchObject({ status: rpcStatus.unavailable, message: 'not leader' })
    // There is no leader yet, so this write has to wait for the election.
    await put()
    const second = watch(3)
    await put()
    await group.until(() => second.revisions().length === 2)
    expect([first.revisions(), second.revisions()]).toEqual([[2], [3, 4]])
    await group.stop()
  })

  it('pass on the backpressure of a slow watcher to the leader', async () => {
    const { group, leader, watch, put } = await startGroup()
    const slow = watch(0)
    await group.until(() => slow.received.length > 0)
    slow.stream.pause()
    for (let count = 0; count < 100; count++) await put(leader)
    await group.clock.settle(leader.member!.current!.etcd.compact(101), 1000)
    slow.stream.resume()
    await group.until(() => slow.received.at(-1)!.compactRevision === 101)
    expect(slow.revisions()).toEqual(slow.revisions().map((_, index) => index + 2))
    await group.stop()
  })

  it('do not expire a renewed lease early on a new leader', async () => {
    const { group, leader, send, open } = await startGroup()
    const { id } = await send(etcdLeaseMethods.leaseGrant, { id: 0n, ttl: 10 })
    await group.clock.advance(9000)
    const keepAlive = open(etcdLeaseMethods.leaseKeepAlive)
    keepAlive.stream.write({ id })
    await group.until(() => keepAlive.received.length > 0)
    expect(keepAlive.received).toMatchObject([{ id, ttl: 10 }])
    const deposed = leader.member!.current!
    group.isolate(leader)
    await group.clock.advance(1000)
    expect(() => deposed.etcd.leases.renew(id)).toThrow(PdNotLeaderError)
    await group.clock.advance(9000)
    expect((await send(etcdLeaseMethods.leaseLeases, {})).leases).toEqual([{ id }])
    await group.clock.advance(5000)
    expect((await send(etcdLeaseMethods.leaseLeases, {})).leases).toEqual([])
    await group.stop()
  })

  it('repeat a write that a leader transfer has dropped', async () => {
    const { group, leader, other, put } = await startGroup()
    const transfer = leader.member!.transferLeader(other.member!.self.id)
    expect((await put(leader)).header?.revision).toBe(2)
    await group.clock.settle(transfer, 5000)
    await group.stop()
  })

  it('do not repeat a write whose outcome is unknown', async () => {
    const { group, leader, follower, other, send, put } = await startGroup()
    for (const { address } of [follower, other]) group.cut.add(`${address}>${leader.address}`)
    await expect(put(leader)).rejects.toMatchObject({
      status: rpcStatus.unavailable,
      message: 'etcdserver: leader changed',
    })
    group.heal()
    expect((await send(etcdKvMethods.range, RangeRequest.create({ key: key('a') }))).kvs).toMatchObject([
      { version: 1 },
    ])
    await group.stop()
  })

  it('fail on a member without a leader: after the timeout, or at once if they require a leader', async () => {
    const { group, follower, send, open, put } = await startGroup()
    group.isolate(follower)
    await group.until(() => follower.member!.leader === undefined)
    const duringElection = open(etcdWatchMethods.watch, { hasleader: 'true' })
    await expect(put()).rejects.toMatchObject({
      status: rpcStatus.unavailable,
      message: 'etcdserver: request timed out',
    })
    const later = open(etcdWatchMethods.watch, { hasleader: 'true' })
    await expect(send(etcdLeaseMethods.leaseLeases, {}, follower, { hasleader: 'true' })).rejects.toThrow('no leader')
    await group.clock.advance(1)
    expect([duringElection.error?.message, later.error?.message]).toEqual(['not leader', 'etcdserver: no leader'])
    await group.stop()
  })

  it('forward a limited number of streams', async () => {
    const { group, open } = await startGroup()
    const clients = Array.from({ length: 513 }, () => open(etcdLeaseMethods.leaseKeepAlive))
    await group.clock.advance(1)
    clients[0]!.stream.cancel()
    await group.clock.advance(1)
    clients.push(open(etcdLeaseMethods.leaseKeepAlive))
    await group.clock.advance(1)
    expect(clients.flatMap(({ error }, index) => (error ? [index] : []))).toEqual([0, 512])
    await group.stop()
  })
})
