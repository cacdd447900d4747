// @module-tag slow
import { readSurvivingMetadata, rebuildMetadata } from '@stratakv/pd-server'
import { describe, expect, it } from 'vitest'
import { GroupMachine, MemberGroup } from './member-group.ts'

async function startedGroup(seed: number) {
  const group = new MemberGroup(seed)
  await group.start()
  const leader = await group.leader()
  await group.until(() => group.machines.every(({ member }) => member!.members.length === 3))
  return { group, leader, machines: group.machines as GroupMachine[] }
}

/** A machine at `address` with a copy of the other one's disk. */
function withDiskOf(group: MemberGroup, { disk }: GroupMachine, address: string): GroupMachine {
  const machine = new GroupMachine(group, address, `new ${address}`)
  machine.disk = disk.cloneAfterPowerFailure({ uint32: () => 1 })
  return machine
}

const addressesOf = ({ member }: GroupMachine) =>
  Object.fromEntries(member!.members.map(({ id, clientUrls }) => [id, clientUrls[0]]))

describe('members that return with other addresses', () => {
  it.each([
    ['all are new', ['a:1', 'b:1', 'c:1'], 3],
    ['two are new', ['pd-1:2379', 'b:1', 'c:1'], 3],
    ['they are rotated', ['pd-2:2379', 'pd-3:2379', 'pd-1:2379'], 3],
    ['one member stays down', ['a:1', 'b:1', 'c:1'], 2],
  ])('form their group again: %s', async (_, join, count) => {
    const { group, leader, machines } = await startedGroup(1)
    const before = await group.clock.settle(leader.member!.current!.timestamps(1), 1000)
    const expected = machines.slice(0, count).map(({ member }, at) => [member!.self.id, `http://${join[at]}`])
    for (const machine of machines) machine.crash()
    machines.splice(0, 3, ...machines.slice(0, count).map((old, at) => withDiskOf(group, old, join[at]!)))
    for (const machine of machines) await group.clock.settle(machine.start({ join }), 1000)
    const { member } = await group.leader()
    expect(await group.clock.settle(member!.current!.timestamps(1), 1000)).toBeGreaterThan(before)
    await group.until(() => machines.every((it) => expected.every(([id, url]) => addressesOf(it)[id!] === url)))
    await group.stop()
  })
})

describe('a copy of a running member', () => {
  it.each([
    ['leader', true],
    ['follower', false],
  ])('stops, and does not take over the %s', async (_, isLeader) => {
    const { group, leader, machines } = await startedGroup(2)
    const before = addressesOf(leader)
    const copy = withDiskOf(group, machines.find((machine) => (machine === leader) === isLeader)!, 'copy:1')
    machines.push(copy)
    await group.clock.settle(copy.start({ join: [...group.join, copy.address] }), 1000)
    expect(await group.clock.settle(copy.member!.failed, 5000)).toHaveProperty('code', 'PD_DUPLICATE_MEMBER')
    expect(group.serving).toEqual([leader])
    expect(addressesOf(leader)).toEqual(before)
    await group.stop()
  })

  it('is rejected by the others if it cannot reach the original', async () => {
    const { group, leader, machines } = await startedGroup(3)
    const before = addressesOf(leader)
    const original = machines.find((machine) => machine !== leader)!
    const copy = withDiskOf(group, original, 'copy:1')
    machines.push(copy)
    group.cut.add(`${copy.address}>${original.address}`)
    await group.clock.settle(copy.start({ join: [...group.join, copy.address] }), 1000)
    expect(await group.clock.settle(copy.member!.failed, 10_000)).toMatchObject({
      message: expect.stringContaining(original.address),
    })
    expect(addressesOf(leader)).toEqual(before)
    await group.stop()
  })
})

it('a member that a start with an empty directory has replaced takes its place back, again and again', async () => {
  const { group, leader, machines } = await startedGroup(5)
  const at = machines.findIndex((machine) => machine !== leader)
  const original = machines[at]!
  const standIn = new GroupMachine(group, original.address, 'empty')
  standIn.disk = new GroupMachine(group, 'empty:1').disk

  for (const machine of [standIn, original, standIn, original]) {
    machines[at]!.crash()
    machines[at] = machine
    const { id } = (await group.clock.settle(machine.start(), 1000)).self
    const isVoter = ({ member }: GroupMachine) =>
      member!.members.length === 3 && member!.members.some((each) => each.id === id && each.isVoter)
    await group.until(() => machines.every(isVoter))
  }

  leader.crash()
  const pd = (await group.leader()).member!.current!
  expect(await group.clock.settle(pd.allocateIds(5000), 1000)).toBeGreaterThan(0)
  await group.stop()
})

it('a replaced member stops if its address leads to its successor', async () => {
  const { group, leader, machines } = await startedGroup(6)
  const at = machines.findIndex((machine) => machine !== leader)
  const original = machines[at]!
  const { self } = original.member!
  original.crash()
  const successor = new GroupMachine(group, original.address, 'successor')
  machines[at] = successor
  successor.disk = new GroupMachine(group, 'empty:1').disk
  await group.clock.settle(successor.start(), 1000)
  const isMember = () => leader.member!.members.some(({ id }) => id === self.id)
  await group.until(() => !isMember())

  const old = withDiskOf(group, original, 'old:1')
  machines.push(old)
  await group.clock.settle(old.start({ clientUrls: self.clientUrls, name: self.name }), 1000)
  expect(await group.clock.settle(old.member!.failed, 20_000)).toHaveProperty('code', 'PD_MEMBER_REMOVED')
  expect(isMember()).toBe(false)
  await group.stop()
})

it('a rebuilt PD stops the old members, and forms a new group with empty ones', async () => {
  const { group, machines } = await startedGroup(4)
  for (const machine of machines) machine.crash()
  const [survivor, old] = machines as [GroupMachine, GroupMachine]
  const { clusterId, entries, highestId, highestTimestampMs } = (await readSurvivingMetadata(survivor.disk, 'pd'))!
  const floors = { idFloor: highestId + 5000, timestampFloorMs: highestTimestampMs + 5000 }
  const rebuilt = rebuildMetadata({ clusterId, entries, ...floors, stores: [], keyspaces: [] }, survivor.random)
  await rebuilt.write(survivor.disk, 'pd')
  machines[2] = new GroupMachine(group, machines[2]!.address, 'empty')
  await group.start()
  expect(await group.clock.settle(old.member!.failed, 10_000)).toHaveProperty('code', 'PD_MEMBER_REMOVED')
  await group.until(() => machines[2]!.member!.members.filter(({ isVoter }) => isVoter).length === 2)
  const pd = (await group.leader()).member!.current!
  expect(pd.id).toBe(clusterId)
  expect(await group.clock.settle(pd.allocateIds(1), 1000)).toBeGreaterThan(floors.idFloor)
  await group.stop()
})
