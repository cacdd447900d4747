import { noTelemetry, physicalMs } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import { openPlacementDriver } from '../src/open-placement-driver.ts'
import { MemberGroup, ProcessClock } from './member-group.ts'

const hourMs = 3600_000

/** A PD whose wall clock was wrong by `errorMs` for one timestamp. */
async function afterWrongClock(errorMs: number) {
  const world = simulatedClock()
  const [clock, random] = [new ProcessClock(world), seededRandom(1)]
  const reported: number[] = []
  let fs = createMemoryDisk({ random })
  const open = () =>
    openPlacementDriver(
      { fs, clock, random, telemetry: noTelemetry(), onClockOffset: (offsetMs) => reported.push(offsetMs) },
      { directory: 'pd', clientUrls: [] },
    )
  const fixture = {
    world,
    clock,
    reported,
    pd: await open(),
    timeMs: async () => physicalMs(await world.settle(fixture.pd.timestamps(1), 1000)),
    async restart(kind: 'close' | 'crash', downtimeMs: number) {
      if (kind === 'crash') fs = fs.cloneAfterPowerFailure(random)
      await world.settle(fixture.pd.close(), 1000)
      await world.advance(downtimeMs)
      fixture.pd = await open()
    },
  }
  clock.wallOffsetMs = errorMs
  await fixture.timeMs()
  clock.wallOffsetMs = 0
  return fixture
}

describe('after the wall clock was ahead', () => {
  it('advances timestamps at 99%, and reports the offset until it is gone', async () => {
    const { world, pd, timeMs, reported } = await afterWrongClock(6000)
    const startMs = await timeMs()
    await world.advance(10_000)
    expect((await timeMs()) - startMs).toBe(9900)
    expect(pd.clockOffsetMs).toBe(5900)
    expect(findClusterProblems(pd)).toMatchObject([{ type: 'clock-offset', message: /6s ahead/ }])
    await world.advance(600_000)
    expect(await timeMs()).toBe(world.unixMs())
    expect(findClusterProblems(pd).map(({ type }) => type)).not.toContain('clock-offset')
    expect(reported).toEqual([5900, 0])
  })

  it.each(['close', 'crash'] as const)('counts the time for which PD was down after a %s', async (kind) => {
    const { world, timeMs, restart } = await afterWrongClock(hourMs)
    await world.advance(10_000)
    const startMs = await timeMs()
    await restart(kind, 100_000)
    expect((await timeMs()) - startMs).toBe(99_000)
    await world.advance(1000)
    expect((await timeMs()) - startMs).toBe(99_990)
  })

  it('does not get further ahead with each crash', async () => {
    const { world, timeMs, restart } = await afterWrongClock(hourMs)
    for (let count = 0; count < 20; count++) await restart('crash', 100)
    expect((await timeMs()) - world.unixMs()).toBeLessThanOrEqual(hourMs + 3000)
  })

  it('expires service safe points and etcd leases on time', async () => {
    const { world, pd } = await afterWrongClock(hourMs)
    await pd.updateServiceSafePoint('backup', 1n, 60)
    const { id } = await pd.etcd.leases.grant(60)
    const held = () => [
      pd.gc.serviceSafePoints().some(({ serviceId }) => serviceId === 'backup'),
      !!pd.etcd.leases.get(id),
    ]
    await world.advance(58_000)
    expect(held()).toEqual([true, true])
    await world.advance(4000)
    expect(held()).toEqual([false, false])
  })

  it('keeps timestamps advancing across leader changes', async () => {
    const group = new MemberGroup(1)
    await group.start()
    const timeMs = async () =>
      physicalMs(await group.clock.settle((await group.leader()).member!.current!.timestamps(1), 1000))
    const first = await group.leader()
    first.clock.wallOffsetMs = hourMs
    await group.clock.advance(1000)
    await timeMs()
    first.clock.wallOffsetMs = 0
    await group.clock.advance(5000)
    const [startMs, startedAt] = [await timeMs(), group.clock.now()]
    for (let count = 0; count < 3; count++) {
      const leader = await group.leader()
      leader.crash()
      await timeMs()
      await group.clock.settle(leader.start(), 10_000)
      await group.clock.advance(5000)
      expect(((await timeMs()) - startMs) / (group.clock.now() - startedAt)).toBeCloseTo(0.99, 2)
    }
    await group.stop()
  })
})

it('does not jump ahead if a clock that was behind is set right during a restart', async () => {
  const { world, clock, timeMs, restart } = await afterWrongClock(0)
  clock.wallOffsetMs = -hourMs
  await world.advance(10_000)
  await timeMs()
  const restarted = restart('crash', 10_000)
  clock.wallOffsetMs = 0
  await restarted
  expect(await timeMs()).toBe(world.unixMs())
})

it('does not get further ahead each time that a member whose clock is behind hands over', async () => {
  const group = new MemberGroup(1)
  await group.start()
  const [first, second] = [await group.leader(), group.machines[1]!]
  await group.clock.advance(1000)
  await group.clock.settle(first.member!.current!.advanceTimestamps(BigInt(group.clock.unixMs() + 60_000) << 18n), 1000)
  second.clock.wallOffsetMs = -hourMs
  for (const next of [second, first, second, first]) {
    await group.clock.settle((await group.leader()).member!.transferLeader(next.member!.self.id), 5000)
    await group.clock.advance(1000)
  }
  expect(first.member!.current!.clockOffsetMs).toBeLessThanOrEqual(60_000)
  expect(first.member!.current!.clockOffsetMs).toBeGreaterThan(55_000)
  await group.stop()
})
