// @module-tag slow

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { type PlacementDriver, randomBelow, systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { StorageNode } from '@stratakv/server'
import { seededRandom } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { modulesUnderTest } from '../../../../test/strict/environment.ts'
import { readChain } from '../../src/backup/backup-chain.ts'
import type { ClientCluster } from '../../src/backup/client-cluster.ts'
import { connectCluster } from '../../src/backup/cluster-connection.ts'
import type { Pair } from '../../src/backup/pair-checksum.ts'
import { defaultRestoreOptions, restoreBackup } from '../../src/backup/restore-backup.ts'
import { wholeCluster } from '../../src/backup/scope.ts'
import { takeBackup } from '../../src/backup/take-backup.ts'
import { readPairs, verifyChain } from '../../src/backup/verify-backup.ts'
import { checksum, linesOf } from '../support/backup-disk.ts'

const [clock, random, fs] = [systemClock(), systemRandom(), createNodeFileSystem()]

/** A node that listens on sockets, and a client that knows only the PD address. */
interface Served extends AsyncDisposable {
  readonly client: TikvClient
  readonly cluster: ClientCluster
  readonly placementDriver: PlacementDriver
}

async function serve(): Promise<Served> {
  const node = await StorageNode.open({
    ...modulesUnderTest(),
    defaultApiVersion: 1,
    config: {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'server.status-addr': '',
      'embedded-pd.addr': '127.0.0.1:0',
    },
  })
  const { pd } = await node.serve()
  const [client, connection] = [
    await connect({ pd: [pd] }),
    await connectCluster({ clock, random }, { endpoints: [pd] }),
  ]
  return {
    client,
    placementDriver: node.placementDriver,
    cluster: connection.cluster,
    async [Symbol.asyncDispose]() {
      await client.close()
      await connection[Symbol.asyncDispose]()
      await node.close()
    },
  }
}

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-backup-'))
})
afterEach(() => rm(directory, { recursive: true }))

const backupOptions = () => ({
  directory,
  scope: wholeCluster,
  version: '1.2.3',
  compress: true,
  maxFileBytes: 40_000,
  gcTtlSeconds: 600,
})
const restore = ({ cluster }: Served) =>
  restoreBackup(
    { fs, clock, random, checksum, cluster, temporary: { fs, directory } },
    { ...defaultRestoreOptions, directories: [directory] },
  )

async function all(pairs: AsyncIterable<Pair>): Promise<Pair[]> {
  const found: Pair[] = []
  for await (const pair of pairs) found.push(pair)
  return found
}

async function backedUp(): Promise<string> {
  const deps = { fs, clock, checksum }
  const pairs: Pair[] = []
  const { full } = await verifyChain(deps, await readChain(fs, [directory]))
  for await (const batch of readPairs(deps, directory, full)) pairs.push(...batch)
  return linesOf(pairs.map(({ key, value }) => ({ key: key.subarray(4), value })))
}

describe('a live cluster', () => {
  const accountCount = 40
  const accountTotal = accountCount * 100
  const account = (index: number) => `account ${String(index).padStart(3, '0')}`
  const text = new TextDecoder()
  /** Some values are long enough to live in the default column family. */
  const amountText = (amount: number) => `${amount}${' '.repeat(amount % 3 === 0 ? 400 : 0)}`

  /** Transfers money between accounts until it is stopped. */
  async function transfer(client: TikvClient, seed: number, isDone: () => boolean): Promise<number> {
    const random = seededRandom(seed)
    let doneCount = 0
    for (; !isDone(); doneCount++) {
      const [from, to] = [account(randomBelow(random, accountCount)), account(randomBelow(random, accountCount))]
      if (from === to) continue
      await client.txn(async (txn) => {
        const [source, target] = await txn.batchGet([from, to])
        txn.put(from, amountText(Number(text.decode(source)) - 1))
        txn.put(to, amountText(Number(text.decode(target)) + 1))
      })
    }
    return doneCount
  }

  it('is backed up and restored as a consistent snapshot while transactions run', async () => {
    await using source = await serve()
    await source.client.txn((txn) => {
      for (let index = 0; index < accountCount; index++) txn.put(account(index), amountText(100))
      for (let index = 0; index < 2000; index++) txn.put(`filler ${index}`, `value ${index} `.repeat(10))
    })
    let isDone = false
    const writers = [1, 2, 3].map((seed) => transfer(source.client, seed, () => isDone))
    const manifest = await takeBackup({ fs, clock, random, checksum, cluster: source.cluster }, backupOptions())
    isDone = true
    const transferCounts = await Promise.all(writers)
    expect(Math.min(...transferCounts)).toBeGreaterThan(0)
    expect(manifest.files.length).toBeGreaterThan(2)

    const snapshot = await source.client.snapshot({ at: manifest.ts })
    const atTimestamp = linesOf(await all(snapshot.scan()))
    expect(await backedUp()).toBe(atTimestamp)
    const now = linesOf(await all((await source.client.snapshot()).scan()))
    expect(now).not.toBe(atTimestamp)

    await using target = await serve()
    await restore(target)
    const restored = await all((await target.client.snapshot()).scan())
    expect(linesOf(restored)).toBe(atTimestamp)
    const amounts = restored
      .filter(({ key }) => text.decode(key).startsWith('account'))
      .map(({ value }) => Number(text.decode(value)))
    expect(amounts).toHaveLength(accountCount)
    expect(amounts.reduce((total, amount) => total + amount, 0)).toBe(accountTotal)
  })

  it('holds back GC only for the duration of the backup', async () => {
    await using source = await serve()
    await source.client.txn((txn) => {
      for (let index = 0; index < 3000; index++) txn.put(`key ${index}`, 'old')
    })
    const lowest: bigint[] = []
    const { scan } = source.cluster
    source.cluster.scan = async function* (request) {
      for await (const batch of scan.call(source.cluster, request)) {
        // The request that a GC worker sends before it advances the safe point.
        const requested = await source.placementDriver.updateServiceSafePoint(
          'gc_worker',
          await source.client.timestamp(),
          Number.POSITIVE_INFINITY,
        )
        lowest.push(requested.safePoint)
        yield batch
      }
    }
    const manifest = await takeBackup({ fs, clock, random, checksum, cluster: source.cluster }, backupOptions())
    expect(lowest.length).toBeGreaterThan(1)
    for (const safePoint of lowest) expect(safePoint).toBe(manifest.ts)
    const after = await source.placementDriver.updateServiceSafePoint(
      'gc_worker',
      await source.client.timestamp(),
      Number.POSITIVE_INFINITY,
    )
    expect(after.safePoint).toBeGreaterThan(manifest.ts)
  })

  it('a backup fails when PD ignores its service safe point because GC has already passed it', async () => {
    await using source = await serve()
    const { cluster, placementDriver } = source
    const protect = cluster.updateServiceSafePoint.bind(cluster)
    cluster.updateServiceSafePoint = async (name, ts, ttlSeconds) => {
      await placementDriver.updateServiceSafePoint('gc_worker', ts + 1n, Number.POSITIVE_INFINITY)
      return protect(name, ts, ttlSeconds)
    }
    await expect(takeBackup({ fs, clock, random, checksum, cluster }, backupOptions())).rejects.toThrow(
      /garbage|safe point/,
    )
  })

  it('has its raw keys restored into a second cluster with a matching checksum', async () => {
    await using source = await serve()
    await using target = await serve()
    const pairs = Array.from({ length: 3000 }, (_, index) => ({
      key: `raw ${String(index).padStart(5, '0')}`,
      value: `value ${index}`.repeat(1 + (index % 7)),
    }))
    await source.client.raw.batchPut(pairs)
    await takeBackup({ fs, clock, random, checksum, cluster: source.cluster }, backupOptions())
    await restore(target)
    expect(await target.client.raw.checksum({})).toEqual({ ...(await source.client.raw.checksum({})), pairCount: 3000 })
  })
})
