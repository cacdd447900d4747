import { emptyBytes, type KeyChange, randomBelow, seededRandom } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { expect, it } from 'vitest'
import { appendTs, createWrite, encodeWrite, scanGarbage } from '../src/index.ts'
import { packingReader } from './support/packing-reader.ts'
import { key } from './support/percolator-store.ts'

it.each([1, 2, 3, 4, 5])('finds the same garbage in packed entries as one by one, seed %i', async (seed) => {
  const random = seededRandom(seed)
  const below = (limit: number) => randomBelow(random, limit)
  const engine = createMemoryEngine()
  const changes = Array.from({ length: 100 * seed }, (): KeyChange => {
    const kind = (['put', 'put', 'delete', 'lock', 'rollback'] as const)[below(5)]!
    const versionKey = appendTs(key(`${below(100)}`.repeat(1 + 5 * below(2))), BigInt(1 + below(20)))
    return { type: 'put', cf: 'write', key: versionKey, value: encodeWrite(createWrite(kind, 1n)) }
  })
  await engine.write(changes, { sync: false })
  const packing = packingReader(engine, () => 1 + below(40))
  for (let start: Uint8Array | undefined = emptyBytes; start !== undefined;) {
    const scan = { start, end: emptyBytes, safePoint: BigInt(below(22)), maxKeyCount: 1 + below(30) }
    const page = await scanGarbage(engine, scan)
    expect(await scanGarbage(packing, scan)).toEqual(page)
    start = page.next
  }
})
