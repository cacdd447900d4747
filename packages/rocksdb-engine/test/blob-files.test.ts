// @module-tag rocksdb
// @module-tag slow
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { emptyBytes, KiB, type KvEngine, MiB } from '@stratakv/core'
import { beforeEach, expect, it, type TestContext } from 'vitest'
import { openInUniqueDirectory } from '../src/unique-directory.ts'

let path: string
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'stratakv-blobs-'))
  return () => {
    spawnSync('umount', ['--lazy', path])
    rmSync(path, { recursive: true })
  }
})

const open = () => openInUniqueDirectory({ path, memtableBytes: MiB(1) })
const key = (index: number) => Uint8Array.of(index)
const freeBytes = () => statfsSync(path).bavail * statfsSync(path).bsize
const compact = (engine: KvEngine) => engine.compactRange!('default', emptyBytes, emptyBytes)

function mountSmallDisk({ skip }: TestContext): void {
  skip(
    spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', path]).status !== 0,
    'mounting needs Linux and root',
  )
}

async function fill(engine: KvEngine, count: number): Promise<void> {
  for (let index = 0; index < count; index++)
    await engine.write([{ type: 'put', cf: 'default', key: key(index), value: randomBytes(KiB(256)) }], { sync: true })
}

it('removes an unfinished blob file when it opens, but not a truncated one that is in use', async () => {
  const engine = await open()
  await fill(engine, 2)
  await engine.close()
  const live = join(path, 'db', readdirSync(join(path, 'db')).find((name) => name.endsWith('.blob'))!)
  const unfinished = join(path, 'db', '000900.blob')
  truncateSync(live, KiB(300))
  writeFileSync(unfinished, readFileSync(live))
  await (await open()).close()
  expect([existsSync(live), existsSync(unfinished)]).toEqual([true, false])
})

it('does not fill the disk by compacting more values than fit on it', async (context) => {
  mountSmallDisk(context)
  const engine = await open()
  await fill(engine, 150)
  await engine.write(
    [0, 149].map((index) => ({ type: 'delete', cf: 'default', key: key(index) })),
    { sync: true },
  )
  await compact(engine)
  await engine.deleteRange('default', key(10), emptyBytes, { sync: true })
  await compact(engine)
  await expect.poll(freeBytes).toBeGreaterThan(MiB(48))
  await engine.close()
  expect(readFileSync(join(path, 'db', 'LOG'), 'utf8')).not.toContain('No space')
})

it('reopens in the same process after a compaction has filled the disk', { tags: 'long' }, async (context) => {
  mountSmallDisk(context)
  const engine = await open()
  await fill(engine, 100)
  // Leaves all values in one blob file, which the next compaction of any kind has to copy.
  await compact(engine)
  for (let round = 0; round < 3; round++) await fill(engine, 5)
  writeFileSync(join(path, 'other'), Buffer.alloc(freeBytes() - MiB(12)))
  await expect(compact(engine).then(() => fill(engine, 30))).rejects.toThrow()
  await expect(fill(engine, 30)).rejects.toThrow()
  await engine.close()
  let reopened!: KvEngine
  await expect.poll(async () => (reopened = await open())).toBeDefined()
  expect(await reopened.get('default', key(99))).toHaveLength(KiB(256))
  await reopened.close()
})

it('does not fill the disk with copies of the SST files that an iterator retains', async (context) => {
  mountSmallDisk(context)
  const engine = await open()
  const putAll = async (count: number) => {
    const batch = Array.from(
      { length: count },
      () => ({ type: 'put', cf: 'default', key: randomBytes(1000), value: key(1) }) as const,
    )
    await engine.write(batch, { sync: false })
  }
  for (let round = 0; round < 16; round++) await putAll(500)
  await compact(engine)
  writeFileSync(join(path, 'other'), new Uint8Array(freeBytes() - MiB(14)))

  const iterator = engine.iterate('default')
  await iterator.seekToFirst()
  for (let count = 0; count < 2000; count++) await iterator.next()
  for (let round = 0; round < 2; round++) {
    await putAll(10)
    await expect(compact(engine)).resolves.toBeUndefined()
  }
  iterator.close()
  await engine.close()
})
