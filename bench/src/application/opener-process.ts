// A process of `bench application` that has a directory open, and applies each load that it receives.
import { open } from '@stratakv/kv'

export type Load =
  | { readonly operation: 'set' | 'increment' | 'get'; readonly callerCount: number; readonly durationMs: number }
  /** Opens `count` watches, and then writes the key of one for `durationMs`. */
  | { readonly operation: 'watched-set'; readonly count: number; readonly durationMs: number }
  /** Calls `set` `count` times without waiting. */
  | { readonly operation: 'burst'; readonly count: number }

export interface LoadResult {
  /** Calls per second. */
  readonly rate: number
  /** The slowest call, or for a burst, the longest block of the event loop after the calls were made. */
  readonly maxMs: number
  /** CPU time of this process per call. */
  readonly cpuUs: number
  readonly peakRssBytes: number
}

const db = await open(process.argv[2]!)
const value = 'x'.repeat(200)
let keyCount = 0

let watchCount = 0

const calls = {
  set: () => db.set(['users', keyCount++ % 100_000], value),
  get: () => db.get(['users', 0]),
  increment: () => db.increment(['hits']),
  'watched-set': () => db.set(['inbox', 0], value),
}

async function repeat(call: () => Promise<unknown>, callerCount: number, durationMs: number) {
  const end = performance.now() + durationMs
  const result = { count: 0, maxMs: 0 }
  const caller = async () => {
    for (let at = performance.now(); at < end; at = performance.now(), result.count++) {
      await call()
      result.maxMs = Math.max(result.maxMs, performance.now() - at)
    }
  }
  await Promise.all(Array.from({ length: callerCount }, caller))
  return result
}

async function burst(count: number) {
  const done = Promise.all(Array.from({ length: count }, calls.set))
  let maxMs = 0
  let tickedAt = performance.now()
  const tick = () => {
    maxMs = Math.max(maxMs, performance.now() - tickedAt)
    tickedAt = performance.now()
  }
  const timer = setInterval(tick, 1)
  await done
  tick()
  clearInterval(timer)
  return { count, maxMs }
}

/** Resolves when each of the new watches has fired. */
async function addWatches(count: number): Promise<void> {
  const users = Array.from({ length: count - watchCount }, () => watchCount++)
  const watch = async (user: number, onChange: (value: unknown) => void) => {
    for await (const change of db.watch(['inbox', user])) onChange(change)
  }
  const fired = users.map((user) => new Promise((resolve, reject) => watch(user, resolve).catch(reject)))
  await db.import(users.map((user) => ({ key: ['inbox', user], value })))
  await Promise.all(fired)
}

process.on('message', async (load: Load) => {
  if (load.operation === 'watched-set') await addWatches(load.count)
  const startedAt = performance.now()
  const cpuBefore = process.cpuUsage()
  const { count, maxMs } = await (load.operation === 'burst'
    ? burst(load.count)
    : repeat(calls[load.operation], 'callerCount' in load ? load.callerCount : 1, load.durationMs))
  const { user, system } = process.cpuUsage(cpuBefore)
  const rate = (1000 * count) / (performance.now() - startedAt)
  const peakRssBytes = 1024 * process.resourceUsage().maxRSS
  process.send!({ rate, maxMs, cpuUs: (user + system) / count, peakRssBytes } satisfies LoadResult)
})
process.send!('open')
