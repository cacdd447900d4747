import { ClosedError, noTelemetry, physicalMs, type Timestamp } from '@stratakv/core'
import { logicalCount } from '@stratakv/core/internal'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { metadataPoisonedError } from '../src/errors.ts'
import { defaultTsoOptions, TsoAllocator } from '../src/tso.ts'
import { TsoService } from '../src/tso-service.ts'

/** A service whose disk writes complete when the test allows them to. */
function service() {
  const clock = simulatedClock()
  const saves: { endMs: number; succeed: () => void; fail: (error: unknown) => void }[] = []
  const tso = new TsoService(new TsoAllocator(defaultTsoOptions, 0, clock.unixMs(), clock.now()), {
    clock,
    telemetry: noTelemetry(),
    saveWindow: (endMs) => new Promise((succeed, fail) => saves.push({ endMs, succeed, fail })),
    checkLeadership: () => {},
  })
  return { tso, clock, saves }
}

describe('timestamp service', () => {
  it('counts each backward step of the wall clock as system_time_slow', async () => {
    const clock = simulatedClock({ unixMs: 10_000 })
    let [unixMs, stepCount] = [10_000, 0]
    const add = (amount: number, type: string) => {
      if (type === 'system_time_slow') stepCount += amount
    }
    const tso = new TsoService(new TsoAllocator(defaultTsoOptions, 0, unixMs, 0), {
      clock: { now: () => clock.now(), after: (ms, run) => clock.after(ms, run), unixMs: () => unixMs },
      telemetry: { ...noTelemetry(), counter: () => ({ add }) },
      saveWindow: async () => {},
      checkLeadership: () => {},
    })
    for (unixMs of [10_000, 10_001, 9000, 9000, 9001]) await tso.allocate(1)
    expect(stepCount).toBe(1)
  })

  it('responds immediately while the window lasts, and renews it in the background', async () => {
    const { tso, clock, saves } = service()
    const first = tso.allocate(1)
    saves[0]!.succeed()
    await first
    let last: Timestamp = await first
    for (let step = 0; step < 40; step++) {
      await clock.advance(100)
      const next = tso.tryAllocate(7)
      expect(next !== undefined && next > last).toBe(true)
      last = next!
      saves.at(-1)!.succeed()
      await flushPromises()
    }
    // 4 s of steady use: one window in 2 s.
    expect(saves.length).toBe(3)
  })

  it('queues callers while a window is persisted', async () => {
    const { tso, clock, saves } = service()
    const order: Timestamp[] = []
    const all = Array.from({ length: 20 }, () => tso.allocate(3).then((timestamp) => order.push(timestamp)))
    await clock.advance(500)
    expect(order).toEqual([])
    expect(tso.tryAllocate(1)).toBe(undefined)
    expect(saves.length).toBe(1)
    saves[0]!.succeed()
    await Promise.all(all)
    expect(order).toEqual([...order].sort((left, right) => (left < right ? -1 : 1)))
    expect(new Set(order).size).toBe(20)
  })

  it('exposes nothing of a window that is not durable yet', async () => {
    const { tso, clock, saves } = service()
    const first = tso.allocate(1)
    saves[0]!.succeed()
    await first
    await clock.advance(2500)
    expect(tso.tryAllocate(1)).not.toBe(undefined)
    expect(saves.length).toBe(2)
    await clock.advance(500)
    expect(tso.tryAllocate(1)).toBe(undefined)
    const waiting = tso.allocate(1)
    saves[1]!.succeed()
    expect(physicalMs(await waiting)).toBe(clock.unixMs())
  })

  it('TSO allocation waits only for the next millisecond when the logical counter is exhausted', async () => {
    const { tso, clock, saves } = service()
    const first = tso.allocate(logicalCount - 1)
    saves[0]!.succeed()
    const before = physicalMs(await first)
    const second = tso.allocate(logicalCount - 1)
    expect(physicalMs(await clock.settle(second, 10))).toBe(before + 1)
  })

  it('lets no request overtake a queued one', async () => {
    const { tso, clock, saves } = service()
    const first = tso.allocate(logicalCount - 2)
    saves[0]!.succeed()
    await first
    const waiting = tso.allocate(2)
    // One value is left. Callers that request one must not take it again and again while the other caller waits.
    expect(tso.tryAllocate(1)).toBe(undefined)
    const next = tso.allocate(1)
    const [large, small] = await clock.settle(Promise.all([waiting, next]), 10)
    expect(large < small).toBe(true)
  })

  it('serves all callers in order while the clock is behind', async () => {
    const { tso, clock, saves } = service()
    const first = tso.allocate(1)
    saves[0]!.succeed()
    await first
    // Each takes a whole millisecond, so each needs a forced step of its own.
    clock.stepWallClock(-60_000)
    const greedy = Array.from({ length: 5 }, () => tso.allocate(logicalCount - 1))
    const results = await clock.settle(Promise.all(greedy), 1000)
    expect(new Set(results.map(physicalMs)).size).toBe(5)
  })

  it('propagates a disk failure to all callers', async () => {
    const { tso, saves } = service()
    const waiting = Promise.allSettled([tso.allocate(1), tso.allocate(1)])
    saves[0]!.fail(metadataPoisonedError('p', { cause: undefined }))
    await flushPromises()
    saves[1]!.fail(metadataPoisonedError('p', { cause: undefined }))
    for (const call of await waiting)
      expect(call.status === 'rejected' && call.reason).toHaveProperty('code', 'PD_METADATA_POISONED')
  })

  it('rejects counts that exceed the logical range', () => {
    const { tso } = service()
    for (const count of [0, -1, 1.5, logicalCount])
      expect(() => tso.tryAllocate(count)).toThrow(expect.objectContaining({ code: 'PD_INVALID_COUNT' }))
  })

  it('rejects callers when it is closed', async () => {
    const { tso, saves } = service()
    const waiting = tso.allocate(1)
    const closed = tso.close()
    await expect(waiting).rejects.toBeInstanceOf(ClosedError)
    saves[0]!.succeed()
    await closed
    expect(() => tso.tryAllocate(1)).toThrow(ClosedError)
  })
})
