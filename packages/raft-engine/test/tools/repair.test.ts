// @module-tag slow
import { equalBytes, type FileSystem, RaftLogCorruptionError, seededRandom, systemClock } from '@stratakv/core'
import { countingFileSystem, faultyFileSystem, forSeeds } from '@stratakv/testkit'
import { fileOperations } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { openRaftEngine } from '../../src/index.ts'
import { applyRepair, checkLog, planRepair, type RepairPlanOptions } from '../../src/tools/index.ts'
import { parseRepairRule } from '../../src/tools/repair-rule.ts'
import type { Item } from '../format/batch-items.ts'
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
  readFile,
  writeFile,
} from './log-fixture.ts'

const first: FixtureFile = { seq: 1, batches: [[entries(1, 1, 3)], [entries(2, 7, 9), put(2, 'k', 'v')]] }
const batchWithEntries4And5 = [entries(1, 4, 5)]
const batchOfRegion2 = [entries(2, 10, 12)]
const batchWithEntry6 = [entries(1, 6, 6)]
const second: FixtureFile = { seq: 2, batches: [batchWithEntries4And5, batchOfRegion2, batchWithEntry6] }
const nothingToDo = { files: [], quarantined: [], unresolved: [] }
const dropAll: Item = { type: 'compact', regionId: 1, index: Number.MAX_SAFE_INTEGER }

/** Flips a bit in the footer of the batch with the entries 4 and 5 of region 1, which leaves a hole before entry 6. */
const damageFirstBatchOfSecond = (disk: FileSystem) => flipBit(disk, pathOf(second), batchOffsets(second)[0]! + 60)

/** Plans a repair, and asserts that planning changes nothing. */
async function plan(fileSystem: FileSystem, options: Partial<RepairPlanOptions> = {}) {
  const before = await contentsOf(fileSystem)
  const planned = await planRepair({ fileSystem }, { paths: [directory], ...options })
  expect(await contentsOf(fileSystem)).toEqual(before)
  return planned
}

async function repair(fileSystem: FileSystem, options: Partial<RepairPlanOptions> = {}) {
  return applyRepair({ fileSystem }, await plan(fileSystem, options))
}

/** True if the log has no problems other than the normal leftovers of a crash. */
async function isHealthy(fileSystem: FileSystem): Promise<boolean> {
  const { findings } = await checkLog({ fileSystem }, { paths: [directory] })
  return findings.every(({ severity }) => severity === 'info')
}

describe('repair', () => {
  it('plans nothing for an intact log, or for the leftovers of a crash', async () => {
    for (const tail of [new Uint8Array(0), new Uint8Array(3000)]) {
      const disk = await diskWith(first, { ...second, tail })
      expect(await plan(disk)).toEqual(nothingToDo)
      expect(await repair(disk)).toEqual({ changed: [] })
    }
  })

  it('truncates the tail and backs up the original file', async () => {
    const disk = await diskWith(first)
    const whole = fileBytes(second)
    const torn = whole.subarray(0, whole.length - 5)
    await writeFile(disk, pathOf(second), torn)
    expect((await plan(disk)).files).toMatchObject([
      { file: { path: pathOf(second) }, actions: [{ kind: 'cut', offset: batchOffsets(second)[2] }] },
    ])
    const backup = `${pathOf(second)}.bak`
    expect(await repair(disk)).toEqual({ changed: [{ path: pathOf(second), backup }] })
    expect(await readFile(disk, pathOf(second))).toEqual(whole.subarray(0, batchOffsets(second)[2]))
    expect(await readFile(disk, backup)).toEqual(torn)
    expect(await isHealthy(disk)).toBe(true)
    expect((await contentsOf(disk)).size, 'two log files and the backup').toBe(3)
  })

  it('requires a rule for a hole in the middle', async () => {
    const disk = await diskWith(first, second)
    const [damagedAt, , entry6At] = batchOffsets(second)
    await damageFirstBatchOfSecond(disk)
    const skip = { onCorruption: 'skip' as const }
    const planned = await plan(disk, skip)
    expect(planned.files).toMatchObject([{ actions: [{ kind: 'skip', offset: damagedAt }] }])
    expect(planned.unresolved).toEqual([
      { regionId: 1, lastGoodIndex: 3, nextIndex: 6, path: pathOf(second), offset: entry6At },
    ])
    const before = await contentsOf(disk)
    await expect(applyRepair({ fileSystem: disk }, planned)).rejects.toHaveProperty(
      'code',
      'RAFT_ENGINE_REPAIR_UNRESOLVED',
    )
    expect(await contentsOf(disk)).toEqual(before)

    await repair(disk, { ...skip, rules: [parseRepairRule('hole:drop-incoming queue=append regions=1')] })
    expect(await readFile(disk, pathOf(second))).toEqual(fileBytes({ ...second, batches: [batchOfRegion2] }))
    expect(await isHealthy(disk)).toBe(true)
  })

  it('can drop the existing entries instead of the incoming ones', async () => {
    const disk = await diskWith(first, second)
    await damageFirstBatchOfSecond(disk)
    await repair(disk, { onCorruption: 'skip', rules: [{ on: 'hole', action: 'drop-existing' }] })
    const batches = [batchOfRegion2, [dropAll, ...batchWithEntry6]]
    expect(await readFile(disk, pathOf(second))).toEqual(fileBytes({ ...second, batches }))
    expect(await isHealthy(disk)).toBe(true)
  })

  it('truncates at corruption unless configured to skip it', async () => {
    const disk = await diskWith(first, second)
    await damageFirstBatchOfSecond(disk)
    await repair(disk)
    expect(await readFile(disk, pathOf(second))).toEqual(fileBytes({ ...second, batches: [] }))
  })

  it('drops only the batch whose entries are corrupt', async () => {
    const disk = await diskWith(first, second)
    await flipBit(disk, pathOf(second), batchOffsets(second)[1]! + inEntries)
    const planned = await plan(disk)
    expect(planned.files).toMatchObject([{ actions: [{ kind: 'drop-batch', offset: batchOffsets(second)[1] }] }])
    await repair(disk)
    const batches = [batchWithEntries4And5, batchWithEntry6]
    expect(await readFile(disk, pathOf(second))).toEqual(fileBytes({ ...second, batches }))
  })

  it('removes items from batches by region, queue and kind', async () => {
    const batchWithEntries = [entries(1, 1, 3), entries(2, 1, 3), put(1, 'k', 'v')]
    const log: FixtureFile = {
      seq: 1,
      version: 1,
      batches: [
        batchWithEntries,
        [
          { type: 'clean', regionId: 2 },
          { type: 'clean', regionId: 1 },
        ],
        [{ type: 'compact', regionId: 2, index: 2 }],
      ],
    }
    const rewritten: FixtureFile = { ...log, queue: 'rewrite', seq: 7 }
    const disk = await diskWith(log, rewritten)
    const rules = [
      'entries:drop-incoming queue=append regions=1',
      'clean:drop-incoming regions=1',
      'compact:drop-incoming',
    ]
    await repair(disk, { rules: rules.map(parseRepairRule) })

    const cleanOfRegion2: Item[] = [{ type: 'clean', regionId: 2 }]
    expect(await readFile(disk, pathOf(log))).toEqual(
      fileBytes({ ...log, batches: [[entries(2, 1, 3), put(1, 'k', 'v')], cleanOfRegion2] }),
    )
    // The rule for entries applies only to the append queue.
    expect(await readFile(disk, pathOf(rewritten))).toEqual(
      fileBytes({ ...rewritten, batches: [batchWithEntries, cleanOfRegion2] }),
    )
  })

  it('applies the first matching rule', async () => {
    const log: FixtureFile = {
      seq: 1,
      // After the first batch: an overlap, entries below the first index, and a hole.
      batches: [[entries(1, 5, 8)], [entries(1, 7, 7)], [entries(1, 2, 3)], [entries(1, 9, 9)]],
    }
    const disk = await diskWith(log)
    const rules = ['overlap:keep', 'below-first:drop-incoming', 'hole:drop-existing', 'entries:drop-incoming']
    const [file] = (await plan(disk, { rules: rules.map(parseRepairRule) })).files
    const at = batchOffsets(log)
    expect(file!.actions).toMatchObject([
      { kind: 'drop-item', offset: at[0] },
      // The last rule has dropped the first batch, so the others conflict with nothing and reach that rule too.
      { kind: 'drop-item', offset: at[1] },
      { kind: 'drop-item', offset: at[2] },
      { kind: 'drop-item', offset: at[3] },
    ])

    // Without the last rule, the first batch stays, and each of the others matches its own rule.
    const [other] = (await plan(disk, { rules: rules.slice(0, 3).map(parseRepairRule) })).files
    expect(other!.actions).toMatchObject([
      { kind: 'drop-item', offset: at[2], detail: expect.stringContaining('below-first') },
      { kind: 'drop-existing', offset: at[3], detail: expect.stringContaining('hole') },
    ])
  })

  it('keeps holes in the rewrite queue, which mean that earlier entries were compacted', async () => {
    const disk = await diskWith({ queue: 'rewrite', seq: 1, batches: [[entries(1, 1, 3)], [entries(1, 9, 9)]] })
    expect(await plan(disk)).toEqual(nothingToDo)
  })

  it('empties a file with an invalid header if other files have valid ones', async () => {
    const disk = await diskWith(first, second)
    await flipBit(disk, pathOf(first), 3)
    await repair(disk)
    expect(await readFile(disk, pathOf(first))).toEqual(fileBytes({ seq: 1, version: 1, batches: [] }))
    expect(await isHealthy(disk)).toBe(true)
  })

  it('does not touch a log without any readable header, which may be encrypted', async () => {
    const disk = await diskWith()
    for (const file of [first, second])
      await writeFile(
        disk,
        pathOf(file),
        fileBytes(file).map((byte) => byte ^ 0x5a),
      )
    await expect(plan(disk)).rejects.toThrow(RaftLogCorruptionError)
  })

  it('does not touch a log with an unknown format version', async () => {
    const disk = await diskWith(first)
    const later = fileBytes(second)
    const lowestVersionByte = 60
    later[lowestVersionByte] = 3
    await writeFile(disk, pathOf(second), later)
    await expect(plan(disk)).rejects.toThrow('format version 3')
  })

  it('does nothing when a file changed since it was planned, or is in use', async () => {
    const disk = await diskWith(first)
    await writeFile(disk, pathOf(second), fileBytes(second).subarray(0, 150))
    const planned = await plan(disk)
    const lock = await disk.lock(`${directory}/LOCK`)
    await expect(applyRepair({ fileSystem: disk }, planned)).rejects.toMatchObject({ code: 'FS_LOCKED' })
    await lock.release()
    await writeFile(disk, pathOf(second), fileBytes(second))
    await expect(applyRepair({ fileSystem: disk }, planned)).rejects.toHaveProperty('code', 'RAFT_ENGINE_LOG_CHANGED')
    expect((await contentsOf(disk)).size, 'no backup or temporary file').toBe(2)
  })

  it('sets aside files before a gap, because the engine rejects a log with a gap', async () => {
    const disk = await diskWith(first, { ...second, seq: 3 })
    expect((await plan(disk)).quarantined).toMatchObject([{ path: pathOf(first), seq: 1 }])
    const open = () =>
      openRaftEngine({ fileSystem: disk, clock: systemClock() }, { directory, recoveryMode: 'absolute-consistency' })
    await expect(open()).rejects.toThrow(RaftLogCorruptionError)
    expect(await repair(disk)).toEqual({ changed: [{ path: pathOf(first), backup: `${pathOf(first)}.bak` }] })
    expect(await readFile(disk, `${pathOf(first)}.bak`)).toEqual(fileBytes(first))
    const engine = await open()
    expect(engine.firstIndex(1)).toBe(4)
    await engine.close()
  })

  it('keeps the backups of earlier repairs', async () => {
    const disk = await diskWith(first)
    const torn = [fileBytes(second).subarray(0, 200), fileBytes(second).subarray(0, 190)]
    for (const bytes of torn) {
      await writeFile(disk, pathOf(second), bytes)
      await repair(disk)
    }
    expect(await readFile(disk, `${pathOf(second)}.bak`)).toEqual(torn[0])
    expect(await readFile(disk, `${pathOf(second)}.bak.2`)).toEqual(torn[1])
  })
})

/** A log whose first two files are truncated in the middle of a batch. File 3 is intact. */
async function tornLog() {
  const third: FixtureFile = { seq: 3, batches: [[entries(9, 1, 2)]] }
  const disk = await diskWith(third)
  for (const file of [first, second])
    await writeFile(disk, pathOf(file), fileBytes(file).subarray(0, batchOffsets(file)[1]! + 9))
  return { disk, old: await contentsOf(disk) }
}

describe('an interrupted repair', () => {
  const uninterruptedRepair = async () => {
    const { disk } = await tornLog()
    await repair(disk)
    return contentsOf(disk)
  }

  it('leaves every file old or new after a power failure at any point, and a retry completes it', async () => {
    const repairedFiles = await uninterruptedRepair()
    const counting = countingFileSystem((await tornLog()).disk)
    const planned = await planRepair({ fileSystem: counting }, { paths: [directory] })
    counting.reset()
    await applyRepair({ fileSystem: counting }, planned)
    const callCount = fileOperations.reduce((sum, operation) => sum + counting.counts[operation], 0)
    expect(callCount).toBeGreaterThan(20)
    await forSeeds(4, async (seed) => {
      for (let nth = 1; nth <= callCount; nth++) {
        const { disk, old } = await tornLog()
        const broken = faultyFileSystem(disk, {
          random: seededRandom(seed),
          rules: [{ on: fileOperations, nth, fault: { type: 'error', errno: 'EIO' } }],
        })
        const plannedHere = await planRepair({ fileSystem: disk }, { paths: [directory] })
        await applyRepair({ fileSystem: broken }, plannedHere).catch(() => {})
        const after = disk.cloneAfterPowerFailure(seededRandom(seed + nth))
        const contents = await contentsOf(after)
        for (const [name, bytes] of old) {
          const now = contents.get(name)
          expect(now, `${name} after call ${nth}`).toBeDefined()
          const isOld = equalBytes(now!, bytes)
          expect(isOld || equalBytes(now!, repairedFiles.get(name)!), `${name} is old or new after call ${nth}`).toBe(
            true,
          )
          // Once a file is replaced, a backup of its old contents must exist.
          if (!isOld) expect([...contents.values()].some((other) => equalBytes(other, bytes))).toBe(true)
        }
        await repair(after)
        const finished = await contentsOf(after)
        for (const name of old.keys()) expect(finished.get(name)).toEqual(repairedFiles.get(name))
      }
    })
  })

  it('restores the old files if a call fails', async () => {
    for (const on of ['rename', 'link', 'syncDirectory', 'write', 'sync'] as const) {
      for (const nth of [1, 2]) {
        const { disk, old } = await tornLog()
        const broken = faultyFileSystem(disk, {
          random: seededRandom(5),
          rules: [{ on, nth, times: 1, path: /raftlog|\/log$/, fault: { type: 'error', errno: 'EIO' } }],
        })
        await expect(repair(broken), `${on} ${nth}`).rejects.toMatchObject({ code: 'FS_IO' })
        const contents = await contentsOf(disk)
        for (const [name, bytes] of old) expect(contents.get(name), `${name}, ${on} ${nth}`).toEqual(bytes)
        expect([...contents.keys()].filter((name) => name.endsWith('.repair'))).toEqual([])
        await repair(disk)
        expect((await contentsOf(disk)).get('0000000000000001.raftlog')).toHaveLength(batchOffsets(first)[1]!)
      }
    }
  })

  it('copies the old files if hard links are not supported', async () => {
    const { disk, old } = await tornLog()
    const plain = new Proxy<FileSystem>(disk, {
      get(inner, name: keyof FileSystem) {
        if (name === 'supports') return { ...inner.supports, link: false }
        return (inner[name] as () => unknown).bind(inner)
      },
    })
    await repair(plain)
    const contents = await contentsOf(disk)
    for (const seq of [1, 2]) {
      const name = `000000000000000${seq}.raftlog`
      expect(contents.get(`${name}.bak`)).toEqual(old.get(name))
      expect(contents.get(name)).not.toEqual(old.get(name))
    }
  })
})

describe('a repair rule', () => {
  it('is parsed from its string form', () => {
    expect(parseRepairRule(' hole:drop-incoming  queue=append regions=1,20,300 ')).toEqual({
      on: 'hole',
      action: 'drop-incoming',
      queue: 'append',
      regions: [1, 20, 300],
    })
    expect(parseRepairRule('clean:keep')).toEqual({ on: 'clean', action: 'keep' })
  })

  it.each([
    '',
    'hole',
    'hole:',
    'hole:drop',
    'holes:keep',
    'hole:keep:keep',
    'hole:keep queue=both',
    'hole:keep regions=',
    'hole:keep regions=1,,2',
    'hole:keep regions=-1',
    'hole:keep regions=9007199254740993',
    'hole:keep region=1',
    'clean:drop-existing',
    'compact:drop-existing',
  ])('is rejected: %j', (text) => {
    expect(() => parseRepairRule(text)).toThrow(expect.objectContaining({ code: 'RAFT_ENGINE_REPAIR_RULE' }))
  })
})
