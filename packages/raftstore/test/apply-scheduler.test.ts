import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ApplyScheduler } from '../src/store/apply-scheduler.ts'
import { BlockedReads } from '../src/store/blocked-reads.ts'

const applyDelayMs = 5

function startScheduler() {
  const clock = simulatedClock()
  const scheduled: (() => void)[] = []
  const state = { hasUnflushedEntries: true, isUrgent: false, isPollScheduled: false, flushCount: 0 }
  const applyLoop = {
    get hasUnflushedEntries() {
      return state.hasUnflushedEntries
    },
    get isUrgent() {
      return state.isUrgent
    },
    flush: () => {
      if (state.hasUnflushedEntries) state.flushCount++
      state.hasUnflushedEntries = false
    },
  }
  const scheduler = new ApplyScheduler(
    {
      clock,
      applyLoop,
      blockedReads: new BlockedReads(clock),
      schedule: (run) => scheduled.push(run),
      isPollScheduled: () => state.isPollScheduled,
    },
    { applyDelayMs },
  )
  const runScheduled = () => {
    for (const run of scheduled.splice(0)) run()
  }
  return { clock, scheduler, state, runScheduled }
}

describe('ApplyScheduler', () => {
  it('batches plain writes for a delay that starts with the first one', async () => {
    const { clock, scheduler, state, runScheduled } = startScheduler()
    scheduler.onRoundEnd()
    await clock.advance(applyDelayMs - 1)
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.flushCount).toBe(0)
    await clock.advance(1)
    expect(state.flushCount).toBe(1)
    clock.assertIdle()
  })

  it('flushes urgent entries after the next poll round, if one is scheduled', () => {
    const { scheduler, state, runScheduled } = startScheduler()
    state.isUrgent = true
    state.isPollScheduled = true
    scheduler.onRoundEnd()
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.flushCount, 'before the scheduled poll round').toBe(0)
    runScheduled()
    expect(state.flushCount, 'after it').toBe(1)

    state.hasUnflushedEntries = true
    state.isPollScheduled = false
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.flushCount, 'without a scheduled poll round').toBe(2)
  })

  it('flushes immediately for a waiting read, and after every poll round for the next second', async () => {
    const { clock, scheduler, state, runScheduled } = startScheduler()
    scheduler.onReadBlocked()
    expect(state.flushCount, 'for the read').toBe(1)

    await clock.advance(999)
    state.hasUnflushedEntries = true
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.flushCount, 'after a round within the second').toBe(2)

    await clock.advance(1)
    state.hasUnflushedEntries = true
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.flushCount, 'after a later round').toBe(2)
    scheduler.close()
    clock.assertIdle()
  })
})
