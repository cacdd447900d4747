import { isPromise, type MaybePromise } from './maybe-promise.ts'

/**
 * A computation that may have to wait for the engine, written as a generator: it yields each promise and is resumed
 * with its value. If the engine returns values instead of promises, the generator runs to completion synchronously, as
 * fast as a plain function. For one or two reads, use `chain`; for branches and loops, a
 * generator is easier to follow.
 */
export type Steps<T> = Generator<Promise<unknown>, T, unknown>

/**
 * The equivalent of `await promise` in a {@link Steps} generator. On hot paths, check `isPromise` first to avoid
 * creating a generator.
 */
export function* awaitPromise<T>(promise: Promise<T>): Steps<T> {
  return (yield promise) as T
}

/** The equivalent of `await value` in a {@link Steps} generator. Suspends only if `value` is a promise. */
export function* wait<T>(value: MaybePromise<T>): Steps<T> {
  return isPromise(value) ? ((yield value) as T) : value
}

/**
 * Runs `steps` to completion. Returns the result itself if there was nothing to wait for, and a promise otherwise; an
 * error is thrown synchronously in the first case, and rejects the promise in the second.
 */
export function runSteps<T>(steps: Steps<T>): MaybePromise<T> {
  const first = steps.next()
  return first.done ? first.value : runStepsAsync(steps, first.value)
}

async function runStepsAsync<T>(steps: Steps<T>, first: Promise<unknown>): Promise<T> {
  let pending = first
  for (;;) {
    let result: IteratorResult<Promise<unknown>, T>
    try {
      result = steps.next(await pending)
    } catch (error) {
      // If the promise was rejected, the generator receives the error and may handle it. If the generator itself
      // threw, it has finished, and `throw` rethrows the same error.
      result = steps.throw(error)
    }
    if (result.done) return result.value
    pending = result.value
  }
}
