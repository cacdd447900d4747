import { checkArgument, is } from './arguments.ts'

/** A point on the monotonic time line of one {@link Clock}, in milliseconds (fractions allowed). Not comparable between clocks. */
export type Instant = number & { readonly brand?: 'Instant' }

/** A timer made by {@link Clock.after}. Cancelling it twice, or after it has fired, does nothing. */
export interface Timer {
  cancel(): void
}

/** The only source of time in StrataKV, so that tests can replace it. */
export interface Clock {
  /** Monotonic: never less than an earlier answer. */
  now(): Instant
  /** Wall clock, whole milliseconds since the Unix epoch. It may jump forwards or backwards. */
  unixMs(): number
  /** Calls `fire` once, after at least `delayMs` and never inside this call. A waiting timer keeps the process alive. */
  after(delayMs: number, fire: () => void): Timer
}

/** Resolves when `delayMs` have passed on `clock`. */
export function sleep(clock: Clock, delayMs: number): Promise<void> {
  checkArgument('clock', clock, is.clock)
  checkArgument('delayMs', delayMs, is.anyNumber)
  return new Promise((resolve) => {
    clock.after(delayMs, resolve)
  })
}
