// @module-tag slow
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { BackupCorruptedError } from '../../src/backup/errors.ts'
import { takeBackup } from '../../src/backup/take-backup.ts'
import { backupDeps, bytesOfFile, newDisk, pairsInBackup, replaceFile, smallBackup } from '../support/backup-disk.ts'
import { MemoryCluster, writeAtRandom } from '../support/memory-cluster.ts'

async function smallDisk(compress: boolean) {
  const cluster = new MemoryCluster()
  writeAtRandom(cluster, seededRandom(2), 60)
  const disk = newDisk()
  await takeBackup(backupDeps(disk, cluster), { ...smallBackup, compress, maxFileBytes: 2000 })
  const names = (await disk.list('/backup')).map(({ name }) => name).filter((name) => name !== 'LOCK')
  expect(names.length).toBeGreaterThan(2)
  return { disk, paths: names.map((name) => `/backup/${name}`) }
}

/** Expects the corruption to be detected and attributed to the right file. */
async function expectNamed(disk: ReturnType<typeof newDisk>, path: string, what: string): Promise<void> {
  const error = await pairsInBackup(disk).catch((thrown: unknown) => thrown)
  expect(error, what).toBeInstanceOf(BackupCorruptedError)
  expect((error as BackupCorruptedError).path, what).toBe(path)
}

describe.each([true, false])('a corrupted backup (compressed: %s)', (compress) => {
  it('is detected for every flipped bit of every file', async () => {
    const { disk, paths } = await smallDisk(compress)
    const random = seededRandom(6)
    for (const path of paths) {
      const original = await bytesOfFile(disk, path)
      for (let at = 0; at < original.length; at += 1 + (random.uint32() % 3)) {
        const flipped = original.slice()
        flipped[at]! ^= 1 << (random.uint32() % 8)
        await replaceFile(disk, path, flipped)
        await expectNamed(disk, path, `${path}, byte ${at}`)
      }
      await replaceFile(disk, path, original)
    }
    await pairsInBackup(disk)
  })

  it('is detected for truncated, extended, swapped and missing files', async () => {
    const { disk, paths } = await smallDisk(compress)
    for (const path of paths) {
      const original = await bytesOfFile(disk, path)
      for (let length = 0; length < original.length; length += 13) {
        await replaceFile(disk, path, original.subarray(0, length))
        await expectNamed(disk, path, `${path}, cut to ${length}`)
      }
      await replaceFile(disk, path, Uint8Array.of(...original, 0))
      await expectNamed(disk, path, `${path}, one byte longer`)
      await replaceFile(disk, path, original)
    }
    const dataFiles = paths.filter((path) => path.endsWith('.skb'))
    const [first, second] = await Promise.all(dataFiles.slice(0, 2).map((path) => bytesOfFile(disk, path)))
    await replaceFile(disk, dataFiles[0]!, second!)
    await expectNamed(disk, dataFiles[0]!, 'exchanged')
    await replaceFile(disk, dataFiles[0]!, first!)
    await disk.remove(dataFiles[1]!)
    await expectNamed(disk, dataFiles[1]!, 'lost')
  })
})
