import type { Clock, Instant, Timer } from './clock.ts'

/** Longest delay that `setTimeout` can keep. With a longer one it fires at once. */
const maxTimeoutMs = 2 ** 31 - 1

/** The machine's clocks and timers. No other source file may use them directly, so that tests can replace them. */
export function systemClock(): Clock {
  return {
    now: () => performance.now() as Instant,
    unixMs: () => Date.now(),
    after: startTimer,
  }
}

function startTimer(delayMs: number, fire: () => void): Timer {
  const due = performance.now() + delayMs
  let handle = arm(delayMs)

  function arm(leftMs: number): ReturnType<typeof setTimeout> {
    return setTimeout(check, Math.min(Math.ceil(leftMs), maxTimeoutMs))
  }

  // The delay may not be over yet: a timer of the machine can fire a fraction of a millisecond early, and a long delay takes several.
  function check(): void {
    const leftMs = due - performance.now()
    if (leftMs > 0) handle = arm(leftMs)
    else fire()
  }

  return { cancel: () => clearTimeout(handle) }
}
