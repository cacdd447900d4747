// @module-tag slow
import { equalBytes } from '@stratakv/core'
import { createKernels, type Kernels } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { LogBatchWriter } from '../../src/format/batch-writer.ts'
import { addItems, type Item, readBatch } from './batch-items.ts'
import { naiveBatch } from './naive-batch.ts'

const KiB = 1024
const MiB = 1024 * KiB

/** `made` lists the WebAssembly instances that the writer has created. A threshold of 0 turns compression off. */
function writerOf(maxMemoryBytes: number, { compressionThresholdBytes = 0 } = {}) {
  const made: Kernels[] = []
  const writer = new LogBatchWriter(
    {
      createKernels: () => {
        made.push(createKernels({ maxMemoryBytes }))
        return made.at(-1)!
      },
    },
    { compressionThresholdBytes, compressionAcceleration: 1 },
  )
  return { writer, made }
}

const entry = (bytes: number): Item => ({ type: 'entries', regionId: 1, firstIndex: 5, payloads: [noise(bytes)] })

/** Incompressible, and the same every time. */
function noise(length: number): Uint8Array {
  const bytes = new Uint8Array(length)
  let state = 12345
  for (let at = 0; at < length; at++) {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    bytes[at] = state >>> 24
  }
  return bytes
}

describe('a batch writer', () => {
  it('leaves the batch unchanged if an add does not fit in memory', () => {
    const { writer } = writerOf(1 * MiB)
    const items: Item[] = [entry(100), { type: 'put', regionId: 1, key: Uint8Array.of(1), value: noise(50) }]
    writer.begin()
    addItems(writer, items)
    for (const tooLarge of [entry(1 * MiB), { ...items[1]!, value: noise(1 * MiB) } as Item]) {
      expect(() => addItems(writer, [tooLarge])).toThrow(expect.objectContaining({ code: 'RAFT_LOG_BATCH_TOO_LARGE' }))
    }
    expect(() => addItems(writer, [entry(1 * MiB)])).toThrow(new RegExp(`limit of ${1 * MiB}$`))

    expect(writer.entriesBytes).toBe(100)
    expect(writer.itemCount).toBe(2)
    const { offset, totalBytes } = writer.seal()
    expect(writer.bytes(offset, totalBytes)).toEqual(naiveBatch(items))
  })

  it('can seal everything it accepted, even with full memory', () => {
    const { writer, made } = writerOf(1 * MiB)
    writer.begin()
    const one = Uint8Array.of(7)
    let count = 0
    try {
      for (; ; count++) writer.addEntries(1, 1 + count, [one])
    } catch (error) {
      expect(error).toHaveProperty('code', 'RAFT_LOG_BATCH_TOO_LARGE')
    }
    expect(count).toBeGreaterThan(50_000)
    const { offset, totalBytes, itemCount } = writer.seal()
    expect(itemCount).toBe(count)
    const read = readBatch(writer.bytes(offset, totalBytes))
    expect(read).toHaveLength(count)
    expect(made[0]!.view().length, 'the memory is full').toBe(1 * MiB)
  })

  it('checks the size limit before copying any entry', () => {
    const { writer } = writerOf(1 * MiB)
    writer.begin()
    writer.addClean(9)
    const payload = new Uint8Array(64 * MiB)
    const payloads = Array.from({ length: 32 }, () => payload)
    expect(() => writer.addEntries(1, 1, payloads)).toThrow(new RegExp(`${2 ** 31} bytes.*limit of ${2 ** 31 - 1}$`))
    expect(writer.itemCount).toBe(1)
    expect(writer.memoryBytes).toBeLessThan(1 * MiB)
  })

  it('stores incompressible entries uncompressed', () => {
    const { writer } = writerOf(8 * MiB, { compressionThresholdBytes: 1 })
    const items = [entry(1000)]
    writer.begin()
    addItems(writer, items)
    const sealed = writer.seal()
    expect(sealed.compression).toBe('none')
    expect(writer.bytes(sealed.offset, sealed.totalBytes)).toEqual(naiveBatch(items))
  })

  it('stores entries uncompressed if there is no memory for compression', () => {
    const { writer } = writerOf(1 * MiB, { compressionThresholdBytes: 1 })
    const zeros: Item = { type: 'entries', regionId: 1, firstIndex: 5, payloads: [new Uint8Array(600 * KiB)] }
    writer.begin()
    addItems(writer, [zeros])
    const sealed = writer.seal()
    expect(sealed.compression).toBe('none')
    const [item] = readBatch(writer.bytes(sealed.offset, sealed.totalBytes)) as [typeof zeros]
    expect(equalBytes((item as { payloads: Uint8Array[] }).payloads[0]!, new Uint8Array(600 * KiB))).toBe(true)
  })

  it('compresses at or above the threshold', () => {
    const { writer } = writerOf(8 * MiB, { compressionThresholdBytes: 500 })
    for (const [bytes, compression] of [
      [499, 'none'],
      [500, 'lz4'],
    ] as const) {
      writer.begin()
      writer.addEntries(1, 1, [new Uint8Array(bytes)])
      expect(writer.seal()).toMatchObject({ compression, entriesBytes: bytes })
    }
  })

  it('never compresses with a threshold of 0', () => {
    const { writer } = writerOf(8 * MiB, { compressionThresholdBytes: 0 })
    writer.begin()
    writer.addEntries(1, 1, [new Uint8Array(100 * KiB)])
    expect(writer.seal().compression).toBe('none')
  })

  it('releases memory above 8 MiB on reset', () => {
    const { writer, made } = writerOf(64 * MiB)
    // Memory cannot shrink, so the writer releases it by replacing its instance: once, after the batch of 20 MiB.
    for (const [bytes, instances] of [
      [4 * MiB, 1],
      [20 * MiB, 1],
      [1, 2],
      [1, 2],
    ] as const) {
      writer.begin()
      writer.addEntries(1, 1, [new Uint8Array(bytes)])
      expect(made.length).toBe(instances)
      writer.seal()
      writer.reset()
      expect(writer.memoryBytes).toBeLessThanOrEqual(8 * MiB)
      expect(writer.sealedBytes).toBe(0)
    }
  })

  it('preserves sealed batches when memory grows', () => {
    const { writer } = writerOf(64 * MiB)
    const first = [entry(1000)]
    writer.begin()
    addItems(writer, first)
    const sealed = writer.seal()
    const before = writer.bytes(sealed.offset, sealed.totalBytes)
    writer.begin()
    writer.addEntries(2, 1, [new Uint8Array(10 * MiB)])
    expect(before.length, 'growing the memory detaches earlier views').toBe(0)
    writer.seal()

    const [formatVersion, fileSeq] = [2, 3] as const
    writer.sign(sealed, formatVersion, fileSeq)
    expect(writer.bytes(sealed.offset, sealed.totalBytes)).toEqual(naiveBatch(first, fileSeq))
  })

  it('discards a batch that was begun but not sealed', () => {
    const { writer } = writerOf(1 * MiB)
    writer.begin()
    addItems(writer, [entry(500)])
    writer.begin()
    writer.addClean(4)
    const sealed = writer.seal()
    expect(writer.bytes(sealed.offset, sealed.totalBytes)).toEqual(naiveBatch([{ type: 'clean', regionId: 4 }]))
  })

  it('adds no item for no entries', () => {
    const { writer } = writerOf(1 * MiB)
    writer.begin()
    writer.addEntries(1, 1, [])
    expect(writer.itemCount).toBe(0)
    expect(() => writer.seal()).toThrow('at least one item')
  })

  it('rejects calls out of order, and invalid ids or indexes', () => {
    const { writer } = writerOf(1 * MiB)
    expect(() => writer.addClean(1)).toThrow('begin() must be called')
    expect(() => writer.seal()).toThrow('begin() must be called')
    writer.begin()
    for (const wrong of [-1, 1.5, 2 ** 53, Number.NaN]) {
      expect(() => writer.addClean(wrong)).toThrow('region id')
      expect(() => writer.addCompact(1, wrong)).toThrow('log index')
      expect(() => writer.addEntries(1, wrong, [new Uint8Array(1)])).toThrow('indexes')
    }
    expect(() => writer.addEntries(1, Number.MAX_SAFE_INTEGER, [new Uint8Array(1), new Uint8Array(1)])).toThrow(
      'indexes',
    )
    writer.addClean(1)
    const { offset, totalBytes } = writer.seal()
    expect(() => writer.bytes(offset, totalBytes + 1)).toThrow('sealed batches')
    expect(() => writer.addClean(1)).toThrow('begin() must be called')
  })
})
