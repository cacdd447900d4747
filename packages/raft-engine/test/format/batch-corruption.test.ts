import { describe, expect, it } from 'vitest'
import { batchHeaderBytes, decodeBatchHeader } from '../../src/format/batch-header.ts'
import { BatchReader, readEntriesBlock } from '../../src/format/batch-reader.ts'
import { checksum, compressor, readBatch } from './batch-items.ts'
import { goldenBatches } from './golden-batches.ts'
import { fromHex } from './hex.ts'
import { crc32, littleEndian, varint } from './naive-batch.ts'

/** Offsets in a batch header: the compression type, and the lowest byte of the footer's offset. */
const [compressionAt, footerOffsetAt] = [7, 15]

describe.each(goldenBatches)('corruption of a batch: $name', ({ bytes }) => {
  it('is detected for truncation at any offset', () => {
    for (let length = 0; length < bytes.length; length++) {
      expect(readBatch(bytes.subarray(0, length)), `${length} bytes`).toMatchObject({ errorKind: 'short' })
    }
  })

  it('is detected for any bit flip', () => {
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const flipped = bytes.slice()
      flipped[bit >> 3]! ^= 1 << (bit & 7)
      // The compression type is irrelevant for a batch without entries.
      const hasEntries = bytes[footerOffsetAt] !== batchHeaderBytes
      const isHarmless = bit === compressionAt * 8 && !hasEntries
      if (isHarmless) expect(readBatch(flipped)).toEqual(readBatch(bytes))
      else expect(readBatch(flipped), `bit ${bit & 7} of byte ${bit >> 3}`).toHaveProperty('errorKind')
    }
  })

  it('is detected for any single-byte change', () => {
    for (let at = 0; at < bytes.length; at++) {
      for (const value of [0, 1, 0x7f, 0x80, 0xff]) {
        // The test above covers the change of the compression type to 1, which can be harmless.
        if (bytes[at] === value || (at === compressionAt && value === 1)) continue
        const changed = bytes.slice()
        changed[at] = value
        expect(readBatch(changed), `byte ${at} = ${value}`).toHaveProperty('errorKind')
      }
    }
  })
})

describe('a batch header', () => {
  const header = (totalBytes: bigint, type: number, footerOffset: bigint) => {
    const bytes = new Uint8Array(16)
    const view = new DataView(bytes.buffer)
    view.setBigUint64(0, (totalBytes << 8n) | BigInt(type))
    view.setBigUint64(8, footerOffset)
    return decodeBatchHeader(bytes, 0)
  }

  it('is invalid if it is all zeros, as in preallocated space', () => {
    expect(decodeBatchHeader(new Uint8Array(64), 0)).toMatchObject({ errorKind: 'length' })
  })

  // The smallest batch has 21 bytes: the header of 16, and a footer with an item count and a checksum of 4. A block of
  // entries between them also has at least 5 bytes. The types are 0 for none and 1 for LZ4.
  it.each([
    [21n, 2, 16n, 'compression'],
    [21n, 255, 16n, 'compression'],
    [20n, 0, 16n, 'length'],
    [0n, 1, 16n, 'length'],
    [2n ** 53n, 0, 16n, 'length'],
    [2n ** 56n - 1n, 0, 16n, 'length'],
    [21n, 0, 15n, 'footer-offset'],
    [21n, 0, 0n, 'footer-offset'],
    [21n, 0, 17n, 'footer-offset'],
    [100n, 0, 17n, 'footer-offset'],
    [100n, 0, 20n, 'footer-offset'],
    [100n, 0, 96n, 'footer-offset'],
    [100n, 0, 2n ** 64n - 1n, 'footer-offset'],
    [100n, 0, 2n ** 63n + 16n, 'footer-offset'],
    [100n, 0, 2n ** 56n + 16n, 'footer-offset'],
  ])('of %d bytes, type %d and footer at %d is rejected for its %s', (totalBytes, type, footerOffset, errorKind) => {
    expect(header(totalBytes, type, footerOffset)).toMatchObject({ errorKind })
  })

  it.each([
    [21n, 0, 16n, 0],
    [21n, 1, 16n, 0],
    [26n, 0, 21n, 1],
    [26n, 1, 21n, 2 ** 31 - 1],
    [2n ** 40n, 0, 2n ** 39n, 2 ** 31 - 1],
    [2n ** 53n - 1n, 0, 16n, 0],
  ])('of %d bytes, type %d and footer at %d allows entries of %d bytes', (totalBytes, type, footerOffset, max) => {
    expect(header(totalBytes, type, footerOffset)).toEqual({
      totalBytes: Number(totalBytes),
      compression: type === 0 ? 'none' : 'lz4',
      footerOffset: Number(footerOffset),
      maxEntriesBytes: max,
    })
  })

  it('is decoded at any buffer offset, and reported as short at the end', () => {
    const page = new Uint8Array(100)
    const { bytes } = goldenBatches[0]!
    page.set(bytes, 42)
    expect(decodeBatchHeader(page, 42)).toMatchObject({ totalBytes: bytes.length })

    const leftBytes = batchHeaderBytes - 1
    expect(decodeBatchHeader(page, page.length - leftBytes)).toMatchObject({ errorKind: 'short', offset: leftBytes })
    expect(decodeBatchHeader(page, page.length)).toMatchObject({ errorKind: 'short', offset: 0 })
    expect(decodeBatchHeader(page, 2 * page.length)).toMatchObject({ errorKind: 'short', offset: 0 })
  })
})

/** A footer with these items and a valid checksum. */
function footerOf(...items: readonly (number | number[])[]): Uint8Array {
  const body = items.flat()
  return Uint8Array.from([...body, ...littleEndian(crc32(body))])
}

describe('items that pass the checksum', () => {
  const calls: string[] = []
  const visitor = {
    entries: (regionId: number, firstIndex: number, count: number, begin: number, ends: Uint32Array) =>
      void calls.push(`entries ${regionId} ${firstIndex} ${begin} ${ends.subarray(0, count).join()}`),
    clean: (regionId: number) => void calls.push(`clean ${regionId}`),
    compact: (regionId: number, index: number) => void calls.push(`compact ${regionId} ${index}`),
    put: (regionId: number, key: Uint8Array, value: Uint8Array) => void calls.push(`put ${regionId} ${key} ${value}`),
    delete: (regionId: number, key: Uint8Array) => void calls.push(`delete ${regionId} ${key}`),
  }
  const read = (footer: Uint8Array, maxEntriesBytes = 1000) => {
    calls.length = 0
    return new BatchReader(checksum).readItems(footer, 0, maxEntriesBytes, visitor)
  }
  // A footer starts with its item count. An item has a region, one of these tags, and the fields of that tag.
  const region = 5
  const tag = {
    /** The entry count, the first index, and the end offset of each entry. */
    entries: [1],
    command: [2],
    clean: [2, 1],
    /** The index. */
    compact: [2, 2],
    keyValue: [3],
    /** The key and the value, each after its length. */
    put: [3, 1],
  }
  const clean = [region, ...tag.clean]
  const key = 0x6b
  const nineFullBytes = Array(9).fill(0xff)

  it.each([
    ['item-type', [1, region, 4]],
    ['item-type', [1, region, 0]],
    ['command-type', [1, region, tag.command, 3, 0]],
    ['command-type', [1, region, tag.command, 0]],
    // The Rust engine accepts this and then ignores it.
    ['key-operation', [1, region, tag.keyValue, 0, 1, key]],
    ['key-operation', [1, region, tag.keyValue, 3, 1, key]],
    ['trailing', [1, clean, 0]],
    ['trailing', [0, 0]],
    ['short', [2, clean]],
    ['short', [1]],
    ['short', [1, region]],
    ['short', [1, region, tag.entries]],
    ['short', [1, region, tag.entries, 2]],
    ['short', [1, region, tag.entries, 2, 1, 1]],
    ['short', [1, region, tag.entries, 2, 1, 1, 0x81]],
    ['short', [1, region, tag.command]],
    ['short', [1, region, tag.compact]],
    ['short', [1, region, tag.keyValue]],
    ['short', [1, region, tag.put]],
    ['short', [1, region, tag.put, 2, key]],
    ['short', [1, region, tag.put, 1, key]],
    ['short', [1, region, tag.put, 1, key, 2, 0]],
    ['short', [1, region, tag.put, varint(2n ** 53n - 1n), key]],
    ['length', [1, region, tag.put, varint(2n ** 53n), key]],
    ['length', [varint(2n ** 64n - 1n), clean]],
    ['length', [1, region, tag.entries, varint(2n ** 60n), 1, 1]],
    ['region', [1, varint(2n ** 53n), tag.clean]],
    ['region', [1, varint(2n ** 64n - 1n), tag.clean]],
    ['index', [1, region, tag.entries, 1, varint(2n ** 53n), 1]],
    ['index', [1, region, tag.entries, 2, varint(2n ** 53n - 1n), 1, 2]],
    ['short', [1, region, tag.entries, varint(2n ** 52n), 1, 1]],
    // End offsets must not decrease, also across items, and not exceed the 1,000 bytes of entries.
    ['entry-end', [1, region, tag.entries, 2, 1, 9, 8]],
    ['entry-end', [2, region, tag.entries, 1, 1, 9, region + 1, tag.entries, 1, 1, 8]],
    ['entry-end', [1, region, tag.entries, 1, 1, varint(1001n)]],
    ['entry-end', [1, region, tag.entries, 1, 1, varint(2n ** 32n)]],
    ['entry-end', [1, region, tag.entries, 1, 1, varint(2n ** 63n)]],
    ['varint', [1, nineFullBytes, 2, tag.clean]],
    ['varint', [1, region, tag.compact, nineFullBytes, 0x81, 0]],
  ] as [string, (number | number[])[]][])('are rejected as %s: %j', (errorKind, items) => {
    expect(read(footerOf(...items))).toMatchObject({ errorKind })
    expect(calls).toEqual([])
  })

  it('are not partially applied if a later item is malformed', () => {
    const unknownTag = 9
    expect(read(footerOf(2, clean, region, unknownTag))).toMatchObject({ errorKind: 'item-type', offset: 6 })
    expect(calls).toEqual([])
  })

  it('form a valid batch even if there are none', () => {
    expect(read(footerOf(0))).toBeUndefined()
    expect(calls).toEqual([])
  })

  it('report no entries if the entry count is 0', () => {
    const [itemCount, entryCount] = [2, 0]
    expect(read(footerOf(itemCount, region, tag.entries, entryCount, clean))).toBeUndefined()
    expect(calls).toEqual(['clean 5'])
  })

  it('may compact past every index', () => {
    const compact = (regionId: number, index: bigint) => [regionId, ...tag.compact, ...varint(index)]
    const [maxUint64, maxSafeInteger] = [2n ** 64n - 1n, 2n ** 53n - 1n]
    const items = [compact(5, maxUint64), compact(6, maxSafeInteger)]
    expect(read(footerOf(items.length, ...items))).toBeUndefined()
    expect(calls).toEqual([`compact 5 ${Number.MAX_SAFE_INTEGER}`, `compact 6 ${Number.MAX_SAFE_INTEGER}`])
  })

  it('are decoded with overlong varints', () => {
    const [overlongOne, overlongFive] = [
      [0x81, 0],
      [0x85, 0x80, 0],
    ]
    expect(read(footerOf(overlongOne, overlongFive, tag.clean))).toBeUndefined()
    expect(calls).toEqual(['clean 5'])
  })

  it('may have more entries than any previous batch', () => {
    const reader = new BatchReader(checksum)
    const [itemCount, firstIndex, signature, maxEntriesBytes] = [1, 1, 0, 1 << 20]
    // The reader's buffer starts with room for 64 end offsets, and is not kept once it has grown above 65,536.
    const [aboveInitialCapacity, aboveRetainedCapacity] = [100, 70_000]
    for (const count of [1, aboveInitialCapacity, aboveRetainedCapacity, 3]) {
      const ends = Array.from({ length: count }, (_, at) => varint(BigInt(at))).flat()
      calls.length = 0
      const footer = footerOf(itemCount, region, tag.entries, varint(BigInt(count)), firstIndex, ends)
      expect(reader.readItems(footer, signature, maxEntriesBytes, visitor)).toBeUndefined()
      expect(calls).toEqual([
        `entries ${region} ${firstIndex} 0 ${Array.from({ length: count }, (_, at) => at).join()}`,
      ])
    }
  })

  it('are reported as short if the footer holds only a checksum', () => {
    for (let length = 0; length < 5; length++) {
      expect(read(new Uint8Array(length))).toMatchObject({ errorKind: 'short', offset: length })
    }
  })
})

describe('a block of entries', () => {
  const block = (bytes: Uint8Array) => Uint8Array.from([...bytes, ...littleEndian(crc32([...bytes]))])
  const read = (bytes: Uint8Array, compression: 'none' | 'lz4') =>
    readEntriesBlock(block(bytes), compression, checksum, compressor)

  it('decompresses', () => {
    // Forty times "a", as the Rust engine compresses them.
    expect(read(fromHex('28 00 00 00 1F 61 01 00 0F 50 61 61 61 61 61'), 'lz4')).toEqual(new Uint8Array(40).fill(0x61))
  })

  it('is a view when it is not compressed', () => {
    const stored = block(Uint8Array.of(1, 2, 3))
    const raw = readEntriesBlock(stored, 'none', checksum, compressor)
    expect(raw).toEqual(Uint8Array.of(1, 2, 3))
    expect((raw as Uint8Array).buffer).toBe(stored.buffer)
  })

  it.each([1, 2, 3, 4])('of %d bytes is not valid LZ4', (length) => {
    expect(read(new Uint8Array(length), 'lz4')).toMatchObject({ errorKind: 'lz4' })
  })

  it.each(['', '00', '00 00 00 00'])('of %j is short', (hex) => {
    expect(readEntriesBlock(fromHex(hex), 'none', checksum, compressor)).toMatchObject({ errorKind: 'short' })
  })

  it('must decompress to exactly its recorded length', () => {
    // The block starts with its uncompressed length, which should be 0x28.
    for (const rawLength of ['27', '29', '00', 'FF']) {
      expect(read(fromHex(`${rawLength} 00 00 00 1F 61 01 00 0F 50 61 61 61 61 61`), 'lz4')).toMatchObject({
        errorKind: 'lz4',
      })
    }
  })

  it('cannot force an allocation larger than it can decompress to', () => {
    for (const rawLength of ['FF FF FF 7F', '00 00 00 80', 'FF FF FF FF', '00 00 00 7E']) {
      expect(read(fromHex(`${rawLength} 1F 61 01 00 0F 50 61 61 61 61 61`), 'lz4')).toMatchObject({ errorKind: 'lz4' })
    }
  })
})
