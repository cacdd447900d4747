import type { FileSystem } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { MemoryDisk } from '@stratakv/memory'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ChangeLogWriter, readChangeLog } from '../../src/backup/change-log.ts'
import { BackupCorruptedError } from '../../src/backup/errors.ts'
import { defaultRestoreOptions, restoreBackup } from '../../src/backup/restore-backup.ts'
import { emptyLog, takeBackup } from '../../src/backup/take-backup.ts'
import {
  backupDeps,
  bytesOfFile,
  checksum,
  linesOf,
  newDisk,
  replaceFile,
  smallBackup,
} from '../support/backup-disk.ts'
import { ClusterGoneError, MemoryCluster, txnKey, writeAtRandom } from '../support/memory-cluster.ts'

const location = { directory: '/backup', compress: false }

/** A full backup, and a source that has changed `changeCount` times since. */
async function createHistory(changeCount: number) {
  const [source, disk, random] = [new MemoryCluster(), newDisk(), seededRandom(1)]
  writeAtRandom(source, random, 10)
  const full = await takeBackup(backupDeps(disk, source), smallBackup)
  const changes = Array.from({ length: changeCount }, (_, index) => {
    const key = txnKey(1 + (random.uint32() % 9), 0)
    const value = index % 4 === 0 ? undefined : new Uint8Array(index % 3).fill(index)
    source.put(key, value)
    return { key, value, timestamp: source.now() - 1n }
  })
  /** Appends what the log lacks, one file per change. */
  const append = async (fs: FileSystem) => {
    const log = (await readChangeLog(fs, '/backup')) ?? emptyLog(full, full.ts)
    await using writer = await ChangeLogWriter.open({ fs, checksum }, location, log)
    for (const change of changes.filter(({ timestamp }) => timestamp > log.ts)) {
      await writer.add([change])
      await writer.commit({ ...writer.log, ts: change.timestamp })
    }
  }
  return { source, disk, full, changes, append }
}

async function restore(fs: FileSystem, target: MemoryCluster, options: object = {}) {
  const task = { ...defaultRestoreOptions, directories: ['/backup'], ...options }
  return (await restoreBackup(backupDeps(fs, target), task))!
}
const contentOf = (cluster: MemoryCluster, ts = cluster.now()) => linesOf(cluster.pairsAt(ts))

describe('a log of changes', () => {
  it('keeps the last of two changes of a key at one timestamp', async () => {
    const { source, disk, full, changes } = await createHistory(2)
    const last = changes[1]!
    await using writer = await ChangeLogWriter.open({ fs: disk, checksum }, location, emptyLog(full, full.ts))
    await writer.add([{ ...last, value: Uint8Array.of(7) }, ...changes])
    await writer.commit({ ...writer.log, ts: last.timestamp })
    const target = new MemoryCluster(8n)
    await restore(disk, target)
    expect(contentOf(target)).toBe(contentOf(source))
  })

  it('restores to timestamps on both sides of a page boundary', async () => {
    const { source, disk, full, changes, append } = await createHistory(105)
    await append(disk)
    for (const to of [full.ts, ...[0, 98, 99, 100, 104].map((index) => changes[index]!.timestamp)]) {
      const target = new MemoryCluster(8n)
      await restore(disk, target, { to })
      expect(contentOf(target)).toBe(contentOf(source, to))
    }
    for (const to of [full.ts - 1n, source.now()])
      await expect(restore(disk, new MemoryCluster(8n), { to })).rejects.toHaveProperty('code', 'RESTORE_TIME')
  })

  it('is restorable after a power loss at any sync, and can be continued', { tags: 'long' }, async () => {
    const { source, disk, changes, append } = await createHistory(102)
    const random = seededRandom(2)
    const cuts: MemoryDisk[] = []
    disk.onSync(() => void cuts.push(disk.cloneAfterPowerFailure(random)))
    await append(disk)
    // The first syncs create the log, and the last ones turn the page.
    for (const cut of [...cuts.slice(0, 10), ...cuts.slice(-18)]) {
      const [before, after] = [new MemoryCluster(8n), new MemoryCluster(9n)]
      const { ts } = await restore(cut, before)
      expect(contentOf(before)).toBe(contentOf(source, ts))
      await append(cut)
      expect((await restore(cut, after)).ts).toBe(changes.at(-1)!.timestamp)
      expect(contentOf(after)).toBe(contentOf(source))
    }
  })

  it('has each missing or damaged file reported before anything is written', async () => {
    const { disk, append } = await createHistory(102)
    await append(disk)
    const target = new MemoryCluster(8n)
    const logFiles = ['000001/index.json', '000001/data-000001.skb', '000001/data-000100.skb', '000002/data-000002.skb']
    for (const name of ['backup.json', 'data-000001.skb', 'log.json', ...logFiles.map((each) => `log-${each}`)]) {
      const path = `/backup/${name}`
      const original = await bytesOfFile(disk, path)
      const expectReported = async () => {
        const error = await restore(disk, target).catch((error: unknown) => error)
        expect(error).toBeInstanceOf(BackupCorruptedError)
        expect(error).toMatchObject({ path })
      }
      await disk.remove(path)
      await expectReported()
      await replaceFile(disk, path, original.with(45, original[45]! ^ 1))
      await expectReported()
      await replaceFile(disk, path, original)
    }
    expect(target.writeCount).toBe(0)
  })

  it('is sorted in temporary files if it exceeds the memory, and leaves none behind', async () => {
    const { source, disk, changes, append } = await createHistory(300)
    await append(disk)
    const names = await disk.list('/backup')
    // With one run per change, runs are merged twice.
    for (const sortBufferBytes of [1, 5000]) {
      for (const index of [15, 16, 255, 256, 299]) {
        const [target, to] = [new MemoryCluster(8n), changes[index]!.timestamp]
        await restore(disk, target, { to, sortBufferBytes })
        expect(contentOf(target)).toBe(contentOf(source, to))
      }
    }
    expect(await disk.list('/backup')).toEqual(names)
  })

  it('that has grown during an interrupted restore is restored to the original end, unless the target was emptied', async () => {
    const { source, disk, full, append } = await createHistory(40)
    const interrupted = async (clusterId: bigint) => {
      const target = new MemoryCluster(clusterId)
      target.breaksAfter = 2
      target.writeBatchCount = 1
      await expect(restore(disk, target)).rejects.toThrow(ClusterGoneError)
      target.breaksAfter = Number.POSITIVE_INFINITY
      return target
    }
    const [resumed, emptied] = [await interrupted(8n), await interrupted(9n)]
    await append(disk)
    expect((await restore(disk, resumed)).ts).toBe(full.ts)
    expect(contentOf(resumed)).toBe(contentOf(source, full.ts))
    for (const { key } of emptied.pairsAt(emptied.now())) emptied.put(key, undefined)
    await restore(disk, emptied)
    expect(contentOf(emptied)).toBe(contentOf(source))
  })

  it('has the file that FORMAT.md shows', async () => {
    const { disk, full } = await createHistory(0)
    await using writer = await ChangeLogWriter.open({ fs: disk, checksum }, location, emptyLog(full, 1n))
    const [key, value] = [Buffer.from('city'), Buffer.from('Ulm')]
    await writer.add([
      { timestamp: 2n, key, value },
      { timestamp: 3n, key, value: undefined },
    ])
    await writer.commit({ ...writer.log, ts: 3n })
    const pairs = (await bytesOfFile(disk, '/backup/log-000001/data-000001.skb')).subarray(24 + 18, -18)
    expect(toHex(pairs)).toBe(
      '0C04' + '0000000000000002' + '63697479' + '01556C6D' + '0C01' + '0000000000000003' + '63697479' + '00',
    )
  })
})
