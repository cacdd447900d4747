import { inBackground } from './async-context.ts'
import type { Clock, Instant, Timer } from './clock.ts'
import { clearTimeout, performance, setImmediate, setTimeout } from './timers.ts'

/** Maximum delay that `setTimeout` supports. With a longer delay, the timer fires immediately. */
const maxTimeoutMs = 2 ** 31 - 1

/**
 * Returns the system's clocks and timers. No other source file may use the platform's clocks and timers directly, so
 * that tests can replace them.
 *
 * @example
 * ```ts
 * import { sleep, systemClock } from '@stratakv/core'
 *
 * const clock = systemClock()
 * const start = clock.now()
 * await sleep(clock, 10)
 * console.log(`slept for ${clock.now() - start} ms`)
 * ```
 */
export function systemClock(): Clock {
  return {
    now: () => performance.now() as Instant,
    unixMs: () => Date.now(),
    after: (delayMs, fire) => startTimer(delayMs, fire, true),
    immediate,
  }
}

/**
 * The clock of a database inside an application. Its timers let the process exit, and it recognizes a fake `Date`.
 *
 * @param currentDate returns the application's `Date`, which under Jest belongs to another realm
 */
export function embeddedClock(currentDate: () => DateConstructor = () => Date): Required<Clock> {
  return {
    now: () => performance.now() as Instant,
    unixMs: () => currentDate().now(),
    after: (delayMs, fire) => startTimer(delayMs, fire, false),
    immediate,
    keepAlive,
    isWallClockFake() {
      const date = currentDate()
      // Sinon, which Jest and Vitest use; node:test; Vitest's `setSystemTime` on its own; a spy.
      return 'clock' in date || 'isMock' in date || date.name === 'MockDate' || 'mock' in date.now
    },
  }
}

function immediate(fire: () => void): void {
  setImmediate(fire)
}

let keepAliveCount = 0
let keepAliveTimer: NodeJS.Timeout | undefined

function keepAlive(): () => void {
  keepAliveTimer ??= inBackground(() => setTimeout(() => keepAliveTimer!.refresh(), maxTimeoutMs))
  if (keepAliveCount++ === 0) keepAliveTimer.ref()
  return releaseProcess
}

function releaseProcess(): void {
  if (--keepAliveCount === 0) keepAliveTimer!.unref()
}

const platformTimers = { setTimeout, clearTimeout, performance }

/** Implements `Clock.after` on the timers of `platform`, which tests replace. */
export function startTimer(
  delayMs: number,
  callback: () => void,
  keepsAlive: boolean,
  platform = platformTimers,
): Timer {
  // A browser rejects these functions as methods of another object.
  const { setTimeout, clearTimeout, performance } = platform
  const deadline = performance.now() + delayMs
  let handle = arm(delayMs)

  function arm(remainingMs: number): ReturnType<typeof setTimeout> {
    const timeout = setTimeout(check, Math.min(Math.ceil(remainingMs), maxTimeoutMs))
    return keepsAlive ? timeout : timeout.unref()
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
