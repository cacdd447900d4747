/**
 * A reading of a {@link Clock}'s monotonic time, in (possibly fractional) milliseconds. Not comparable between clocks.
 */
export type Instant = number & { readonly brand?: 'Instant' }

/** A timer created by {@link Clock.after}. Cancelling it twice, or after it has fired, has no effect. */
export interface Timer {
  cancel(): void
}

/** The only source of time in StrataKV, so that tests can replace it. */
export interface Clock {
  /** Returns the monotonic time, which never decreases. */
  now(): Instant
  /** Returns the wall-clock time in integer milliseconds since the Unix epoch. It may jump forwards or backwards. */
  unixMs(): number
  /** Calls `fire` once, after at least `delayMs` and never synchronously. A pending timer keeps the process alive. */
  after(delayMs: number, fire: () => void): Timer
  /**
   * Calls `fire` once, after the pending I/O events and due timers, and never synchronously. Unlike `after(0, fire)`, it lets
   * no time pass on an idle event loop. A simulated clock omits it, and so controls these callbacks as timers.
   * A wrapper must forward it, or long reads become several times slower.
   */
  immediate?(fire: () => void): void
  /**
   * Keeps the process alive until the result is called, which must happen exactly once. Only a clock whose timers do not
   * keep the process alive has this method. Connections that use such a clock do not keep it alive either.
   * @internal
   */
  keepAlive?(): () => void
  /** True while an application's test controls `unixMs`, which then stands still or jumps. @internal */
  isWallClockFake?(): boolean
}

/** Resolves when `delayMs` have passed on `clock`. */
export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delayMs, resolve)
  })
}

/**
 * Lets other callbacks run, and resolves as soon as they have. Use it in long work that a caller waits for. Background work
 * uses `sleep(clock, 0)` instead, which leaves the CPU idle for a millisecond and lets an embedding process exit.
 */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    if (clock.immediate === undefined) clock.after(0, resolve)
    else clock.immediate(resolve)
  })
}
