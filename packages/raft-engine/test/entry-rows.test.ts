import { randomBelow } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { EntryLocations } from '../src/entry-locations.ts'

type Row = readonly [slot: number, offset: number, stored: number, isCompressed: boolean, begin: number, length: number]

const rowsOf = (rows: EntryLocations): Row[] =>
  Array.from({ length: rows.count }, (_, row) => [
    rows.slot(row),
    rows.blockOffset(row),
    rows.storedBytes(row),
    rows.isCompressed(row),
    rows.entryOffset(row),
    rows.entryBytes(row),
  ])

describe('EntryLocations', () => {
  it('behaves like an array with push and truncation at both ends', async () => {
    await forSeeds(50, (_seed, random) => {
      let rows = new EntryLocations()
      let model: Row[] = []
      const any = (): Row => [
        randomBelow(random, 100),
        randomBelow(random, 2 ** 32),
        randomBelow(random, 2 ** 32),
        randomBelow(random, 2) === 0,
        randomBelow(random, 2 ** 31),
        randomBelow(random, 2 ** 31),
      ]
      const push = (to: EntryLocations, [slot, offset, storedBytes, isCompressed, begin, length]: Row) =>
        to.pushEntries({ slot, offset, storedBytes, isCompressed }, begin, [begin + length], 1)
      for (let step = 0; step < 300; step++) {
        const die = randomBelow(random, 12)
        if (die < 8) {
          for (let count = 1 + randomBelow(random, 6); count > 0; count--) {
            const row = any()
            push(rows, row)
            model.push(row)
          }
        } else if (die < 9) {
          const at = randomBelow(random, model.length + 1)
          rows.truncate(at)
          model = model.slice(0, at)
        } else if (die < 11) {
          const count = randomBelow(random, model.length + 1)
          rows.dropFirst(count)
          model = model.slice(count)
        } else {
          const next = new EntryLocations()
          const appended = Array.from({ length: randomBelow(random, 30) }, any)
          for (const row of appended) push(next, row)
          rows = rows.appendAll(next)
          model.push(...appended)
        }
        expect(rowsOf(rows)).toEqual(model)
      }
    })
  })

  it('uses 20 to 40 bytes per row while it grows, and up to 80 after shrinking', () => {
    const rowBytes = 20
    const rows = new EntryLocations()
    const block = { slot: 1, offset: 2, storedBytes: 3, isCompressed: false }
    for (let count = 0; count < 100_000; count++) rows.pushEntries(block, 0, [1], 1)
    // The capacity is a power of two.
    expect(rows.memoryBytes / rows.count).toBeGreaterThanOrEqual(rowBytes)
    expect(rows.memoryBytes / rows.count).toBeLessThanOrEqual(2 * rowBytes)

    // Shrinking leaves room for twice the remaining rows.
    rows.dropFirst(rows.count - 100)
    expect(rows.memoryBytes / rows.count).toBeLessThanOrEqual(4 * rowBytes)
  })
})
