/**
 * A value, or a promise of it. Returned by calls that can often be served from memory, where a promise per key would
 * slow reads down.
 */
export type MaybePromise<T> = T | Promise<T>

/** True when `value` has to be awaited. */
export function isPromise<T>(value: MaybePromise<T>): value is Promise<T> {
  return typeof value === 'object' && value !== null && typeof (value as { then?: unknown }).then === 'function'
}

/**
 * Calls `next` with the value: synchronously if it is not a promise, and otherwise when the promise resolves. An error
 * from `next` is thrown in the first case and rejects the returned promise in the second.
 */
export function chain<T, U>(value: MaybePromise<T>, next: (value: T) => MaybePromise<U>): MaybePromise<U> {
  return isPromise(value) ? value.then(next) : next(value)
}
