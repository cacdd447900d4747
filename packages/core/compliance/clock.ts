import { type Clock, sleep, yieldToEventLoop } from '../src/clock.ts'
import type { TestApi } from './test-api.ts'

/** The clock under test, and a way to advance it. */
export interface ClockFixture {
  readonly clock: Clock
  /**
   * Advances `clock` by at least `ms`, and resolves once all timers due by then have fired. With a real clock, this
   * waits for that time to pass.
   */
  advance(ms: number): Promise<void>
}

/** Tells `clockCompliance` how to create the implementation under test. */
export interface ClockComplianceOptions {
  /** Called once for each test. */
  create(): ClockFixture | Promise<ClockFixture>
}

/**
 * Advances time until `condition` returns true. On a busy machine a timer may fire very late; if it never fires, the
 * test times out.
 */
async function advanceUntil({ advance }: ClockFixture, condition: () => boolean): Promise<void> {
  while (!condition()) await advance(1)
}

/**
 * Compliance suite for {@link Clock}. A timer may fire late, but it must fire. It must never fire before its deadline,
 * and it must fire before any timer whose deadline is much later.
 */
export function clockCompliance(t: TestApi, options: ClockComplianceOptions): void {
  const { describe, it, expect } = t

  describe('clock compliance', () => {
    it('never runs backwards', async () => {
      const { clock, advance } = await options.create()
      let previous = clock.now()
      for (let step = 0; step < 50; step++) {
        if (step % 10 === 0) await advance(1)
        const now = clock.now()
        expect(now >= previous).toBe(true)
        previous = now
      }
    })

    it('resumes work that has yielded, but only after the pending microtasks', async () => {
      const fixture = await options.create()
      let hasResumed = false
      void yieldToEventLoop(fixture.clock).then(() => {
        hasResumed = true
      })
      for (let step = 0; step < 10; step++) await undefined
      expect(hasResumed).toBe(false)
      await advanceUntil(fixture, () => hasResumed)
    })

    it('reflects elapsed time', async () => {
      const { clock, advance } = await options.create()
      const start = clock.now()
      await advance(5)
      expect(clock.now() - start >= 5).toBe(true)
    })

    it('returns wall-clock time in integer milliseconds', async () => {
      const { clock, advance } = await options.create()
      for (let step = 0; step < 3; step++) {
        expect(Number.isSafeInteger(clock.unixMs())).toBe(true)
        await advance(1.5)
      }
    })

    it('fires a timer once, never synchronously and never early', async () => {
      const fixture = await options.create()
      const { clock, advance } = fixture
      for (const delayMs of [0, 0.5, 1, 3, 7]) {
        const start = clock.now()
        const firedAt: number[] = []
        clock.after(delayMs, () => firedAt.push(clock.now()))
        expect(firedAt).toEqual([])
        await advanceUntil(fixture, () => firedAt.length > 0)
        await advance(2)
        expect(firedAt.length).toBe(1)
        expect(firedAt[0]! - start >= delayMs).toBe(true)
      }
    })

    it('fires all due timers in deadline order', async () => {
      const fixture = await options.create()
      const { clock } = fixture
      const fired: string[] = []
      clock.after(30, () => fired.push('late'))
      for (const name of ['first', 'second', 'third']) clock.after(4, () => fired.push(name))
      await advanceUntil(fixture, () => fired.length === 4)
      expect(fired.slice(0, 3).sort()).toEqual(['first', 'second', 'third'])
      expect(fired.slice(3)).toEqual(['late'])
    })

    it('does not fire a cancelled timer', async () => {
      const fixture = await options.create()
      const { clock, advance } = fixture
      const fired: string[] = []
      const cancelled = clock.after(2, () => fired.push('cancelled'))
      clock.after(2, () => fired.push('kept'))
      cancelled.cancel()
      cancelled.cancel()
      await advanceUntil(fixture, () => fired.length > 0)
      await advance(2)
      expect(fired).toEqual(['kept'])
    })

    it('ignores cancellation of a timer that has already fired', async () => {
      const fixture = await options.create()
      const { clock } = fixture
      const fired: string[] = []
      const first = clock.after(1, () => fired.push('first'))
      await advanceUntil(fixture, () => fired.length === 1)
      clock.after(1, () => fired.push('second'))
      first.cancel()
      await advanceUntil(fixture, () => fired.length === 2)
      expect(fired).toEqual(['first', 'second'])
    })

    it('allows a timer callback to start and cancel other timers', async () => {
      const fixture = await options.create()
      const { clock, advance } = fixture
      const fired: string[] = []
      clock.after(1, () => {
        fired.push('outer')
        toCancel.cancel()
        clock.after(1, () => fired.push('inner'))
        expect(fired).toEqual(['outer'])
      })
      // Started second, so that it is due later even if the process is descheduled in between.
      const toCancel = clock.after(20, () => fired.push('doomed'))
      await advanceUntil(fixture, () => fired.length > 1)
      await advance(25)
      expect(fired).toEqual(['outer', 'inner'])
    })

    it('supports delays that overflow a 32-bit timer', async () => {
      const { clock, advance } = await options.create()
      let firedCount = 0
      const timers = [2 ** 31, 2 ** 32 + 1, 1e15].map((delayMs) => clock.after(delayMs, () => firedCount++))
      await advance(3)
      expect(firedCount).toBe(0)
      for (const timer of timers) timer.cancel()
    })

    it('resolves sleep after the delay', async () => {
      const { clock, advance } = await options.create()
      const start = clock.now()
      const [wokeAt] = await Promise.all([sleep(clock, 3).then(() => clock.now()), advance(4)])
      expect(wokeAt - start >= 3).toBe(true)
    })
  })
}
