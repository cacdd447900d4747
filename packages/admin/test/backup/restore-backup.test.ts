import { toHex } from '@stratakv/core/internal'
import { forSeeds, seededRandom, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import type { BackupProgress } from '../../src/backup/backup-progress.ts'
import { BackupCorruptedError } from '../../src/backup/errors.ts'
import { defaultRestoreOptions, type RestorePlan, restoreBackup } from '../../src/backup/restore-backup.ts'
import { takeBackup } from '../../src/backup/take-backup.ts'
import {
  backupDeps,
  bytesOfFile,
  linesOf,
  newDisk,
  pairsInBackup,
  replaceFile,
  smallBackup,
} from '../support/backup-disk.ts'
import { ClusterGoneError, MemoryCluster, txnKey, writeAtRandom } from '../support/memory-cluster.ts'

const options = {
  ...defaultRestoreOptions,
  directories: ['/backup'],
} as const

let disk: ReturnType<typeof newDisk>
let source: MemoryCluster
let backedUp: string

beforeEach(async () => {
  source = new MemoryCluster()
  writeAtRandom(source, seededRandom(3), 300)
  disk = newDisk()
  await takeBackup(backupDeps(disk, source), smallBackup)
  backedUp = linesOf(await pairsInBackup(disk))
})

const restore = (target: MemoryCluster, changed: object = {}, deps: object = {}) =>
  restoreBackup({ ...backupDeps(disk, target), ...deps }, { ...options, ...changed })
const contentOf = (target: MemoryCluster) => linesOf(target.pairsAt(target.now()))

describe('a restore', () => {
  it('reproduces the source data in another cluster and leaves nothing behind', async () => {
    const target = new MemoryCluster(8n)
    const before = (await disk.list('/backup')).map(({ name }) => name)
    await restore(target)
    expect(contentOf(target)).toBe(backedUp)
    expect((await disk.list('/backup')).map(({ name }) => name)).toEqual(before)
    expect(await target.records.read('')).toEqual([])
  })

  it('resumes after repeated interruptions at any point', () =>
    forSeeds(10, async (seed, random) => {
      const target = new MemoryCluster(100n + BigInt(seed))
      for (;;) {
        target.breaksAfter = 4 + (random.uint32() % 120)
        try {
          await restore(target)
          break
        } catch (error) {
          if (!(error instanceof ClusterGoneError)) throw error
        }
      }
      expect(contentOf(target)).toBe(backedUp)
    }))

  async function interruptedTarget(changed: object = {}, target = new MemoryCluster(8n)): Promise<MemoryCluster> {
    const { write } = target
    target.write = (batch) =>
      target.writeCount < 3 ? write.call(target, batch) : Promise.reject(new ClusterGoneError())
    await expect(restore(target, changed)).rejects.toThrow(ClusterGoneError)
    target.write = write
    return target
  }

  it('writes no key twice when it is resumed', async () => {
    const target = await interruptedTarget()
    await restore(target)
    expect(target.writeCount).toBe(Math.ceil(backedUp.split('\n').length / 10))
    expect(contentOf(target)).toBe(backedUp)
  })

  it('is not resumed over what an application has written since it was abandoned', async () => {
    const lastKey = source.pairsAt(source.now()).at(-1)!.key
    for (const key of [lastKey, txnKey(200)]) {
      const target = await interruptedTarget()
      target.put(key, Uint8Array.of(0xee))
      await expect(restore(target)).rejects.toHaveProperty('code', 'RESTORE_TARGET_NOT_EMPTY')
      expect(target.writeCount).toBe(3)
    }
  })

  it('does not bring deleted keys back when it is repeated after its end', async () => {
    const target = new MemoryCluster(8n)
    await restore(target)
    target.put(source.pairsAt(source.now())[0]!.key, undefined)
    await expect(restore(target)).rejects.toHaveProperty('code', 'RESTORE_TARGET_NOT_EMPTY')
  })

  it('that replaces announces its writes, makes only those, and resumes', async () => {
    const [first, second] = source.pairsAt(source.now())
    source.put(first!.key, undefined)
    source.put(second!.key, new Uint8Array(400))
    for (let index = 0; index < 50; index++) source.put(txnKey(index, 9), Uint8Array.of(1))
    const [changed, plans] = [contentOf(source), [] as RestorePlan[]]
    const confirm = (plan: RestorePlan) => plans.push(plan) > 1
    expect(await restore(source, { policy: 'replace', confirm })).toBeUndefined()
    expect(plans[0]!.keys).toEqual([
      { description: 'transactional keys', addedCount: 1, changedCount: 1, deletedCount: 50 },
    ])
    expect(contentOf(source)).toBe(changed)
    expect(await source.records.read('')).toEqual([])
    await interruptedTarget({ policy: 'replace' }, source)
    await restore(source, { policy: 'replace', confirm })
    expect(contentOf(source)).toBe(backedUp)
    expect(source.writeCount).toBe(6)
  })

  it('of a selected range leaves the other keys alone', async () => {
    const target = new MemoryCluster(8n)
    for (const byte of [9, 10, 20]) target.put(txnKey(byte), Uint8Array.of(1))
    const [before, , after] = target.pairsAt(target.now())
    const range = { start: Uint8Array.of(10), end: Uint8Array.of(20) }
    expect((await restore(target, { policy: 'replace', selection: { range } }))!.omissions).toEqual([
      'raw keys outside the default column family',
      'keys outside [0A, 14)',
    ])
    const selected = source.pairsAt(source.now()).filter(({ key }) => key[4]! >= 10 && key[4]! < 20)
    expect(contentOf(target)).toBe(linesOf([before!, ...selected, after!]))
  })

  it('checks everything before it writes anything', async () => {
    const path = '/backup/data-000004.skb'
    const bytes = await bytesOfFile(disk, path)
    bytes[bytes.length - 20]! ^= 1
    await replaceFile(disk, path, bytes)
    const target = new MemoryCluster(8n)
    await expect(restore(target)).rejects.toThrow(BackupCorruptedError)
    expect(target.writeCount).toBe(0)
  })

  it('into a non-empty range is rejected with a key; --overwrite keeps other keys', async () => {
    const target = new MemoryCluster(8n)
    const [mine, other] = [source.pairsAt(source.now())[3]!.key, txnKey(0, 9, 9)]
    target.put(mine, Uint8Array.of(1))
    target.put(other, Uint8Array.of(2))
    const rejection = restore(target)
    await expect(rejection).rejects.toHaveProperty('code', 'RESTORE_TARGET_NOT_EMPTY')
    await expect(rejection).rejects.toThrow('key 000909')
    expect(target.writeCount).toBe(0)
    await restore(target, { policy: 'overwrite' })
    expect(contentOf(target)).toBe(`${toHex(other)} 02\n${backedUp}`)
  })

  it('detects a concurrent write to the target range and reports the key', async () => {
    for (const kind of ['missing', 'different', 'extra'] as const) {
      const target = new MemoryCluster(8n)
      const write = target.write.bind(target)
      const key = kind === 'extra' ? txnKey(0) : source.pairsAt(source.now())[0]!.key
      target.write = async (mutations) => {
        await write(mutations)
        target.put(key, kind === 'missing' ? undefined : Uint8Array.of(0xee))
      }
      const rejection = restore(target)
      await expect(rejection).rejects.toHaveProperty('code', 'RESTORE_MISMATCH')
      await expect(rejection).rejects.toThrow(
        new RegExp(`${toHex(key.subarray(4))}.* ${kind === 'extra' ? 'not in the backup' : kind}`),
      )
      // Follow the advice in the error message.
      target.write = write
      await restore(target, { policy: 'overwrite' })
      expect(contentOf(target)).toContain(backedUp)
    }
  })

  it('reports the progress of each phase through to completion', async () => {
    const seen: BackupProgress[] = []
    await restore(new MemoryCluster(8n), {}, { onProgress: (progress: BackupProgress) => seen.push(progress) })
    const ends = seen.filter(({ isDone }) => isDone)
    expect(ends.map(({ phase }) => phase)).toEqual(['verifying', 'restoring', 'comparing'])
    for (const { bytes, totalBytes } of ends) expect(bytes).toBe(totalBytes)
  })

  it('respects the rate limit', async () => {
    const clock = simulatedClock()
    const target = new MemoryCluster(8n)
    await clock.settle(restore(target, { maxBytesPerSecond: 1000, compare: false }, { clock }), 1_000_000)
    const bytes = backedUp.replaceAll(/\s/g, '').length / 2
    expect(clock.now()).toBeGreaterThan((bytes / 1000 - 2) * 1000)
  })
})
