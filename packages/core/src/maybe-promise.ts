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

/** `try`/`catch` for a `body` that may throw or reject. The result is a promise only if `body` or `onError` returns one. */
export function withCatch<T>(
  body: () => MaybePromise<T>,
  onError: (error: unknown) => MaybePromise<T>,
): MaybePromise<T> {
  let result: MaybePromise<T>
  try {
    result = body()
  } catch (error) {
    return onError(error)
  }
  return isPromise(result) ? result.catch(onError) : result
}

/** `try`/`finally` for a `body` that may return a promise: `cleanUp` runs once, when the outcome is known. */
export function withFinally<T>(body: () => MaybePromise<T>, cleanUp: () => void): MaybePromise<T> {
  let result: MaybePromise<T>
  try {
    result = body()
  } catch (error) {
    cleanUp()
    throw error
  }
  if (isPromise(result)) return result.finally(cleanUp)
  cleanUp()
  return result
}
