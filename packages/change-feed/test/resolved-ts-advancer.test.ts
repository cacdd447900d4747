import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { AdvanceSchedule, ResolvedTsAdvancer } from '../src/resolved-ts-advancer.ts'

describe('resolved-ts advancement', () => {
  it('is slow while idle, fast after a write, and then backs off', () => {
    const schedule = new AdvanceSchedule(0, { idleIntervalMs: 1000 })
    expect(schedule.nextAt(1)).toBe(1000)
    schedule.expedite()
    const times: number[] = []
    for (let now = 0; times.length < 9;) {
      now = schedule.nextAt(1)
      times.push(now)
      schedule.onAdvanceStart()
      schedule.onAdvanceEnd(now)
    }
    expect(times).toEqual([5, 15, 35, 75, 155, 315, 635, 1275, 2275])
  })

  it('is rate-limited with many regions', () => {
    const schedule = new AdvanceSchedule(0, { idleIntervalMs: 1000 })
    schedule.expedite()
    expect(schedule.nextAt(3_000)).toBe(60)
    expect(schedule.nextAt(100_000)).toBe(2000)
  })

  it('starts immediately after an idle period, and never overlaps', async () => {
    const clock = simulatedClock()
    const begunAt: number[] = []
    let end = () => {}
    const steps = new ResolvedTsAdvancer(clock, {
      idleIntervalMs: 1000,
      regionCount: () => 1,
      advance() {
        begunAt.push(clock.now())
        return new Promise((resolve) => {
          end = resolve
        })
      },
      onError() {},
    })
    steps.start()
    const start = clock.now()
    await clock.advance(500)
    steps.expedite()
    await clock.advance(0)
    expect(begunAt).toEqual([start + 500])
    steps.expedite()
    await clock.advance(100)
    expect(begunAt).toHaveLength(1)
    end()
    await flushPromises()
    await clock.advance(10)
    expect(begunAt).toEqual([start + 500, start + 605])
    end()
    await flushPromises()
    steps.stop()
    steps.expedite()
    clock.assertIdle()
  })
})
