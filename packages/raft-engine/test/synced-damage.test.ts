import { KiB, RaftLogCorruptionError, randomBelow, seededRandom } from '@stratakv/core'
import { describeRaftLog } from '@stratakv/core/internal/compliance'
import type { MemoryDisk } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { encodeFileHeader } from '../src/format/file-header.ts'
import { type LogTruncation, openRaftEngine, type RaftEngineOptions } from '../src/index.ts'
import { applyRepair, checkLog, planRepair } from '../src/tools/index.ts'
import { anyOptions, clock, LogWorkload, newDisk } from './crash/log-workload.ts'

const firstFile = '/log/0000000000000001.raftlog'
const paths = ['/log']
const entry = (index: number) => Buffer.from(`event ${index};`)

async function open(fileSystem: MemoryDisk, options: Partial<RaftEngineOptions> = {}) {
  const truncations: LogTruncation[] = []
  const listeners = [{ onTruncated: (truncation: LogTruncation) => void truncations.push(truncation) }]
  return { log: await openRaftEngine({ fileSystem, clock, listeners }, { directory: '/log', ...options }), truncations }
}

async function read(disk: MemoryDisk, path: string): Promise<Buffer> {
  const file = await disk.open(path, 'read')
  const bytes = Buffer.alloc(await file.sizeBytes())
  await file.readAt(bytes, 0)
  await file.close()
  return bytes
}

async function edit(disk: MemoryDisk, path: string, change: (bytes: Buffer) => Buffer): Promise<Buffer> {
  const bytes = change(await read(disk, path))
  const file = await disk.open(path, 'write')
  await file.truncate(0)
  await file.writeAt([bytes], 0, 'all')
  await file.close()
  return bytes
}

const damageEntry = (index: number) => (bytes: Buffer) =>
  bytes.fill(0, bytes.indexOf(entry(index)), bytes.indexOf(entry(index)) + 1)

/** Twenty entries, of which each up to `syncedCount` has its own sync. The rest share one. */
async function writeLog(end: 'close' | 'crash', syncedCount = 20, options: Partial<RaftEngineOptions> = {}) {
  const disk = newDisk(1)
  const { log } = await open(disk, options)
  for (let index = 1; index <= 20; index++) await log.append(1, [entry(index)], { sync: index <= syncedCount })
  await (end === 'close' ? log.close() : log.sync())
  return disk.cloneAfterPowerFailure()
}

describe.each([
  ['an early entry, after a close', 'close', damageEntry(10), 9],
  ['an early entry, after a crash', 'crash', damageEntry(10), 9],
  ['the last entry but one, after a crash', 'crash', damageEntry(19), 18],
  ['the last entry, after a close', 'close', damageEntry(20), 19],
  ['a zeroed end, after a close', 'close', (bytes: Buffer) => bytes.fill(0, bytes.indexOf(entry(18)) - 16), 17],
  [
    'a file that is cut between batches',
    'close',
    (bytes: Buffer) => bytes.subarray(0, bytes.indexOf(entry(18)) - 16),
    17,
  ],
  ['an emptied file', 'close', () => Buffer.alloc(0), undefined],
] as const)('damage to synced data: %s', (_name, end, change, lastValidIndex) => {
  it.each([1, 2] as const)('fails the open and changes nothing, in version %i', async (formatVersion) => {
    const disk = await writeLog(end, 20, { formatVersion })
    const damaged = await edit(disk, firstFile, change)

    await expect(open(disk)).rejects.toThrow(/This data was synced/)
    await expect(open(disk)).rejects.toThrow(RaftLogCorruptionError)
    expect(damaged.equals(await read(disk, firstFile))).toBe(true)
  })

  it('is reported and backed up with tolerate-any-corruption', async () => {
    const disk = await writeLog(end)
    const damaged = await edit(disk, firstFile, change)

    const { log, truncations } = await open(disk, { recoveryMode: 'tolerate-any-corruption' })
    expect(log.lastIndex(1)).toBe(lastValidIndex)
    const { kind, lengthBytes, backupPath } = truncations[0]!
    expect(kind).toBe('corruption')

    const crashed = disk.cloneAfterPowerFailure()
    if (lengthBytes > 0) expect(damaged.equals(await read(crashed, backupPath!))).toBe(true)
    expect((await open(crashed)).log.lastIndex(1)).toBe(lastValidIndex)
  })

  it('is an error of checkLog, and the log opens after a repair', async () => {
    const fileSystem = await writeLog(end)
    await edit(fileSystem, firstFile, change)
    expect((await checkLog({ fileSystem }, { paths })).findings.map(({ severity }) => severity)).toContain('error')

    await applyRepair(
      { fileSystem },
      await planRepair({ fileSystem }, { paths, rules: [{ on: 'hole', action: 'drop-incoming' }] }),
    )
    expect((await open(fileSystem)).log.lastIndex(1)).toBe(lastValidIndex)
  })
})

it.each([
  ['close', [3], 'end'],
  ['close', [1], 'start'],
  ['crash', [3], 'end'],
  ['crash', [1], 'start'],
  ['crash', [1, 2, 3], 'end'],
] as const)('after a %s, a log without the files %j does not open until it is repaired', async (end, seqs, part) => {
  const fileSystem = await writeLog(end, 20, { targetFileSize: KiB(1) })
  for (const seq of seqs) await fileSystem.remove(`/log/000000000000000${seq}.raftlog`)
  await expect(open(fileSystem)).rejects.toThrow(`the ${part} of the log is missing`)

  await applyRepair({ fileSystem }, await planRepair({ fileSystem }, { paths }))
  await open(fileSystem)
})

it('a file that a crashed process has created survives a power failure after the next open', async () => {
  const disk = await writeLog('close', 20, { spillDirectory: '/spill' })
  const file = await disk.open('/spill/0000000000000002.raftlog', 'create-new')
  await file.writeAt([encodeFileHeader(2)], 0, 'all')
  await (await open(disk, { spillDirectory: '/spill' })).log.append(1, [entry(21)])

  for (let seed = 1; seed <= 10; seed++) {
    const { log } = await open(disk.cloneAfterPowerFailure(seededRandom(seed)), { spillDirectory: '/spill' })
    expect(log.lastIndex(1)).toBe(21)
  }
})

it('damage to the last rewritten batch is noticed after a crash', async () => {
  const disk = newDisk(1)
  const { log } = await open(disk, { targetFileSize: KiB(1), purgeThreshold: KiB(2), batchCompressionThreshold: 0 })
  await log.append(1, [entry(1)])
  for (let round = 0; round < 10; round++) await log.append(2, [new Uint8Array(KiB(1))])
  await log.write([{ type: 'clean', regionId: 2 }], { sync: true })
  await log.purge()

  const crashed = disk.cloneAfterPowerFailure()
  await edit(crashed, '/log/0000000000000001.rewrite', damageEntry(1))
  await expect(open(crashed)).rejects.toThrow(/This data was synced/)
})

describe('a torn tail', () => {
  it('is truncated, reported and kept, although valid batches follow the torn one', async () => {
    const disk = await writeLog('crash', 10)
    await edit(disk, firstFile, damageEntry(12))

    const { log, truncations } = await open(disk)
    expect(log.lastIndex(1)).toBe(11)
    expect(truncations).toMatchObject([{ kind: 'torn-tail', path: firstFile }])
    expect((await read(disk, truncations[0]!.backupPath!)).includes(entry(20))).toBe(true)
  })

  it('may have an entry that contains the sync markers of another log', async () => {
    const otherLog = await read(await writeLog('close'), firstFile)
    const disk = await writeLog('close')
    await (await open(disk)).log.append(1, [entry(21), otherLog])

    const crashed = disk.cloneAfterPowerFailure()
    await edit(crashed, firstFile, damageEntry(21))
    expect((await open(crashed)).log.lastIndex(1)).toBe(20)
  })

  it('is told from preallocated space', async () => {
    const disk = await writeLog('close')
    await edit(disk, firstFile, (bytes) => Buffer.concat([bytes, Buffer.alloc(5000)]))
    expect((await open(disk)).truncations).toMatchObject([{ kind: 'unused', lengthBytes: 5000, backupPath: undefined }])
  })
})

it('none of 1,000 flipped bits in cleanly closed logs loses data silently', { tags: 'slow' }, async () => {
  let errorCount = 0
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed)
    const options = anyOptions(random)
    const original = newDisk(seed)
    const workload = new LogWorkload(seed)
    const { log } = await open(original, options)
    for (let round = 0; round < 2 * seed; round++) await workload.round(log)
    const expected = await describeRaftLog(log)
    await log.close()
    const names = (await original.list('/log'))
      .map(({ name }) => name)
      .filter((name) => /(raftlog|rewrite|BOUNDS)$/.test(name))

    for (let flip = 0; flip < 50; flip++) {
      const disk = original.cloneAfterPowerFailure()
      await edit(disk, `/log/${names[randomBelow(random, names.length)]}`, (bytes) => {
        bytes[randomBelow(random, bytes.length)]! ^= 1 << randomBelow(random, 8)
        return bytes
      })
      const found = await open(disk, options)
        .then(({ log }) => describeRaftLog(log))
        .catch((error: unknown) => error)
      if (found instanceof RaftLogCorruptionError) errorCount++
      else expect(found, `seed ${seed}, flip ${flip}`).toEqual(expected)
    }
  }
  // The other flips hit obsolete entries, or the bounds file.
  expect(errorCount).toBeGreaterThan(300)
})
