/*
 * An application keeps the user or the trace of a request in `AsyncLocalStorage`. A promise's continuation runs in the
 * context in which it was attached, so `await` needs no care. Two other things do:
 *
 * - A callback that waits in a list runs in the context of whoever takes it out: see `captureContext`.
 * - A timer, a socket or a loop keeps the context in which it started, and all that it refers to: see `inBackground`.
 */

/** Calls `run` at once, in another asynchronous context. */
export type AsyncContext = <T>(run: () => T) => T

/** A browser has no asynchronous contexts. */
const AsyncResource = globalThis.process?.getBuiltinModule?.('node:async_hooks').AsyncResource

/** Returns the caller's context, which the result keeps alive. */
export function captureContext(): AsyncContext {
  if (AsyncResource === undefined) return (run) => run()
  const resource = new AsyncResource('StrataKV')
  // The inner resource keeps an `enterWith` in `run` from changing the context of later calls.
  return (run) => resource.runInAsyncScope(() => new AsyncResource('StrataKV').runInAsyncScope(run))
}

/** The context of work that outlives the call that starts it, or that serves many calls. It has no stores. */
export const inBackground: AsyncContext = /* @__PURE__ */ emptyContext()

function emptyContext(): AsyncContext {
  if (AsyncResource === undefined) return (run) => run()
  const resource = new AsyncResource('StrataKV')
  // A framework may load this module during a request, and Node has no API to leave all contexts. The stores are under
  // this key. On other runtimes, that one request stays alive.
  for (const key of Object.getOwnPropertySymbols(resource))
    if (key.description === 'context_frame') Reflect.set(resource, key, undefined)
  return (run) => resource.runInAsyncScope(run)
}
