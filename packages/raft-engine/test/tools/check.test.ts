// @module-tag slow
import { countingFileSystem } from '@stratakv/testkit'
import { createReferenceCompressor } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { fileHeaderBytes } from '../../src/format/file-header.ts'
import { checkLog } from '../../src/tools/index.ts'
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
  inEntries,
  pathOf,
  put,
  writeFile,
} from './log-fixture.ts'

const first: FixtureFile = { seq: 1, batches: [[entries(1, 1, 3)], [entries(2, 7, 9), put(2, 'k', 'v')]] }
const second: FixtureFile = { seq: 2, batches: [[entries(1, 4, 5)], [entries(2, 9, 12)], [entries(1, 6, 6)]] }

/** Runs `checkLog`, and asserts that it has only read. */
async function check(disk: Awaited<ReturnType<typeof diskWith>>) {
  const before = await contentsOf(disk)
  const watched = countingFileSystem(disk)
  const report = await checkLog({ fileSystem: watched }, { paths: [directory] })
  // Checking never modifies a log, however corrupt it is.
  expect(await contentsOf(disk)).toEqual(before)
  const { counts } = watched
  const { write, append, truncate, allocate, rename, link, remove, lock, createDirectory } = counts
  expect({ write, append, truncate, allocate, rename, link, remove, lock, createDirectory }).toEqual({
    write: 0,
    append: 0,
    truncate: 0,
    allocate: 0,
    rename: 0,
    link: 0,
    remove: 0,
    lock: 0,
    createDirectory: 0,
  })
  return report
}

describe('checkLog', () => {
  it('finds nothing in an intact log', async () => {
    const rewritten: FixtureFile = { queue: 'rewrite', seq: 5, batches: [[entries(3, 1, 2)], [entries(3, 9, 9)]] }
    const report = await check(await diskWith(first, second, rewritten))
    expect(report).toEqual({
      fileCount: 3,
      totalBytes: [first, second, rewritten].reduce((sum, file) => sum + fileBytes(file).length, 0),
      batchCount: 7,
      entryCount: 3 + 3 + 2 + 4 + 1 + 2 + 1,
      // Only the regions of the append queue count.
      regionCount: 2,
      findings: [],
      holes: [],
    })
  })

  it('reports progress up to the last byte', async () => {
    const seen: number[] = []
    const disk = await diskWith(first, second)
    const { totalBytes } = await checkLog(
      { fileSystem: disk },
      { paths: [directory], onProgress: ({ doneBytes }) => void seen.push(doneBytes) },
    )
    expect(seen.at(-1)).toBe(totalBytes)
    expect(seen).toEqual(seen.toSorted((left, right) => left - right))
  })

  it('can be aborted', async () => {
    const disk = await diskWith(first, second)
    const reason = new Error('enough')
    const work = checkLog({ fileSystem: disk }, { paths: [directory], signal: AbortSignal.abort(reason) })
    await expect(work).rejects.toBe(reason)
  })

  it('recognizes preallocated space', async () => {
    const report = await check(await diskWith(first, { ...second, tail: new Uint8Array(5000) }))
    expect(report.findings).toEqual([
      {
        severity: 'info',
        code: 'tail',
        path: pathOf(second),
        offset: batchOffsets(second).at(-1),
        detail: expect.any(String),
      },
    ])
  })

  it('recognizes stale data in a recycled file, even after a partial stale batch', async () => {
    // Batches that are signed for file 1, at the end of file 2.
    const old = naiveBatch([entries(5, 1, 40)], 1)
    const tail = Uint8Array.from([...old.subarray(100), ...naiveBatch([entries(5, 41, 44)], 1)])
    const report = await check(await diskWith(first, { ...second, tail }))
    expect(report.findings).toMatchObject([{ severity: 'info', code: 'tail', offset: batchOffsets(second).at(-1) }])
  })

  it.each([
    ['a stale batch as recycled data', first.seq, 'info'],
    ['a current batch as damage', second.seq, 'warning'],
  ])('treats the end of %s if its header is gone', async (_, signature, severity) => {
    const tail = Uint8Array.from([...naiveBatch([entries(5, 1, 40)], signature).subarray(100), 0, 0, 0, 0, 0])
    const report = await check(await diskWith(first, { ...second, tail }))
    expect(report.findings).toMatchObject([{ severity, code: 'tail' }])
  })

  it('recognizes every remainder of the last batch of a recycled file', async () => {
    const small = naiveBatch([entries(5, 1, 4), put(5, 'k', 'v')], 1)
    const withLongFooter = naiveBatch([entries(5, 1, 4), put(5, 'k', 'v'.repeat(20_000))], 1)
    const tails = [...Array.from(small.subarray(1), (_, at) => small.subarray(at + 1)), withLongFooter.subarray(20)]
    for (const tail of tails) {
      const { findings } = await check(await diskWith(first, { ...second, tail }))
      expect(findings, `${tail.length} bytes`).toMatchObject([{ severity: 'info', code: 'tail' }])
    }
  })

  it('warns about a torn last write', async () => {
    const whole = fileBytes(second)
    const disk = await diskWith(first)
    await writeFile(disk, pathOf(second), whole.subarray(0, whole.length - 1))
    const report = await check(disk)
    expect(report.findings).toMatchObject([{ severity: 'warning', code: 'tail', offset: batchOffsets(second)[2] }])
  })

  it('detects corruption followed by valid batches, and the resulting hole', async () => {
    const disk = await diskWith(first, second)
    const [damagedAt, nextValidAt, entry6At] = batchOffsets(second)
    // Damages the footer of the batch with the entries 4 and 5 of region 1.
    const inDamagedFooter = nextValidAt! - 2
    await flipBit(disk, pathOf(second), inDamagedFooter)
    const report = await check(disk)
    expect(report.findings).toMatchObject([
      { severity: 'error', code: 'batch', path: pathOf(second), offset: damagedAt },
      { severity: 'error', code: 'hole', path: pathOf(second), offset: entry6At },
    ])
    expect(report.findings[0]!.detail).toContain(`next valid batch is at offset ${nextValidAt}`)
    expect(report.holes).toEqual([
      { regionId: 1, lastGoodIndex: 3, nextIndex: 6, path: pathOf(second), offset: entry6At },
    ])
    expect(report.batchCount, 'all five batches but the damaged one').toBe(4)
  })

  it('detects corruption at the end of a file that is not the last', async () => {
    const whole = fileBytes(first)
    const disk = await diskWith(second)
    await writeFile(disk, pathOf(first), whole.subarray(0, whole.length - 3))
    const report = await check(disk)
    expect(report.findings).toMatchObject([{ severity: 'error', code: 'batch', offset: batchOffsets(first)[1] }])
    // All remaining entries of region 2 follow the lost ones, so no hole is detectable.
    expect(report.holes).toEqual([])
  })

  it('verifies the entries of every batch, not only the last', async () => {
    const disk = await diskWith(first, second)
    const at = batchOffsets(first)[0]!
    await flipBit(disk, pathOf(first), at + inEntries)
    const report = await check(disk)
    expect(report.findings).toMatchObject([{ severity: 'error', code: 'entries', path: pathOf(first), offset: at }])
    expect(report.batchCount).toBe(first.batches.length + second.batches.length)
  })

  it('warns if recovery would truncate the last batch because of corrupt entries', async () => {
    const disk = await diskWith(first, second)
    const at = batchOffsets(second)[2]!
    await flipBit(disk, pathOf(second), at + inEntries)
    expect((await check(disk)).findings).toMatchObject([{ severity: 'warning', code: 'entries', offset: at }])
  })

  it('detects invalid file headers', async () => {
    const disk = await diskWith(first, second)
    await flipBit(disk, pathOf(first), 3)
    await writeFile(disk, pathOf({ seq: 3, batches: [] }), new Uint8Array(0))
    expect((await check(disk)).findings).toMatchObject([
      { severity: 'error', code: 'header', path: pathOf(first) },
      // A file created just before a power failure.
      { severity: 'info', code: 'header', path: pathOf({ seq: 3, batches: [] }) },
    ])
  })

  it('warns about files that recovery skips', async () => {
    // File 2 is missing, so recovery starts at file 3.
    const report = await check(await diskWith(first, { ...second, seq: 3 }))
    expect(report.findings).toMatchObject([{ severity: 'warning', code: 'skipped', path: pathOf(first) }])
    expect(report.fileCount).toBe(1)
  })

  it('reports no hole for valid index jumps', async () => {
    const log: FixtureFile = {
      seq: 1,
      batches: [
        [entries(1, 1, 9)],
        // Compacted past the end, so any index may follow.
        [{ type: 'compact', regionId: 1, index: 50 }],
        [entries(1, 70, 71)],
        [{ type: 'compact', regionId: 1, index: 71 }, entries(1, 72, 72)],
        [{ type: 'clean', regionId: 1 }, entries(1, 5, 6)],
        // Overwrites existing entries, as Raft does after a leader change.
        [entries(1, 6, 7), entries(1, 8, 8)],
      ],
    }
    expect((await check(await diskWith(log))).findings).toEqual([])
  })

  it('accepts LZ4 batches with padding between them', async () => {
    const raw = new Uint8Array(400).fill(9)
    const block = createReferenceCompressor().compress(raw)
    expect(block.length, 'the fixture has an LZ4 block').toBeGreaterThan(0)
    expect(block.length, 'the fixture is compressed').toBeLessThan(raw.length / 10)
    const disk = await diskWith()
    const batch = compressedBatch(raw.length, block)
    const header = fileBytes({ seq: 1, batches: [] })
    // The alignment is the field that version 2 adds after the header of version 1.
    const [alignmentAt, alignment] = [fileHeaderBytes(1), 256]
    new DataView(header.buffer).setBigUint64(alignmentAt, BigInt(alignment))
    const file = Uint8Array.from([
      ...header,
      ...new Uint8Array(alignment - fileHeaderBytes(2)),
      ...batch,
      ...new Uint8Array(alignment - batch.length),
      ...batch,
    ])
    await writeFile(disk, pathOf({ seq: 1, batches: [] }), file)
    const report = await check(disk)
    expect(report).toMatchObject({ batchCount: 2, entryCount: 2, findings: [] })
  })

  it('bounds the bytes read for a tail of crafted headers', async () => {
    // Every 16 bytes, a header of a batch whose footer would be at the end of the tail.
    const tail = new Uint8Array(3 << 20)
    const view = new DataView(tail.buffer)
    for (let at = 0; at + 16 <= tail.length; at += 16) {
      const totalBytes = tail.length - at
      view.setUint32(at + 3, totalBytes)
      view.setUint32(at + 12, Math.max(totalBytes - 10, 16))
    }
    const disk = await diskWith(first)
    await writeFile(disk, pathOf(second), Uint8Array.from([...fileBytes(second), ...tail]))
    const counting = countingFileSystem(disk)
    const { findings } = await checkLog({ fileSystem: counting }, { paths: [directory] })
    expect(findings).toMatchObject([{ severity: 'warning', code: 'tail' }])
    expect(counting.readBytes).toBeLessThan(2 * tail.length)
    expect(counting.counts.read).toBeLessThan(4000)
  })

  it('throws for a directory without a log', async () => {
    const disk = await diskWith()
    await expect(checkLog({ fileSystem: disk }, { paths: [directory] })).rejects.toHaveProperty(
      'code',
      'RAFT_ENGINE_LOG_NOT_FOUND',
    )
    await expect(checkLog({ fileSystem: disk }, { paths: ['/nowhere'] })).rejects.toMatchObject({
      code: 'FS_NOT_FOUND',
    })
  })
})

/** A batch for file 1 of version 2. It has one compressed entry: index 1 of region 1. */
function compressedBatch(rawLength: number, block: Uint8Array): Uint8Array {
  const stored = new Uint8Array(4 + block.length)
  new DataView(stored.buffer).setUint32(0, rawLength, true)
  stored.set(block, 4)
  // Raw and compressed batches differ in their type and in where their entries end.
  const batch = naiveBatch([{ type: 'entries', regionId: 1, firstIndex: 1, payloads: [stored] }])
  batch[7] = 1
  const footerAt = 16 + stored.length + 4
  const footer = naiveBatch([{ type: 'entries', regionId: 1, firstIndex: 1, payloads: [new Uint8Array(rawLength)] }], 1)
  const tail = footer.subarray(16 + rawLength + 4)
  const whole = Uint8Array.from([...batch.subarray(0, footerAt), ...tail])
  const view = new DataView(whole.buffer)
  view.setBigUint64(0, (BigInt(whole.length) << 8n) | 1n)
  return whole
}
