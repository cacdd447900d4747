// @module-tag slow
import { InvalidArgumentError } from '@stratakv/core'
import { newMessage } from '@stratakv/raft/internal'
import { encodeMessage } from '@stratakv/raft/wire'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LeaderLease } from '../src/member/leader-lease.ts'
import { memberMethods } from '../src/member/member-methods.ts'
import { type GroupMachine, MemberGroup, ProcessClock } from './member-group.ts'

const fast = { tickIntervalMs: 200, electionIntervalMs: 1000, leaseMs: 1000 }

it.each([
  { timing: {}, timeoutMs: 2000 },
  { timing: { electionIntervalMs: 10_000 }, timeoutMs: 10_000 },
  { timing: { leaseMs: 10_000 }, timeoutMs: 10_000 },
  { timing: fast, timeoutMs: 1000 },
])('replaces a paused leader only after $timeoutMs ms with $timing', async ({ timing, timeoutMs }) => {
  const group = new MemberGroup(1)
  group.timing = timing
  await group.start()
  const leader = await group.leader()
  await group.clock.advance(2000)
  const driver = leader.member!.current
  leader.clock.pause()
  await group.clock.advance(0.75 * timeoutMs)
  leader.clock.resume()
  await group.clock.advance(2 * timeoutMs)
  expect(leader.member!.current === driver).toBe(true)
  leader.clock.pause()
  await group.until(() => group.serving.some((machine) => machine !== leader), 1.05 * timeoutMs)
  await group.stop()
})

it('never has two leaders while the members have different timeouts', async () => {
  const group = new MemberGroup(2)
  await Promise.all(
    group.machines.map((machine, at) => group.clock.settle(machine.start(at ? fast : { leaseMs: 10_000 }), 10_000)),
  )
  const leader = await group.leader()
  expect(leader.address).toBe(group.join[0])
  await group.clock.advance(2000)
  group.isolate(leader)
  await group.until(() => group.serving.some((machine) => machine !== leader))
  expect(group.serving.length).toBe(1)
  await group.stop()
})

it('never has two leaders after the followers restart with a shorter timeout', async () => {
  const group = new MemberGroup(2)
  group.timing = {}
  await group.start()
  const leader = await group.leader()
  await group.clock.advance(2000)
  group.isolate(leader)
  for (const machine of group.machines.filter((each) => each !== leader)) {
    machine.crash('process')
    await group.clock.settle(machine.start(fast), 10_000)
  }
  await group.until(() => group.serving.some((machine) => machine !== leader))
  expect(group.serving.length).toBe(1)
  await group.stop()
})

/** A group with the default timing, whose leader has served for a while. */
async function runningGroup(seed: number, count = 3, latencyMs = 0.5) {
  const group = new MemberGroup(seed, count)
  Object.assign(group, { timing: {}, latencyMs })
  await group.start()
  const leader = await group.leader()
  await group.until(() => leader.member!.members.filter(({ isVoter }) => isVoter).length === count)
  await group.clock.advance(3000 + 70 * seed)
  const isReplaced = () => group.serving.some((machine) => machine !== leader)
  return { group, leader, isReplaced, followers: group.machines.filter((machine) => machine !== leader) }
}

/** Delivers a message as if `from` had sent it. */
function deliver(from: GroupMachine, to: GroupMachine, type: 'pre-vote-response', fields: object) {
  const [sender, receiver] = [from.member!.self, to.member!.self]
  const messages = [encodeMessage({ ...newMessage(type, receiver.id, sender.id, 100), ...fields })]
  const step = to.member!.methods.find(({ method }) => method.path === memberMethods.step.path)!
  ;(step.handle as (request: object) => void)({ cluster: '', from: sender, to: receiver.id, messages })
}

/** Ends the process of a machine that stays up, and so refuses connections. */
function kill(group: MemberGroup, machine: GroupMachine): void {
  machine.crash('process')
  machine.clock = new ProcessClock(group.clock)
}

it.each([3, 5])('replaces an isolated leader of %i members in one election', async (count) => {
  for (const seed of [1, 2, 3, 4]) {
    const { group, leader, isReplaced } = await runningGroup(seed, count)
    group.isolate(leader)
    await group.until(isReplaced, 2100)
    expect(group.serving.length).toBe(1)
    await group.stop()
  }
})

it('replaces a leader that can send but not receive', async () => {
  const { group, leader, followers, isReplaced } = await runningGroup(1)
  for (const { address } of followers) group.cut.add(`${address}>${leader.address}`)
  await group.until(isReplaced, 2400)
  await group.stop()
})

it('replaces a leader whose disk hangs 1.5 s after its next write', async () => {
  const { group, leader, isReplaced } = await runningGroup(1)
  leader.syncMs = 10_000
  leader.member!.current!.timestamps(1).catch(() => {})
  await group.until(isReplaced, 1600)
  leader.syncMs = 0
  await group.stop()
})

/** A group whose disks all take `syncMs` per sync, and whose leader is about to save a timestamp window. */
async function groupOnSlowDisks(syncMs: number) {
  const running = await runningGroup(1)
  const { group, leader } = running
  for (const machine of group.machines) machine.syncMs = syncMs
  await group.clock.settle(leader.member!.current!.timestamps(1), 10_000)
  const windowExpiryMs = 10_000
  await group.clock.advance(windowExpiryMs)
  return running
}

it('keeps a leader whose write takes seven syncs, as a log rotation does, while all disks are slow', async () => {
  const syncMs = 300
  const { group, leader } = await groupOnSlowDisks(syncMs)
  const driver = leader.member!.current!

  leader.syncMs = 7 * syncMs
  const timestamp = driver.timestamps(1)
  await group.clock.advance(syncMs)
  leader.syncMs = syncMs
  await group.clock.settle(timestamp, 10_000)
  await group.clock.advance(5000)

  expect(leader.member!.current === driver).toBe(true)
  await group.stop()
})

it('replaces a leader whose disk hangs 4.5 s after the next commit, while all disks are slow', async () => {
  const syncMs = 500
  const { group, leader, isReplaced } = await groupOnSlowDisks(syncMs)
  const driver = leader.member!.current!

  leader.syncMs = 20_000
  driver.timestamps(1).catch(() => {})
  const commitMs = syncMs
  await group.clock.advance(commitMs + 4400)

  expect(leader.member!.current === driver).toBe(true)
  const electionMs = 6 * syncMs
  await group.until(isReplaced, 100 + electionMs)
  leader.syncMs = 0
  await group.stop()
})

it('replaces a leader whose disk hangs after 1.5 s if the other disks are no longer slow', async () => {
  const { group, leader, followers, isReplaced } = await groupOnSlowDisks(300)
  for (const follower of followers) follower.syncMs = 0

  leader.syncMs = 20_000
  leader.member!.current!.timestamps(1).catch(() => {})

  await group.until(isReplaced, 1600)
  leader.syncMs = 0
  await group.stop()
})

it('keeps its leader at a round trip of 200 ms, while each member in turn pauses for 1 s', async () => {
  const { group, leader } = await runningGroup(1, 3, 100)
  const driver = leader.member!.current
  for (const { clock } of [...group.machines, ...group.machines]) {
    clock.pause()
    await group.clock.advance(1000)
    clock.resume()
    await group.clock.advance(2070)
  }
  expect(leader.member!.current === driver).toBe(true)
  await group.stop()
})

it('keeps its lease while its event loop is blocked for 400 ms at a time', async () => {
  const { group, leader } = await runningGroup(1)
  for (let block = 0; block < 20; block++) {
    leader.clock.pause()
    await group.clock.advance(400)
    expect(leader.member!.current).toBeDefined()
    leader.clock.resume()
    await group.clock.advance(10)
  }
  await group.stop()
})

it('regains its lease within a tick of 50 ms after its wall clock has jumped forward', async () => {
  const { group, leader } = await runningGroup(1)
  for (let jump = 0; jump < 5; jump++) {
    leader.clock.wallOffsetMs += 5000
    expect(leader.member!.current).toBeUndefined()
    await group.clock.advance(55)
    expect(leader.member!.current).toBeDefined()
  }
  await group.stop()
})

it('renews an expired lease no more often than a valid one', async () => {
  const { group } = await runningGroup(1)
  const renewals = vi.spyOn(LeaderLease.prototype, 'beginRenewal')
  onTestFinished(() => void vi.restoreAllMocks())
  const countRenewals = async () => {
    renewals.mockClear()
    await group.clock.advance(1000)
    return renewals.mock.calls.length
  }
  const usualCount = await countRenewals()

  vi.spyOn(LeaderLease.prototype, 'isValid').mockReturnValue(false)
  expect(await countRenewals()).toBe(usualCount)
  await group.stop()
})

it('keeps its leader when all members pause together', async () => {
  const { group, leader } = await runningGroup(1)
  const driver = leader.member!.current
  for (const { clock } of group.machines) clock.pause()
  await group.clock.advance(10_000)
  for (const { clock } of group.machines.toReversed()) clock.resume()
  await group.clock.advance(3000)
  expect(leader.member!.current === driver).toBe(true)
  await group.stop()
})

it('grants no vote during a lease, even after a late response with a higher term', async () => {
  const { group, leader, followers, isReplaced } = await runningGroup(1)
  const [candidate, voter] = followers as [GroupMachine, GroupMachine]
  group.cut.add(`${leader.address}>${candidate.address}`)
  await group.clock.advance(5000)
  group.isolate(leader)
  deliver(candidate, voter, 'pre-vote-response', { reject: true })
  await group.until(isReplaced)
  expect(group.serving.length).toBe(1)
  await group.stop()
})

it('re-elects its leader at once after all members have restarted', async () => {
  const { group, leader, followers } = await runningGroup(1)
  for (const machine of group.machines) kill(group, machine)
  await group.clock.settle(leader.start(), 1000)
  await group.clock.advance(1000)
  await group.clock.settle(followers[0]!.start(), 1000)
  expect(await group.leader(100)).toBe(leader)
  await group.stop()
})

it('lets a restarted leader neither depose its successor nor serve beside it', async () => {
  const { group, leader, isReplaced } = await runningGroup(1)
  leader.crash()
  await group.until(isReplaced)
  const successor = await group.leader()
  const driver = successor.member!.current
  await group.clock.settle(leader.start(), 1000)
  await group.clock.advance(5000)
  expect(group.serving.map(({ member }) => member!.current === driver)).toEqual([true])
  await group.stop()
})

it.each([
  ['are shutting down', (_group: MemberGroup, machine: GroupMachine) => machine.member!.beginShutdown(), 300],
  ['have just stopped', kill, 0],
])('does not delay the shutdown of a leader whose followers %s', async (_what, stop, delayMs) => {
  const { group, leader, followers } = await runningGroup(1)
  for (const machine of followers) stop(group, machine)
  await group.clock.advance(delayMs)
  leader.member!.beginShutdown()
  await expect(group.clock.settle(leader.member!.resign(), 100)).rejects.toHaveProperty('code', 'PD_MEMBER_CHANGE')
  await group.stop()
})

it('closes a leader at once whose commit has no quorum left', async () => {
  const { group, leader, followers } = await runningGroup(1)
  for (const machine of followers) kill(group, machine)
  leader.member!.current!.timestamps(1).catch(() => {})
  await group.clock.settle(leader.stop(), 100)
})

it('rejects an election interval of fewer than five ticks', async () => {
  const [machine] = new MemberGroup(3).machines
  await expect(machine!.start({ tickIntervalMs: 500, electionIntervalMs: 2000 })).rejects.toThrow(InvalidArgumentError)
})
