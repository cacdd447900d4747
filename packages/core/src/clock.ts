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
}

/** Resolves when `delayMs` have passed on `clock`. */
export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delayMs, resolve)
  })
}
