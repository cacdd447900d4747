// @module-tag slow

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  apiVersionRecord,
  backupMarkRecords,
  clusterTokenRecord,
  generationRecords,
  MalformedRecordError,
  rangeDeletionRecords,
  type TypedRecord,
} from '@stratakv/cluster-records'
import { systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { internalsOf } from '@stratakv/server/internal'
import { expect, it } from 'vitest'
import { StartCount } from '../src/data-directory/start-count.ts'
import { StorageNode } from '../src/index.ts'
import { readToken } from '../src/internal.ts'
import { temporaryDirectory } from './support/composition.ts'

async function damage({ store }: StorageNode, record: TypedRecord<unknown>, text = 'damaged'): Promise<void> {
  const stored = await record.readRaw(store.records!)
  expect(await store.records!.replace(record.name, stored?.revision ?? 0, text)).toBe(true)
}

it('destroys no range while a backup mark is malformed', async () => {
  await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' }, defaultApiVersion: 1 })
  await node.txn((txn) => txn.put('b', 'kept'))
  const snapshot = await node.snapshot()
  const { id, epoch, peers } = node.store.regions[0]!
  const context = { kv: { regionId: id, epoch, peer: peers[0]! } }
  const request = { context, startKey: Buffer.from('a'), endKey: Buffer.from('c'), notifyOnly: false }
  const deleteRange = async () => internalsOf(node.store).storage.deleteRange(request)
  const mark = backupMarkRecords.of('a1')

  await damage(node, mark)
  await expect(deleteRange()).rejects.toThrow(mark.name)
  expect(await snapshot.get('b')).toBeDefined()

  await mark.write(node.store.records!, undefined)
  await deleteRange()
  expect(await (await node.snapshot()).get('b')).toBeUndefined()
})

it('rewrites its own malformed records when it starts, so that no backup continues past them', async () => {
  await using directory = await temporaryDirectory()
  await using first = await StorageNode.open({ dataDir: directory.path })
  const generation = generationRecords.of(first.store.storeId)
  const deletions = rangeDeletionRecords.of(first.store.storeId)
  for (const record of [generation, deletions, apiVersionRecord]) await damage(first, record)
  const { timestamp } = await first.snapshot()
  await first.close()

  await using second = await StorageNode.open({ dataDir: directory.path })
  const records = second.store.records!
  expect((await generation.read(records))?.rolledBackTs).toBeGreaterThan(timestamp)
  expect((await deletions.read(records))?.sinceTs).toBeGreaterThan(timestamp)
  expect(await apiVersionRecord.read(records)).toBe(second.store.apiVersion.name)
})

it('trusts a directory whose start count in PD is malformed only once its file STARTS is deleted', async () => {
  await using directory = await temporaryDirectory()
  await using node = await StorageNode.open({ dataDir: directory.path })
  const records = node.store.records!
  const starts = new StartCount(createNodeFileSystem(), directory.path, 'store', 99)
  await starts.increment(records)

  await damage(node, starts.record)
  await expect(starts.check(records)).rejects.toThrow(MalformedRecordError)

  await rm(join(directory.path, 'STARTS'))
  await starts.check(records)
  await starts.increment(records)
  expect(await starts.record.read(records)).toBe(1)
})

it('replaces an empty cluster token', async () => {
  await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
  await damage(node, clusterTokenRecord, '')
  expect(await readToken(node.store.records!, systemRandom())).toHaveLength(32)
})
