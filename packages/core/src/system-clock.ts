import type { Clock, Instant, Timer } from './clock.ts'

/** Maximum delay that `setTimeout` supports. With a longer delay, the timer fires immediately. */
const maxTimeoutMs = 2 ** 31 - 1

/**
 * Returns the system's clocks and timers. No other source file may use the platform's clocks and timers directly, so
 * that tests can replace them.
 */
export function systemClock(): Clock {
  return {
    now: () => performance.now() as Instant,
    unixMs: () => Date.now(),
    after: startTimer,
  }
}

function startTimer(delayMs: number, callback: () => void): Timer {
  const deadline = performance.now() + delayMs
  let handle = arm(delayMs)

  function arm(remainingMs: number): ReturnType<typeof setTimeout> {
    return setTimeout(check, Math.min(Math.ceil(remainingMs), maxTimeoutMs))
  }

  // The delay may not have elapsed yet: a system timer can fire a fraction of a millisecond early, and a long delay
  // needs several timers.
  function check(): void {
    const remainingMs = deadline - performance.now()
    if (remainingMs > 0) handle = arm(remainingMs)
    else callback()
  }

  return { cancel: () => clearTimeout(handle) }
}
