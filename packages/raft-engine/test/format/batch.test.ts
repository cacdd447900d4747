// @module-tag slow
import { createKernels } from '@stratakv/wasm'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeBatchHeader } from '../../src/format/batch-header.ts'
import { batchSignature, LogBatchWriter } from '../../src/format/batch-writer.ts'
import { addItems, type Item, readBatch } from './batch-items.ts'
import { goldenBatches } from './golden-batches.ts'
import { naiveBatch } from './naive-batch.ts'

function writerOf(compressionThresholdBytes: number): LogBatchWriter {
  return new LogBatchWriter(
    { createKernels: () => createKernels() },
    { compressionThresholdBytes, compressionAcceleration: 1 },
  )
}

function written(items: readonly Item[], compressionThresholdBytes = 0): Uint8Array {
  const writer = writerOf(compressionThresholdBytes)
  writer.begin()
  addItems(writer, items)
  const { offset, totalBytes } = writer.seal()
  return writer.bytes(offset, totalBytes).slice()
}

describe.each(goldenBatches)('golden batch: $name', ({ items, bytes, signed, compressionThresholdBytes }) => {
  it('is written', () => {
    expect(written(items, compressionThresholdBytes)).toEqual(bytes)
  })

  it('is read', () => {
    expect(readBatch(bytes)).toEqual(items)
  })

  it('is signed for a file, and for another after it', () => {
    const writer = writerOf(compressionThresholdBytes)
    writer.begin()
    addItems(writer, items)
    const sealed = writer.seal()
    for (const [seq, crc] of Object.entries(signed)) {
      writer.sign(sealed, 2, Number(seq))
      const batch = writer.bytes(sealed.offset, sealed.totalBytes)
      expect(batch.slice(-4)).toEqual(crc)
      expect(readBatch(batch, Number(seq))).toEqual(items)
      expect(readBatch(batch, Number(seq) + 1)).toMatchObject({ errorKind: 'checksum' })
    }

    // Format version 1 has no signature, so signing for it restores the original bytes.
    writer.sign(sealed, 1, 258)
    expect(writer.bytes(sealed.offset, sealed.totalBytes)).toEqual(bytes)
  })

  it('matches the reference encoder', () => {
    // The reference encoder cannot compress.
    const isCompressed = bytes[7] !== 0
    if (!isCompressed) expect(naiveBatch(items)).toEqual(bytes)
  })
})

it('signs with the low half of a sequence', () => {
  expect(batchSignature(2, 2 ** 32)).toBe(0)
  expect(batchSignature(2, 2 ** 40 + 7)).toBe(7)
  expect(batchSignature(2, 2 ** 53 - 1)).toBe(0xffffffff)
  expect(batchSignature(1, 7), 'format version 1 has no signature').toBe(0)
})

const safe = fc.oneof(fc.nat(300), fc.nat(), fc.maxSafeNat())
const bytes = (maxLength: number) => fc.uint8Array({ maxLength })
const anyItem: fc.Arbitrary<Item> = fc.oneof(
  fc.record({
    type: fc.constant('entries' as const),
    regionId: safe,
    firstIndex: safe.map((index) => Math.min(index, Number.MAX_SAFE_INTEGER - 20)),
    payloads: fc.array(fc.oneof(bytes(8), bytes(100), fc.constant(new Uint8Array(200).fill(7))), { maxLength: 12 }),
  }),
  fc.record({ type: fc.constant('clean' as const), regionId: safe }),
  fc.record({ type: fc.constant('compact' as const), regionId: safe, index: safe }),
  fc.record({ type: fc.constant('put' as const), regionId: safe, key: bytes(20), value: bytes(300) }),
  fc.record({ type: fc.constant('delete' as const), regionId: safe, key: bytes(20) }),
)
/** The writer omits an item without entries. */
const isWritten = (item: Item) => item.type !== 'entries' || item.payloads.length > 0
const anyItems = fc
  .array(anyItem, { minLength: 1, maxLength: 12 })
  .map((items) => items.map((item) => item))
  .filter((items) => items.some(isWritten))

describe('any batch', () => {
  it('is written as by the reference encoder, and read back', { tags: 'long' }, async () => {
    const writer = writerOf(0)
    await fc.assert(
      fc.property(anyItems, fc.integer({ min: 1 }), (items, seq) => {
        writer.reset()
        writer.begin()
        addItems(writer, items)
        const sealed = writer.seal()
        writer.sign(sealed, 2, seq)
        const batch = writer.bytes(sealed.offset, sealed.totalBytes)
        expect(batch).toEqual(naiveBatch(items, seq))
        expect(readBatch(batch, seq)).toEqual(items.filter(isWritten))
        const header = decodeBatchHeader(batch, 0)
        expect(header).toMatchObject({
          totalBytes: sealed.totalBytes,
          footerOffset: sealed.footerOffset,
          compression: 'none',
          maxEntriesBytes: sealed.entriesBytes,
        })
        expect(sealed.itemCount).toBe(items.filter(isWritten).length)
      }),
      { numRuns: 500 },
    )
  })

  it('round-trips with compression, which never makes it longer', async () => {
    const [plain, lz4] = [writerOf(0), writerOf(1)]
    await fc.assert(
      fc.property(anyItems, (items) => {
        const [uncompressed, compressed] = [plain, lz4].map((writer) => {
          writer.reset()
          writer.begin()
          addItems(writer, items)
          return writer.seal()
        })
        expect(compressed!.totalBytes).toBeLessThanOrEqual(uncompressed!.totalBytes)
        expect(readBatch(lz4.bytes(compressed!.offset, compressed!.totalBytes))).toEqual(items.filter(isWritten))
      }),
      { numRuns: 500 },
    )
  })

  it('directly follows the previously sealed batch', async () => {
    const writer = writerOf(64)
    await fc.assert(
      fc.property(fc.array(anyItems, { minLength: 1, maxLength: 6 }), (batches) => {
        writer.reset()
        const sealed = batches.map((items) => {
          writer.begin()
          addItems(writer, items)
          return writer.seal()
        })
        const group = writer.bytes(sealed[0]!.offset, writer.sealedBytes)
        let at = 0
        for (const [location, items] of batches.entries()) {
          const header = decodeBatchHeader(group, at)
          if ('errorKind' in header) throw new Error(header.detail)
          expect(header.totalBytes).toBe(sealed[location]!.totalBytes)
          expect(readBatch(group.subarray(at, at + header.totalBytes))).toEqual(items.filter(isWritten))
          at += header.totalBytes
        }
        expect(at).toBe(group.length)
      }),
      { numRuns: 200 },
    )
  })
})
