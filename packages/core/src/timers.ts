/*
 * The platform's timers, captured at load time. An application's tests may replace the globals with fake timers, under
 * which a node would never complete a write. Only `Date` is looked up at each use, so that tests can expire keys.
 */

const builtIn = (name: string) => globalThis.process?.getBuiltinModule?.(name) ?? globalThis

/** If the fakes of Jest, Vitest or Sinon are installed already, their clock has the originals. */
function original<Name extends keyof typeof globalThis>(source: object, name: Name): (typeof globalThis)[Name] {
  const current = Reflect.get(source, name)
  return current?.clock?.[`_${name}`] ?? current
}

export const setTimeout = original(builtIn('node:timers'), 'setTimeout')
export const clearTimeout = original(builtIn('node:timers'), 'clearTimeout')
export const queueMicrotask = original(globalThis, 'queueMicrotask')
export const performance = original(builtIn('node:perf_hooks'), 'performance')
/** Runs a callback after the pending I/O events. A browser has no such function, and uses a microtask. */
export const setImmediate: (run: () => void) => unknown =
  original(builtIn('node:timers'), 'setImmediate') ?? queueMicrotask

/** Resolves in the next iteration of the event loop. */
export function nextIteration(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
