import { AssertionError, emptyBytes, MiB } from '@stratakv/core'
import { checksInvariants } from '@stratakv/core/internal'
import { expect, it } from 'vitest'
import { appendTs, encodeKey } from '../src/key.ts'
import { DeletedRanges } from '../src/record-cache/deleted-ranges.ts'
import { RecordTable } from '../src/record-cache/record-table.ts'
import { SortedKeyIndex } from '../src/record-cache/sorted-key-index.ts'
import { WriteSequencer } from '../src/record-cache/write-sequencer.ts'

const key = (byte: number) => encodeKey(Uint8Array.of(byte))
const version = (byte: number) => appendTs(key(byte), 5n)

it('runs the expensive assertions in tests', () => {
  expect(checksInvariants).toBe(true)
  expect(() => new SortedKeyIndex(MiB(1)).insert([1, 3, 2].map(version), 0)).toThrow(AssertionError)
})

it('rejects changes out of apply order', () => {
  const change = { type: 'put', cf: 'write', key: version(1), value: emptyBytes } as const
  const ranges = new DeletedRanges()
  ranges.applyChange(change, true, 2)
  expect(() => ranges.applyChange(change, true, 1)).toThrow(AssertionError)
  const table = new RecordTable({ timestampBytes: 8, maxBytes: MiB(1) })
  table.applyChange(change, 2)
  expect(() => table.applyChange(change, 1)).toThrow(AssertionError)
})

it('does not take a write that ends twice for another', () => {
  const sequencer = new WriteSequencer()
  const first = sequencer.begin()
  sequencer.begin()
  sequencer.end(first)
  expect(() => sequencer.end(first)).toThrow(AssertionError)
})

it('indexes a copy of a key whose Buffer the caller reuses', () => {
  const index = new SortedKeyIndex(MiB(1))
  const buffers = [1, 2].map((byte) => Buffer.from(version(byte)))
  index.insert(buffers, 0)
  const newer = Buffer.from(appendTs(key(2), 6n))
  index.applyChange({ type: 'put', cf: 'default', key: newer, value: emptyBytes }, 1)
  for (const buffer of [...buffers, newer]) buffer.fill(0)
  expect([1, 2].map((byte) => index.first(key(byte), emptyBytes, 1))).toEqual([version(1), appendTs(key(2), 6n)])
})
