import { KiB, NoSpaceError, seededRandom } from '@stratakv/core'
import { describeRaftLog } from '@stratakv/core/internal/compliance'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { countingFileSystem } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { openRaftEngine, type RaftEngine, type RaftEngineOptions } from '../src/index.ts'
import { clock } from './crash/log-workload.ts'
import { indexRange } from './index-range.ts'

/** Ways in which other engines of this format have lost data. Each has a test here. */
describe('known data-loss scenarios', () => {
  const newDisk = () => createMemoryDisk({ random: seededRandom(3) })
  const small = {
    targetFileSize: KiB(4),
    purgeThreshold: KiB(16),
    purgeRewriteThreshold: KiB(4),
    batchCompressionThreshold: 0,
  }
  const open = (disk: MemoryDisk, options: Partial<RaftEngineOptions> = {}) =>
    openRaftEngine({ fileSystem: disk, clock }, { directory: '/log', ...small, ...options })
  const entry = (fill: number, lengthBytes = 100) => new Uint8Array(lengthBytes).fill(fill)
  const key = Uint8Array.of(82)
  const unsynced = { sync: false }

  /** Writes to another region and compacts it, until all files that the append queue has now are purged. */
  async function purgeAll(engine: RaftEngine, regionId = 99): Promise<void> {
    const { appendSpan } = engine.stats
    for (let index = 1 + (engine.lastIndex(regionId) ?? 0); engine.stats.appendSpan[0] <= appendSpan[1]; index++) {
      await engine.write(
        [
          { type: 'append', regionId, firstIndex: index, entries: [entry(index, 900)] },
          { type: 'compact', regionId, index: Math.max(0, index - 2) },
        ],
        unsynced,
      )
      await engine.purge()
    }
  }

  async function reopened(engine: RaftEngine, disk: MemoryDisk): Promise<RaftEngine> {
    await engine.close()
    return open(disk)
  }

  it('sync makes earlier writes survive a power failure', async () => {
    const disk = newDisk()
    const counting = countingFileSystem(disk)
    const engine = await openRaftEngine({ fileSystem: counting, clock }, { directory: '/log' })
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry(1)] }], unsynced)
    const before = disk.syncs.fileCount
    await engine.sync()
    expect(disk.syncs.fileCount).toBe(before + 1)
    for (let cut = 0; cut < 20; cut++) {
      const after = await open(disk.cloneAfterPowerFailure())
      expect(after.lastIndex(1)).toBe(1)
      await after.close()
    }
    await engine.close()
  })

  it('a write that would leave a gap leaves no bytes behind, which would block recovery', async () => {
    const disk = newDisk()
    const engine = await open(disk)
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 5, entries: [entry(1)] }], unsynced)
    const used = engine.usedBytes()
    const hole = engine.write([{ type: 'append', regionId: 1, firstIndex: 9, entries: [entry(1)] }], { sync: true })
    await expect(hole).rejects.toHaveProperty('code', 'RAFT_LOG_GAP')
    expect(engine.usedBytes()).toBe(used)

    const recovered = await reopened(engine, disk)
    expect(indexRange(recovered, 1)).toEqual({ first: 5, last: 5 })
    await recovered.close()
  })

  it('an invalid write does not fail the other writes of its group', async () => {
    const disk = newDisk()
    const engine = await open(disk)
    const outcomes = await Promise.allSettled([
      engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry(1)] }], unsynced),
      engine.write([{ type: 'compact', regionId: 1, index: -1 }], unsynced),
      engine.write([{ type: 'put', regionId: 1.5, key, value: key }], unsynced),
      engine.write([{ type: 'put', regionId: 1, key: new Uint8Array(0), value: key }], unsynced),
      engine.write([{ type: 'append', regionId: 2, firstIndex: 1, entries: [entry(1)] }], unsynced),
    ])
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected', 'rejected', 'fulfilled'])
    expect(engine.regions()).toEqual([1, 2])
    await engine.close()
  })

  it('a deleted value stays deleted after the file with the delete is purged', async () => {
    const disk = newDisk()
    let engine = await open(disk)
    await engine.write([{ type: 'put', regionId: 1, key, value: entry(7) }], unsynced)
    await purgeAll(engine)
    expect(engine.stats.rewriteLiveCount).toBeGreaterThan(0)
    await engine.write([{ type: 'delete', regionId: 1, key }], unsynced)
    await purgeAll(engine)
    engine = await reopened(engine, disk)
    expect(engine.get(1, key)).toBeUndefined()
    await engine.close()
  })

  it('compacted entries stay compacted after the file with the compaction is purged', async () => {
    const disk = newDisk()
    let engine = await open(disk)
    const entries = Array.from({ length: 10 }, (_, at) => entry(at))
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries }], unsynced)
    await purgeAll(engine)
    await engine.write([{ type: 'compact', regionId: 1, index: 8 }], unsynced)
    await purgeAll(engine)
    engine = await reopened(engine, disk)
    expect(indexRange(engine, 1)).toEqual({ first: 8, last: 10 })
    await engine.close()
  })

  it('overwritten entries do not reappear after the log is emptied', async () => {
    const disk = newDisk()
    let engine = await open(disk)
    const entries = Array.from({ length: 10 }, (_, at) => entry(at))
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries }], unsynced)
    await purgeAll(engine)
    // The overwrite drops the entries 5 to 10, and the compaction all others.
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 4, entries: [entry(40)] }], unsynced)
    await engine.write([{ type: 'compact', regionId: 1, index: 5 }], unsynced)
    await purgeAll(engine)
    engine = await reopened(engine, disk)
    expect(engine.firstIndex(1)).toBeUndefined()
    await engine.close()
  })

  it('overwritten entries do not reappear if a compaction empties the log during a purge', async () => {
    const disk = newDisk()
    let duringPurge: (() => Promise<unknown>) | undefined
    const fileSystem = new InterceptedFileSystem(disk, async (call, run) => {
      const now = call.operation === 'write' && call.path.endsWith('.rewrite') ? duringPurge : undefined
      if (now !== undefined) duringPurge = undefined
      await now?.()
      return run()
    })
    const engine = await openRaftEngine({ fileSystem, clock }, { directory: '/log', ...small })
    const entries = Array.from({ length: 10 }, (_, at) => entry(at))
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries }], unsynced)
    await purgeAll(engine)
    // The overwrite is in a file that will be purged, the compaction in one that stays.
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 4, entries: [entry(40)] }], unsynced)
    duringPurge = () => engine.write([{ type: 'compact', regionId: 1, index: 5 }], unsynced)
    const cutSeq = engine.stats.appendSpan[1]
    await purgeAll(engine)
    expect(duringPurge, 'the compaction has run').toBeUndefined()
    expect(engine.stats.appendSpan[0]).toBeGreaterThan(cutSeq)
    await engine.close()
    const again = await open(disk)
    expect(again.firstIndex(1)).toBeUndefined()
    await again.close()
  })

  it('a compaction is not lost if recovery first replays an append over the same entries', async () => {
    const disk = newDisk()
    let engine = await open(disk)
    const entries = Array.from({ length: 5 }, (_, at) => entry(at))
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries }], unsynced)
    await purgeAll(engine)
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: entries.slice(0, 3) }], unsynced)
    await engine.write([{ type: 'compact', regionId: 1, index: 2 }], unsynced)
    engine = await reopened(engine, disk)
    await purgeAll(engine)
    engine = await reopened(engine, disk)
    expect(indexRange(engine, 1)).toEqual({ first: 2, last: 3 })
    await engine.close()
  })

  it('the clean tombstone of an old region does not delete a recreated one', async () => {
    const disk = newDisk()
    let engine = await open(disk)
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry(1), entry(2)] }], unsynced)
    await engine.write([{ type: 'put', regionId: 1, key, value: entry(1) }], unsynced)
    await purgeAll(engine)
    await engine.write([{ type: 'clean', regionId: 1 }], unsynced)
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 50, entries: [entry(50)] }], unsynced)

    for (const round of ['first', 'second']) {
      await purgeAll(engine)
      engine = await reopened(engine, disk)
      expect(indexRange(engine, 1), `after the ${round} purge`).toEqual({ first: 50, last: 50 })
      expect(engine.get(1, key), `after the ${round} purge`).toBeUndefined()
    }
    await engine.close()
  })

  it('rewritten data does not outlive the unsynced write that it depends on', async () => {
    const disk = newDisk()
    const engine = await open(disk)
    const entries = Array.from({ length: 10 }, (_, at) => entry(at))
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries }], { sync: true })
    await purgeAll(engine)
    const synced = (await describeRaftLog(engine))[0]
    // The writer does not sync, so the purge must sync before dropping the replaced data.
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 3, entries: [entry(33)] }], unsynced)
    const replaced = (await describeRaftLog(engine))[0]
    await purgeAll(engine, 98)
    for (let cut = 0; cut < 20; cut++) {
      const after = await open(disk.cloneAfterPowerFailure())
      expect([synced, replaced]).toContain((await describeRaftLog(after))[0])
      await after.close()
    }
    await engine.close()
  })

  it('engines do not share cached blocks', async () => {
    const [left, right] = [newDisk(), newDisk()]
    const engines = [await open(left), await open(right)]
    for (const [at, engine] of engines.entries()) {
      await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry(at)] }], unsynced)
    }
    const read = async () => Promise.all(engines.map(async (engine) => (await engine.entry(1, 1))![0]))
    expect(await read(), 'from the disks').toEqual([0, 1])
    expect(await read(), 'from the caches').toEqual([0, 1])
    for (const engine of engines) await engine.close()
  })

  it('the reserved marker key is rejected', async () => {
    const engine = await open(newDisk())
    const markerKey = Uint8Array.of(0x5f, 0x5f, 1)
    const put = (putKey: Uint8Array) => engine.write([{ type: 'put', regionId: 1, key: putKey, value: key }], unsynced)
    await expect(put(markerKey)).rejects.toHaveProperty('code', 'RAFT_ENGINE_RESERVED_KEY')
    await expect(put(markerKey.subarray(0, 2)), 'a prefix of it').resolves.toBeGreaterThan(0)
    await engine.close()
  })

  it('recycling is rejected for version 1, whose stale batches would pass as new', async () => {
    const rejected = open(newDisk(), { formatVersion: 1, enableLogRecycle: true })
    await expect(rejected).rejects.toHaveProperty('code', 'RAFT_ENGINE_OPTION')
    await expect(rejected).rejects.toThrow(/raft-engine\.enable-log-recycle is true; expected false when/)
    const engine = await open(newDisk(), { formatVersion: 1 })
    await purgeAll(engine)
    expect(engine.stats.recycledFileCount).toBe(0)
    await engine.close()
  })

  it('a full disk gives a typed error, and the log continues in the spill directory', async () => {
    const disk = newDisk()
    let isFull = false
    const fileSystem = new InterceptedFileSystem(disk, async (call, run) => {
      if (!isFull || !call.path.startsWith('/log')) return run()
      if (call.operation === 'diskSpace')
        return { capacityBytes: 1000, availableBytes: 0 } as Awaited<ReturnType<typeof run>>
      if (call.operation === 'write' || call.operation === 'allocate') throw new NoSpaceError(call.path)
      return run()
    })
    const options = { directory: '/log', spillDirectory: '/spill', ...small }
    const engine = await openRaftEngine({ fileSystem, clock }, options)
    const append = (index: number) =>
      engine.write([{ type: 'append', regionId: 1, firstIndex: index, entries: [entry(index)] }], { sync: true })
    await append(1)
    isFull = true
    await append(2)
    await append(3)
    expect((await disk.list('/spill')).map(({ name }) => name)).toContain('0000000000000002.raftlog')
    isFull = false
    await engine.close()
    const again = await openRaftEngine({ fileSystem: disk, clock }, options)
    expect((await again.entries(1, 1, 4)).map((bytes) => bytes[0])).toEqual([1, 2, 3])
    await again.close()

    // Without a spill directory the caller gets the error, and the same write succeeds once there is space.
    await disk.removeDirectory('/log')
    const single = await openRaftEngine({ fileSystem, clock }, { directory: '/log', ...small })
    isFull = true
    await expect(
      single.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry(1)] }], { sync: true }),
    ).rejects.toBeInstanceOf(NoSpaceError)
    isFull = false
    await single.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry(1)] }], { sync: true })
    expect(await single.entry(1, 1)).toEqual(entry(1))
    await single.close()
  })
})
