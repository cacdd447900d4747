// @module-tag slow
import { compareBytes, randomBelow, type SeededRandom } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { bytes, text } from './memory-kv.ts'
import { type RawFixture, rawFixture, rawModes } from './raw-modes.ts'

interface Entry {
  readonly value: string
  /** Unix seconds; infinite: never. */
  readonly expiresAt: number
}

/** A model of the raw commands, backed by a map. */
class Model {
  readonly #entries = new Map<string, Entry>()
  now = 0

  get(name: string): Entry | undefined {
    const entry = this.#entries.get(name)
    return entry !== undefined && entry.expiresAt > this.now ? entry : undefined
  }

  put(name: string, value: string, ttlSeconds: number): void {
    this.#entries.set(name, { value, expiresAt: ttlSeconds === 0 ? Number.POSITIVE_INFINITY : this.now + ttlSeconds })
  }

  delete(name: string): void {
    this.#entries.delete(name)
  }

  /** The live pairs of `[start, end)`, in key order; an empty end is unbounded. */
  range(start: string, end: string): string[] {
    const inside = (name: string) => name >= start && (end === '' || name < end)
    const names = [...this.#entries.keys()].filter((name) => inside(name) && this.get(name) !== undefined)
    return names
      .sort((left, right) => compareBytes(bytes(left), bytes(right)))
      .map((name) => `${name}=${this.get(name)!.value}`)
  }
}

/** Some keys are prefixes of others, and some fill a group of the encoding. */
const names = ['a', 'ab', 'abcd', 'abcde', 'b', 'ba', 'bbbbbbbbbbbbb', 'c', 'd', 'da']

async function step(fixture: RawFixture, model: Model, random: SeededRandom, count: number): Promise<void> {
  const { storage, clock, context, key, at, range, format } = fixture
  const { raw, apiVersion } = storage
  model.now = Math.floor(clock.unixMs() / 1000)
  const pick = () => names[randomBelow(random, names.length)]!
  const name = pick()
  const value = `${count}`
  const ttlSeconds = apiVersion.hasTtl && randomBelow(random, 3) === 0 ? 1 + randomBelow(random, 5) : 0
  const forCas = randomBelow(random, 2) === 0
  const [start, end] = [pick(), randomBelow(random, 4) === 0 ? '' : pick()]
  const isRange = end === '' || start < end
  switch (randomBelow(random, 11)) {
    case 0:
    case 1:
      await raw.put({ ...at(name), value: bytes(value), ttlSeconds, forCas })
      model.put(name, value, ttlSeconds)
      return
    case 2: {
      const many = [name, pick(), pick()]
      await raw.batchPut({
        context,
        forCas,
        ttlsSeconds: [ttlSeconds],
        pairs: many.map((each) => ({ key: key(each), value: bytes(value) })),
      })
      for (const each of many) model.put(each, value, ttlSeconds)
      return
    }
    case 3:
      await raw.delete({ ...at(name), forCas })
      model.delete(name)
      return
    case 4: {
      const expected = randomBelow(random, 2) === 0 ? model.get(name)?.value : pick()
      const previousValue = expected === undefined ? undefined : bytes(expected)
      const before = model.get(name)?.value
      const outcome = await raw.compareAndSwap({ ...at(name), value: bytes(value), previousValue, ttlSeconds })
      expect([outcome.succeeded, text(outcome.previousValue)]).toEqual([before === expected, before])
      if (outcome.succeeded) model.put(name, value, ttlSeconds)
      return
    }
    case 5:
      if (!isRange || randomBelow(random, 3) > 0) return
      await raw.deleteRange({ context, ...range(start, end) })
      for (const pair of model.range(start, end)) model.delete(pair.split('=')[0]!)
      return
    case 6:
      await clock.advance(randomBelow(random, 2000))
      return
    case 7:
      expect(text(await raw.get(at(name)))).toBe(model.get(name)?.value)
      if (apiVersion.hasTtl) {
        const left = model.get(name) && model.get(name)!.expiresAt - model.now
        expect(await raw.getKeyTtl(at(name))).toBe(left === Number.POSITIVE_INFINITY ? 0 : left)
      }
      return
    default: {
      if (!isRange) return
      const limit = 1 + randomBelow(random, 12)
      const expected = model.range(start, end)
      const { startKey, endKey } = range(start, end)
      expect(format(await raw.scan({ context, startKey, endKey, limit }))).toEqual(expected.slice(0, limit))
      const back = await raw.scan({ context, startKey: endKey, endKey: startKey, limit, reverse: true })
      expect(format(back)).toEqual(expected.toReversed().slice(0, limit))
      const { totalKvCount } = await raw.checksum({ context, ranges: [{ start: startKey, end: endKey }] })
      expect(totalKvCount).toBe(expected.length)
    }
  }
}

describe.each(rawModes)('raw commands of $name', (mode) => {
  it.each(Array.from({ length: 15 }, (_, index) => 40 + index))('behave like a map, seed %i', async (seed) => {
    const random = seededRandom(seed)
    const fixture = await rawFixture(mode)
    const model = new Model()
    for (let count = 0; count < 400; count++) await step(fixture, model, random, count)
  })
})
