import { isPromise, type MaybePromise } from '@stratakv/core'

/**
 * A computation that may have to wait for the engine, written as a generator: it yields each promise and gets back its
 * value. When the engine returns values instead of promises, the steps run to completion synchronously, as fast as a
 * plain function. Use `chain` of core for a line or two; for branches and loops over many reads, steps are easier to
 * follow.
 */
export type Steps<T> = Generator<Promise<unknown>, T, unknown>

/** Inside steps: waits for `promise`. On hot paths, call it only when there is a promise. */
export function* settle<T>(promise: Promise<T>): Steps<T> {
  return (yield promise) as T
}

/** Inside steps: returns `value`, after waiting for it if it is a promise. */
export function* wait<T>(value: MaybePromise<T>): Steps<T> {
  return isPromise(value) ? ((yield value) as T) : value
}

/**
 * Runs `steps` to completion. Returns the result itself if there was nothing to wait for, and a promise otherwise;
 * errors are thrown or reject the promise accordingly.
 */
export function runSteps<T>(steps: Steps<T>): MaybePromise<T> {
  const first = steps.next()
  return first.done ? first.value : finish(steps, first.value)
}

async function finish<T>(steps: Steps<T>, first: Promise<unknown>): Promise<T> {
  let pending = first
  for (;;) {
    let result: IteratorResult<Promise<unknown>, T>
    try {
      result = steps.next(await pending)
    } catch (error) {
      // If the promise was rejected, the steps get its error and may handle it. If the steps themselves
      // threw, they have ended, and `throw` only throws the same error again.
      result = steps.throw(error)
    }
    if (result.done) return result.value
    pending = result.value
  }
}
