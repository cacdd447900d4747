import { compareBytes } from '@stratakv/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { SortBuffer } from '../src/txn/sort-buffer.ts'

const bytes = fc.uint8Array({ maxLength: 9, max: 1 })
const pair = fc.record({ key: bytes, valueBytes: fc.constantFrom(0, 1, 300, 5000) })

it('sorts like a stable sort, whatever prefix the keys share', async () => {
  await fc.assert(
    fc.property(bytes, fc.array(pair, { maxLength: 60, size: 'max' }), (prefix, input) => {
      const pairs = input.map(({ key, valueBytes }, index) => ({
        key: Uint8Array.of(...prefix, ...key),
        value: new Uint8Array(valueBytes).fill(index),
      }))
      const buffer = new SortBuffer()
      for (const { key, value } of pairs) buffer.add(key, value)
      buffer.sort()
      pairs.sort((left, right) => compareBytes(left.key, right.key))
      expect(buffer.count).toBe(pairs.length)
      for (const [index, { key, value }] of pairs.entries()) {
        const actual = buffer.pairAt(index)
        expect([compareBytes(actual.key, key), compareBytes(actual.value, value)]).toEqual([0, 0])
        expect(buffer.bytesAt(index)).toBe(key.length + value.length)
      }
    }),
  )
})
