/**
 * RUNS=200 gives the full run.
 * @module-tag long
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { bytesCodec, DiskFullError, open, SnapshotTooOldError } from '@stratakv/kv'
import { StorageNode } from '@stratakv/server'
import { afterEach, beforeEach, expect, it, onTestFinished, type TestContext, vi } from 'vitest'
import { collect } from './open-database.ts'
import { bundledKv, Opener, temporaryDirectory } from './support/opener.ts'

const runCount = Number(process.env.RUNS ?? 30)
const dayMs = 24 * 3600_000
afterEach(() => void vi.useRealTimers())

// Warnings are expected, because these tests move the clock and fill disks.
beforeEach(() => {
  const ignore = () => {}
  process.on('warning', ignore)
  return () => void process.off('warning', ignore)
})

function filesOf(directory: string) {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).flatMap((name) => {
    const file = statSync(join(directory, name), { throwIfNoEntry: false })
    return file ? [{ name, size: file.size, mtimeMs: file.mtimeMs }] : []
  })
}

/** Skips the test without the privileges for that. */
function mountSmallDisk({ skip }: TestContext, size: string): string {
  const directory = temporaryDirectory()
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', directory]).status !== 0) skip()
  onTestFinished(() => void execFileSync('umount', ['--lazy', directory]))
  return directory
}

it(`stays small over ${runCount} short runs that overwrite 1 MiB`, async () => {
  const directory = temporaryDirectory()
  vi.useFakeTimers({ toFake: ['Date'] })
  const sizes: number[] = []
  for (let run = 0; run < runCount; run++) {
    vi.advanceTimersByTime(dayMs)
    const db = await open(directory, { codec: bytesCodec })
    await db.transaction((tx) => {
      for (let index = 0; index < 20; index++) tx.set(['report', index], randomBytes(50 * 1024))
      tx.set(['session', run], Uint8Array.of(1), { ttlMs: 1000 })
    })
    await sleep(1500)
    await db.close()
    sizes.push(Math.ceil(filesOf(directory).reduce((sum, { size }) => sum + size, 0) / 2 ** 20))
  }
  console.log(`MiB after each run: ${sizes}`)
  expect(Math.max(...sizes)).toBeLessThan(20)
  await using node = await StorageNode.open({ dataDir: directory })
  // The reports, and the last sessions with their entries in the expiry index.
  expect((await collect((await node.snapshot()).scan({}))).length).toBeLessThan(20 + 10)
})

it('rejects a snapshot whose versions it has removed, without a delay', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  await using db = await open(temporaryDirectory())
  await db.set(['a'], 1)
  const snapshot = await db.snapshot()
  await db.set(['a'], 2)
  vi.advanceTimersByTime(dayMs)
  for (let value: unknown = 1; value === 1; await sleep(10)) {
    value = await snapshot.get(['a']).catch((error) => error)
    if (value !== 1) expect(value).toBeInstanceOf(SnapshotTooOldError)
  }
})

it('writes nothing while it is idle, and still deletes a key when it expires', async () => {
  const directory = temporaryDirectory()
  await using db = await open(directory)
  await using _ = await (await import(await bundledKv())).open(directory)
  const changes = collect(db.watch(), 1)
  await db.set(['session'], 1, { ttlMs: dayMs })
  await changes
  // The Raft log is compacted once more, within 20 s.
  await sleep(30_000)
  // RocksDB logs statistics every ten minutes, first at a time that depends on how many databases the process has opened.
  const dataFiles = () => filesOf(directory).filter(({ name }) => !basename(name).startsWith('LOG'))
  const before = dataFiles()
  await sleep(25_000)
  expect(dataFiles()).toEqual(before)
  const deleted = collect(db.watch(), 1)
  await db.get(['session'])
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + dayMs })
  expect(await deleted).toMatchObject([{ key: ['session'], value: undefined }])
})

it('fails a write on a full disk without retries, and accepts writes again after clear', async (context) => {
  const directory = mountSmallDisk(context, '64m')
  await using db = await open(directory, { codec: bytesCodec })
  const write = (index: number) => db.set(['files', 'long name '.repeat(20), index], randomBytes(100_000))
  // Failures in a row, because space comes back when the logs are truncated.
  for (let index = 0, failureCount = 0; failureCount < 50; index++) {
    const error = await write(index).then(
      () => undefined,
      (error) => error,
    )
    failureCount = error === undefined ? 0 : failureCount + 1
    if (error === undefined) continue
    expect(error).toBeInstanceOf(DiskFullError)
    await sleep(100)
  }
  await db.clear(['files'])
  for (let index = 0; index < 100; index++)
    await expect
      .poll(() =>
        write(index).then(
          () => true,
          () => false,
        ),
      )
      .toBe(true)
})

it('clears more keys than the reserve has room for, with SQLite', async (context) => {
  await using db = await open(mountSmallDisk(context, '32m'), { config: { 'storage.engine': 'sqlite' } })
  const write = () =>
    db
      .transaction((tx) => {
        for (let count = 0; count < 200; count++) tx.set(['keys', randomBytes(150).toString('hex')], 1)
      })
      .then(
        () => true,
        (error) => (error instanceof DiskFullError ? sleep(100, false) : Promise.reject(error)),
      )
  for (let failureCount = 0; failureCount < 30;) failureCount = (await write()) ? 0 : failureCount + 1
  await db.clear(['keys'])
  expect(await db.count()).toBe(0)
  await expect.poll(write).toBe(true)
})

it('continues after another program has filled the disk completely', async (context) => {
  const directory = mountSmallDisk(context, '64m')
  await using db = await open(join(directory, 'data'), { codec: bytesCodec })
  await db.set(['kept'], Uint8Array.of(1))
  expect(() => writeFileSync(join(directory, 'other'), Buffer.alloc(65 * 2 ** 20))).toThrow('ENOSPC')
  await expect(db.set(['large'], randomBytes(3 * 2 ** 20))).rejects.toThrow()
  rmSync(join(directory, 'other'))
  await expect
    .poll(() =>
      db.set(['after'], Uint8Array.of(2)).then(
        () => true,
        () => false,
      ),
    )
    .toBe(true)
  expect(await db.get(['kept'])).toEqual(Uint8Array.of(1))
})

it('reads a read-only file system, including what a killed process had only logged', async (context) => {
  const directory = mountSmallDisk(context, '256m')
  const first = await open(directory)
  await first.set(['flushed'], 'x'.repeat(10_000))
  await first.close()
  const writer = await Opener.open(directory)
  await writer.run(({ db }) => db.set(['logged'], 2))
  await writer.kill()
  execFileSync('mount', ['-o', 'remount,ro', directory])
  await expect(open(directory)).rejects.toThrow('EROFS')
  const script = `import { open } from '${await bundledKv()}'; await open('${directory}', { readOnly: true })`
  expect(spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' }).stderr).toBe('')
  await using db = await open(directory, { readOnly: true })
  await using again = await open(directory, { readOnly: true })
  expect([await db.getMany([['flushed'], ['logged']]), await again.count()]).toEqual([['x'.repeat(10_000), 2], 2])
})
