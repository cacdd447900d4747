import { v2 } from '@stratakv/api-v2'
import { type EngineIterator, type EngineReader, emptyBytes, type MaybePromise } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { createRawReader } from '../src/newest-versions.ts'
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

const format = (cursor: EngineIterator) => `${text(apiVersion.decodeRawKey(cursor.key))}=${text(cursor.value)}`

async function visited(cursor: EngineIterator, moves: Iterable<() => MaybePromise<boolean>>): Promise<string[]> {
  const entries: string[] = []
  for (const move of moves) {
    if (!(await move())) break
    entries.push(format(cursor))
  }
  cursor.close()
  return entries
}

function* walk(first: () => MaybePromise<boolean>, step: () => MaybePromise<boolean>) {
  yield first
  for (;;) yield step
}

describe.each([
  { values: 'with the keys', versionsPerKey: 1 },
  { values: 'by themselves', versionsPerKey: 7 },
])('a cursor over the newest versions that reads values $values', ({ versionsPerKey }) => {
  const open = async (isAsync: boolean) => {
    const engine = await engineWithVersions()
    const source = isAsync ? delayed(engine) : engine
    return createRawReader(apiVersion, source, density(versionsPerKey)).iterate('default', { expectedCount: 10 })
  }

  it.each([false, true])('visits each key once, both ways (async: %s)', async (isAsync) => {
    const up = await open(isAsync)
    expect(
      await visited(
        up,
        walk(
          () => up.seekToFirst(),
          () => up.next(),
        ),
      ),
    ).toEqual(newest)
    const down = await open(isAsync)
    expect(
      await visited(
        down,
        walk(
          () => down.seekToLast(),
          () => down.prev(),
        ),
      ),
    ).toEqual(newest.toReversed())
  })

  it.each([false, true])('reverses direction at any key (async: %s)', async (isAsync) => {
    for (let index = 1; index < newest.length - 1; index++) {
      const cursor = await open(isAsync)
      const seek = () => cursor.seek(apiVersion.encodeRawKey(bytes(keyNames[index]!)))
      const moves = [seek, () => cursor.prev(), () => cursor.next(), () => cursor.next(), () => cursor.prev()]
      const places = [index, index - 1, index, index + 1, index]
      expect(await visited(cursor, moves)).toEqual(places.map((place) => newest[place]))
    }
  })

  it('has no values when only keys are requested', async () => {
    const engine = await engineWithVersions()
    const cursor = createRawReader(apiVersion, engine, density(versionsPerKey)).iterate('default', { keysOnly: true })
    expect(await cursor.seekToFirst()).toBe(true)
    expect(cursor.value).toEqual(emptyBytes)
    cursor.close()
  })
})
