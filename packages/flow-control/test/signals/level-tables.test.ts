import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KiB } from '@stratakv/core'
import { ClassicLevel } from 'classic-level'
import { expect, it } from 'vitest'
import { LevelTables } from '../../src/signals/level-tables.ts'

it('finds the SST files of each level in the MANIFEST, however the input is chunked', async () => {
  const path = await mkdtemp(join(tmpdir(), 'level-tables-'))
  try {
    const db = new ClassicLevel<Uint8Array, Uint8Array>(path, {
      keyEncoding: 'view',
      valueEncoding: 'view',
      writeBufferSize: KiB(64),
      maxFileSize: KiB(1024),
    })
    await db.open()
    // Long keys, so that records of the manifest are longer than its blocks of 32 KiB.
    for (let index = 0; index < 50; index++) await db.put(randomBytes(KiB(20)), randomBytes(KiB(20)))
    await db.compactRange(Uint8Array.of(0), Uint8Array.of(128))
    const name = (await readdir(path)).find((file) => file.startsWith('MANIFEST'))!
    const read = async () => {
      const manifest = await readFile(join(path, name))
      const whole = new LevelTables()
      return { manifest, whole, end: whole.apply(manifest, 0) }
    }
    const countsOfLevelDb = () =>
      Array.from({ length: 7 }, (_, level) => Number(db.getProperty(`leveldb.num-files-at-level${level}`)))
    // LevelDB may still compact.
    await expect
      .poll(async () => {
        const counts = (await read()).whole.sizes.map(({ fileCount }) => fileCount)
        return counts.join() === countsOfLevelDb().join()
      })
      .toBe(true)
    await db.close()
    const { manifest, whole, end } = await read()
    expect(end).toBe(manifest.length)
    expect(whole.sizes.reduce((sum, { bytes }) => sum + bytes, 0)).toBeGreaterThan(50 * KiB(40))

    const chunkBytes = 5_003 // A prime, so that chunks end at arbitrary places within records and blocks.
    const pieces = new LevelTables()
    let offset = 0
    for (let end = 0; end < manifest.length;) {
      end = Math.min(manifest.length, end + chunkBytes)
      offset = pieces.apply(manifest.subarray(offset, end), offset)
    }
    expect(pieces.sizes).toEqual(whole.sizes)
  } finally {
    await rm(path, { recursive: true })
  }
})
