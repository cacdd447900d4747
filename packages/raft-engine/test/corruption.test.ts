// @module-tag slow
import { FileLockedError, KiB, RaftLogCorruptionError, type Random, randomBelow } from '@stratakv/core'
import { describeRaftLog } from '@stratakv/core/internal/compliance'
import type { MemoryDisk } from '@stratakv/memory'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { batchHeaderBytes, decodeBatchHeader } from '../src/format/batch-header.ts'
import { fileHeaderBytes } from '../src/format/file-header.ts'
import { openRaftEngine, type RaftEngine, type RaftEngineOptions, type RecoveryMode } from '../src/index.ts'
import { clock, newDisk } from './crash/log-workload.ts'
import { readFile } from './tools/log-fixture.ts'

const directory = '/log'
const modes: readonly RecoveryMode[] = ['absolute-consistency', 'tolerate-tail-corruption', 'tolerate-any-corruption']

/**
 * Writes 40 entries to three regions in turn, which fill at least three append files. Nothing is purged. Returns the
 * contents of the log after each write.
 */
async function writeLog(disk: MemoryDisk, options: Partial<RaftEngineOptions> = {}): Promise<string[]> {
  const engine = await open(disk, options)
  const states: string[] = []
  for (let round = 0; round < 40; round++) {
    const entry = Uint8Array.from({ length: 90 }, (_, at) => round * 7 + at)
    await engine.write(
      [
        { type: 'append', regionId: 1 + (round % 3), firstIndex: 1 + Math.floor(round / 3), entries: [entry] },
        { type: 'put', regionId: 1 + (round % 3), key: Uint8Array.of(82), value: Uint8Array.of(round) },
      ],
      { sync: true },
    )
    states.push((await describeRaftLog(engine)).join('\n'))
  }
  expect(engine.stats.appendFileCount).toBeGreaterThan(2)
  await engine.close()
  return states
}

function open(disk: MemoryDisk, options: Partial<RaftEngineOptions> = {}): Promise<RaftEngine> {
  return openRaftEngine(
    { fileSystem: disk, clock },
    { directory, targetFileSize: KiB(2), purgeThreshold: KiB(100), batchCompressionThreshold: 0, ...options },
  )
}

const fileName = (seq: number) => `${directory}/${String(seq).padStart(16, '0')}.raftlog`

async function appendSeqs(disk: MemoryDisk): Promise<number[]> {
  const names = (await disk.list(directory)).map(({ name }) => name).filter((name) => name.endsWith('.raftlog'))
  return names.map((name) => Number(name.slice(0, 16)))
}

async function edit(disk: MemoryDisk, path: string, how: (bytes: Uint8Array) => Uint8Array): Promise<void> {
  const file = await disk.open(path, 'write')
  const bytes = new Uint8Array(await file.sizeBytes())
  await file.readAt(bytes, 0)
  const changed = how(bytes)
  await file.truncate(0)
  await file.writeAt([changed], 0, 'all')
  await file.close()
}

/** The offsets at which the file header and each batch of a file end. */
function batchBoundaries(file: Uint8Array): number[] {
  const offsets = [fileHeaderBytes(2)]
  for (;;) {
    const header = decodeBatchHeader(file, offsets.at(-1)!)
    if ('errorKind' in header) return offsets
    offsets.push(offsets.at(-1)! + header.totalBytes)
  }
}

/** Opens and reads the log. Returns its contents as a string, or `error` if it is corrupt. */
async function outcome(disk: MemoryDisk, recoveryMode: RecoveryMode): Promise<string> {
  let engine: RaftEngine
  try {
    engine = await open(disk, { recoveryMode })
  } catch (error) {
    if (error instanceof RaftLogCorruptionError) return 'error'
    throw error
  }
  try {
    return (await describeRaftLog(engine)).join('\n')
  } catch (error) {
    if (error instanceof RaftLogCorruptionError) return 'error'
    throw error
  } finally {
    await engine.close()
  }
}

describe('a corrupt log', () => {
  it('with a bit flip in the last file fails to open or on read, or recovers a prefix with tolerate-any-corruption', async () => {
    await forSeeds(60, async (seed, random) => {
      const disk = newDisk(seed)
      const states = await writeLog(disk, { formatVersion: randomBelow(random, 2) === 0 ? 1 : 2 })
      const last = (await appendSeqs(disk)).at(-1)!
      await edit(disk, fileName(last), (bytes) => flipped(bytes, random))
      for (const mode of modes) {
        const found = await outcome(disk.cloneAfterPowerFailure(), mode)
        if (mode !== 'tolerate-any-corruption') expect(['error', states.at(-1)]).toContain(found)
        else expect(['error', ...states]).toContain(found)
      }
    })
  })

  it('with a bit flip in an earlier file fails to open or fails on read, except with tolerate-any-corruption', async () => {
    await forSeeds(60, async (seed, random) => {
      const disk = newDisk(seed)
      const states = await writeLog(disk)
      await edit(disk, fileName(1 + randomBelow(random, 2)), (bytes) => flipped(bytes, random))
      for (const mode of ['absolute-consistency', 'tolerate-tail-corruption'] as const) {
        // Recovery verifies only the items, so a flip in an entry is detected on read.
        expect(['error', states.at(-1)]).toContain(await outcome(disk.cloneAfterPowerFailure(), mode))
      }
    })
  })

  it('with a last file that a crash has cut short recovers a prefix, and is rejected with absolute-consistency', async () => {
    await forSeeds(60, async (seed, random) => {
      const disk = newDisk(seed)
      const states = await writeLog(disk)
      const last = (await appendSeqs(disk)).at(-1)!
      // Without the record of a clean close, the log looks as it does after a crash.
      await disk.remove(`${directory}/BOUNDS`)
      await disk.syncDirectory(directory)
      let isCutBetweenBatches = false
      await edit(disk, fileName(last), (bytes) => {
        const cutAt = randomBelow(random, bytes.length)
        isCutBetweenBatches = batchBoundaries(bytes).includes(cutAt)
        return bytes.slice(0, cutAt)
      })

      expect(states).toContain(await outcome(disk.cloneAfterPowerFailure(), 'tolerate-tail-corruption'))
      expect(states).toContain(await outcome(disk.cloneAfterPowerFailure(), 'tolerate-any-corruption'))
      // Truncation between two batches is indistinguishable from a log that ended there.
      const strict = await outcome(disk.cloneAfterPowerFailure(), 'absolute-consistency')
      expect(isCutBetweenBatches ? states : ['error']).toContain(strict)
    })
  })

  it('with trailing zeros left by a crash recovers fully, and is rejected with absolute-consistency', async () => {
    const disk = newDisk(1)
    const states = await writeLog(disk)
    const last = (await appendSeqs(disk)).at(-1)!
    await edit(disk, fileName(last), (bytes) => Uint8Array.from([...bytes, ...new Uint8Array(5000)]))
    expect(await outcome(disk.cloneAfterPowerFailure(), 'absolute-consistency')).toBe('error')
    expect(await outcome(disk.cloneAfterPowerFailure(), 'tolerate-tail-corruption')).toBe(states.at(-1))
    expect(await outcome(disk.cloneAfterPowerFailure(), 'tolerate-any-corruption')).toBe(states.at(-1))
  })

  it('with a missing file is rejected', async () => {
    const disk = newDisk(1)
    const states = await writeLog(disk)
    const seqs = await appendSeqs(disk)
    const middle = seqs[1]!
    await disk.remove(fileName(middle))
    await disk.syncDirectory(directory)
    expect(await outcome(disk.cloneAfterPowerFailure(), 'absolute-consistency')).toBe('error')
    expect(await outcome(disk.cloneAfterPowerFailure(), 'tolerate-tail-corruption')).toBe('error')
    // The files after the gap form a valid log that starts later.
    const engine = await open(disk.cloneAfterPowerFailure(), { recoveryMode: 'tolerate-any-corruption' })
    expect(engine.firstIndex(1)).toBeGreaterThan(1)
    expect(states).toHaveLength(40)
    expect(engine.lastIndex(1)).toBe(Math.ceil(40 / 3))
    expect(engine.lastIndex(2)).toBe(Math.floor(40 / 3))
    await engine.close()
  })

  it('with the same file in both directories is rejected', async () => {
    const disk = newDisk(1)
    await writeLog(disk)
    await disk.createDirectory('/spill')
    await disk.link(fileName(2), '/spill/0000000000000002.raftlog')
    await expect(open(disk, { spillDirectory: '/spill' })).rejects.toThrow(/duplicate log file/)
  })

  it('with a single unrecognized file is rejected and left unchanged, because it may be encrypted', async () => {
    for (const mode of modes) {
      const disk = newDisk(1)
      const engine = await open(disk, { targetFileSize: KiB(64) })
      await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [new Uint8Array(100)] }], {
        sync: true,
      })
      await engine.close()
      await edit(disk, fileName(1), (bytes) => bytes.map((byte) => byte ^ 0x5a))
      const before = await readFile(disk, fileName(1))
      expect(await outcome(disk, mode)).toBe('error')
      expect(await readFile(disk, fileName(1))).toEqual(before)
    }
  })

  it('with a future format version is rejected in every mode', async () => {
    for (const mode of modes) {
      const disk = newDisk(1)
      await writeLog(disk)
      const last = (await appendSeqs(disk)).at(-1)!
      const futureVersion = 3
      // The version is the last field of the shortest header.
      const headerBytes = fileHeaderBytes(1)
      await edit(disk, fileName(last), (bytes) => bytes.slice(0, headerBytes).with(headerBytes - 1, futureVersion))
      expect(await outcome(disk, mode)).toBe('error')
    }
  })

  it('with corrupt entries in an old file opens, and fails when they are read', async () => {
    const disk = newDisk(1)
    await writeLog(disk)
    const inFirstEntry = fileHeaderBytes(2) + batchHeaderBytes + 20
    await edit(disk, fileName(1), (bytes) => bytes.with(inFirstEntry, bytes[inFirstEntry]! ^ 1))
    const engine = await open(disk)
    const rejected = await Promise.resolve(engine.entry(1, 1)).then(
      () => undefined,
      (error: unknown) => error,
    )
    expect(rejected).toBeInstanceOf(RaftLogCorruptionError)
    expect((rejected as RaftLogCorruptionError).path).toBe(fileName(1))
    expect(await engine.entry(2, 1)).toBeInstanceOf(Uint8Array)
    await engine.close()
  })

  it('a Raft Engine directory is locked while the engine is open, and can be opened again after it is closed', async () => {
    const disk = newDisk(1)
    const engine = await open(disk)
    await expect(open(disk)).rejects.toBeInstanceOf(FileLockedError)
    await engine.close()
    await (await open(disk)).close()
  })
})

function flipped(bytes: Uint8Array, random: Random): Uint8Array {
  const copy = bytes.slice()
  const bit = randomBelow(random, copy.length * 8)
  copy[bit >> 3]! ^= 1 << (bit & 7)
  return copy
}
