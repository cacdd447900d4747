// @module-tag slow
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { findRocksdbFailure } from '@stratakv/server/internal'
import { expect, it, onTestFinished } from 'vitest'
import { backUpCluster } from '../../src/index.ts'
import { contentOf } from '../support/live-backup.ts'

it.skipIf(await findRocksdbFailure(tmpdir())).each(['txn', 'raw'] as const)(
  'leaves the block cache to other readers of %s keys',
  async (mode) => {
    const root = await mkdtemp(join(tmpdir(), 'stratakv-backup-cache-'))
    onTestFinished(() => rm(root, { recursive: true }))
    const options = { dataDir: join(root, 'data'), config: { 'storage.block-cache.capacity': MiB(64) } }
    {
      await using node = await StorageNode.open(options)
      for (let part = 0; part < 10; part++) {
        const pairs = Array.from({ length: 2000 }, (_, row) => ({ key: `${part}/${row}`, value: randomBytes(200) }))
        if (mode === 'raw') await node.raw.batchPut(pairs)
        else await node.txn((txn) => pairs.map(({ key, value }) => txn.put(key, value)))
      }
    }
    await using node = await StorageNode.open(options)
    const cachedBytes = () => node.store.engine.memoryUsage!().find(({ owner }) => /block.cache/.test(owner))!.bytes
    const beforeBytes = cachedBytes()
    expect(await backUpCluster(node, join(root, 'backup'))).toMatchObject({ count: 20_000 })
    expect(cachedBytes() - beforeBytes).toBeLessThan(MiB(0.5))
    await contentOf(node, mode)
    expect(cachedBytes() - beforeBytes).toBeGreaterThan(MiB(2))
  },
)
