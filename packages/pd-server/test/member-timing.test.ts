// @module-tag slow
import { InvalidArgumentError } from '@stratakv/core'
import { expect, it } from 'vitest'
import { MemberGroup } from './member-group.ts'

const fast = { tickIntervalMs: 200, electionIntervalMs: 1000, leaseMs: 1000 }

it.each([
  { timing: {}, timeoutMs: 3000 },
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
  await group.until(() => group.serving.some((machine) => machine !== leader), 2.1 * timeoutMs)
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

it('rejects an election interval of fewer than five ticks', async () => {
  const [machine] = new MemberGroup(3).machines
  await expect(machine!.start({ tickIntervalMs: 500, electionIntervalMs: 2000 })).rejects.toThrow(InvalidArgumentError)
})
