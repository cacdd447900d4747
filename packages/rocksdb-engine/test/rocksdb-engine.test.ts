// @module-tag rocksdb
// @module-tag slow
import fs from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  emptyBytes,
  type IterateOptions,
  isPromise,
  type KeyChange,
  type KvEngine,
  MiB,
  seededRandom,
  silentLogger,
} from '@stratakv/core'
import { BatchIterator, EntryBatch } from '@stratakv/core/internal'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { bindingVersion } from '../src/binary-support.ts'
import { Database } from '../src/database.ts'
import { ReadPool } from '../src/read-pool.ts'

let path: string
let engine: KvEngine

beforeEach(async () => {
  path = await mkdtemp(join(tmpdir(), 'rocksdb-engine-'))
  engine = await openRocksdbEngine({ path })
})
afterEach(async () => {
  vi.restoreAllMocks()
  await engine.close()
  await rm(path, { recursive: true })
})

const key = (index: number) => new TextEncoder().encode(`key ${String(index).padStart(6, '0')}`)
const put = (index: number, value: Uint8Array = key(index)): KeyChange => ({
  type: 'put',
  cf: 'default',
  key: key(index),
  value,
})
const unsynced = { sync: false }
const random = seededRandom(1)

async function fill(count: number, valueBytes: number): Promise<void> {
  const noise = new Uint8Array(Uint32Array.from({ length: (count * valueBytes) / 4 }, () => random.uint32()).buffer)
  const batch = Array.from({ length: count }, (_, index) =>
    put(index, noise.subarray(index * valueBytes, (index + 1) * valueBytes)),
  )
  await engine.write(batch, unsynced)
  await engine.compactRange!('default', emptyBytes, emptyBytes)
}

describe('a scan', () => {
  async function readAll(options: IterateOptions): Promise<void> {
    const iterator = engine.iterate('default', options)
    for (let isValid = await iterator.seekToFirst(); isValid; isValid = await iterator.next());
    iterator.close()
  }
  beforeEach(() => void vi.spyOn(ReadPool.prototype, 'isNeeded').mockReturnValue(false))

  it.each<[string, (fillCache: boolean) => Promise<unknown>]>([
    ['a long one', (fillCache) => readAll({ fillCache })],
    [
      'short ones',
      async (fillCache) => {
        for (let index = 0; index < 4000; index++)
          await readAll({ lowerBound: key(index), upperBound: key(index + 1), fillCache })
      },
    ],
  ])('fills the block cache only if it asks for that: %s', async (_, read) => {
    // On a busy machine, time slices would keep the batches of a long scan as small as those of short ones.
    const { scan } = Database.prototype
    vi.spyOn(Database.prototype, 'scan').mockImplementation(function (
      this: Database,
      request,
      snapshotId,
      _stop,
      state,
    ) {
      return scan.call(this, request, snapshotId, () => false, state)
    })

    // The process has one cache, which earlier tests may have filled to its default size.
    await engine.close()
    engine = await openRocksdbEngine({ path, blockCacheBytes: MiB(4096) })
    await fill(4000, 200)
    const before = engine.stats!().blockCacheBytes
    await read(false)
    expect(engine.stats!().blockCacheBytes - before).toBeLessThan(100_000)
    await read(true)
    expect(engine.stats!().blockCacheBytes - before).toBeGreaterThan(600_000)
  })

  it('uses one native iterator, also across event loop iterations', async () => {
    await fill(20_000, 8)
    const { scan } = Database.prototype
    const used = new Set<unknown>()
    const spy = vi.spyOn(Database.prototype, 'scan').mockImplementation(function (this: Database, ...args) {
      used.add(args[3]!.iterator)
      return scan.apply(this, args)
    })
    await readAll({ expectedCount: 100, reusesBuffer: true })
    expect(spy.mock.calls.length).toBeGreaterThan(20)
    expect([...used]).toEqual([undefined, expect.any(Object)])
  })

  it('gives up its native iterator while its reader stalls, and then continues in its snapshot', {
    tags: 'long',
  }, async () => {
    await fill(1000, 8)
    const iterator = engine.iterate('default', { expectedCount: 100, reusesBuffer: true })
    const scan = vi.spyOn(Database.prototype, 'scan')
    await iterator.seekToFirst()
    const state = scan.mock.calls[0]![3]!
    expect(state.iterator).toBeDefined()
    await expect.poll(() => state.iterator === undefined).toBe(true)
    await engine.deleteRange('default', emptyBytes, emptyBytes, unsynced)
    await engine.compactRange!('default', emptyBytes, emptyBytes)
    const keys: Uint8Array[] = []
    for (let isValid = true; isValid; isValid = await iterator.next()) keys.push(iterator.key)
    iterator.close()
    expect(keys).toEqual(Array.from({ length: 1000 }, (_, index) => key(index)))
  })
})

it('lets writes outside a range overtake its deletion, but not writes into it', async () => {
  await fill(20_000, 8)
  const order: string[] = []
  await Promise.all([
    engine.deleteRange('default', key(0), key(20_000), unsynced).then(() => order.push('deletion')),
    engine.write([put(20_000)], { sync: true }).then(async () => {
      order.push('outside')
      await engine.write([put(19_999)], unsynced)
      order.push('inside')
    }),
  ])
  expect(order).toEqual(['outside', 'deletion', 'inside'])
  expect(await engine.getMany('default', [key(19_998), key(19_999)])).toEqual([undefined, key(19_999)])
})

it.each([200, 5000])('estimates ranges and frees the space of deleted values of %d bytes', async (valueBytes) => {
  const count = 4_000_000 / valueBytes
  await fill(count, valueBytes)
  const half = await engine.approximateSizeBytes('default', key(0), key(count / 2))
  expect(Math.abs(half / 2e6 - 1)).toBeLessThan(0.35)
  await engine.deleteRange('default', key(count / 10), emptyBytes, unsynced)
  expect(engine.stats!().columnFamilies.default).toMatchObject({ tombstoneCount: 0.9 * count, entryCount: 1.9 * count })
  await engine.compactRange!('default', emptyBytes, emptyBytes)
  expect(engine.stats!().columnFamilies.default).toMatchObject({ tombstoneCount: 0, entryCount: 0.1 * count })
  expect(await engine.approximateSizeBytes('default', emptyBytes, emptyBytes)).toBeLessThan(MiB(0.5))
})

it('does not keep the space that RocksDB preallocates for each WAL file', async () => {
  const blockCount = () => fs.readdirSync(path).reduce((sum, name) => sum + fs.statSync(join(path, name)).blocks, 0)
  for (let round = 0; round < 3; round++) {
    await engine.write([put(round)], { sync: true })
    await expect.poll(() => 512 * blockCount()).toBeLessThan(MiB(6))
    await engine.compactRange!('default', emptyBytes, emptyBytes)
  }
})

it('does not rotate its info log, which crashes RocksDB if the directory has been removed', async () => {
  for (let index = 0; index < 60; index++) {
    await engine.write([put(index)], unsynced)
    await engine.compactRange!('default', emptyBytes, emptyBytes)
  }
  expect(fs.readdirSync(path).filter((name) => name.startsWith('LOG'))).toEqual(['LOG'])
  expect(fs.readFileSync(join(path, 'LOG'), 'utf8')).not.toContain('EVENT_LOG')
})

it('ends a prefix seek at the versions of its key', async () => {
  await engine.write([put(10), put(11), put(20)], unsynced)
  const iterator = engine.iterate('default', { prefixSeekSuffixBytes: 1 })
  expect([await iterator.seek(key(10)), await iterator.next(), await iterator.next()]).toEqual([true, true, false])
  expect(await iterator.seek(key(12))).toBe(false)
})

it('closes while a compaction is in flight', async () => {
  await fill(20_000, 100)
  const outcome = engine.compactRange!('default', emptyBytes, emptyBytes).catch(({ code }) => code)
  await new Promise(setImmediate)
  await engine.close()
  expect([undefined, 'CORE_CLOSED']).toContain(await outcome)
})

describe('the read pool', () => {
  const newPool = (logger = silentLogger()) => new ReadPool({ bindingPath: '/missing', databasePath: path }, 1, logger)

  /** Reports `count` reads that each take `elapsedMs`, of which they wait `queuedMs` for a CPU and run for `runMs`. */
  const read = (pool: ReadPool, count: number, elapsedMs: number, queuedMs = 0, bytes = 0, runMs = 0) => {
    let [ranNs, waitedNs, sliceCount] = [0, 0, 1]
    using _ = vi
      .spyOn(fs, 'readSync')
      .mockImplementation((_file, line) => (line as Buffer).write(`${ranNs} ${waitedNs} ${sliceCount}\n`))
    for (let done = 0; done < count; done++) {
      pool.startInlineRead('default')
      waitedNs += queuedMs * 1e6
      ranNs += runMs * 1e6
      if (runMs < elapsedMs) sliceCount++
      pool.endInlineRead('default', elapsedMs, 0, bytes)
    }
    return pool.isNeeded('default')
  }

  it('is needed after a few slow reads, but not after an occasional one, and no longer once reads are fast', () => {
    const pool = newPool()
    const occasional = [read(pool, 1, 80), read(pool, 200, 0.02), read(pool, 1, 8), read(pool, 200, 0.02)]
    expect(occasional).toEqual([false, false, false, false])
    const lasting = [read(pool, 3, 5), read(pool, 10_000, 5), read(pool, 500, 0.02), read(pool, 1000, 0.02)]
    expect(lasting).toEqual([true, true, true, false])
  })

  it.runIf(process.platform === 'linux')('tells reads that wait for a CPU from reads that wait for the disk', () => {
    const pool = newPool()
    expect([read(pool, 100, 20.02, 20), read(pool, 3, 25, 20)]).toEqual([false, true])
  })

  it.runIf(process.platform === 'linux')('is not needed for reads that garbage collection interrupts', () => {
    expect(read(newPool(), 100, 8, 0, 0, 8)).toBe(false)
  })

  it('is needed only for the column family whose reads are slow', () => {
    const pool = newPool()
    expect([read(pool, 10, 5), pool.isNeeded('write')]).toEqual([true, false])
  })

  it('allows large reads more time', () => {
    expect([read(newPool(), 100, 2, 0, MiB(1)), read(newPool(), 100, 2, 0, 1000)]).toEqual([false, true])
  })

  it('is not asked for far more entries than a slow scan can read in its time slice', () => {
    let [readCount, requestedCount] = [0, 0]
    const scan = ({ maxCount }: { readonly maxCount: number }) => {
      requestedCount += maxCount
      const count = Math.min(maxCount, 10)
      readCount += count
      return Object.assign(new EntryBatch(), { count, isComplete: readCount >= 1000 })
    }
    const iterator = new BatchIterator({ scan, onClose() {} }, 'default', {})
    for (let found = iterator.seekToFirst(); found; found = iterator.next());
    expect(requestedCount).toBeLessThan(3 * readCount)
  })

  it('warns and leaves reads to the event loop if its threads cannot start', async () => {
    const warn = vi.fn()
    const pool = newPool({ ...silentLogger(), warn })
    read(pool, 3, 100)
    await Promise.all(Array.from({ length: 20 }, () => pool.prefetch({ cf: 'default', keys: [key(1)] })))
    expect([warn.mock.calls.length, pool.isNeeded('default')]).toEqual([1, false])
  })

  it('loads blocks into the cache, after which point reads are synchronous', async () => {
    await fill(1000, 200)
    vi.spyOn(ReadPool.prototype, 'isNeeded').mockReturnValue(true)
    const missed = engine.get('default', key(1))
    expect([isPromise(missed), (await missed)?.length]).toEqual([true, 200])
    expect(await engine.iterate('default').seek(key(900))).toBe(true)
    const reads = [1, 900, 500].map((index) => engine.get('default', key(index)))
    await Promise.all(reads)
    expect(reads.map(isPromise)).toEqual([false, false, true])
  })
})

it('names the pinned version of the binding in its error', async () => {
  const { default: manifest } = await import('../package.json', { with: { type: 'json' } })
  const versions = [manifest.devDependencies['@harperfast/rocksdb-js'], ...Object.values(manifest.optionalDependencies)]
  expect(new Set(versions)).toEqual(new Set([bindingVersion]))
})

it('applies a huge batch atomically, although the event loop runs meanwhile', async () => {
  const seen: number[] = []
  let isDone = false
  const written = engine
    .write(
      Array.from({ length: 40_000 }, (_, index) => put(index)),
      unsynced,
    )
    .then(() => {
      isDone = true
    })
  while (!isDone) {
    await new Promise(setImmediate)
    seen.push((await engine.getMany('default', [key(0), key(39_999)])).filter(Boolean).length)
  }
  await written
  expect(seen).not.toContain(1)
  expect(seen.length).toBeGreaterThan(5)
})
