import { mkdtemp, rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type EngineReader, emptyBytes, type KeyChange, type KvEngine, sleep, systemClock } from '@stratakv/core'
import { openRocksdbEngine, type RocksdbEngineOptions } from '@stratakv/rocksdb-engine'

// Measures operations per second: npm run bench -w @stratakv/rocksdb-engine [-- --quick] [-- --dir DIR]. Needs no
// build.

const { values: args } = parseArgs({ options: { quick: { type: 'boolean' }, dir: { type: 'string' } } })
const scale = args.quick === true ? 0.02 : 1
const clock = systemClock()
const directory = await mkdtemp(join(args.dir ?? tmpdir(), 'rocksdb-bench-'))

const keyCount = Math.ceil(200_000 * scale)
const keyBytes = 24
const valueBytes = 256
const value = new Uint8Array(valueBytes).fill(7)
const largeValue = new Uint8Array(1024).fill(7)

/**
 * Returns the key for `index`. Consecutive indexes visit every key once in a scattered order, because the multiplier
 * 7919 is prime.
 */
function key(index: number): Uint8Array {
  const bytes = new Uint8Array(keyBytes).fill(0x30)
  for (let rest = (index * 7919) % keyCount, at = keyBytes - 1; rest > 0; rest = Math.floor(rest / 10))
    bytes[at--] = 0x30 + (rest % 10)
  return bytes
}

const put = (index: number, putValue: Uint8Array): KeyChange => ({
  type: 'put',
  cf: 'default',
  key: key(index),
  value: putValue,
})

async function measure(name: string, count: number, run: () => unknown): Promise<void> {
  const start = clock.now()
  await run()
  const seconds = (clock.now() - start) / 1000
  console.log(
    `${name.padEnd(64)}${Math.round(count / seconds)
      .toString()
      .padStart(10)} /s`,
  )
}

/** Runs `total` operations in `callerCount` loops. Each loop waits for its operation before it starts the next. */
async function concurrently(callerCount: number, total: number, operation: (index: number) => unknown): Promise<void> {
  let next = 0
  const caller = async () => {
    while (next < total) await operation(next++)
  }
  await Promise.all(Array.from({ length: callerCount }, caller))
}

async function withEngine(
  name: string,
  options: Omit<RocksdbEngineOptions, 'path'>,
  body: (engine: KvEngine) => Promise<void>,
) {
  const path = join(directory, name)
  const engine = await openRocksdbEngine({ path, ...options })
  await body(engine)
  await engine.close()
}

async function benchWrites(engine: KvEngine): Promise<void> {
  for (const callers of [1, 16, 64, 256, 1000]) {
    const total = Math.ceil((callers === 1 ? 4000 : 40_000) * scale)
    await measure(`put of 1 KiB, synced, ${callers} callers`, total, () =>
      concurrently(callers, total, (index) => engine.write([put(index, largeValue)], { sync: true })),
    )
  }
  const total = Math.ceil(20_000 * scale)
  await measure('put of 1 KiB, unsynced, 1 caller', total, () =>
    concurrently(1, total, (index) => engine.write([put(index, largeValue)], { sync: false })),
  )
  await measure('put of 1 KiB, every 10th synced, 64 callers', total, () =>
    concurrently(64, total, (index) => engine.write([put(index, largeValue)], { sync: index % 10 === 0 })),
  )
}

async function benchLoad(engine: KvEngine): Promise<void> {
  const batchCount = Math.ceil(keyCount / 64)
  await measure('put of 256 B in batches of 64, unsynced, 1 caller', batchCount * 64, () =>
    concurrently(1, batchCount, (batch) =>
      engine.write(
        Array.from({ length: 64 }, (_, index) => put(batch * 64 + index, value)),
        { sync: false },
      ),
    ),
  )
}

async function benchReads(engine: KvEngine): Promise<void> {
  const total = Math.ceil(60_000 * scale)
  const get = (reader: EngineReader) => (index: number) => reader.get('default', key(index))
  for (const callers of [1, 32, 256])
    await measure(`get, ${callers} callers`, total, () => concurrently(callers, total, get(engine)))
  await measure(`getMany of 32, keys`, total, () =>
    concurrently(1, total / 32, (index) =>
      engine.getMany(
        'default',
        Array.from({ length: 32 }, (_, at) => key(index * 32 + at)),
      ),
    ),
  )
  await measure(`snapshot, get, release`, total, () =>
    concurrently(1, total, async (index) => {
      const snapshot = engine.snapshot()
      await snapshot.get('default', key(index))
      snapshot.release()
    }),
  )
  await measure(`snapshot, release`, total, () => {
    for (let index = 0; index < total; index++) engine.snapshot().release()
  })
  const seeks = Math.ceil(total / 4)
  for (const callers of [1, 32]) {
    await measure(`iterate, seek to 1 entry, close, ${callers} callers`, seeks, () =>
      concurrently(callers, seeks, async (index) => {
        const iterator = engine.iterate('default', { expectedCount: 1 })
        await iterator.seek(key(index))
        iterator.close()
      }),
    )
  }
  const reused = engine.iterate('default', { expectedCount: 1 })
  await measure(`seek to 1 entry, same iterator`, seeks, () =>
    concurrently(1, seeks, (index) => reused.seek(key(index))),
  )
  reused.close()
  const shortScans = Math.ceil(total / 20)
  await measure(`seek and 20 entries, entries`, shortScans * 20, () =>
    concurrently(1, shortScans, async (index) => {
      const iterator = engine.iterate('default', { expectedCount: 20 })
      await iterator.seek(key(index))
      for (let at = 1; at < 20 && iterator.valid; at++) await iterator.next()
      iterator.close()
    }),
  )
  await measure(`scan forward, entries`, keyCount, () => scan(engine, 'forward', {}))
  await measure(`scan backward, entries`, keyCount, () => scan(engine, 'backward', {}))
  await measure(`scan forward, keys only, entries`, keyCount, () => scan(engine, 'forward', { keysOnly: true }))
}

/** Measures the latency of individual flow signal polls, because each one blocks the event loop. */
async function benchPolls(engine: KvEngine, label: string): Promise<void> {
  const pollCount = Math.ceil(1000 * scale)
  const times: number[] = []
  for (let poll = 0; poll < pollCount; poll++) {
    await sleep(clock, 5)
    const start = clock.now()
    engine.flowControlFactors!.backlogs()
    times.push((clock.now() - start) * 1000)
  }
  times.sort((left, right) => left - right)
  const mean = times.reduce((sum, time) => sum + time, 0) / pollCount
  const [p99, max] = [0.99, 1].map((quantile) => times[Math.floor(quantile * (pollCount - 1))]!)
  const summary = [mean, p99!, max!].map((time) => time.toFixed(0)).join(', ')
  console.log(`${`poll of the flow control factors, ${label}: mean, p99, max`.padEnd(64)}${summary} us`)
}

async function benchFlowControlFactors(engine: KvEngine): Promise<void> {
  await benchPolls(engine, 'idle')
  let isPolling = true
  const load = async () => {
    for (let batch = 0; isPolling; batch++) {
      await engine.write(
        Array.from({ length: 64 }, (_, index) => put(batch * 64 + index, largeValue)),
        { sync: false },
      )
    }
  }
  const writes = load()
  await benchPolls(engine, 'under load')
  isPolling = false
  await writes
}

async function scan(
  engine: KvEngine,
  direction: 'forward' | 'backward',
  options: { keysOnly?: boolean },
): Promise<void> {
  const iterator = engine.iterate('default', options)
  let found = await (direction === 'forward' ? iterator.seekToFirst() : iterator.seekToLast())
  let bytes = 0
  while (found) {
    bytes += iterator.key.length + iterator.value.length
    const next = direction === 'forward' ? iterator.next() : iterator.prev()
    found = typeof next === 'boolean' ? next : await next
  }
  iterator.close()
  if (bytes === 0) throw new Error('the scan found nothing')
}

console.log(
  `${cpus()[0]?.model}, ${cpus().length} CPUs, Node ${process.version}, ${keyCount} keys of ${keyBytes} B, values of ${valueBytes} B`,
)
try {
  await withEngine('writes', {}, benchWrites)
  await withEngine('flow control factors', {}, benchFlowControlFactors)
  await withEngine('reads', {}, benchLoad)
  await withEngine('reads', {}, async (engine) => {
    await benchReads(engine)
    await measure('deleteRange of everything, keys', keyCount, () =>
      engine.deleteRange('default', emptyBytes, emptyBytes, { sync: true }),
    )
  })
} finally {
  await rm(directory, { recursive: true })
}
