import { sleep, systemClock } from '@stratakv/core'
import { expect, it, vi } from 'vitest'
import { startTimer } from '../src/system-clock.ts'

const after = (delayMs: number, fire: () => void) => startTimer(delayMs, fire, true, globalThis)

// Regression test: setTimeout fires after 1 ms if the delay exceeds 2^31 ms.
it('does not fire a month-long timer immediately, and can cancel it after it is rearmed', () => {
  vi.useFakeTimers()
  try {
    let firedCount = 0
    const monthMs = 30 * 24 * 3_600_000
    const rearmedAtMs = 2 ** 31
    after(monthMs, () => firedCount++)
    const cancelled = after(monthMs, () => firedCount++)
    vi.advanceTimersByTime(rearmedAtMs)
    cancelled.cancel()

    vi.advanceTimersByTime(monthMs - rearmedAtMs - 2)
    expect(firedCount, '2 ms before the month ends').toBe(0)
    vi.advanceTimersByTime(3)
    expect(firedCount, '1 ms after it').toBe(1)
  } finally {
    vi.useRealTimers()
  }
})

// Regression test: system timers have millisecond resolution and may fire slightly early.
it('keeps waiting if the system timer fires early', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const startMs = 100.9
  const now = vi.spyOn(performance, 'now').mockReturnValue(startMs)
  try {
    let fired = false
    after(10, () => {
      fired = true
    })
    // The system timer fires after only 9.6 ms.
    now.mockReturnValue(startMs + 9.6)
    vi.advanceTimersByTime(10)
    expect(fired).toBe(false)

    now.mockReturnValue(startMs + 10)
    vi.advanceTimersByTime(1)
    expect(fired).toBe(true)
  } finally {
    now.mockRestore()
    vi.useRealTimers()
  }
})

it("is not affected by an application's fake timers", async () => {
  vi.useFakeTimers()
  try {
    await expect(sleep(systemClock(), 1)).resolves.toBeUndefined()
  } finally {
    vi.useRealTimers()
  }
})
