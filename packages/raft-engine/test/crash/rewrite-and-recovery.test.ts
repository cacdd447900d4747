import { type FileSystem, KiB, type RaftLogChange, seededRandom } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { faultyFileSystem } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'
import { openRaftEngine, type RaftEngine } from '../../src/index.ts'
import { clock } from './log-workload.ts'

const options = {
  directory: '/log',
  targetFileSize: KiB(16),
  purgeThreshold: KiB(32),
  purgeRewriteThreshold: KiB(16),
  purgeRewriteGarbageRatio: 0,
  batchCompressionThreshold: 0,
  readCacheSize: 0,
}
const synced = { sync: true }
const newDisk = () => createMemoryDisk({ random: seededRandom(1) })
const open = (fileSystem: FileSystem) => openRaftEngine({ fileSystem, clock }, options)

function append(regionId: number, firstIndex: number, count = 1, bytes = 10): RaftLogChange[] {
  const entries = Array.from({ length: count }, (_, at) => new Uint8Array(bytes).fill(firstIndex + at))
  return [{ type: 'append', regionId, firstIndex, entries }]
}

/** The first byte of each entry of region 1 from `from` up to `to`, which `append` has set to its index. */
async function read(engine: RaftEngine, from: number, to: number) {
  return (await engine.entries(1, from, to)).map((entry) => entry[0])
}

/** Region 1 has the entries 2 to 7 in the rewrite queue. The next purge rewrites them as an atomic group of three files. */
async function openBeforeRewrite(fileSystem: FileSystem): Promise<RaftEngine> {
  const engine = await open(fileSystem)
  await engine.write(append(1, 1, 7, KiB(50)), synced)
  for (let index = 1; index < 10; index++) await engine.write(append(2, index, 1, KiB(16)), synced)
  await engine.write([{ type: 'clean', regionId: 2 }], synced)
  await engine.purge()
  await engine.write([{ type: 'compact', regionId: 1, index: 2 }], synced)
  expect(engine.stats.rewriteLiveCount).toBe(6)
  return engine
}

it('a power failure during a rewrite of the rewrite queue loses no entry', async () => {
  const disk = newDisk()
  const engine = await openBeforeRewrite(disk)
  const [, lastOld] = engine.stats.rewriteSpan
  const cuts: MemoryDisk[] = []
  disk.onSync(() => void cuts.push(disk.cloneAfterPowerFailure()))
  await engine.purge()
  expect(engine.stats.rewriteSpan, 'three new files replace the old ones').toEqual([lastOld + 1, lastOld + 3])
  expect(cuts).not.toHaveLength(0)
  for (const cut of cuts) expect(await read(await open(cut), 2, 8)).toEqual([2, 3, 4, 5, 6, 7])
})

it('the first file of an atomic group is kept when its entries are compacted during the rewrite', async () => {
  const disk = newDisk()
  let onWrite: (() => Promise<unknown>) | undefined
  const engine = await openBeforeRewrite(
    new InterceptedFileSystem(disk, async ({ operation, path, offset }, run) => {
      if (operation === 'write' && path.endsWith('.rewrite') && offset! > 0) await onWrite?.()
      return run()
    }),
  )
  onWrite = () => engine.write([{ type: 'compact', regionId: 1, index: 6 }], synced)
  await engine.purge()
  expect(engine.firstIndex(1)).toBe(6)
  expect(await read(await open(disk.cloneAfterPowerFailure()), 6, 8)).toEqual([6, 7])
})

it('an in-flight read returns its entries even if a concurrent rewrite moves them', async () => {
  let gate: Promise<unknown> | undefined
  const engine = await openBeforeRewrite(
    new InterceptedFileSystem(newDisk(), async ({ operation }, run) => {
      if (operation === 'read') await gate
      return run()
    }),
  )
  const [, lastOld] = engine.stats.rewriteSpan
  let release = (_?: unknown) => {}
  gate = new Promise((resolve) => {
    release = resolve
  })
  const reading = read(engine, 2, 8)
  gate = undefined
  const purging = engine.purge()
  // The memory disk needs only microtasks, so the purge has gone as far as it can after this.
  await new Promise(setImmediate)
  expect(engine.stats.rewriteSpan[1]).toBe(lastOld + 3)
  release()
  expect(await reading).toEqual([2, 3, 4, 5, 6, 7])
  await purging
})

it('recovery handles an append that overwrites entries below the first index of the append queue', async () => {
  const disk = newDisk()
  const engine = await openBeforeRewrite(disk)
  await engine.write(append(1, 8, 2), synced)
  await engine.write(append(1, 5, 2), synced)
  const again = await open(disk.cloneAfterPowerFailure())
  expect(again.lastIndex(1)).toBe(6)
  // Entry 4 is still the large, rewritten one. Entries 5 and 6 are the small new ones.
  expect((await again.entries(1, 4, 7)).map(({ length }) => length)).toEqual([KiB(50), 10, 10])
})

it.each(['ENOSPC', 'EIO'] as const)('a write succeeds when only preallocation fails with %s', async (errno) => {
  const disk = newDisk()
  const fileSystem = faultyFileSystem(disk, { random: seededRandom(1) })
  const engine = await open(fileSystem)
  const armed = fileSystem.arm({ on: 'allocate', nth: 1, times: 100, fault: { type: 'error', errno } })
  await engine.write(append(1, 1), synced)
  expect(armed.firedCount).toBeGreaterThan(0)
  expect(await read(await open(disk.cloneAfterPowerFailure()), 1, 2)).toEqual([1])
})

it('unsynced entries that were recovered after a process crash survive a power failure', async () => {
  const disk = newDisk()
  // A crashed process holds no lock.
  const lock = disk.lock.bind(disk)
  disk.lock = async (path) => {
    const held = await lock(path)
    await held.release()
    return held
  }
  // The entry fills its file, so recovery has no preallocated space to truncate.
  await (await open(disk)).write(append(1, 1, 1, KiB(20)), { sync: false })
  expect((await open(disk)).lastIndex(1)).toBe(1)
  for (let seed = 1; seed <= 5; seed++)
    expect((await open(disk.cloneAfterPowerFailure(seededRandom(seed)))).lastIndex(1)).toBe(1)
})
