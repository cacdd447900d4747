import { describe, expect, it } from 'vitest'
import { batchHeaderBytes } from '../../src/format/batch-header.ts'
import { type DumpOptions, type DumpRecord, dumpLog } from '../../src/tools/index.ts'
import {
  batchOffsets,
  directory,
  diskWith,
  entries,
  type FixtureFile,
  flipBit,
  groupMarker,
  pathOf,
  payload,
  put,
} from './log-fixture.ts'

const append: FixtureFile = {
  seq: 3,
  batches: [
    [entries(1, 1, 2), put(1, 'k', 'v')],
    [
      { type: 'delete', regionId: 1, key: Uint8Array.of(0x6b) },
      { type: 'compact', regionId: 1, index: 2 },
    ],
    [{ type: 'clean', regionId: 9 }],
  ],
}
const rewrite: FixtureFile = {
  queue: 'rewrite',
  seq: 8,
  version: 1,
  batches: [[groupMarker(77, 'begin'), entries(9, 5, 5)], [groupMarker(77, 'end')]],
}

async function dump(disk: Awaited<ReturnType<typeof diskWith>>, options: Partial<DumpOptions> = {}) {
  const records: DumpRecord[] = []
  for await (const record of dumpLog({ fileSystem: disk }, { paths: [directory], ...options })) records.push(record)
  return records
}

describe('dumpLog', () => {
  it('yields every item in recovery order', async () => {
    const [at, rewriteAt] = [batchOffsets(append), batchOffsets(rewrite)]
    const [path, rewritePath] = [pathOf(append), pathOf(rewrite)]
    const bytes = payload(1, 1).length + payload(1, 2).length
    const records = await dump(await diskWith(append, rewrite))
    expect(records).toEqual([
      { type: 'file', path: rewritePath, offset: 0, queue: 'rewrite', seq: 8, version: 1, sizeBytes: rewriteAt.at(-1) },
      { type: 'atomic-group', path: rewritePath, offset: rewriteAt[0], groupId: 77, part: 'begin' },
      {
        type: 'entries',
        path: rewritePath,
        offset: rewriteAt[0],
        regionId: 9,
        firstIndex: 5,
        count: 1,
        bytes: payload(9, 5).length,
        compression: 'none',
      },
      { type: 'atomic-group', path: rewritePath, offset: rewriteAt[1], groupId: 77, part: 'end' },
      { type: 'file', path, offset: 0, queue: 'append', seq: 3, version: 2, sizeBytes: at.at(-1) },
      { type: 'entries', path, offset: at[0], regionId: 1, firstIndex: 1, count: 2, bytes, compression: 'none' },
      { type: 'put', path, offset: at[0], regionId: 1, key: Uint8Array.of(0x6b), value: Uint8Array.of(0x76) },
      { type: 'delete', path, offset: at[1], regionId: 1, key: Uint8Array.of(0x6b) },
      { type: 'compact', path, offset: at[1], regionId: 1, index: 2 },
      { type: 'clean', path, offset: at[2], regionId: 9 },
    ])
  })

  it('includes payloads on request, and filters by region', async () => {
    const disk = await diskWith(append, rewrite)
    const records = await dump(disk, { payloads: true, regions: [1] })
    expect(records.map(({ type }) => type)).toEqual(['file', 'file', 'entries', 'put', 'delete', 'compact'])
    expect(records[2]).toMatchObject({ payloads: [payload(1, 1), payload(1, 2)] })
  })

  it('accepts a single file', async () => {
    const disk = await diskWith(append, rewrite)
    const records = await dump(disk, { paths: [pathOf(rewrite)] })
    expect(records.every(({ path }) => path === pathOf(rewrite))).toBe(true)
    expect(records).toHaveLength(4)
  })

  it('continues after corrupt entries, and skips to the next file after other corruption', async () => {
    const disk = await diskWith(append, rewrite)
    // One flip in the entries of the first batch of the append file, one in the last footer of the rewrite file.
    await flipBit(disk, pathOf(append), batchOffsets(append)[0]! + batchHeaderBytes + 1)
    await flipBit(disk, pathOf(rewrite), batchOffsets(rewrite)[1]! + batchHeaderBytes + 2)
    const records = await dump(disk, { payloads: true })
    expect(records.map(({ type }) => type)).toEqual([
      ...['file', 'atomic-group', 'entries', 'corruption'],
      ...['file', 'corruption', 'entries', 'put', 'delete', 'compact', 'clean'],
    ])
    expect(records[3]).toMatchObject({ errorKind: 'checksum', path: pathOf(rewrite), offset: batchOffsets(rewrite)[1] })
    expect(records[5]).toMatchObject({ errorKind: 'checksum', path: pathOf(append), offset: batchOffsets(append)[0] })
    expect(records[6]).not.toHaveProperty('payloads')
  })

  it('takes unused space for corruption only if another file follows', async () => {
    const preallocated = { ...append, tail: new Uint8Array(3000) }
    const corruptionCount = async (...files: FixtureFile[]) =>
      (await dump(await diskWith(...files))).filter(({ type }) => type === 'corruption').length

    expect(await corruptionCount(preallocated)).toBe(0)
    expect(await corruptionCount(preallocated, { ...append, seq: 4 })).toBe(1)
  })
})
