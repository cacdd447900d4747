import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ApplyScheduler } from '../src/store/apply-scheduler.ts'
import { BlockedReads } from '../src/store/blocked-reads.ts'

function startScheduler() {
  const clock = simulatedClock()
  const scheduled: (() => void)[] = []
  const state = { hasUnflushedEntries: true, isUrgent: false, isPollScheduled: false, startCount: 0 }
  const applyLoop = {
    get hasUnflushedEntries() {
      return state.hasUnflushedEntries
    },
    get isUrgent() {
      return state.isUrgent
    },
    flush: () => {
      if (state.hasUnflushedEntries) state.startCount++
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
    { applyDelayMs: 5 },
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
    await clock.advance(4)
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.startCount).toBe(0)
    await clock.advance(1)
    expect(state.startCount).toBe(1)
    clock.assertIdle()
  })

  it('flushes urgent entries after the next poll round, if one is scheduled', () => {
    const { scheduler, state, runScheduled } = startScheduler()
    state.isUrgent = true
    state.isPollScheduled = true
    scheduler.onRoundEnd()
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.startCount).toBe(0)
    runScheduled()
    expect(state.startCount).toBe(1)
    state.hasUnflushedEntries = true
    state.isPollScheduled = false
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.startCount).toBe(2)
  })

  it('flushes immediately for a waiting read, and after every poll round for the next second', async () => {
    const { clock, scheduler, state, runScheduled } = startScheduler()
    scheduler.onReadBlocked()
    expect(state.startCount).toBe(1)
    await clock.advance(999)
    state.hasUnflushedEntries = true
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.startCount).toBe(2)
    await clock.advance(1)
    state.hasUnflushedEntries = true
    scheduler.onRoundEnd()
    runScheduled()
    expect(state.startCount).toBe(2)
    scheduler.close()
    clock.assertIdle()
  })
})
