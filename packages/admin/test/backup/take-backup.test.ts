import { keyspaceKey } from '@stratakv/api-v2'
import { keyInRange, MiB } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { MemoryDisk } from '@stratakv/memory'
import { forSeeds, seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { readLink } from '../../src/backup/backup-chain.ts'
import type { Cluster, ClusterHistory } from '../../src/backup/cluster.ts'
import { totalChecksum } from '../../src/backup/manifest.ts'
import { PairChecksummer } from '../../src/backup/pair-checksum.ts'
import { takeBackup } from '../../src/backup/take-backup.ts'
import {
  backupDeps,
  bytesOfFile,
  checksum,
  linesOf,
  newDisk,
  pairsInBackup,
  replaceFile,
  smallBackup,
} from '../support/backup-disk.ts'
import { ClusterGoneError, MemoryCluster, txnKey, writeAtRandom } from '../support/memory-cluster.ts'

function filled(seed = 1): MemoryCluster {
  const cluster = new MemoryCluster()
  writeAtRandom(cluster, seededRandom(seed), 400)
  return cluster
}

describe('a backup', () => {
  it('is a snapshot at its timestamp despite concurrent writes', () =>
    forSeeds(10, async (seed, random) => {
      const cluster = filled(seed)
      cluster.onBatch = () => writeAtRandom(cluster, random, 5)
      const disk = newDisk()
      const options = { ...smallBackup, compress: seed % 2 === 0 }
      const manifest = await takeBackup(backupDeps(disk, cluster), options)
      const expected = cluster.pairsAt(manifest.ts)
      expect(linesOf(await pairsInBackup(disk))).toBe(linesOf(expected))
      const summer = new PairChecksummer(checksum)
      for (const pair of expected) summer.add(pair)
      expect(totalChecksum(manifest)).toEqual(summer.sum)
      expect(manifest.files.length).toBeGreaterThan(3)
      expect(linesOf(cluster.pairsAt(cluster.now()))).not.toBe(linesOf(expected))
    }))

  it('contains the requested range at the requested timestamp', async () => {
    const cluster = filled()
    const at = cluster.now()
    writeAtRandom(cluster, seededRandom(9), 100)
    const disk = newDisk()
    const range = { start: Uint8Array.of(10), end: Uint8Array.of(20) }
    const manifest = await takeBackup(backupDeps(disk, cluster), { ...smallBackup, scope: { range }, at })
    expect(manifest).toMatchObject({ ts: at, scope: { range }, clusterId: 7n, createdBy: '1.2.3' })
    expect(await pairsInBackup(disk)).toEqual(cluster.pairsAt(at).filter(({ key }) => key[4]! >= 10 && key[4]! < 20))
  })

  it('at a future timestamp is rejected before it starts', async () => {
    const disk = newDisk()
    const rejection = takeBackup(backupDeps(disk, filled()), { ...smallBackup, at: 1_000_000n })
    await expect(rejection).rejects.toThrow(/1000000 is in the future: the current cluster timestamp is \d+/)
    expect(await disk.stat('/backup/progress.json')).toBeUndefined()
  })

  it('of an empty range is valid', async () => {
    const disk = newDisk()
    const manifest = await takeBackup(backupDeps(disk, new MemoryCluster()), smallBackup)
    expect(manifest.files).toEqual([])
    expect(await pairsInBackup(disk)).toEqual([])
  })

  it('of raw keys finishes although stores disconnect more often than a file fills', async () => {
    const cluster = new MemoryCluster()
    const pairs = Array.from({ length: 200 }, (_, at) => ({
      key: keyspaceKey('raw', 0, Uint8Array.of(at)),
      value: new Uint8Array(10_000).fill(at),
    }))
    let readCount = 0
    const scan: Cluster['scan'] = async function* ({ range }) {
      for (const pair of pairs.filter(({ key }) => keyInRange(key, range.start, range.end))) {
        if (++readCount > 10 * pairs.length) throw new Error('the backup makes no progress')
        yield [pair]
      }
    }
    const history: ClusterHistory = {
      isTikv: async () => false,
      get disconnectCount() {
        return Math.floor(readCount / 50)
      },
      async *changes() {
        for (;;) yield { changes: [], checkpoint: await cluster.timestamp() }
      },
      isLocked: async () => false,
      mark: async () => ({ markTs: await cluster.timestamp(), clockOffsetMs: 0, maxClockOffsetMs: 0 }),
      checkMark: async () => {},
      checkSnapshot: async () => {},
      checkChanges: async () => {},
    }
    const disk = newDisk()
    const deps = { ...backupDeps(disk, Object.assign(cluster, { scan })), history }
    await takeBackup(deps, { ...smallBackup, maxFileBytes: MiB(128) })
    expect((await pairsInBackup(disk)).map(({ key }) => key)).toEqual(pairs.map(({ key }) => key))
  })

  it('keeps a single pair that is larger than a file', async () => {
    const cluster = new MemoryCluster()
    cluster.put(txnKey(1), new Uint8Array(700_000).fill(5))
    cluster.put(txnKey(2), new Uint8Array(0))
    const disk = newDisk()
    await takeBackup(backupDeps(disk, cluster), smallBackup)
    expect((await pairsInBackup(disk)).map(({ value }) => value.length)).toEqual([700_000, 0])
  })
})

describe('an interrupted backup', () => {
  it('completes at its original timestamp after repeated cluster failures at any point', () =>
    forSeeds(10, async (seed, random) => {
      const cluster = filled(seed)
      const disk = newDisk()
      let ts: bigint | undefined
      for (;;) {
        cluster.breaksAfter = 1 + (random.uint32() % 20)
        try {
          const manifest = await takeBackup(backupDeps(disk, cluster, seed), smallBackup)
          ts ??= manifest.ts
          expect(manifest.ts).toBe(ts)
          break
        } catch (error) {
          if (!(error instanceof ClusterGoneError)) throw error
          await expect(pairsInBackup(disk)).rejects.toHaveProperty('code', 'BACKUP_MISSING')
          ts ??= [...cluster.protections.values()][0]!
          writeAtRandom(cluster, random, 30)
        }
      }
      cluster.breaksAfter = Number.POSITIVE_INFINITY
      expect(linesOf(await pairsInBackup(disk))).toBe(linesOf(cluster.pairsAt(ts)))
    }))

  it('is never mistaken for complete after a power loss at any sync, and the next run completes it', async () => {
    const cluster = new MemoryCluster()
    writeAtRandom(cluster, seededRandom(4), 120)
    const disk = newDisk()
    const random = seededRandom(5)
    const cuts: MemoryDisk[] = []
    disk.onSync(() => {
      for (let cut = 0; cut < 2; cut++) cuts.push(disk.cloneAfterPowerFailure(random))
    })
    const { ts } = await takeBackup(backupDeps(disk, cluster), smallBackup)
    const expected = cluster.pairsAt(ts)
    writeAtRandom(cluster, random, 20)
    expect(cuts.length).toBeGreaterThan(50)
    const outcomes = { complete: 0, resumed: 0, restarted: 0 }
    for (const cut of cuts) {
      if ((await cut.stat('/backup/backup.json')) !== undefined) {
        outcomes.complete++
        expect(linesOf(await pairsInBackup(cut))).toBe(linesOf(expected))
        continue
      }
      const manifest = await takeBackup(backupDeps(cut, cluster, 77), smallBackup)
      if (manifest.ts === ts) outcomes.resumed++
      else outcomes.restarted++
      expect(linesOf(await pairsInBackup(cut))).toBe(
        linesOf(manifest.ts === ts ? expected : cluster.pairsAt(manifest.ts)),
      )
    }
    expect(outcomes.complete).toBeGreaterThan(0)
    expect(outcomes.resumed).toBeGreaterThan(20)
    expect(outcomes.restarted).toBeGreaterThan(0)
  })

  /** Leaves a backup with some complete files and one partial file. */
  async function interruptedBackup(): Promise<{ cluster: MemoryCluster; disk: MemoryDisk }> {
    const cluster = filled()
    const disk = newDisk()
    cluster.breaksAfter = 15
    await expect(takeBackup(backupDeps(disk, cluster), smallBackup)).rejects.toThrow(ClusterGoneError)
    cluster.breaksAfter = Number.POSITIVE_INFINITY
    return { cluster, disk }
  }

  it('keeps intact files and backs up corrupted ones again', async () => {
    const { cluster, disk } = await interruptedBackup()
    const path = '/backup/data-000003.skb'
    const bytes = await bytesOfFile(disk, path)
    bytes[bytes.length >> 1]! ^= 4
    await replaceFile(disk, path, bytes)
    const { ts } = await takeBackup(backupDeps(disk, cluster), smallBackup)
    expect(linesOf(await pairsInBackup(disk))).toBe(linesOf(cluster.pairsAt(ts)))
  })

  it('rejects options that differ from the original ones', async () => {
    const { cluster, disk } = await interruptedBackup()
    const rejected = (options: object, message: RegExp, other = cluster) =>
      expect(takeBackup(backupDeps(disk, other), { ...smallBackup, ...options })).rejects.toThrow(message)
    const scope = { ...smallBackup.scope, mode: 'raw' } as const
    await rejected({ scope }, /has the scope all keys, but raw keys was requested/)
    await rejected({ at: 3n }, /has timestamp \d+, but 3 was requested/)
    await rejected({ scope: { range: { start: Uint8Array.of(1), end: Uint8Array.of(2) } } }, /in \[01, 02\) was/)
    await rejected({}, /has cluster 7, but 8 was requested/, new MemoryCluster(8n))
    await expect(takeBackup(backupDeps(disk, cluster), { ...smallBackup, scope })).rejects.toHaveProperty(
      'code',
      'BACKUP_RESUME',
    )
  })

  it('cannot be resumed once garbage collection has passed its timestamp', async () => {
    const { cluster, disk } = await interruptedBackup()
    cluster.protections.clear()
    cluster.safePoint = cluster.now()
    await expect(takeBackup(backupDeps(disk, cluster), smallBackup)).rejects.toHaveProperty(
      'code',
      'BACKUP_SNAPSHOT_LOST',
    )
  })
})

describe('the service safe point', () => {
  it('is set before the first read, renewed in time, and removed at the end', async () => {
    const cluster = filled()
    const clock = simulatedClock()
    cluster.onBatch = () => clock.advance(250_000)
    const manifest = await takeBackup({ ...backupDeps(newDisk(), cluster), clock }, smallBackup)
    const calls = cluster.protectCalls
    expect(calls[0]).toEqual({ ts: manifest.ts, ttlSeconds: 3600 })
    expect(calls.at(-1)).toEqual({ ts: manifest.ts, ttlSeconds: 0 })
    // At 250 s per batch and a renewal every 1200 s, it is renewed every fifth batch.
    const batchCount = Math.ceil(totalChecksum(manifest).count / cluster.scanBatchCount)
    expect(calls.length).toBeGreaterThanOrEqual(2 + Math.floor(batchCount / 5))
    expect(cluster.protections.size).toBe(0)
  })

  it('is detected as lost no later than the end of the backup', async () => {
    const cluster = filled()
    const disk = newDisk()
    cluster.onBatch = () => {
      cluster.protections.clear()
      cluster.safePoint = cluster.now()
    }
    await expect(takeBackup(backupDeps(disk, cluster), smallBackup)).rejects.toHaveProperty(
      'code',
      'BACKUP_SNAPSHOT_LOST',
    )
    await expect(readLink(disk, '/backup')).rejects.toThrow(/contains an interrupted backup/)
  })

  it('remains when the backup fails, so that it can be resumed', async () => {
    const cluster = filled()
    cluster.breaksAfter = 3
    await expect(takeBackup(backupDeps(newDisk(), cluster), smallBackup)).rejects.toThrow(ClusterGoneError)
    expect(cluster.protections.size).toBe(1)
  })
})

describe('a backup directory', () => {
  it('with a complete backup or other files is rejected and left unchanged', async () => {
    const cluster = filled()
    const disk = newDisk()
    await takeBackup(backupDeps(disk, cluster), smallBackup)
    const before = await bytesOfFile(disk, '/backup/backup.json')
    await expect(takeBackup(backupDeps(disk, cluster), smallBackup)).rejects.toThrow(
      /it already contains a complete backup/,
    )
    expect(await bytesOfFile(disk, '/backup/backup.json')).toEqual(before)
    await disk.createDirectory('/home')
    await replaceFile(disk, '/home/letter.txt', Uint8Array.of(1))
    const rejection = takeBackup(backupDeps(disk, cluster), { ...smallBackup, directory: '/home' })
    await expect(rejection).rejects.toHaveProperty('code', 'BACKUP_DIRECTORY')
    await expect(rejection).rejects.toThrow(/letter\.txt/)
    await expect(readLink(disk, '/home')).rejects.toHaveProperty('code', 'BACKUP_MISSING')
  })

  it('allows only one backup at a time', async () => {
    const disk = newDisk()
    const lock = await disk.createDirectory('/backup').then(() => disk.lock('/backup/LOCK'))
    await expect(takeBackup(backupDeps(disk, filled()), smallBackup)).rejects.toThrow(/locked/)
    await lock.release()
  })
})

it('out-of-order keys are rejected, and the error names both', async () => {
  const cluster = filled()
  const scan = cluster.scan.bind(cluster)
  cluster.scan = async function* (request) {
    for await (const batch of scan(request)) yield [...batch].reverse()
  }
  const rejection = takeBackup(backupDeps(newDisk(), cluster), smallBackup)
  await expect(rejection).rejects.toHaveProperty('code', 'BACKUP_SCAN_ORDER')
  const [first, second] = cluster.pairsAt(cluster.now()).slice(5, 7)
  await expect(rejection).rejects.toThrow(`out of order: ${toHex(first!.key)} after ${toHex(second!.key)}`)
})
