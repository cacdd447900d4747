import { compareBytes, keyInRange, type RegionRange, randomBelow, type SeededRandom } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { RangeIndex } from '../src/placement/range-index.ts'
import { key } from './sample-regions.ts'

const letters = ['', 'b', 'c', 'd', 'e', 'f', 'g']

function randomRange(random: SeededRandom): RegionRange {
  const start = randomBelow(random, letters.length - 1)
  const end = start + 1 + randomBelow(random, letters.length - start)
  return { startKey: key(letters[start]!), endKey: key(letters[end] ?? '') }
}

describe('range index', () => {
  it('agrees with a linear search', async () => {
    await forSeeds(200, (_seed, random) => {
      const items = Array.from({ length: randomBelow(random, 6) }, (_, item) => ({ range: randomRange(random), item }))
      const index = new RangeIndex(items)
      const at = (text: string) =>
        items.filter(({ range }) => keyInRange(key(text), range.startKey, range.endKey)).map(({ item }) => item)
      for (const text of ['', 'a', 'b', 'bb', 'd', 'g', 'z']) expect(index.at(key(text))).toEqual(at(text))

      const requested = randomRange(random)
      const boundaries = items
        .flatMap(({ range }) => [range.startKey, range.endKey])
        .filter(
          (boundary) =>
            compareBytes(boundary, requested.startKey) > 0 &&
            keyInRange(boundary, requested.startKey, requested.endKey),
        )
      const texts = [...new Set(boundaries.map((boundary) => new TextDecoder().decode(boundary)))].sort()
      expect(index.boundaries(requested)).toEqual(texts.map(key))
      const covering = texts.length > 0 ? undefined : at(new TextDecoder().decode(requested.startKey))
      expect(index.covering(requested)).toEqual(covering)
    })
  })
})
