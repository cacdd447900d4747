import { deepStrictEqual } from 'node:assert'
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import {
  EnginePoisonedError,
  emptyBytes,
  KiB,
  NoSpaceError,
  type Random,
  randomBelow,
  seededRandom,
} from '@stratakv/core'
import { openSqliteEngine } from '@stratakv/sqlite-engine'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { type FileImages, open, puts, readAll, readFiles, temporaryDirectory, writeFiles } from './engine-files.ts'

const sectorBytes = 512

function restoreSyncs(): void {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
}
afterEach(restoreSyncs)

/** Calls `onSync` instead of fdatasync. */
async function interceptSyncs(onSync: (fd: number) => void): Promise<void> {
  await using handle = await fs.promises.open(import.meta.filename)
  vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'datasync').mockImplementation(async function (
    this: FileHandle,
  ) {
    onSync(this.fd)
  })
  vi.spyOn(fs, 'fdatasyncSync').mockImplementation(onSync)
  syncBuiltinESMExports()
}

/** The size, and each sector, is either as it was at the last sync or as it is now. */
function afterPowerFailure(synced: Buffer, current: Buffer, random: Random): Buffer {
  const bytes = Buffer.alloc((randomBelow(random, 2) === 0 ? synced : current).length)
  const flipOdds = [2, 50, 1e6][randomBelow(random, 3)]!
  synced.copy(bytes)
  for (
    let at = 0, isWritten = randomBelow(random, 2) === 0;
    at < Math.min(bytes.length, current.length);
    at += sectorBytes
  ) {
    if (isWritten) current.copy(bytes, at, at, at + sectorBytes)
    if (randomBelow(random, flipOdds) === 0) isWritten = !isWritten
  }
  return bytes
}

async function checkPowerFailures(commitCount: number, imagesPerSync: number): Promise<void> {
  const [path, random] = [temporaryDirectory(), seededRandom(commitCount)]
  const engine = await open(path, { cacheBytes: KiB(64), checkpointBytes: KiB(128) })
  const synced = readFiles(path)
  const crashes: { files: FileImages; acknowledged: number }[] = []
  let acknowledged = 0
  await interceptSyncs((fd) => {
    const current = Object.entries(readFiles(path))
    for (let count = 0; count < imagesPerSync; count++) {
      const files = current.map(([name, bytes]) => [name, afterPowerFailure(synced[name]!, bytes, random)])
      crashes.push({ files: Object.fromEntries(files), acknowledged })
    }
    for (const [name, bytes] of current)
      if (fs.statSync(join(path, name)).ino === fs.fstatSync(fd).ino) synced[name] = bytes
  })
  const states = [new Map<number, string>()]
  for (let number = 1; number <= commitCount; number++) {
    const [first, value] = [20 * randomBelow(random, 6), `${number},`.repeat(number % 5 === 0 ? 1500 : 200)]
    states.push(new Map(states.at(-1)))
    for (let index = first; index < first + 30; index++) states[number]!.set(index, value)
    await engine.write(puts(30, value, first), { sync: number % 3 === 0 })
    if (number % 3 === 0) acknowledged = number
    if (number % 20 === 0) await engine.compactRange!('default', emptyBytes, emptyBytes)
  }
  await engine.close()
  restoreSyncs()
  for (const crash of [...crashes, { files: synced, acknowledged: commitCount }]) {
    const recovered = await openSqliteEngine({ path: writeFiles(crash.files, path), readOnly: true })
    const values = await readAll(recovered).finally(() => recovered.close())
    const number = Math.max(0, ...[...values.values()].map((value) => Number.parseInt(value, 10)))
    expect(number).toBeGreaterThanOrEqual(crash.acknowledged)
    deepStrictEqual(values, states[number])
  }
}

it('recovers a prefix of its commits, with all synced ones, after a power failure before any sync', () =>
  checkPowerFailures(8, 2))
it('does so across many checkpoints and compactions', { tags: 'long' }, () => checkPowerFailures(50, 8))

it('never acknowledges a write after a sync has failed', async () => {
  const engine = await open()
  await engine.write(puts(1, 'first'), { sync: true })
  await interceptSyncs(() => {
    restoreSyncs()
    throw Object.assign(new Error('injected'), { code: 'EIO' })
  })
  const writes = await Promise.allSettled([1, 2].map((index) => engine.write(puts(1, 'next', index), { sync: true })))
  expect(writes.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  await expect(engine.syncWal()).rejects.toThrow(EnginePoisonedError)
})

it.for([
  ['commit', KiB(8192)],
  ['checkpoint', KiB(256)],
] as const)(
  'keeps its data readable if the disk fills up in a %s',
  { tags: 'slow' },
  async ([, checkpointBytes], { skip }) => {
    const path = temporaryDirectory()
    skip(
      spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=2m', 'tmpfs', path]).status !== 0,
      'mounting needs Linux and root',
    )
    onTestFinished(() => void spawnSync('umount', ['--lazy', path]))
    let engine = await open(path, { checkpointBytes, cacheBytes: KiB(64) })
    let count = 0
    const write = async () => {
      await engine.write(puts(50, 'x'.repeat(2000), count), { sync: true })
      count += 50
    }
    await expect(async () => {
      for (;;) await write()
    }).rejects.toThrow(NoSpaceError)
    await expect(write()).rejects.toThrow(EnginePoisonedError)
    expect((await readAll(engine)).size).toBe(count)
    await engine.close()
    engine = await open(path, { checkpointBytes })
    expect((await readAll(engine)).size).toBe(count)
    spawnSync('mount', ['-o', 'remount,size=16m', path])
    await write()
    await engine.close()
    expect((await readAll(await open(path))).size).toBe(count)
  },
)
