// A child process that writes to StrataKV or etcd for a fixed duration and prints the results as one JSON object.
import { parseArgs } from 'node:util'
import { seededRandom, sleep, systemClock } from '@stratakv/core'
import { openWatchedStore, type Pair, type Target, type WriteKind } from './watched-store.ts'

/** The JSON output of the writer process. */
export interface WriterResult {
  readonly writesPerSecond: number
  /**
   * When each write was acknowledged, in milliseconds on the machine's monotonic clock, which all processes share. The
   * keys of write `n` begin with `n` and a slash.
   */
  readonly acknowledgedAtMs: readonly number[]
}

const { values } = parseArgs({
  options: {
    target: { type: 'string' },
    address: { type: 'string' },
    kind: { type: 'string' },
    callers: { type: 'string' },
    'rows-per-write': { type: 'string' },
    'value-size': { type: 'string' },
    duration: { type: 'string' },
    /** Target rate in writes per second, summed over all callers. 0 means unthrottled. */
    rate: { type: 'string' },
    seed: { type: 'string' },
  },
})
const rowsPerWrite = Number(values['rows-per-write'])
const durationMs = Number(values.duration)
const rate = Number(values.rate)
const encoder = new TextEncoder()
const clock = systemClock()
const random = seededRandom(Number(values.seed))
const value = Uint8Array.from({ length: Number(values['value-size']) }, () => random.uint32() & 0xff)
const acknowledgedAtMs: number[] = []

const store = await openWatchedStore(values.target as Target, values.address!, values.kind as WriteKind)
const startedAt = clock.now()
let writeCount = 0
const runCaller = async () => {
  for (;;) {
    const index = writeCount++
    const dueMs = rate === 0 ? 0 : (index / rate) * 1000
    const aheadMs = dueMs - (clock.now() - startedAt)
    if (aheadMs > 0) await sleep(clock, aheadMs)
    if (clock.now() - startedAt >= durationMs) return
    const pairs = Array.from({ length: rowsPerWrite }, (_, row): Pair => {
      return { key: encoder.encode(`${index}/${row}`), value }
    })
    await store.write(pairs)
    acknowledgedAtMs[index] = Number(process.hrtime.bigint()) / 1e6
  }
}
await Promise.all(Array.from({ length: Number(values.callers) }, runCaller))
const elapsedMs = clock.now() - startedAt
await store.close()
const result: WriterResult = { writesPerSecond: (acknowledgedAtMs.length / elapsedMs) * 1000, acknowledgedAtMs }
console.log(JSON.stringify(result))
