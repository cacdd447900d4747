import { v1, v2 } from '@stratakv/api-v2'
import { type EngineIterator, type EngineReader, emptyBytes } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { type RawEntriesOptions, visitRawEntries } from '../src/raw-entries.ts'
import { VersionDensity } from '../src/version-density.ts'
import { bytes, text } from './memory-kv.ts'

const apiVersion = v2()

/** How many versions each key has. The cursor seeks when a key has more than 32. */
const versionCounts = [1, 2, 31, 32, 33, 34, 1, 100, 7, 70]
const keyNames = versionCounts.map((_, index) => `r-${index}`)
const newest = versionCounts.map((count, index) => `${keyNames[index]}=${count}`)

async function engineWithVersions(): Promise<EngineReader> {
  const engine = createMemoryEngine()
  const batch = versionCounts.flatMap((count, index) =>
    Array.from({ length: count }, (_, version) => ({
      type: 'put' as const,
      cf: 'default' as const,
      key: apiVersion.rawVersions!.versionKey(apiVersion.encodeRawKey(bytes(keyNames[index]!)), BigInt(version + 1)),
      value: bytes(String(version + 1)),
    })),
  )
  await engine.write(batch, { sync: false })
  return engine.snapshot()
}

/** The same engine, but every result is a promise. */
function delayed(engine: EngineReader): EngineReader {
  return {
    get: async (cf, key) => engine.get(cf, key),
    getMany: async (cf, keys) => engine.getMany(cf, keys),
    iterate: (cf, options) => {
      const cursor = engine.iterate(cf, options)
      return {
        get valid() {
          return cursor.valid
        },
        get key() {
          return cursor.key
        },
        get value() {
          return cursor.value
        },
        seek: async (key) => cursor.seek(key),
        seekForPrev: async (key) => cursor.seekForPrev(key),
        seekToFirst: async () => cursor.seekToFirst(),
        seekToLast: async () => cursor.seekToLast(),
        next: async () => cursor.next(),
        prev: async () => cursor.prev(),
        close: () => cursor.close(),
      }
    },
  }
}

function density(versionsPerKey: number): VersionDensity {
  const known = new VersionDensity()
  for (let scan = 0; scan < 50; scan++) known.recordScan(100 * versionsPerKey, 100)
  return known
}

const slice = { isExhausted: () => true, pause: async () => {}, release() {} }

async function visited(source: EngineReader, options: Partial<RawEntriesOptions>, limit = 100): Promise<string[]> {
  const entries: string[] = []
  await visitRawEntries(
    source,
    { apiVersion, density: density(1), cf: 'default', isReverse: false, expectedCount: 10, slice, ...options },
    (key, value) => entries.push(`${text(apiVersion.decodeRawKey(key))}=${text(value)}`) < limit,
  )
  return entries
}

describe.each([
  { values: 'with the keys', versionsPerKey: 1 },
  { values: 'by themselves', versionsPerKey: 7 },
])('a scan of the newest versions that reads values $values', ({ versionsPerKey }) => {
  it.each([false, true])('visits each key once, both ways, until it is told to stop (async: %s)', async (isAsync) => {
    const engine = await engineWithVersions()
    const source = isAsync ? delayed(engine) : engine
    for (let limit = 1; limit <= newest.length + 1; limit++) {
      expect(await visited(source, { density: density(versionsPerKey) }, limit)).toEqual(newest.slice(0, limit))
      expect(await visited(source, { density: density(versionsPerKey), isReverse: true }, limit)).toEqual(
        newest.toReversed().slice(0, limit),
      )
    }
  })

  it.each([false, true])('has no values when only keys are requested (reverse: %s)', async (isReverse) => {
    const options = { density: density(versionsPerKey), keysOnly: true, isReverse }
    expect((await visited(await engineWithVersions(), options)).sort()).toEqual(keyNames.map((name) => `${name}=`))
  })
})

it('never pauses while a move is in flight, whose rejection would crash the process', async () => {
  for (let failingMove = 1; failingMove <= 200; failingMove++) {
    let moveCount = 0
    const next = () => ++moveCount < failingMove || Promise.reject(new Error('corrupt'))
    const cursor: Partial<EngineIterator> = {
      key: emptyBytes,
      value: emptyBytes,
      seekToFirst: () => true,
      next,
      close() {},
    }
    const source: Partial<EngineReader> = { iterate: () => cursor as EngineIterator }
    const pause = async () => expect(moveCount).toBeLessThan(failingMove)
    const options = { apiVersion: v1(), density: density(1), cf: 'default', isReverse: false } as const
    await expect(
      visitRawEntries(source as EngineReader, { ...options, slice: { ...slice, pause } }, () => true),
    ).rejects.toThrow('corrupt')
  }
})
