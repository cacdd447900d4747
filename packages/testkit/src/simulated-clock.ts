import type { Clock, Instant, Timer } from '@stratakv/core'
import { assert, checkArgument, is } from '@stratakv/core/internal'
import TinyQueue from 'tinyqueue'
import { flushPromises } from './event-loop.ts'
import { SimulationError } from './simulation-error.ts'

/** The time at which a {@link SimulatedClock} starts. */
export interface SimulatedClockOptions {
  /** Initial wall-clock time, in integer milliseconds since the Unix epoch. Default: 2023-01-01. */
  readonly unixMs?: number
}

/** A timer that has not fired. */
export interface PendingTimer {
  readonly armedAt: Instant
  readonly firesAt: Instant
}

/**
 * A clock that advances only when the test advances it. `now()` starts at 0.
 *
 * Between timers, the clock waits only for promises. It does not wait for work on real threads, files or sockets, so
 * keep such work out of simulated tests, or await it before advancing the clock.
 */
export interface SimulatedClock extends Clock {
  /**
   * Advances the clock by `ms` and fires the due timers in deadline order, breaking ties by creation order. As with a
   * real clock, all promises that can settle do so before the next timer fires. Calls must not run concurrently.
   */
  advance(ms: number): Promise<void>
  /**
   * Advances the clock to the next timer and fires all timers for that time. Returns false, and does nothing, if there
   * is no timer.
   */
  advanceToNext(): Promise<boolean>
  /**
   * Fires timers until `promise` settles, and returns its result.
   * @throws TESTKIT_STILL_PENDING when it does not settle within `withinMs` of simulated time, or when no timer is left
   */
  settle<T>(promise: Promise<T>, withinMs: number): Promise<T>
  /** Steps the wall clock by `ms`, which may be negative. Timers are not affected. */
  stepWallClock(ms: number): void
  /** All pending timers, in firing order. */
  pendingTimers(): readonly PendingTimer[]
  /** Call this at the end of a test. @throws TESTKIT_TIMERS_PENDING when a timer has neither fired nor been cancelled */
  assertIdle(): void
}

function timersPendingError(now: Instant, timers: readonly PendingTimer[]): SimulationError {
  const due = timers.map((timer) => `due at ${timer.firesAt} (armed at ${timer.armedAt})`).join(', ')
  return new SimulationError(
    'TESTKIT_TIMERS_PENDING',
    `timers are still pending at ${now} ms: ${due}; advance the clock or cancel them`,
  )
}

interface ArmedTimer extends PendingTimer {
  readonly order: number
  /** `undefined` once the timer is cancelled. */
  fire: (() => void) | undefined
}

function byFiringOrder(left: ArmedTimer, right: ArmedTimer): number {
  return left.firesAt - right.firesAt || left.order - right.order
}

const simulatedClockOptionsCheck = is.options<SimulatedClockOptions>({ unixMs: is.nonNegative })

/** Creates a clock whose time moves only when a test advances it. */
export function simulatedClock(options: SimulatedClockOptions = {}): SimulatedClock {
  checkArgument('options', options, simulatedClockOptionsCheck)
  let now = 0
  let wallOffsetMs = options.unixMs ?? Date.UTC(2023, 0, 1)
  let armedCount = 0
  let isAdvancing = false
  // A heap, because a simulated network can have tens of thousands of messages in flight.
  const timers = new TinyQueue<ArmedTimer>([], byFiringOrder)

  function nextTimer(): ArmedTimer | undefined {
    while (timers.length > 0 && timers.peek()!.fire === undefined) timers.pop()
    return timers.peek()
  }

  function pendingTimers(): PendingTimer[] {
    const pending = timers.data.filter(({ fire }) => fire !== undefined).sort(byFiringOrder)
    return pending.map(({ armedAt, firesAt }) => ({ armedAt, firesAt }))
  }

  function arm(delayMs: number, fire: () => void): Timer {
    assert(!Number.isNaN(delayMs), 'the delay must not be NaN')
    const timer: ArmedTimer = { armedAt: now, firesAt: now + Math.max(0, delayMs), order: armedCount++, fire }
    timers.push(timer)
    return {
      cancel() {
        timer.fire = undefined
      },
    }
  }

  /**
   * Fires the timers that are due by `target`, one at a time, and then moves the clock to `target`. Stops early,
   * without moving the clock further, as soon as `shouldContinue` returns false.
   */
  async function advanceTo(target: number, shouldContinue: () => boolean): Promise<void> {
    assert(!isAdvancing, 'a simulated clock must not be advanced concurrently')
    isAdvancing = true
    try {
      await flushPromises()
      while (shouldContinue()) {
        const next = nextTimer()
        if (next === undefined || next.firesAt > target) {
          now = Math.max(now, target)
          return
        }
        timers.pop()
        now = Math.max(now, next.firesAt)
        next.fire!()
        await flushPromises()
      }
    } finally {
      isAdvancing = false
    }
  }

  return {
    now: () => now,
    unixMs: () => Math.floor(wallOffsetMs + now),
    after: arm,
    advance(ms) {
      assert(ms >= 0, 'time only moves forward')
      return advanceTo(now + ms, () => true)
    },
    async advanceToNext() {
      await flushPromises()
      const next = nextTimer()
      if (next === undefined) return false
      await advanceTo(next.firesAt, () => true)
      return true
    },
    async settle(promise, withinMs) {
      let done = false
      const trackedPromise = promise.finally(() => {
        done = true
      })
      // Without this, Node would report an unhandled rejection if the promise rejects while timers are still being fired.
      trackedPromise.catch(() => {})
      const start = now
      const deadline = now + withinMs
      await flushPromises()
      while (!done) {
        const next = nextTimer()
        if (next === undefined || next.firesAt > deadline)
          throw new SimulationError(
            'TESTKIT_STILL_PENDING',
            `the promise did not settle in ${now - start} simulated ms; ${pendingTimers().length} timers are armed`,
          )
        await advanceTo(next.firesAt, () => !done)
      }
      return trackedPromise
    },
    stepWallClock(ms) {
      wallOffsetMs += ms
    },
    pendingTimers,
    assertIdle() {
      if (nextTimer() !== undefined) throw timersPendingError(now, pendingTimers())
    },
  }
}
