// @module-tag slow
import { expect, it } from 'vitest'
import { PageIterator } from '../src/page-iterator.ts'

const calls = ['next', 'next', 'return', 'throw'] as const

async function* pages(events: string[]) {
  try {
    events.push('started')
    yield* [[1, 2], [], [3, 4]]
    throw new Error('no more pages')
  } finally {
    events.push('ended')
  }
}

it.each([0, 1, 2, 3])('behaves like a generator for all sequences of calls, with item %i failing', async (failing) => {
  const convert = (item: number) => {
    if (item === failing) throw new Error('bad item')
    return 10 * item
  }
  async function* reference(events: string[]) {
    for await (const page of pages(events)) for (const item of page) yield convert(item)
  }
  for (let choice = 0; choice < 2 * 4 ** 5; choice++) {
    const run = async (open: (events: string[]) => AsyncGenerator<number, void, undefined>) => {
      const events: string[] = []
      const iterator = open(events)
      const results: Promise<unknown>[] = []
      for (let step = 0; step < 5; step++) {
        const name = calls[(choice >> (2 * step + 1)) & 3]!
        results.push((name === 'throw' ? iterator.throw(new Error('thrown')) : iterator[name](undefined)).catch(String))
        if (choice % 2 === 0) await results.at(-1)
      }
      return [await Promise.all(results), events]
    }
    expect(await run((events) => new PageIterator(pages(events), convert))).toEqual(await run(reference))
  }
})
