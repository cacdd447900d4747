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
    after(monthMs, () => firedCount++)
    const cancelled = after(monthMs, () => firedCount++)
    vi.advanceTimersByTime(2 ** 31)
    cancelled.cancel()
    vi.advanceTimersByTime(monthMs - 2 ** 31 - 2)
    expect(firedCount).toBe(0)
    vi.advanceTimersByTime(3)
    expect(firedCount).toBe(1)
  } finally {
    vi.useRealTimers()
  }
})

// Regression test: system timers have millisecond resolution and may fire slightly early.
it('keeps waiting if the system timer fires early', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const now = vi.spyOn(performance, 'now').mockReturnValue(100.9)
  try {
    let fired = false
    after(10, () => {
      fired = true
    })
    now.mockReturnValue(110.5)
    vi.advanceTimersByTime(10)
    expect(fired).toBe(false)
    now.mockReturnValue(110.9)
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
    await sleep(systemClock(), 1)
  } finally {
    vi.useRealTimers()
  }
})
