// @module-tag slow
import { type Checksum, seededRandom, systemClock } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { createReferenceChecksum, createReferenceCompressor } from '@stratakv/wasm'
import { describe, expect, it, vi } from 'vitest'
import { openRaftEngine, type RaftEngine, type RaftEngineDeps } from '../src/index.ts'

const [small, large] = [Uint8Array.of(1), new Uint8Array(20_000).fill(7)]
const compressionLevel = 3

/** Returns a function that opens the same log each time. */
function opener() {
  const fileSystem = createMemoryDisk({ random: seededRandom(1) })
  return (deps: Partial<RaftEngineDeps> = {}) =>
    openRaftEngine(
      { fileSystem, clock: systemClock(), ...deps },
      { directory: '/log', batchCompressionThreshold: 8192, compressionLevel, recoveryMode: 'absolute-consistency' },
    )
}

function append(log: RaftEngine, firstIndex: number, entry: Uint8Array) {
  return log.write([{ type: 'append', regionId: 1, firstIndex, entries: [entry] }], { sync: true })
}

describe('a custom checksum or compressor', () => {
  it('computes the checksums of batches of every size', async () => {
    const open = opener()
    const reference = createReferenceChecksum()
    // No other implementation agrees with this one, so a checksum that bypasses it fails verification. It is correct
    // only for the known-answer test, which runs before `open` returns its promise.
    let mask = 0
    const checksum: Checksum = { ...reference, crc32: (data, seed) => (reference.crc32(data, seed) ^ mask) >>> 0 }
    const openInverted = () => {
      mask = 0
      const opening = open({ checksum })
      mask = -1
      return opening
    }
    const entries = [small, large.subarray(0, 4_000), large]
    const log = await openInverted()
    for (const [index, entry] of entries.entries()) await append(log, index + 1, entry)
    await log.close()
    const reopened = await openInverted()
    for (const [index, entry] of entries.entries()) expect(await reopened.entry(1, index + 1)).toEqual(entry)
    await reopened.close()
    await expect(open()).rejects.toMatchObject({ name: 'RaftLogCorruptionError' })
  })

  it('compresses and decompresses, in the format of the built-in implementations', async () => {
    const open = opener()
    const compressor = { ...createReferenceCompressor() }
    const [compressInto, decompress] = [vi.spyOn(compressor, 'compressInto'), vi.spyOn(compressor, 'decompress')]
    const log = await open({ checksum: createReferenceChecksum(), compressor })
    compressInto.mockClear()
    decompress.mockClear()
    await append(log, 1, large)
    const calls = compressInto.mock.calls.map(([data, , , acceleration]) => ({ bytes: data.length, acceleration }))
    expect(calls).toEqual([{ bytes: large.length, acceleration: compressionLevel }])
    expect(await log.entry(1, 1)).toEqual(large)
    expect(decompress).toHaveBeenCalledTimes(1)
    await log.close()
    const reopened = await open()
    expect(await reopened.entry(1, 1)).toEqual(large)
    await reopened.close()
  })

  it('fails the write if it throws', async () => {
    const open = opener()
    const compressor = { ...createReferenceCompressor() }
    const log = await open({ compressor })
    vi.spyOn(compressor, 'compressInto').mockImplementationOnce(() => {
      throw new Error('broken')
    })
    await expect(append(log, 1, large)).rejects.toThrow('broken')
    await append(log, 1, small)
    await log.close()
    const reopened = await open({ compressor })
    expect(await reopened.entry(1, 1)).toEqual(small)
    await reopened.close()
  })

  it('is rejected before recovery if it gives wrong results', async () => {
    const open = opener()
    const log = await open()
    await append(log, 1, large)
    await log.close()
    const reference = createReferenceChecksum()
    const checksum = { ...reference, crc32: reference.crc32c }
    await expect(open({ checksum })).rejects.toMatchObject({ argument: 'deps.checksum' })
    const compressor = { ...createReferenceCompressor(), decompress: (block: Uint8Array) => block }
    await expect(open({ compressor })).rejects.toMatchObject({ argument: 'deps.compressor' })
    const reopened = await open()
    expect(await reopened.entry(1, 1)).toEqual(large)
    await reopened.close()
  })

  it.each(['checksum', 'compressor'])('is rejected if %s lacks its methods', async (name) => {
    await expect(opener()({ [name]: {} })).rejects.toThrow(name)
  })
})
