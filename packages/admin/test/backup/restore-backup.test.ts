import { toHex } from '@stratakv/core'
import { forSeeds, seededRandom, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import type { BackupProgress } from '../../src/backup/backup-progress.ts'
import { BackupCorruptedError, RestoreMismatchError, TargetNotEmptyError } from '../../src/backup/errors.ts'
import { RateLimiter } from '../../src/backup/rate-limiter.ts'
import { defaultRestoreOptions, restoreBackup } from '../../src/backup/restore-backup.ts'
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
import { ClusterGoneError, MemoryCluster, writeAtRandom } from '../support/memory-cluster.ts'

const options = {
  ...defaultRestoreOptions,
  directories: ['/backup'],
  journalDirectory: '/backup',
  maxBatchCount: 10,
  checkpointIntervalBytes: 3000,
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
  it('reproduces the source data in another cluster and leaves no journal', async () => {
    const target = new MemoryCluster(8n)
    const before = (await disk.list('/backup')).map(({ name }) => name)
    await restore(target)
    expect(contentOf(target)).toBe(backedUp)
    expect((await disk.list('/backup')).map(({ name }) => name)).toEqual(before)
  })

  it('resumes after repeated interruptions at any point', () =>
    forSeeds(10, async (seed, random) => {
      const target = new MemoryCluster(100n + BigInt(seed))
      for (;;) {
        target.breaksAfter = 4 + (random.uint32() % 60)
        try {
          await restore(target)
          break
        } catch (error) {
          if (!(error instanceof ClusterGoneError)) throw error
        }
      }
      expect(contentOf(target)).toBe(backedUp)
    }))

  it('rewrites only the data after the last checkpoint when interrupted', async () => {
    const target = new MemoryCluster(8n)
    for (let broken = true; broken; ) {
      target.breaksAfter = 8
      await restore(target, { compare: false, concurrency: 1 }).then(
        () => {
          broken = false
        },
        (error) => expect(error).toBeInstanceOf(ClusterGoneError),
      )
    }
    const needed = Math.ceil(backedUp.split('\n').length / 10)
    expect(target.writeCount).toBeGreaterThanOrEqual(needed)
    // Each attempt writes 8 batches and repeats two or three, which is at most 3000 bytes.
    expect(target.writeCount).toBeLessThan(2 * needed)
    expect(contentOf(target)).toBe(backedUp)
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
    const [mine, other] = [source.pairsAt(source.now())[3]!.key, Uint8Array.of(0, 9, 9)]
    target.put(mine, Uint8Array.of(1))
    target.put(other, Uint8Array.of(2))
    const rejection = restore(target)
    await expect(rejection).rejects.toThrow(TargetNotEmptyError)
    await expect(rejection).rejects.toThrow(toHex(other))
    expect(target.writeCount).toBe(0)
    await restore(target, { overwrite: true })
    expect(contentOf(target)).toBe(`${toHex(other)} 02\n${backedUp}`)
  })

  it('detects a concurrent write to the target range and reports the key', async () => {
    for (const kind of ['missing', 'different', 'extra'] as const) {
      const target = new MemoryCluster(8n)
      const write = target.write.bind(target)
      const key = kind === 'extra' ? Uint8Array.of(0) : source.pairsAt(source.now())[0]!.key
      target.write = async (mode, pairs) => {
        await write(mode, pairs)
        target.put(key, kind === 'missing' ? undefined : Uint8Array.of(0xee))
      }
      const rejection = restore(target)
      await expect(rejection).rejects.toThrow(RestoreMismatchError)
      await expect(rejection).rejects.toMatchObject({ key, kind })
      // Follow the advice in the error message.
      target.write = write
      await restore(target, { overwrite: true })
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

describe('RateLimiter', () => {
  it('delays each caller by the bytes consumed before it', () => {
    const rate = new RateLimiter(1000)
    expect(rate.consume(500, 0)).toBe(0)
    expect(rate.consume(500, 0)).toBe(400)
    expect(rate.consume(500, 0)).toBe(900)
    expect(rate.consume(100, 1000)).toBe(400)
  })

  it('accumulates at most 100 ms of budget', () => {
    const rate = new RateLimiter(1000)
    rate.consume(100, 0)
    expect(rate.consume(100, 1_000_000)).toBe(0)
    expect(rate.consume(1, 1_000_000)).toBe(0)
    expect(rate.consume(1, 1_000_000)).toBe(1)
  })

  it('never delays when unlimited', () => {
    const rate = new RateLimiter(Number.POSITIVE_INFINITY)
    for (let index = 0; index < 10; index++) expect(rate.consume(1e9, 0)).toBe(0)
  })
})
