// @module-tag slow
import { type MethodDefinition, noTelemetry, rpcStatus } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import { openPlacementDriver, PdNotLeaderError } from '@stratakv/pd-server'
import { memberServices } from '@stratakv/pd-server/service'
import { etcdKvMethods, pdMethods } from '@stratakv/proto'
import { PutRequest, RangeRequest } from '@stratakv/proto/etcdserverpb'
import { GetMembersRequest, TsoRequest } from '@stratakv/proto/pdpb'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { call, openStream } from './loopback.ts'
import { GroupMachine, MemberGroup } from './member-group.ts'
import { bootstrap, sampleDriver, storeMeta } from './sample-driver.ts'

const names = ({ member }: GroupMachine) => member!.members.map(({ name }) => name).sort()

describe('a group of members', () => {
  it('forms from three empty directories and issues timestamps', async () => {
    const group = new MemberGroup(1)
    await group.start()
    // Without an election timeout: there can be no other leader yet.
    const leader = await group.leader(600)
    const pd = leader.member!.current!
    expect(await group.clock.settle(pd.timestamps(1), 1000)).toBeGreaterThan(0n)
    expect(leader.member!.members.every(({ isVoter }) => isVoter)).toBe(true)
    await group.until(() => group.machines.every(({ member }) => member!.leader?.name === leader.member!.self.name))
    for (const machine of group.machines) expect(names(machine)).toEqual(['pd-1', 'pd-2', 'pd-3'])
    await group.stop()
  })

  it('forms only when all members have responded, and reports which it is waiting for', async () => {
    const group = new MemberGroup(2)
    const [first, second, third] = group.machines
    await group.clock.settle(first!.start(), 1000)
    await group.clock.settle(second!.start(), 1000)
    await group.clock.advance(5000)
    expect(first!.member!.waitingFor).toBe('pd-3:2379 to respond')
    expect(first!.member!.members).toEqual([])
    await group.clock.settle(third!.start(), 1000)
    await group.leader()
    await group.until(() => group.machines.every(({ member }) => member!.waitingFor === undefined))
    await group.stop()
  })

  it('keeps acknowledged state and fails over when the leader dies', async () => {
    const group = new MemberGroup(3)
    await group.start()
    const first = await group.leader()
    const pd = first.member!.current!
    await group.clock.settle(bootstrap(pd), 1000)
    const [timestamp, id] = await group.clock.settle(Promise.all([pd.timestamps(1), pd.allocateIds(1)]), 1000)
    first.crash()
    const second = await group.leader()
    expect(second).not.toBe(first)
    const next = second.member!.current!
    expect(next.id).toBe(pd.id)
    expect(next.bootstrapped).toBe(true)
    expect(await group.clock.settle(next.timestamps(1), 1000)).toBeGreaterThan(timestamp)
    expect(await group.clock.settle(next.allocateIds(1), 1000)).toBeGreaterThan(id)
    // The old leader rejoins as a follower with its old log.
    await group.clock.settle(first.start(), 1000)
    await group.clock.settle(next.putStore(storeMeta(2)), 1000)
    await group.until(() => first.member!.leader?.name === second.member!.self.name)
    second.crash()
    const third = await group.leader()
    expect(third.member!.current!.storeRecord(2)).toBeDefined()
    await group.stop()
  })

  it('persists the TSO window at most once per two seconds, regardless of load', async () => {
    const group = new MemberGroup(14)
    await group.start()
    const leader = await group.leader()
    const pd = leader.member!.current!
    await group.clock.settle(pd.timestamps(1), 1000)
    let syncCount = 0
    leader.disk.onSync(({ phase, path }) => {
      if (phase === 'after' && path.endsWith('metadata.log')) syncCount++
    })
    for (let passedMs = 0; passedMs < 20_000; passedMs += 10) {
      expect(pd.tryTimestamps(1000)).toBeDefined()
      await group.clock.advance(10)
    }
    expect(syncCount).toBeGreaterThan(5)
    expect(syncCount).toBeLessThan(12)
    await group.stop()
  })

  it('transfers leadership without an election timeout', async () => {
    const group = new MemberGroup(4)
    await group.start()
    const first = await group.leader()
    const before = group.clock.now()
    await group.clock.settle(first.member!.resign(), 1000)
    const second = await group.leader()
    expect(second).not.toBe(first)
    expect(group.clock.now() - before).toBeLessThan(500)
    await expect(first.member!.transferLeader(second.member!.self.id)).rejects.toThrow(PdNotLeaderError)
    await group.stop()
  })

  it('is re-elected in a new term if a leader transfer fails', async () => {
    const group = new MemberGroup(5)
    await group.start()
    const first = await group.leader()
    const other = group.machines.find((machine) => machine !== first)!
    const { id } = other.member!.self
    other.clock.pause()
    await expect(group.clock.settle(first.member!.transferLeader(id), 10_000)).rejects.toThrow()
    await group.leader()
    await group.stop()
  })

  it('another PD member becomes the leader when the disk of the leader stalls', async () => {
    const group = new MemberGroup(12)
    await group.start()
    const leader = await group.leader()
    leader.syncMs = 60_000
    // The result is indeterminate, so it is not awaited.
    leader.member!.current!.allocateIds(2000).catch(() => {})
    await group.until(() => group.serving.length > 0 && group.serving[0] !== leader, 5000)
    await group.clock.settle(group.serving[0]!.member!.current!.allocateIds(2000), 1000)
    leader.crash()
    await group.stop()
  })

  it.each([
    ['moves when its disk is much slower than the others', 1, false],
    ['stays when all disks are equally slow', 200, true],
  ])('the leadership %s', async (_, othersSyncMs, stays) => {
    const group = new MemberGroup(12)
    await group.start()
    const leader = await group.leader()
    for (const machine of group.machines) machine.syncMs = machine === leader ? 200 : othersSyncMs
    for (let second = 0; second < 12; second++) {
      leader.member!.current?.allocateIds(2000).catch(() => {})
      await group.clock.advance(1000)
    }
    expect((await group.leader()) === leader).toBe(stays)
    await group.stop()
  })

  it('sends a snapshot to a member that is behind the compacted log', async () => {
    const group = new MemberGroup(6)
    await group.start()
    const leader = await group.leader()
    const away = group.machines.find((machine) => machine !== leader)!
    away.crash()
    const pd = leader.member!.current!
    await group.clock.settle(bootstrap(pd), 1000)
    // The log engine periodically requests a purge, and the leader compacts old entries.
    for (let count = 0; count < 60; count++) {
      await group.clock.settle(pd.gc.updateServiceSafePoint(`s${count}`, 1n, 1000n), 1000)
      await group.clock.advance(400)
    }
    await group.clock.settle(away.start(), 1000)
    await group.clock.advance(3000)
    // Now it is needed for a majority, and may lead.
    group.machines.find((machine) => machine !== leader && machine !== away)!.crash()
    await group.clock.settle(leader.member!.transferLeader(away.member!.self.id), 5000)
    await group.until(() => away.member!.current !== undefined)
    expect(away.member!.current!.gc.serviceSafePoints()).toHaveLength(61)
    await group.stop()
  })
})

describe('the leader lease', () => {
  it('holds even if a member that confirmed it restarts and loses that state', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const group = new MemberGroup(seed)
      await group.start()
      const leader = await group.leader()
      const [restarted, candidate] = group.machines.filter((machine) => machine !== leader) as [
        GroupMachine,
        GroupMachine,
      ]
      // The candidate is partitioned from the leader, and repeatedly requests the third member's vote.
      for (const [from, to] of [
        [leader, candidate],
        [candidate, leader],
      ] as const) {
        group.cut.add(`${from.address}>${to.address}`)
      }
      await group.clock.advance(3000)
      expect(group.serving).toEqual([leader])
      restarted.crash()
      await group.clock.settle(restarted.start(), 100)
      group.isolate(leader)
      for (let passedMs = 0; passedMs < 4000; passedMs += 5) {
        await group.clock.advance(5)
        expect(group.serving.length).toBeLessThan(2)
      }
      expect(group.serving[0]).not.toBe(leader)
      await group.stop()
    }
  })

  it('the PD leader lease expires after a machine suspend, even if the monotonic clock has stopped', async () => {
    const group = new MemberGroup(11)
    await group.start()
    const leader = await group.leader()
    const pd = leader.member!.current!
    leader.clock.wallOffsetMs += 5000
    expect(leader.member!.current).toBeUndefined()
    await expect(pd.timestamps(1)).rejects.toThrow(PdNotLeaderError)
    await group.leader()
    expect(await group.clock.settle(pd.timestamps(1), 1000)).toBeGreaterThan(0n)
    await group.stop()
  })
})

describe('group members', () => {
  it('are replaced by an empty directory at the same address', async () => {
    const group = new MemberGroup(7)
    await group.start()
    const leader = await group.leader()
    const lost = group.machines.find((machine) => machine !== leader)!
    const old = lost.member!.self.id
    lost.crash()
    const fresh = new GroupMachine(group, lost.address, 'new machine')
    ;(group.machines as GroupMachine[])[group.machines.indexOf(lost)] = fresh
    await group.clock.settle(fresh.start(), 1000)
    await group.until(
      () => leader.member!.members.length === 3 && leader.member!.members.every(({ isVoter }) => isVoter),
    )
    await group.until(() => !leader.member!.members.some(({ id }) => id === old))
    expect(names(leader)).toEqual(['pd-1', 'pd-2', 'pd-3'])
    await group.stop()
  })

  it('are eventually replaced, wherever in the process the leader fails', async () => {
    for (let delayMs = 0; delayMs < 400; delayMs += 40) {
      const group = new MemberGroup(delayMs + 1)
      await group.start()
      const leader = await group.leader()
      const lost = group.machines.find((machine) => machine !== leader)!
      const old = lost.member!.self.id
      lost.crash()
      const fresh = new GroupMachine(group, lost.address, 'new machine')
      ;(group.machines as GroupMachine[])[group.machines.indexOf(lost)] = fresh
      await group.clock.settle(fresh.start(), 1000)
      await group.clock.advance(delayMs)
      leader.crash()
      await group.clock.settle(leader.start(), 1000)
      const expected = group.machines.map(({ member }) => member!.self.id).sort()
      const votersOf = ({ member }: GroupMachine) => member!.members.flatMap(({ id, isVoter }) => (isVoter ? [id] : []))
      await group.until(() => group.machines.every((machine) => votersOf(machine).sort().join() === expected.join()))
      expect(expected).not.toContain(old)
      await group.stop()
    }
  })

  it('can change their address', async () => {
    const group = new MemberGroup(15)
    await group.start()
    const leader = await group.leader()
    const old = group.machines.find((machine) => machine !== leader)!
    const { id } = old.member!.self
    old.crash('process')
    const moved = new GroupMachine(group, 'pd-9:2379')
    moved.disk = old.disk
    ;(group.machines as GroupMachine[])[group.machines.indexOf(old)] = moved
    await group.clock.settle(moved.start({ join: [moved.address] }), 1000)
    const isKnown = () => leader.member!.members.find((member) => member.id === id)?.name === 'pd-9'
    await group.until(isKnown)
    await group.until(() => moved.member!.waitingFor === undefined)
    await group.clock.settle(leader.member!.transferLeader(id), 5000)
    await group.stop()
  })

  it('can be removed, unless the rest would have no quorum', async () => {
    const group = new MemberGroup(8)
    await group.start()
    const leader = await group.leader()
    const [left, right] = group.machines.filter((machine) => machine !== leader)
    left!.crash()
    await group.clock.advance(3000)
    await expect(leader.member!.removeMember(right!.member!.self.id)).rejects.toHaveProperty('code', 'PD_MEMBER_CHANGE')
    const gone = leader.member!.members.find(({ name }) => left!.address.startsWith(name))!
    await group.clock.settle(leader.member!.removeMember(gone.id), 1000)
    expect(leader.member!.members).toHaveLength(2)
    // The removed member is notified when it reconnects.
    await group.clock.settle(left!.start(), 1000)
    expect((await group.clock.settle(left!.member!.failed, 10_000)).message).toContain('was removed')
    await group.stop()
  })

  it('elect a new leader when the leader removes itself', async () => {
    const group = new MemberGroup(13)
    await group.start()
    const leader = await group.leader()
    const { id } = leader.member!.self
    await group.clock.settle(leader.member!.removeMember(id), 1000)
    const before = group.clock.now()
    await group.until(() => group.serving.length > 0 && group.serving[0] !== leader)
    expect(group.clock.now() - before).toBeLessThan(500)
    expect((await group.clock.settle(leader.member!.failed, 10_000)).message).toContain(`${id}`)
    expect(group.serving[0]!.member!.members).toHaveLength(2)
    await group.stop()
  })

  it('can join a formerly standalone PD, which keeps its data', async () => {
    const group = new MemberGroup(9)
    const [first, ...others] = group.machines
    const { pd } = await sampleDriver({ disk: first!.disk, clock: group.clock })
    await bootstrap(pd)
    const { id } = pd
    const timestamp = await pd.timestamps(1)
    await pd.close()
    // The sample uses a different directory than the group.
    await first!.disk.rename('data/pd', 'pd')
    for (const machine of [first!, ...others]) await group.clock.settle(machine.start(), 5000)
    const leader = await group.leader()
    expect(leader.member!.current!.id).toBe(id)
    expect(await group.clock.settle(leader.member!.current!.timestamps(1), 1000)).toBeGreaterThan(timestamp)
    await group.until(() => leader.member!.members.filter(({ isVoter }) => isVoter).length === 3)
    leader.crash()
    const next = await group.leader()
    expect(next.member!.current!.bootstrapped).toBe(true)
    const deps = { fs: next.disk, clock: group.clock, random: seededRandom(1), telemetry: noTelemetry() }
    await group.clock.settle(next.stop(), 5000)
    await expect(openPlacementDriver(deps, { directory: 'pd', clientUrls: ['http://x'] })).rejects.toHaveProperty(
      'code',
      'PD_GROUP_DIRECTORY',
    )
    await group.stop()
  })
})

describe('member services', () => {
  it('serve etcd reads and writes on any member', async () => {
    const group = new MemberGroup(11)
    await group.start()
    const leader = await group.leader()
    const follower = group.machines.find((machine) => machine !== leader)!
    await group.until(() => follower.member!.leader !== undefined)
    const rpc = inProcessRpc({ clock: group.clock }, group.servers)
    const send = async <Req, Res>(method: MethodDefinition<Req, Res>, request: Req, metadata = {}) =>
      group.clock.settle(Promise.resolve(rpc.unary(follower.address, method, request, { metadata })), 5000)
    const [key, value] = [Uint8Array.of(1), Uint8Array.of(2)]
    await send(etcdKvMethods.put, PutRequest.create({ key, value }))
    expect((await send(etcdKvMethods.range, RangeRequest.create({ key }))).kvs).toMatchObject([{ key, value }])
    // A member forwards only requests that come directly from a client.
    const passedOn = send(etcdKvMethods.range, RangeRequest.create({ key }), { 'pd-redirector': 'pd-9' })
    await expect(passedOn).rejects.toMatchObject({
      status: rpcStatus.unavailable,
      message: 'not leader: the request was not executed',
    })
    await group.stop()
  })

  it('report the leader on every member, serve the rest only on the leader, and fail streams when it steps down', async () => {
    const group = new MemberGroup(10)
    await group.start()
    const leader = await group.leader()
    const follower = group.machines.find((machine) => machine !== leader)!
    await group.until(() => follower.member!.leader !== undefined)
    const deps = {
      clock: group.clock,
      telemetry: noTelemetry(),
      rpc: inProcessRpc({ clock: group.clock }, group.servers),
    }
    const [led, followed] = [leader, follower].map(({ member }) => memberServices(member!, deps)) as [
      ReturnType<typeof memberServices>,
      ReturnType<typeof memberServices>,
    ]
    const requested = GetMembersRequest.create({})
    for (const services of [led, followed]) {
      const response = await call(services, pdMethods.getMembers, requested)
      expect(response.members).toHaveLength(3)
      expect(response.leader?.clientUrls).toEqual([`http://${leader.address}`])
      expect(response.header?.clusterId).toBe(leader.member!.clusterId)
    }
    const header = { clusterId: leader.member!.clusterId!, senderId: 0n, callerId: '', callerComponent: '' }
    const request = TsoRequest.create({ header, count: 1, dcLocation: 'global' })
    expect(openStream(followed, pdMethods.tso).outcome()).toMatchObject({
      status: rpcStatus.unavailable,
      message: 'this PD member is not leader',
    })
    const stream = openStream(led, pdMethods.tso)
    stream.send(request)
    await group.clock.advance(10)
    expect(stream.received).toHaveLength(1)
    await group.clock.settle(leader.member!.resign(), 1000)
    expect(stream.outcome()).toMatchObject({ status: rpcStatus.unavailable, message: 'this PD member is not leader' })
    await group.stop()
  })
})
