import { composeTimestamp } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { RestoreApiVersionError } from '../../src/backup/errors.ts'
import type { BackupMode } from '../../src/backup/manifest.ts'
import type { Pair } from '../../src/backup/pair-checksum.ts'
import { withExpiry } from '../../src/backup/raw-expiry.ts'
import { defaultRestoreOptions, restoreBackup } from '../../src/backup/restore-backup.ts'
import { takeBackup } from '../../src/backup/take-backup.ts'
import { backupDeps, newDisk, pairsInBackup, smallBackup } from '../support/backup-disk.ts'
import { ClusterGoneError, MemoryCluster } from '../support/memory-cluster.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const hourFromNow = 1_790_003_600

const kinds = {
  V1: {},
  V1TTL: { canExpire: true },
  'V2, shop': { canExpire: true, keyspace: 'shop' },
  'V2, other': { canExpire: true, keyspace: 'other' },
} as const

function clusterOf(kind: keyof typeof kinds, clusterId = 7n): MemoryCluster {
  return Object.assign(new MemoryCluster(clusterId), kinds[kind])
}

async function backupOf(source: MemoryCluster, mode: BackupMode = 'raw') {
  const disk = newDisk()
  const manifest = await takeBackup(backupDeps(disk, source), { ...smallBackup, mode })
  const restore = (target: MemoryCluster) =>
    restoreBackup(backupDeps(disk, target), {
      ...defaultRestoreOptions,
      directories: ['/backup'],
      journalDirectory: '/backup',
      maxBatchCount: 1,
      checkpointIntervalBytes: 1,
    })
  return { disk, manifest, restore }
}

describe('a backup records its API version', () => {
  it('and the expiry times of its values', async () => {
    const source = clusterOf('V2, shop')
    source.put(bytes('session'), bytes('s'), hourFromNow)
    source.put(bytes('user'), bytes('u'))
    const { disk, manifest, restore } = await backupOf(source)
    expect(manifest).toMatchObject({ apiVersion: 'v2', keyspace: 'shop' })
    expect(await pairsInBackup(disk)).toEqual(source.pairsAt(source.now()))
    const target = clusterOf('V2, other', 8n)
    await restore(target)
    expect(target.pairsAt(target.now())).toEqual(source.pairsAt(source.now()))
  })

  it('and restores from V1 to V2, but not the reverse', async () => {
    const outcomes: string[] = []
    for (const from of ['V1', 'V1TTL', 'V2, shop'] as const) {
      const source = clusterOf(from)
      source.put(bytes('k'), bytes('v'))
      const { restore } = await backupOf(source)
      for (const to of ['V1', 'V1TTL', 'V2, shop', 'V2, other'] as const) {
        const target = clusterOf(to, 8n)
        const rejection = await restore(target).then(
          () => undefined,
          (error: unknown) => error,
        )
        if (rejection !== undefined) expect(rejection).toBeInstanceOf(RestoreApiVersionError)
        expect(target.pairsAt(target.now()).length).toBe(rejection === undefined ? 1 : 0)
        outcomes.push(`${from} -> ${to}: ${rejection === undefined ? 'restored' : 'rejected'}`)
      }
    }
    expect(outcomes).toEqual([
      'V1 -> V1: restored',
      'V1 -> V1TTL: restored',
      'V1 -> V2, shop: restored',
      'V1 -> V2, other: restored',
      'V1TTL -> V1: rejected',
      'V1TTL -> V1TTL: restored',
      'V1TTL -> V2, shop: restored',
      'V1TTL -> V2, other: restored',
      'V2, shop -> V1: rejected',
      'V2, shop -> V1TTL: rejected',
      'V2, shop -> V2, shop: restored',
      'V2, shop -> V2, other: restored',
    ])
  })

  it('and starts over in another keyspace after an interrupted restore into the first', async () => {
    const source = clusterOf('V1')
    for (let index = 0; index < 20; index++) source.put(Uint8Array.of(index), bytes('v'))
    const { restore } = await backupOf(source)
    const first = clusterOf('V2, shop', 8n)
    first.breaksAfter = 10
    await expect(restore(first)).rejects.toThrow(ClusterGoneError)
    const second = clusterOf('V2, other', 8n)
    await restore(second)
    expect(second.pairsAt(second.now()).length).toBe(20)
  })
})

describe('a restore', () => {
  it('tolerates values that have expired since the backup', async () => {
    const source = clusterOf('V1TTL')
    source.put(bytes('gone'), bytes('v'), 1)
    source.put(bytes('here'), bytes('v'))
    const { restore } = await backupOf(source)
    const target = clusterOf('V1TTL', 8n)
    const write = target.write.bind(target)
    target.write = (mode, pairs) =>
      write(
        mode,
        pairs.filter(({ expiresAt }) => expiresAt === undefined),
      )
    await restore(target)
    expect(target.pairsAt(target.now()).length).toBe(1)
  })
})

describe('the expiry time of a value', () => {
  const nowSeconds = 1_790_000_000
  const timestamp = async () => composeTimestamp(nowSeconds * 1000, 0)

  it('matches its value even if the key is written concurrently', async () => {
    const stored = new Map([
      ['a', { value: 'a1', ttl: 0 }],
      ['b', { value: 'b1', ttl: 60 }],
      ['c', { value: 'c1', ttl: 60 }],
    ])
    const scanned: Pair[] = [...stored].map(([key, { value }]) => ({ key: bytes(key), value: bytes(value) }))
    // Between the scan and the first TTL request, "b" is written without a TTL and "c" is deleted.
    stored.set('b', { value: 'b2', ttl: 0 })
    stored.delete('c')
    const find = (key: unknown) => stored.get(new TextDecoder().decode(key as Uint8Array))
    const raw = {
      getKeyTtl: async (key: unknown) => find(key)?.ttl,
      batchGet: async (keys: readonly unknown[]) => keys.map((key) => find(key) && bytes(find(key)!.value)),
    }
    expect(await withExpiry({ raw, timestamp }, scanned)).toEqual([
      { key: bytes('a'), value: bytes('a1') },
      { key: bytes('b'), value: bytes('b2') },
    ])
    stored.set('b', { value: 'b2', ttl: 600 })
    expect(await withExpiry({ raw, timestamp }, [{ key: bytes('b'), value: bytes('b2') }])).toEqual([
      { key: bytes('b'), value: bytes('b2'), expiresAt: nowSeconds + 600 },
    ])
  })
})
