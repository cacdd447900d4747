import { RaftLogCorruptionError, systemClock } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { fileHeaderBytes } from '../src/format/file-header.ts'
import { openRaftEngine } from '../src/index.ts'
import { naiveBatch } from './format/naive-batch.ts'
import { directory, diskWith, entries, fileBytes, pathOf, payload, writeFile } from './tools/log-fixture.ts'

const alignment = 256
/** The offset of the alignment: it is the field that version 2 adds after the header of version 1. */
const alignmentAt = fileHeaderBytes(1)

/** A file of version 2 with an alignment. The last batch follows the one before it without padding. */
function paddedFile(): Uint8Array {
  const header = fileBytes({ seq: 1, batches: [] })
  new DataView(header.buffer).setBigUint64(alignmentAt, BigInt(alignment))
  const pad = (bytes: Uint8Array) => Uint8Array.from([...bytes, ...new Uint8Array(alignment - bytes.length)])
  const [first, second, third] = [entries(1, 1, 2), entries(1, 3, 3), entries(1, 4, 4)].map((item) =>
    naiveBatch([item], 1),
  )
  return Uint8Array.from([...pad(header), ...pad(first!), ...second!, ...third!])
}

async function open(file: Uint8Array) {
  const disk = await diskWith()
  await writeFile(disk, pathOf({ seq: 1, batches: [] }), file)
  return openRaftEngine({ fileSystem: disk, clock: systemClock() }, { directory, recoveryMode: 'absolute-consistency' })
}

describe('a file with padding before its batches', () => {
  it('can be read and appended to', async () => {
    const engine = await open(paddedFile())
    expect(await engine.entries(1, 1, 5)).toEqual([1, 2, 3, 4].map((index) => payload(1, index)))
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 5, entries: [payload(1, 5)] }], { sync: true })
    expect(await engine.entry(1, 5)).toEqual(payload(1, 5))
    await engine.close()
  })

  it('is rejected when the padding does not begin and end with a zero', async () => {
    const [firstPaddingByte, lastPaddingByte] = [fileHeaderBytes(2), alignment - 1]
    for (const at of [firstPaddingByte, lastPaddingByte]) {
      const file = paddedFile()
      file[at] = 9
      await expect(open(file), `byte ${at}`).rejects.toThrow(RaftLogCorruptionError)
    }
  })
})
