// A process of `bench application` that has a directory open, and applies each load that it receives.
import { open } from '@stratakv/kv'

export interface Load {
  readonly operation: 'set' | 'increment'
  readonly callerCount: number
  readonly durationMs: number
}

export interface LoadResult {
  /** Calls per second. */
  readonly rate: number
  readonly maxMs: number
}

const db = await open(process.argv[2]!)
const value = 'x'.repeat(200)
let keyCount = 0

process.on('message', async ({ operation, callerCount, durationMs }: Load) => {
  const startedAt = performance.now()
  let [count, maxMs] = [0, 0]
  const call = async () => {
    for (let at = startedAt; at < startedAt + durationMs; at = performance.now(), count++) {
      await (operation === 'set' ? db.set(['users', keyCount++ % 100_000], value) : db.increment(['hits']))
      maxMs = Math.max(maxMs, performance.now() - at)
    }
  }
  await Promise.all(Array.from({ length: callerCount }, call))
  process.send!({ rate: (1000 * count) / (performance.now() - startedAt), maxMs } satisfies LoadResult)
})
process.send!('open')
