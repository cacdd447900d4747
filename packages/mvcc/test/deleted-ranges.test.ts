// @module-tag slow
import {
  type EngineReader,
  type EngineSnapshot,
  emptyBytes,
  type KeyChange,
  MiB,
  noTelemetry,
  randomBelow,
  seededRandom,
} from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { expect, it, vi } from 'vitest'
import type { CachingSnapshot } from '../src/caching-reader.ts'
import {
  appendTs,
  createLock,
  createWrite,
  encodeLock,
  encodeWrite,
  MvccError,
  openRecordCache,
  openScanner,
  type ScanOptions,
  type WriteKind,
} from '../src/index.ts'
import { packingReader } from './support/packing-reader.ts'
import { bytes, key, text } from './support/percolator-store.ts'
import { InjectedFailure, SlowEngine } from './support/slow-engine.ts'

const keyAt = (index: number) => key(`k${String(index).padStart(6, '0')}`)

function record(index: number, kind: WriteKind, commitTs: bigint): KeyChange {
  const value = encodeWrite(createWrite(kind, commitTs - 1n, kind === 'put' ? bytes(`${commitTs}`) : undefined))
  return { type: 'put', cf: 'write', key: appendTs(keyAt(index), commitTs), value }
}

async function scan(source: EngineReader, options: ScanOptions, limit: number): Promise<string[]> {
  const scanner = openScanner(source, options)
  try {
    return (await scanner.scan({ limit })).map(
      ({ key, value, error }) => `${text(key)} ${error?.variant ?? text(value)}`,
    )
  } catch (error) {
    if (!(error instanceof MvccError)) throw error
    return [error.variant]
  } finally {
    scanner.close()
  }
}

it.each(Array.from({ length: 30 }, (_, seed) => seed))(
  'returns what a scan without the cache returns, seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const below = (limit: number) => randomBelow(random, limit)
    const engine = new SlowEngine(random.fork('engine'), { failurePercent: seed % 3 === 0 ? 2 : 0 })
    const cache = openRecordCache({ engine, telemetry: noTelemetry() }, { maxBytes: MiB(1) })
    const keyCount = 120
    let now = 10n
    const allDeleted = Array.from({ length: keyCount }, (_, index) => [
      record(index, 'put', 2n),
      record(index, 'delete', 4n),
    ])
    const ignoreInjected = (error: unknown) => expect(error).toBeInstanceOf(InjectedFailure)
    await cache.write(allDeleted.flat(), { sync: false }).catch(ignoreInjected)
    const touched: number[] = []
    const write = async () => {
      const index = below(keyCount + 5)
      // A transaction may commit below the timestamp of an earlier scan, or arrive in a Raft snapshot.
      const commitTs = below(4) === 0 ? now - BigInt(below(6)) : ++now
      const lock = createLock({ kind: 'put', primary: bytes('p'), startTs: commitTs, ttlMs: 1, shortValue: bytes('v') })
      const kind = (['put', 'delete', 'lock', 'rollback'] as const)[below(4)]!
      const choice = below(100)
      if (choice === 0) return cache.deleteRange('write', keyAt(index), keyAt(index + 3), { sync: false })
      if (choice < 40) touched.push(index)
      const changes: KeyChange[] =
        choice < 15
          ? [{ type: 'put', cf: 'lock', key: keyAt(index), value: encodeLock(lock) }]
          : choice < 40
            ? [record(index, kind, commitTs)]
            : touched
                .splice(0, 1)
                .flatMap((each) => [
                  { type: 'delete', cf: 'lock', key: keyAt(each) },
                  ...(below(4) === 0 ? [] : [record(each, 'delete', ++now)]),
                ])
      await cache.write(changes, { sync: false })
    }
    const snapshots: { cached: CachingSnapshot; plain: EngineSnapshot }[] = []
    let skipCount = 0
    const read = async () => {
      if (snapshots.length === 0 || below(2) === 0)
        snapshots.push({ cached: cache.snapshot(), plain: engine.lastSnapshot! })
      const { cached, plain } = snapshots.at(-1 - (below(4) === 0 ? below(Math.min(snapshots.length, 8)) : 0))!
      const [from, to] = [below(keyCount), below(keyCount)].sort((left, right) => left - right) as [number, number]
      const options: ScanOptions = {
        lowerBound: below(2) === 0 ? emptyBytes : keyAt(from),
        upperBound: below(2) === 0 ? emptyBytes : keyAt(to + 1),
        order: below(2) === 0 ? 'ascending' : 'descending',
        isolation: (['si', 'si', 'si', 'rc', 'rc-check-ts'] as const)[below(5)]!,
        readTs: below(10) === 0 ? 3n : now + 2n - BigInt(below(8)),
      }
      if (
        cached.findDeletedRange!('txn', { start: options.lowerBound!, end: options.upperBound! }, options.readTs, false)
      )
        skipCount++
      const limit = [1, 2, 1000][below(3)]!
      const packing = Object.assign(
        packingReader(plain, () => 1 + below(60)),
        {
          findDeletedRange: cached.findDeletedRange!.bind(cached),
          addDeletedRange: cached.addDeletedRange!.bind(cached),
        },
      )
      expect(await scan(below(3) === 0 ? packing : cached, options, limit)).toEqual(await scan(plain, options, limit))
    }
    const repeat = async (step: () => Promise<void>, count: number) => {
      for (let index = 0; index < count; index++) await step()
    }
    let isReading = true
    const writing = (async () => {
      while (isReading) {
        await write().catch(ignoreInjected)
        await repeat(async () => {}, below(seed % 2 === 0 ? 200 : 3000))
      }
    })()
    await Promise.all([repeat(read, 100), repeat(read, 100)]).finally(() => (isReading = false))
    await writing
    expect(skipCount).toBeGreaterThan(10)
  },
)

it.each(['ascending', 'descending'] as const)(
  'reads the %s head of a queue in a few steps, also at a slightly earlier timestamp',
  async (order) => {
    const engine = createMemoryEngine()
    const cache = openRecordCache({ engine, telemetry: noTelemetry() }, { maxBytes: MiB(1) })
    const count = 2000
    const indexOf = (position: number) => (order === 'ascending' ? position : count - position)
    await cache.write(
      Array.from({ length: count + 1 }, (_, index) => record(index, 'put', 2n)),
      { sync: false },
    )
    let maxKeyCount = 0
    for (let position = 0; position < count; position++) {
      await cache.write([record(indexOf(position), 'delete', BigInt(position + 10))], { sync: false })
      for (const lag of position < 5 ? [0] : [0, 5]) {
        const snapshot = cache.snapshot()
        const keys = new Set<Uint8Array>()
        const iterate = snapshot.iterate.bind(snapshot)
        snapshot.iterate = (cf, options) =>
          new Proxy(iterate(cf, options), {
            get(iterator, name: 'key' | 'next') {
              if (name === 'key') keys.add(iterator.key)
              return typeof iterator[name] === 'function' ? iterator[name].bind(iterator) : iterator[name]
            },
          })
        const [head] = await scan(snapshot, { order, isolation: 'si', readTs: BigInt(position + 10 - lag) }, 1)
        expect(head).toBe(`k${String(indexOf(position + 1 - lag)).padStart(6, '0')} 2`)
        maxKeyCount = Math.max(maxKeyCount, keys.size)
        snapshot.release()
      }
    }
    expect(maxKeyCount).toBeLessThan(60)
    expect(cache.memoryUsage!().at(-1)!.bytes).toBeLessThan(MiB(1.5))
  },
)

it.each(['ascending', 'descending'] as const)('remembers where a long %s scan has found no lock', async (order) => {
  const cache = openRecordCache({ engine: createMemoryEngine(), telemetry: noTelemetry() }, { maxBytes: MiB(1) })
  const keyCount = 2048
  await cache.write(
    Array.from({ length: keyCount }, (_, index) => record(index, 'put', 2n)),
    { sync: false },
  )
  const scanLocks = async (snapshot: EngineSnapshot) => {
    const iterate = vi.spyOn(snapshot, 'iterate')
    const rows = await scan(snapshot, { order, readTs: 9n, isolation: 'si', upperBound: keyAt(keyCount) }, keyCount)
    const cursorCount = iterate.mock.calls.filter(([cf]) => cf === 'lock').length
    snapshot.release()
    return { locked: rows.filter((row) => !row.endsWith(' 2')).map((row) => row.split(' ')[0]), cursorCount }
  }
  const change = (index: number, type: 'put' | 'delete') => {
    const lock = createLock({ kind: 'put', primary: bytes('p'), startTs: 5n, ttlMs: 1, shortValue: bytes('v') })
    return cache.write([{ type, cf: 'lock', key: keyAt(index), value: encodeLock(lock) }], { sync: false })
  }
  expect(await scanLocks(cache.snapshot())).toEqual({ locked: [], cursorCount: 4 })
  expect(await scanLocks(cache.snapshot())).toEqual({ locked: [], cursorCount: 0 })
  // The first and the last key of a window, and one in between.
  for (const index of [0, 511, 512, 700, keyCount - 1]) {
    const locked = [`k${String(index).padStart(6, '0')}`]
    const before = cache.snapshot()
    await change(index, 'put')
    expect((await scanLocks(before)).locked).toEqual([])
    const during = cache.snapshot()
    expect((await scanLocks(cache.snapshot())).locked).toEqual(locked)
    await change(index, 'delete')
    expect((await scanLocks(cache.snapshot())).locked).toEqual([])
    expect((await scanLocks(during)).locked).toEqual(locked)
  }
  await cache.close()
})
