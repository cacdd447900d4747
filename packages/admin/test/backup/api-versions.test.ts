import { keyspaceKey } from '@stratakv/api-v2'
import type { ApiVersionName } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import type { Keyspace } from '../../src/backup/cluster.ts'
import { defaultKeyspace } from '../../src/backup/keyspace-catalog.ts'
import type { Pair } from '../../src/backup/pair-checksum.ts'
import { withExpiry } from '../../src/backup/raw-expiry.ts'
import { defaultRestoreOptions, type RestoreTaskOptions, restoreBackup } from '../../src/backup/restore-backup.ts'
import { takeBackup } from '../../src/backup/take-backup.ts'
import { backupDeps, newDisk, smallBackup } from '../support/backup-disk.ts'
import { ClusterGoneError, MemoryCluster } from '../support/memory-cluster.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const hourFromNow = 1_790_003_600
const [raw, txn] = (['raw', 'txn'] as const).map(
  (mode) =>
    (id: number, text = 'k') =>
      keyspaceKey(mode, id, bytes(text)),
) as [KeyOf, KeyOf]
type KeyOf = (id: number, text?: string) => Uint8Array

function clusterOf(apiVersion: ApiVersionName, keys: Uint8Array[] = [], keyspaces: Partial<Keyspace>[] = []) {
  const cluster = Object.assign(new MemoryCluster(), { apiVersion })
  for (const key of keys) cluster.put(key, bytes('v'))
  for (const keyspace of keyspaces) cluster.keyspacesByName.set(keyspace.name!, { ...defaultKeyspace, ...keyspace })
  return cluster
}
const keysOf = (cluster: MemoryCluster) => cluster.pairsAt(cluster.now()).map(({ key }) => key)

/** Backs up `source`, and returns a function that restores it. */
async function backupOf(source: MemoryCluster) {
  const disk = newDisk()
  await takeBackup(backupDeps(disk, source), smallBackup)
  return async (target: MemoryCluster, options: Partial<RestoreTaskOptions> = {}) => {
    await restoreBackup(backupDeps(disk, target), { ...defaultRestoreOptions, directories: ['/backup'], ...options })
    return keysOf(target)
  }
}

describe('a restore into another API version', () => {
  it('needs a keyspace for the keys of API V1, unless they are said to be TiDB’s', async () => {
    const restore = await backupOf(clusterOf('V1', [raw(0), txn(0, 'a'), txn(0, 't1')]))
    await expect(restore(clusterOf('V2'))).rejects.toThrow('--into')
    await expect(restore(clusterOf('V2'), { selection: { keyspace: 'DEFAULT' } })).rejects.toThrow('without keyspaces')
    expect(await restore(clusterOf('V2'), { into: 'shop' })).toEqual([raw(1), txn(1, 'a'), txn(1, 't1')])
    expect(await restore(clusterOf('V2'), { selection: { tidb: true } })).toEqual([bytes('t1')])
    await expect(restore(clusterOf('V1'), { into: 'shop' })).rejects.toThrow('does not apply')
  })

  it('takes one keyspace or TiDB’s keys into API V1', async () => {
    const restore = await backupOf(
      clusterOf('V2', [bytes('m1'), raw(1), txn(0, 'a'), txn(1)], [{ id: 1, name: 'shop' }]),
    )
    await expect(restore(clusterOf('V1'))).rejects.toThrow('several keyspaces')
    expect(await restore(clusterOf('V1'), { selection: { keyspace: 'shop' } })).toEqual([raw(0), txn(0)])
    expect(await restore(clusterOf('V1'), { selection: { tidb: true } })).toEqual([txn(0, 'm1')])
    await expect(restore(clusterOf('V1'), { selection: { keyspace: 'shpo' } })).rejects.toThrow('DEFAULT, shop')
    expect(await (await backupOf(clusterOf('V2', [txn(0)])))(clusterOf('V1'))).toEqual([txn(0)])
  })

  it('rejects a range of TiDB’s tables for a target without transactions, instead of restoring nothing', async () => {
    const restore = await backupOf(clusterOf('V2', [bytes('m1'), bytes('t1')]))
    const selection = { tidb: true, range: { start: bytes('t'), end: bytes('u') } }
    await expect(restore(clusterOf('V1ttl'), { selection })).rejects.toHaveProperty('code', 'RESTORE_TARGET')
  })

  it('is rejected if the target has no TTLs or no transactions for the data', async () => {
    const source = clusterOf('V2', [txn(0)])
    source.put(raw(0), bytes('v'), hourFromNow)
    const restore = await backupOf(source)
    for (const target of [clusterOf('V1'), clusterOf('V1ttl')]) {
      await expect(restore(target)).rejects.toHaveProperty('code', 'RESTORE_TARGET')
      expect(target.writeCount).toBe(0)
    }
    expect(await restore(clusterOf('V1'), { selection: { mode: 'txn' } })).toEqual([txn(0)])
    expect(await restore(clusterOf('V1ttl'), { selection: { mode: 'raw' } })).toEqual([raw(0)])
  })
})

describe('a restore of keyspaces', () => {
  it('matches them by name, whatever their IDs are in the target', () =>
    forSeeds(100, async (_, random) => {
      const someKeyspaces = () => {
        const ids = [1, 2, 3, 255, 256].sort(() => (random.uint32() % 2) - 0.5)
        return ['a', 'b', 'c', 'd'].flatMap((name, at) => (random.uint32() % 3 === 0 ? [] : [{ name, id: ids[at]! }]))
      }
      const filled = (text: string, keyspaces: { id: number; name: string }[]) => {
        const keys = keyspaces.flatMap(({ id, name }) => [raw(id, text + name), txn(id, text + name)])
        return clusterOf('V2', [bytes(`t${text}`), txn(0, text), txn(900, text), ...keys], keyspaces)
      }
      const keyspaces = someKeyspaces()
      const target = filled('old', someKeyspaces())
      await (await backupOf(filled('new', keyspaces)))(target, { policy: 'replace' })
      const all = await target.keyspaces()
      expect(new Set(all.map(({ id }) => id)).size).toBe(all.length)
      expect(keysOf(target)).toEqual(
        keysOf(
          filled(
            'new',
            keyspaces.map(({ name }) => target.keyspacesByName.get(name)!),
          ),
        ),
      )
    }))

  it('changes their settings only if it is told to, and never those of a keyspace that it restores in part', async () => {
    const shop = { id: 1, name: 'shop' }
    const restore = await backupOf(clusterOf('V2', [txn(1)], [{ ...shop, config: { a: '1' } }]))
    const settingsAfter = async (options: Partial<RestoreTaskOptions>, current: Partial<Keyspace> = {}) => {
      const target = clusterOf('V2', [], [{ ...shop, config: { a: '2', b: '2' }, state: 'disabled', ...current }])
      await restore(target, options)
      const { state, config } = target.keyspacesByName.get('shop')!
      return { state, ...config }
    }
    await expect(settingsAfter({}, { state: 'enabled' })).rejects.toHaveProperty('code', 'RESTORE_TARGET_NOT_EMPTY')
    await expect(settingsAfter({}, { config: {} })).rejects.toHaveProperty('code', 'RESTORE_TARGET_NOT_EMPTY')
    expect(await settingsAfter({}, { state: 'enabled', config: {} })).toEqual({ state: 'enabled', a: '1' })
    expect(await settingsAfter({ policy: 'overwrite' })).toEqual({ state: 'enabled', a: '1', b: '2' })
    expect(await settingsAfter({ policy: 'replace' })).toEqual({ state: 'enabled', a: '1' })
    expect(await settingsAfter({ policy: 'replace', selection: { mode: 'txn' } })).toEqual({
      state: 'disabled',
      a: '2',
      b: '2',
    })
    await expect(settingsAfter({ policy: 'replace' }, { state: 'archived' })).rejects.toThrow('cannot be undone')
  })

  it('does not take an interrupted restore into one keyspace for permission to write into another', async () => {
    const restore = await backupOf(clusterOf('V1', [txn(0, 'a'), txn(0, 'b')]))
    const target = clusterOf('V2', [txn(0, 'a')])
    target.breaksAfter = 0
    await expect(restore(target, { into: 'shop' })).rejects.toThrow(ClusterGoneError)
    target.breaksAfter = Number.POSITIVE_INFINITY
    await expect(restore(target, { into: 'DEFAULT' })).rejects.toHaveProperty('code', 'RESTORE_TARGET_NOT_EMPTY')
  })
})

describe('a restore of values that expire', () => {
  it('skips expired ones, and gives the others their expiry times back', async () => {
    const source = clusterOf('V1ttl')
    source.put(raw(0, 'expired'), bytes('v'), 1)
    source.put(raw(0, 'session'), bytes('v'), hourFromNow)
    const restore = await backupOf(source)
    const expected = [{ key: raw(0, 'session'), value: bytes('v'), expiresAt: hourFromNow }]
    const withoutTtls = () => clusterOf('V1ttl', [raw(0, 'expired'), raw(0, 'session')])
    for (const [target, policy] of [
      [clusterOf('V1ttl'), 'keep'],
      [withoutTtls(), 'replace'],
    ] as const) {
      await restore(target, { policy })
      expect(target.pairsAt(target.now())).toEqual(expected)
    }
    expect(await restore(withoutTtls(), { policy: 'overwrite' })).toHaveLength(2)
  })

  it('is resumed although a slow write has delayed an expiry', async () => {
    const [source, target] = [clusterOf('V1ttl'), clusterOf('V1ttl')]
    source.put(raw(0), bytes('v'), hourFromNow)
    const restore = await backupOf(source)
    const { write } = target
    target.write = async () => {
      target.put(raw(0), bytes('v'), hourFromNow + 10)
      throw new ClusterGoneError()
    }
    await expect(restore(target)).rejects.toThrow(ClusterGoneError)
    target.write = write
    await restore(target)
    expect(target.pairsAt(target.now())).toEqual(source.pairsAt(source.now()))
  })
})

describe('the expiry time of a value', () => {
  const nowSeconds = 1_790_000_000
  const unixSeconds = async () => nowSeconds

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
    expect(await withExpiry({ raw, unixSeconds }, scanned)).toEqual([
      { key: bytes('a'), value: bytes('a1') },
      { key: bytes('b'), value: bytes('b2') },
    ])
    stored.set('b', { value: 'b2', ttl: 600 })
    expect(await withExpiry({ raw, unixSeconds }, [{ key: bytes('b'), value: bytes('b2') }])).toEqual([
      { key: bytes('b'), value: bytes('b2'), expiresAt: nowSeconds + 600 },
    ])
  })
})
