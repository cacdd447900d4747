// @module-tag slow
import { type FileSystem, KiB, MiB, type RaftLogChange, seededRandom } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { openRaftEngine, type RaftEngine, type RaftEngineListener, type RaftEngineOptions } from '../src/index.ts'
import { clock } from './crash/log-workload.ts'
import { indexRange } from './index-range.ts'

const [targetFileSize, purgeThreshold] = [KiB(16), KiB(128)]

function open(fileSystem: FileSystem, options: Partial<RaftEngineOptions> = {}, listeners: RaftEngineListener[] = []) {
  return openRaftEngine(
    { fileSystem, clock, listeners },
    { directory: '/log', targetFileSize, purgeThreshold, batchCompressionThreshold: 0, ...options },
  )
}

const newDisk = () => createMemoryDisk({ random: seededRandom(1) })

/** Generates the writes of one region. Each appends one entry, which is filled with its index. */
class Region {
  readonly id: number
  #nextIndex = 1

  constructor(id: number) {
    this.id = id
  }

  /** Every tenth write also compacts all but the `keep` entries before it. Without `keep`, nothing is compacted. */
  next(payloadBytes: number, { keep }: { keep?: number } = {}): RaftLogChange[] {
    const index = this.#nextIndex++
    const entry = new Uint8Array(payloadBytes).fill(index)
    const changes: RaftLogChange[] = [{ type: 'append', regionId: this.id, firstIndex: index, entries: [entry] }]
    if (keep !== undefined && index % 10 === 0)
      changes.push({ type: 'compact', regionId: this.id, index: index - keep })
    return changes
  }
}

async function diskBytes(disk: MemoryDisk): Promise<number> {
  let total = 0
  for (const { name } of await disk.list('/log')) total += (await disk.stat(`/log/${name}`))?.sizeBytes ?? 0
  return total
}

/** Writes once to all regions and then purges, `roundCount` times. Returns the disk space in use after each round. */
async function writeAndPurge(
  engine: RaftEngine,
  disk: MemoryDisk,
  regions: readonly Region[],
  roundCount: number,
): Promise<number[]> {
  const used: number[] = []
  for (let round = 0; round < roundCount; round++) {
    await Promise.all(regions.map((region) => engine.write(region.next(64, { keep: 5 }), { sync: false })))
    await engine.purge()
    used.push(await diskBytes(disk))
  }
  return used
}

it('a large rewrite queue takes its space from the append queue and the recycled files', async () => {
  const disk = newDisk()
  const engine = await open(disk, { targetFileSize: KiB(8) })
  const busy = Array.from({ length: 20 }, (_, index) => new Region(index + 1))
  await writeAndPurge(engine, disk, busy, 150)

  // These regions stay idle, so their 100 KiB move to the rewrite queue.
  for (let id = 100; id < 200; id++) await engine.write(new Region(id).next(KiB(1), { keep: 5 }), { sync: false })
  const used = await writeAndPurge(engine, disk, busy, 400)
  expect(Math.max(...used.slice(200))).toBeLessThan(2 * purgeThreshold)
  await engine.close()
})

it('an empty rewrite queue leaves the whole threshold to the append queue', async () => {
  const disk = newDisk()
  const engine = await open(disk, { enableLogRecycle: false })
  const region = new Region(1)
  let maxFileCount = 0
  for (let round = 0; round < 40; round++) {
    await engine.write(region.next(KiB(4), { keep: 0 }), { sync: false })
    await engine.purge()
    const files = await disk.list('/log')
    maxFileCount = Math.max(maxFileCount, files.filter(({ name }) => name.endsWith('.raftlog')).length)
  }
  expect(maxFileCount).toBe(purgeThreshold / targetFileSize)
  await engine.close()
})

it('frees the closed files below the threshold if space is short', async () => {
  const disk = newDisk()
  const engine = await open(disk)
  const region = new Region(1)
  for (let round = 0; round < 20; round++) await engine.write(region.next(KiB(4), { keep: 0 }), { sync: false })
  await engine.purge()
  expect(await diskBytes(disk), 'an ordinary purge frees nothing').toBeGreaterThan(20 * KiB(4))

  await engine.purge({ isSpaceShort: true })
  expect(await diskBytes(disk)).toBeLessThan(2 * targetFileSize)
  expect(await engine.entries(1, 20, 21)).toEqual([new Uint8Array(KiB(4)).fill(20)])
  await engine.close()
})

it('frees sparse files while space is short, although their live entries are larger than the files', async () => {
  const engine = await open(newDisk(), { purgeThreshold: MiB(1), batchCompressionThreshold: 256 })
  // One entry in twenty belongs to region 1 and stays live. Zeros compress well.
  const liveCount = 1000 / 20
  for (let count = 0; count < 1000; count++) await engine.append(count % 20 === 0 ? 1 : 2, [new Uint8Array(KiB(4))])
  await engine.write([{ type: 'clean', regionId: 2 }], { sync: true })
  const bytesBefore = engine.usedBytes()
  expect(bytesBefore).toBeLessThan(liveCount * KiB(4))

  await engine.purge({ isSpaceShort: true })

  expect(engine.usedBytes()).toBeLessThan(bytesBefore / 4)
  expect(await engine.entries(1, 1, liveCount + 1)).toHaveLength(liveCount)
  await engine.close()
})

it('copies no files that are mostly live while space is short, and frees them once they are not', async () => {
  const disk = newDisk()
  const engine = await open(disk, { purgeThreshold: MiB(1) })
  const quiet = new Region(99)
  for (let count = 0; count < 40; count++) await engine.write(quiet.next(8), { sync: false })
  const regions = [1, 2, 3, 4].map((id) => new Region(id))
  // Nine entries each, one short of the first compaction.
  for (let round = 0; round < 9; round++)
    for (const region of regions) await engine.write(region.next(KiB(4), { keep: 0 }), { sync: false })
  const bytesBefore = engine.usedBytes()
  await engine.purge({ isSpaceShort: true })
  expect(engine.usedBytes()).toBe(bytesBefore)

  for (const { id } of regions) await engine.write([{ type: 'compact', regionId: id, index: 10 }], { sync: false })
  await engine.purge({ isSpaceShort: true })
  expect(engine.usedBytes()).toBeLessThan(2 * targetFileSize)
  expect(await engine.entries(quiet.id, 1, 41)).toHaveLength(40)
  await engine.close()
})

it('stays within twice the threshold if each write is several times as large as a file', async () => {
  const disk = newDisk()
  const engine = await open(disk, { purgeThreshold: KiB(256) })
  let peakBytes = 0
  for (let index = 1; index <= 40; index++) {
    const append = { type: 'append', regionId: 1, firstIndex: index, entries: [new Uint8Array(KiB(48))] } as const
    await engine.write([append, { type: 'compact', regionId: 1, index }], { sync: false })
    await engine.purge()
    peakBytes = Math.max(peakBytes, await diskBytes(disk))
  }
  expect(peakBytes).toBeLessThan(2 * KiB(256))
  await engine.close()
})

it('a purge ends if little was written after a file that is larger than its target size', async () => {
  const clock = simulatedClock()
  const options = { directory: '/log', targetFileSize: KiB(16), batchCompressionThreshold: 0 }
  const engine = await openRaftEngine({ fileSystem: newDisk(), clock }, options)
  const region = new Region(1)
  await engine.write(region.next(KiB(64), { keep: 0 }), { sync: false })
  await engine.purge()

  // After 30 seconds, files are purged even below the threshold.
  await clock.advance(30_000)
  await engine.write(region.next(8, { keep: 0 }), { sync: false })
  await expect(engine.purge()).resolves.toEqual([])
  await engine.close()
})

it('rewrites a region that never compacts even while space is short', async () => {
  const engine = await open(newDisk())
  const stuck = new Region(1)
  for (let count = 0; count < 50; count++) await engine.write(stuck.next(8), { sync: false })
  const busy = new Region(2)
  for (let round = 0; round < 100; round++) {
    await engine.write(busy.next(KiB(4), { keep: 0 }), { sync: false })
    await engine.purge({ isSpaceShort: true })
  }
  expect(engine.usedBytes()).toBeLessThan(purgeThreshold)
  expect(engine.stats.rewriteLiveCount).toBeGreaterThanOrEqual(50)
  expect(indexRange(engine, stuck.id)).toEqual({ first: 1, last: 50 })
  await engine.close()
})

it('rejects an unknown option of purge', async () => {
  const engine = await open(newDisk())
  await expect(engine.purge({ isFull: true } as never)).rejects.toThrow(/isFull/)
  await engine.close()
})

it('many small live entries do not hide large obsolete ones in the rewrite queue', async () => {
  const disk = newDisk()
  const engine = await open(disk, { targetFileSize: KiB(8) })
  for (let id = 100; id < 500; id++) await engine.write(new Region(id).next(8, { keep: 5 }), { sync: false })

  // Each of these regions is removed after its only entry has been rewritten.
  const used: number[] = []
  for (let id = 1000; id < 1200; id++) {
    await engine.write(new Region(id).next(KiB(2), { keep: 5 }), { sync: false })
    if (id >= 1020) await engine.write([{ type: 'clean', regionId: id - 20 }], { sync: false })
    await engine.write([...new Region(1).next(KiB(8), { keep: 0 }), { type: 'clean', regionId: 1 }], { sync: false })
    await engine.purge()
    used.push(await diskBytes(disk))
  }
  expect(Math.max(...used)).toBeLessThan(2 * purgeThreshold)
  await engine.close()
})

it('a rewrite queue that is mostly live is not rewritten on a disk without room for the copy', async () => {
  const disk = createMemoryDisk({ random: seededRandom(1) }, { capacityBytes: MiB(2) })
  const options = { targetFileSize: KiB(8), enableLogRecycle: false }
  const busy = Array.from({ length: 20 }, (_, index) => new Region(index + 1))
  const first = await open(disk, options)
  for (let id = 100; id < 200; id++) await first.write(new Region(id).next(KiB(1), { keep: 5 }), { sync: false })
  await writeAndPurge(first, disk, busy, 150)
  await first.write([{ type: 'clean', regionId: 100 }], { sync: true })
  await first.close()

  const engine = await open(disk, options)
  // Leaves 80 KiB free. A copy of the 99 KiB of live entries in the rewrite queue would fail for lack of space.
  const other = await disk.open('/other', 'create')
  await other.writeAt([new Uint8Array((await disk.diskSpace('/log')).availableBytes - KiB(80))], 0)
  await other.close()
  await expect(writeAndPurge(engine, disk, busy, 150)).resolves.toHaveLength(150)
  await engine.close()
})

describe('a region that stops compacting', () => {
  for (const [name, options] of [
    ['with recycling', {}],
    ['in version 1', { formatVersion: 1 }],
  ] as const) {
    it(`cannot make the log grow: 999 active ones and one idle, disk use flat, ${name}`, {
      timeout: 300_000,
    }, async () => {
      const disk = newDisk()
      const limits = { targetFileSize: KiB(128), purgeThreshold: KiB(2048) }
      const engine = await open(disk, { ...limits, ...options })
      // Five entries and no further writes: they would stay in the oldest file forever.
      const idle = new Region(1000)
      for (let count = 0; count < 5; count++) await engine.write(idle.next(64, { keep: 5 }), { sync: true })
      const active = Array.from({ length: 999 }, (_, at) => new Region(at + 1))
      const used = await writeAndPurge(engine, disk, active, 150)

      const settledBytes = Math.max(...used.slice(50, 100))
      expect(Math.max(...used.slice(100)), 'peak of the last third').toBeLessThanOrEqual(settledBytes * 1.1)
      // The bound is the threshold, half as much again in spare files, and the rewritten data.
      expect(settledBytes).toBeLessThan(2 * limits.purgeThreshold)
      const writtenBytes = engine.stats.appendSpan[1] * limits.targetFileSize
      expect(writtenBytes).toBeGreaterThan(3 * limits.purgeThreshold)
      expect(indexRange(engine, idle.id)).toEqual({ first: 1, last: 5 })
      expect((await engine.entries(idle.id, 1, 6)).map((entry) => entry[0])).toEqual([1, 2, 3, 4, 5])
      await engine.close()
    })
  }

  it('with many entries is reported nine times and rewritten the tenth time', async () => {
    const disk = newDisk()
    const engine = await open(disk)
    const [busy, stuckId] = [new Region(1), 7]
    const entries = Array.from({ length: 200 }, (_, at) => new Uint8Array(64).fill(at))
    await engine.write([{ type: 'append', regionId: stuckId, firstIndex: 1, entries }], { sync: true })

    const oldestFile = engine.stats.appendSpan[0]
    let reportCount = 0
    while (engine.stats.appendSpan[0] === oldestFile) {
      for (let count = 0; count < 50; count++) await engine.write(busy.next(600, { keep: 5 }), { sync: false })
      if ((await engine.purge()).includes(stuckId)) reportCount++
      expect(reportCount).toBeLessThan(12)
    }

    // The purge that rewrites the region reports it too.
    expect(reportCount).toBe(9 + 1)
    expect(engine.stats.rewriteLiveCount).toBeGreaterThanOrEqual(entries.length)
    expect((await engine.entries(stuckId, 1, 201)).map((entry) => entry[0])).toEqual(entries.map((entry) => entry[0]))
    await engine.close()
  })
})

describe('purging', () => {
  it('rewrites a large region as an atomic group, and recovers it after a restart and a second rewrite', async () => {
    const disk = newDisk()
    const options = { purgeThreshold: KiB(32), purgeRewriteThreshold: KiB(16), purgeRewriteGarbageRatio: 0 }
    let engine = await open(disk, options)
    const entries = Array.from({ length: 20 }, (_, at) => new Uint8Array(30_000).fill(at))
    for (const [at, entry] of entries.entries()) {
      await engine.write([{ type: 'append', regionId: 1, firstIndex: at + 1, entries: [entry] }], { sync: true })
    }
    const filler = new Region(2)
    for (let round = 0; round < 12; round++) {
      for (let count = 0; count < 20; count++) await engine.write(filler.next(2000, { keep: 5 }), { sync: false })
      await engine.purge()
    }
    const { rewriteSpan, rewriteLiveCount } = engine.stats
    expect(rewriteLiveCount).toBeGreaterThanOrEqual(entries.length)
    expect(rewriteSpan[1], 'rewrite files written').toBeGreaterThan(5)
    for (let life = 0; life < 3; life++) {
      expect((await engine.entries(1, 1, 21)).map((entry) => [entry.length, entry[0]])).toEqual(
        entries.map((entry) => [30_000, entry[0]]),
      )
      await engine.close()
      engine = await open(disk, options)
    }
    await engine.close()
  })

  it('recycles purged files under new names without resurrecting their contents', async () => {
    const disk = newDisk()
    const purged: number[] = []
    const opened: number[] = []
    const listener: RaftEngineListener = {
      onPurged: (queue, seq) => queue === 'append' && purged.push(seq),
      onFileOpened: (queue, seq) => queue === 'append' && opened.push(seq),
    }
    let engine = await open(disk, {}, [listener])
    const regions = Array.from({ length: 50 }, (_, at) => new Region(at + 1))
    await writeAndPurge(engine, disk, regions, 80)
    expect(purged.length).toBeGreaterThan(5)
    expect(engine.stats.recycledFileCount).toBeGreaterThan(0)
    expect(opened).toEqual(Array.from({ length: opened.length }, (_, at) => at + 1))

    // Crash without closing: the last file has stale batches after its current ones.
    const crashedBeforeSync = disk.cloneAfterPowerFailure()
    const ranges = regions.map(({ id }) => indexRange(engine, id))
    await engine.sync()
    const crashedAfterSync = disk.cloneAfterPowerFailure()
    await engine.close()

    engine = await open(crashedAfterSync)
    expect(regions.map(({ id }) => indexRange(engine, id))).toEqual(ranges)
    await engine.close()
    await expect(open(crashedBeforeSync).then((recovered) => recovered.close())).resolves.toBeUndefined()
  })

  it('keeps reserved files across a restart only if configured', async () => {
    const disk = newDisk()
    const reserved = async () => (await disk.list('/log')).filter(({ name }) => name.endsWith('.reserved')).length
    const prefill = { prefillForRecycle: true, prefillLimit: 4 * targetFileSize }
    const poolSize = (1.5 * prefill.prefillLimit) / targetFileSize

    const engine = await open(disk, prefill)
    expect(engine.stats.recycledFileCount, 'the first log file is taken from the pool').toBe(poolSize - 1)
    await engine.close()
    expect(await reserved()).toBe(poolSize - 1)

    const again = await open(disk, prefill)
    expect(again.stats.recycledFileCount, 'a restart fills the pool').toBe(poolSize)
    await again.close()
    expect(await reserved()).toBe(poolSize)

    await (await open(disk, { enableLogRecycle: false })).close()
    expect(await reserved(), 'without recycling').toBe(0)
    await (await open(disk, prefill)).close()
    await (await open(disk)).close()
    expect(await reserved(), 'with recycling, but without prefill').toBe(0)
  })

  it('never removes a file that is being read', async () => {
    const disk = newDisk()
    let gate: Promise<void> | undefined
    const fileSystem = new InterceptedFileSystem(disk, async ({ operation }, perform) => {
      if (operation === 'read') await gate
      return perform()
    })
    const engine = await open(fileSystem, { readCacheSize: 0 })
    const first = new Region(1)
    for (let count = 0; count < 20; count++) await engine.write(first.next(500, { keep: 5 }), { sync: false })
    const firstFile = '/log/0000000000000001.raftlog'
    let finishRead = () => {}
    gate = new Promise((resolve) => {
      finishRead = resolve
    })
    const reading = engine.entries(1, 15, 21)
    gate = undefined

    // While the read is held, its region is removed and the log grows to several times the threshold.
    const other = new Region(2)
    const purging: Promise<unknown>[] = []
    for (let round = 0; round < 30; round++) {
      await Promise.all(Array.from({ length: 20 }, () => engine.write(other.next(600, { keep: 5 }), { sync: false })))
      purging.push(engine.write([{ type: 'clean', regionId: 1 }], { sync: false }), engine.purge())
    }
    await new Promise(setImmediate)
    expect(await disk.stat(firstFile), 'during the read').toBeDefined()

    finishRead()
    expect(await reading).toEqual([15, 16, 17, 18, 19, 20].map((index) => new Uint8Array(500).fill(index)))
    await Promise.all(purging)
    expect(await disk.stat(firstFile), 'after the read').toBeUndefined()
    await engine.close()
  })
})

it.each([MiB(4), MiB(64)])(
  'gives back the space of an idle log below the purge threshold, with files of %d bytes',
  async (targetFileSize) => {
    const [disk, time] = [newDisk(), simulatedClock()]
    const options = {
      directory: '/log',
      targetFileSize,
      purgeThreshold: MiB(1024),
      batchCompressionThreshold: 0,
      formatVersion: 2,
      enableLogRecycle: true,
    } as const
    const engine = await openRaftEngine({ fileSystem: disk, clock: time }, options)
    const region = new Region(1)
    // A log that keeps growing keeps its recent files, however long that goes on.
    for (let round = 0; round < 10; round++) {
      for (let count = 0; count < 20; count++) await engine.write(region.next(KiB(100), { keep: 2 }), { sync: true })
      await engine.purge()
      await time.advance(10_000)
    }
    expect(await diskBytes(disk), 'while it grows').toBeGreaterThan(MiB(10))

    await time.advance(10_000)
    await engine.purge()
    expect(await diskBytes(disk), 'once it is idle').toBeLessThan(MiB(5))

    await engine.write(region.next(10, { keep: 2 }), { sync: true })
    await engine.close()
    const reopened = await openRaftEngine({ fileSystem: disk, clock: time }, options)
    // The last compaction, at entry 200, kept two entries before it.
    expect(indexRange(reopened, region.id)).toEqual({ first: 200 - 2, last: 201 })
    await reopened.close()
  },
)

it('keeps a growing log short below the purge threshold, without forcing a region to compact', async () => {
  const [disk, time] = [newDisk(), simulatedClock()]
  const options = {
    directory: '/log',
    targetFileSize: MiB(1),
    earlyPurgeThreshold: MiB(4),
    batchCompressionThreshold: 0,
    formatVersion: 2,
    enableLogRecycle: true,
  } as const
  const engine = await openRaftEngine({ fileSystem: disk, clock: time }, options)
  const [busy, idle, lagging] = [new Region(1), new Region(2), new Region(3)]
  /** Writes 300 entries, or 29 MiB. */
  const grow = async () => {
    for (let round = 0; round < 15; round++) {
      for (let count = 0; count < 20; count++) await engine.write(busy.next(KiB(100), { keep: 2 }), { sync: true })
      expect(await engine.purge(), 'regions to compact').toEqual([])
    }
  }
  await engine.write(idle.next(10, { keep: 2 }), { sync: true })
  await grow()
  expect(await diskBytes(disk)).toBeLessThan(MiB(9))

  // A region with many live entries is not rewritten, so it keeps all files from here on.
  for (let count = 0; count < 100; count++) await engine.write(lagging.next(10, { keep: count }), { sync: true })
  await grow()
  expect(await diskBytes(disk)).toBeGreaterThan(MiB(29))
  await engine.close()
  const reopened = await openRaftEngine({ fileSystem: disk, clock: time }, options)
  expect(reopened.lastIndex(busy.id)).toBe(2 * 300)
  expect(reopened.lastIndex(idle.id)).toBe(1)
  expect(indexRange(reopened, lagging.id)).toEqual({ first: 1, last: 100 })
  await reopened.close()
})

describe('under steady load, with the default options', () => {
  const options = { directory: '/log', batchCompressionThreshold: 0 } as const

  it('frees obsolete files, and keeps the entries of a lagging region', async () => {
    const [disk, time] = [newDisk(), simulatedClock()]
    const engine = await openRaftEngine({ fileSystem: disk, clock: time }, options)
    const [busy, idle, lagging] = [new Region(1), new Region(2), new Region(3)]
    /** Writes 60 entries, or 9 MiB, per minute. Returns the peak of the disk space in use. */
    const writeForMinutes = async (minutes: number) => {
      let peakBytes = 0
      for (let round = 0; round < 6 * minutes; round++) {
        for (let count = 0; count < 10; count++) await engine.write(busy.next(KiB(150), { keep: 1 }), { sync: true })
        expect(await engine.purge(), 'regions to compact').toEqual([])
        peakBytes = Math.max(peakBytes, await diskBytes(disk))
        await time.advance(10_000)
      }
      return peakBytes
    }
    await engine.write(idle.next(10, { keep: 2 }), { sync: true })
    expect(await writeForMinutes(8)).toBeLessThan(MiB(28))
    for (let count = 0; count < 100; count++) await engine.write(lagging.next(10, { keep: count }), { sync: true })
    await writeForMinutes(3)
    await engine.close()
    const reopened = await openRaftEngine({ fileSystem: disk, clock: time }, options)
    expect(reopened.lastIndex(busy.id)).toBe((8 + 3) * 60)
    expect(reopened.lastIndex(idle.id)).toBe(1)
    expect(indexRange(reopened, lagging.id)).toEqual({ first: 1, last: 100 })
    await reopened.close()
  })

  it('frees the obsolete part of the rewrite queue', async () => {
    const [disk, time] = [newDisk(), simulatedClock()]
    const engine = await openRaftEngine({ fileSystem: disk, clock: time }, options)
    // Each region is written so rarely that its last entry is rewritten. Of the 240 MiB, only 8 stay live.
    for (let round = 0; round < 240; round++) {
      const [regionId, index] = [1 + (round % 8), 1 + Math.floor(round / 8)]
      const entries = [new Uint8Array(MiB(1))]
      const changes: RaftLogChange[] = [
        { type: 'append', regionId, firstIndex: index, entries },
        { type: 'compact', regionId, index },
      ]
      await engine.write(changes, { sync: true })
      await engine.purge()
      await time.advance(15_000)
    }
    const rewriteFiles = (await disk.list('/log')).filter(({ name }) => name.endsWith('.rewrite'))
    expect(rewriteFiles).toHaveLength(1)
    expect((await disk.stat(`/log/${rewriteFiles[0]!.name}`))!.sizeBytes).toBeLessThan(MiB(28))
    await engine.close()
  })
})
