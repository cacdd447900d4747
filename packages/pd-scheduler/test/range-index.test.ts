import { below, compareBytes, keyInRange, type SeededRandom } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { type KeyRange, RangeIndex } from '../src/schedule/placement/range-index.ts'
import { key } from './sample-driver.ts'

const letters = ['', 'b', 'c', 'd', 'e', 'f', 'g']

function randomRange(random: SeededRandom): KeyRange {
  const start = below(random, letters.length - 1)
  const end = start + 1 + below(random, letters.length - start)
  return { startKey: key(letters[start]!), endKey: key(letters[end] ?? '') }
}

describe('range index', () => {
  it('agrees with a linear search', async () => {
    await forSeeds(200, (_seed, random) => {
      const items = Array.from({ length: below(random, 6) }, (_, item) => ({ range: randomRange(random), item }))
      const index = new RangeIndex(items)
      const at = (text: string) =>
        items.filter(({ range }) => keyInRange(key(text), range.startKey, range.endKey)).map(({ item }) => item)
      for (const text of ['', 'a', 'b', 'bb', 'd', 'g', 'z']) expect(index.at(key(text))).toEqual(at(text))

      const asked = randomRange(random)
      const borders = items
        .flatMap(({ range }) => [range.startKey, range.endKey])
        .filter(
          (border) => compareBytes(border, asked.startKey) > 0 && keyInRange(border, asked.startKey, asked.endKey),
        )
      const texts = [...new Set(borders.map((border) => new TextDecoder().decode(border)))].sort()
      expect(index.borders(asked)).toEqual(texts.map(key))
      const covering = texts.length > 0 ? undefined : at(new TextDecoder().decode(asked.startKey))
      expect(index.covering(asked)).toEqual(covering)
    })
  })
})
