import { type FileSystem, RaftLogCorruptionError, seededRandom } from '@stratakv/core'
import { faultyFileSystem } from '@stratakv/testkit'
import { createReferenceCompressor } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { encodeFileHeader } from '../../src/format/file-header.ts'
import { RaftEngineError } from '../../src/raft-engine-error.ts'
import { checkLog, convertLog, dumpLog } from '../../src/tools/index.ts'
import { naiveBatch } from '../format/naive-batch.ts'
import {
  batchOffsets,
  contentsOf,
  directory,
  diskWith,
  entries,
  type FixtureFile,
  fileBytes,
  flipBit,
  groupMarker,
  inEntries,
  pathOf,
  put,
  readFile,
  writeFile,
} from './log-fixture.ts'

const target = '/converted'
const log: readonly FixtureFile[] = [
  { queue: 'rewrite', seq: 4, batches: [[entries(3, 1, 2)]] },
  { seq: 257, batches: [[entries(1, 1, 3)], [entries(2, 7, 9), put(2, 'k', 'v')]] },
  { seq: 258, batches: [[{ type: 'clean', regionId: 1 }], [entries(2, 10, 12)]] },
]
const inVersion = (version: 1 | 2, files = log) => files.map((file): FixtureFile => ({ ...file, version }))

async function convert(fileSystem: FileSystem, version: 1 | 2) {
  return convertLog({ fileSystem }, { paths: [directory], target, version })
}

describe('convertLog', () => {
  it('is rejected while the source is locked', async () => {
    const disk = await diskWith(...log)
    await writeFile(disk, `${directory}/LOCK`, new Uint8Array(0))
    const lock = await disk.lock(`${directory}/LOCK`)
    await expect(convert(disk, 1)).rejects.toMatchObject({ code: 'FS_LOCKED' })
    expect(await disk.stat(`${target}.part`)).toBeUndefined()
    await lock.release()
    await convert(disk, 1)
    await expect(disk.lock(`${directory}/LOCK`), 'the conversion has released the lock').resolves.toBeDefined()
  })

  it.each([
    [1, 2],
    [2, 1],
    [1, 1],
    [2, 2],
  ] as const)('from version %d to %d changes headers and signatures, and nothing else', async (from, to) => {
    const disk = await diskWith(...inVersion(from))
    const before = await contentsOf(disk)
    const report = await convert(disk, to)
    const wanted = new Map(inVersion(to).map((file) => [pathOf(file).slice(directory.length + 1), fileBytes(file)]))
    expect(await contentsOf(disk, target)).toEqual(wanted)
    expect(await contentsOf(disk)).toEqual(before)
    expect(report).toEqual({
      fileCount: 3,
      batchCount: 5,
      bytes: [...wanted.values()].reduce((sum, { length }) => sum + length, 0),
      skippedCount: 0,
    })
    // The result is durable under its final name.
    expect(await contentsOf(disk.cloneAfterPowerFailure(seededRandom(9)), target)).toEqual(wanted)
  })

  it('converts a log with files of both versions', async () => {
    const disk = await diskWith(
      ...log.map((file, location): FixtureFile => ({ ...file, version: location === 1 ? 1 : 2 })),
    )
    await convert(disk, 1)
    const wanted = new Map(inVersion(1).map((file) => [pathOf(file).slice(directory.length + 1), fileBytes(file)]))
    expect(await contentsOf(disk, target)).toEqual(wanted)
  })

  it('omits atomic group markers and incomplete groups for version 1 readers', async () => {
    const rewritten: FixtureFile = {
      queue: 'rewrite',
      seq: 4,
      batches: [
        // A group that was restarted.
        [groupMarker(70, 'begin'), entries(1, 1, 1)],
        [groupMarker(70, 'begin'), entries(1, 1, 2)],
        // Another group in between.
        [groupMarker(71, 'begin'), entries(2, 1, 1)],
        [groupMarker(70, 'middle')],
        [entries(1, 3, 4), groupMarker(70, 'end')],
        // An end without a begin.
        [groupMarker(72, 'end'), entries(3, 1, 1)],
        [entries(4, 1, 1)],
      ],
    }
    const disk = await diskWith(rewritten)
    // Three batches are skipped: the abandoned start of 70, and those of 71 and 72. One had nothing but a marker.
    expect(await convert(disk, 1)).toMatchObject({ batchCount: 3, skippedCount: 3 })
    const batches = [[entries(1, 1, 2)], [entries(1, 3, 4)], [entries(4, 1, 1)]]
    expect(await readFile(disk, `${target}/0000000000000004.rewrite`)).toEqual(
      fileBytes({ ...rewritten, version: 1, batches }),
    )
    await disk.removeDirectory(target)
    expect(await convert(disk, 2)).toMatchObject({ batchCount: 7, skippedCount: 0 })
    expect(await readFile(disk, `${target}/0000000000000004.rewrite`)).toEqual(fileBytes(rewritten))
  })

  it('removes markers from compressed batches too', async () => {
    const raw = new Uint8Array(300).fill(7)
    const disk = await diskWith()
    // The reference encoder cannot compress, so the batch is put together from an LZ4 block and the plain footer.
    const marked = naiveBatch([
      groupMarker(70, 'begin'),
      { type: 'entries', regionId: 1, firstIndex: 1, payloads: [raw] },
    ])
    const footer = marked.subarray(16 + raw.length + 4)
    const block = createReferenceCompressor().compress(raw)
    const stored = Uint8Array.from([...new Uint8Array(Uint32Array.of(raw.length).buffer), ...block])
    const withCrc = naiveBatch([{ type: 'entries', regionId: 1, firstIndex: 1, payloads: [stored] }])
    const batch = Uint8Array.from([...withCrc.subarray(0, 16 + stored.length + 4), ...footer])
    const view = new DataView(batch.buffer)
    view.setBigUint64(0, (BigInt(batch.length) << 8n) | 1n)
    const end = naiveBatch([groupMarker(70, 'end')])
    const path = pathOf({ queue: 'rewrite', seq: 1, batches: [] })
    await writeFile(disk, path, Uint8Array.from([...encodeFileHeader(1), ...batch, ...end]))
    expect(await convert(disk, 1)).toMatchObject({ batchCount: 1 })
    const records = []
    for await (const record of dumpLog({ fileSystem: disk }, { paths: [target], payloads: true })) records.push(record)
    expect(records).toMatchObject([{ type: 'file' }, { type: 'entries', compression: 'lz4', payloads: [raw] }])
  })

  it('does not copy the leftovers of a crash', async () => {
    const tail = new Uint8Array(3000)
    const disk = await diskWith(log[1]!, { ...log[2]!, tail })
    await convert(disk, 1)
    expect(await readFile(disk, `${target}/0000000000000258.raftlog`)).toEqual(fileBytes(inVersion(1)[2]!))
    expect((await checkLog({ fileSystem: disk }, { paths: [target] })).findings).toEqual([])
  })

  it('rejects a log that needs repair, and an existing target', async () => {
    const inMagic = 3
    for (const [file, offset] of [
      [log[1]!, batchOffsets(log[1]!)[0]! + inEntries + 1],
      [log[1]!, inMagic],
      // The footer of a batch without entries, which a valid batch follows.
      [log[2]!, batchOffsets(log[2]!)[1]! - 5],
    ] as const) {
      const disk = await diskWith(...log)
      await flipBit(disk, pathOf(file), offset)
      await expect(convert(disk, 1), `file ${file.seq}, byte ${offset}`).rejects.toThrow(RaftLogCorruptionError)
      expect(await disk.stat(target)).toBeUndefined()
    }
    const disk = await diskWith(...log)
    await disk.createDirectory(target)
    await expect(convert(disk, 1)).rejects.toMatchObject({ code: 'FS_EXISTS', path: target })
  })

  it('restarts after an interrupted conversion', async () => {
    const disk = await diskWith(...log)
    const broken = faultyFileSystem(disk, {
      random: seededRandom(2),
      rules: [{ on: 'rename', fault: { type: 'error', errno: 'EIO' } }],
    })
    await expect(convert(broken, 1)).rejects.toMatchObject({ code: 'FS_IO' })
    expect(await disk.stat(target)).toBeUndefined()
    await writeFile(disk, `${target}.part/0000000000000999.raftlog`, Uint8Array.of(1))
    await convert(disk, 1)
    expect((await contentsOf(disk, target)).size, 'without the leftover file').toBe(log.length)
    expect(await disk.stat(`${target}.part`)).toBeUndefined()
  })

  it('detects a copy that differs from the source', async () => {
    const disk = await diskWith(...log)
    const lying = faultyFileSystem(disk, {
      random: seededRandom(2),
      rules: [{ on: 'read', path: /part\/.*257/, nth: 2, fault: { type: 'flip-bit' } }],
    })
    await expect(convert(lying, 1)).rejects.toSatisfy(
      (error) =>
        (error instanceof RaftEngineError && error.code === 'RAFT_ENGINE_CONVERSION') ||
        error instanceof RaftLogCorruptionError,
    )
    expect(await disk.stat(target)).toBeUndefined()
  })
})
