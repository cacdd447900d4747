// @module-tag slow
import { randomBytes } from 'node:crypto'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { type KeyChange, MiB } from '@stratakv/core'
import { appendTs, createLock, createWrite, encodeKey, encodeLock, encodeWrite, type Lock } from '@stratakv/mvcc'
import { dataKey, regionStateKey } from '@stratakv/raftstore'
import { type ConfigInput, DataDirectoryInUseError, StorageNode } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { anyPorts, bytes } from '../../../server/test/support/test-node.ts'
import { type ExportPlan, exportStore, type RestoreOptions, restoreCluster } from '../../src/index.ts'
import { pdOf, StoppedNode, splitAt } from '../support/stopped-node.ts'

const text = (value: Uint8Array) => new TextDecoder().decode(value)
const long = 'x'.repeat(300)
let exportCount = 0

/** Exports the node, and returns what a new node holds after the restore. */
async function exportAndRestore(stopped: StoppedNode, options: RestoreOptions = {}, config: ConfigInput = {}) {
  const target = `${stopped.root}/export-${exportCount++}`
  let plan!: ExportPlan
  const confirm = (given: ExportPlan) => {
    plan = given
    return true
  }
  await exportStore(stopped.dataDir, target, { confirm })
  await using node = await StorageNode.open({ defaultApiVersion: 1, config: { 'storage.engine': 'memory', ...config } })
  await restoreCluster(node, target, options)
  const pairs: Record<string, string> = {}
  const collect = async (scan: AsyncIterable<{ key: Uint8Array; value: Uint8Array }>) => {
    for await (const { key, value } of scan) pairs[text(key)] = text(value)
  }
  await collect(node.raw.scan({}))
  if (!config['storage.enable-ttl']) await node.txn((txn) => collect(txn.scan({})))
  const ttl = 'session' in pairs ? await node.raw.getKeyTtl('session') : undefined
  return { plan, pairs, ttl }
}

describe('an export of a stopped store', () => {
  it('includes writes, splits and range deletions that are only in the Raft log', async () => {
    const stopped = await StoppedNode.create()
    await stopped.runUnapplied(async (node) => {
      await node.txn((txn) => ['a', 'deleted', 'z'].map((key) => txn.put(key, 'old')))
      await splitAt(node, 'm')
      await node.txn((txn) => [txn.put('a', long), txn.delete('deleted'), txn.put('z', 'new')])
      for (const key of ['raw 1', 'raw 2']) await node.raw.put(key, 'value')
      await node.raw.deleteRange({ start: 'raw 2', end: 'raw 3' })
    })
    const { plan, pairs } = await exportAndRestore(stopped)
    expect(pairs).toEqual({ a: long, z: 'new', 'raw 1': 'value' })
    expect(plan).toMatchObject({ regionCount: 2, missingRanges: [], warnings: [] })
    expect(plan.entryCounts.committed + plan.entryCounts.undecided).toBeGreaterThan(5)
  })

  it('includes a merge that is only in the Raft log', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create({ ...anyPorts, 'raftstore.pd-heartbeat-tick-interval': 1000 })
    await stopped.runUnapplied(async (node) => {
      const [source, target] = await splitAt(node, 'm')
      await node.txn((txn) => ['a', 'z'].map((key) => txn.put(key, 'before')))
      const body = JSON.stringify({ name: 'merge-region', source_region_id: source!.id, target_region_id: target!.id })
      const url = `http://${(await node.serve()).pd}/pd/api/v1/operators`
      await expect.poll(async () => (await fetch(url, { method: 'POST', body })).ok).toBe(true)
      await expect.poll(() => node.store.regions.length).toBe(1)
      await node.txn((txn) => txn.put('b', 'after'))
    })
    const { plan, pairs } = await exportAndRestore(stopped)
    expect(pairs).toEqual({ a: 'before', b: 'after', z: 'before' })
    expect(plan).toMatchObject({ regionCount: 1, warnings: [] })
  })

  it('decides locks, and reports ranges without a replica and a lost log', async () => {
    const stopped = await StoppedNode.create()
    const [, last] = await stopped.run(async (node) => {
      await node.txn((txn) => txn.put('z', 'stale'))
      return splitAt(node, 'y')
    })
    const write = (key: string, kind: 'put' | 'rollback', startTs: bigint, commitTs: bigint): KeyChange => {
      const value = encodeWrite(createWrite(kind, startTs, kind === 'put' ? bytes('old') : undefined))
      return { type: 'put', cf: 'write', key: dataKey(appendTs(encodeKey(bytes(key)), commitTs)), value }
    }
    const lock = (key: string, primary: string, startTs: bigint, fields: Partial<Lock> = {}): KeyChange => {
      const base = { kind: 'put', primary: bytes(primary), startTs, ttlMs: 1, shortValue: bytes('locked') } as const
      return {
        type: 'put',
        cf: 'lock',
        key: dataKey(encodeKey(bytes(key))),
        value: encodeLock(createLock({ ...base, ...fields })),
      }
    }
    const isAsync = { useAsyncCommit: true, minCommitTs: 90n }
    await stopped.writeToEngine([
      { type: 'delete', cf: 'raft', key: regionStateKey(last!.id) },
      ...[write('a1', 'put', 10n, 11n), lock('a2', 'z', 10n)],
      ...[write('b1', 'rollback', 20n, 20n), lock('b2', 'b1', 20n)],
      ...[write('c1', 'put', 1n, 2n), lock('c1', 'c1', 30n)],
      ...[lock('d1', 'd1', 40n, { ...isAsync, secondaries: [bytes('d2')] }), lock('d2', 'd1', 40n, isAsync)],
      lock('e1', 'e1', 50n, { ...isAsync, secondaries: [bytes('z')] }),
    ])
    await rm(`${stopped.dataDir}/raft-engine`, { recursive: true })
    const { plan, pairs } = await exportAndRestore(stopped)
    expect(pairs).toEqual({ a1: 'old', a2: 'locked', c1: 'old', d1: 'locked', d2: 'locked' })
    expect(plan).toMatchObject({
      transactionCounts: { committed: 2, rolledBack: 1, undecided: 2 },
      missingRanges: [{ start: encodeKey(bytes('y')), end: new Uint8Array() }],
      warnings: [expect.stringContaining('Raft log')],
    })
  })

  it('holds the writes before the damaged part of the Raft log', async () => {
    const stopped = await StoppedNode.create()
    await stopped.runUnapplied(async (node) => {
      await node.raw.put('first', 'intact')
      await node.raw.put('second', 'damaged')
    })
    const path = `${stopped.dataDir}/raft-engine/0000000000000001.raftlog`
    const log = await readFile(path)
    log[log.indexOf('damaged')]! ^= 1
    await writeFile(path, log)

    const { plan, pairs } = await exportAndRestore(stopped)
    expect(pairs).toEqual({ first: 'intact' })
    expect(plan.warnings).toContainEqual(expect.stringContaining('is damaged'))
  })

  it('keeps the expiry times of API V1TTL, with the Raft log in RocksDB too', async () => {
    const config = { 'storage.enable-ttl': true }
    const stopped = await StoppedNode.create({ ...config, 'raft-engine.enable': false })
    await stopped.runUnapplied((node) => node.raw.put('session', 'value', { ttlSeconds: 6000 }))
    const { pairs, ttl } = await exportAndRestore(stopped, {}, config)
    expect(pairs).toEqual({ session: 'value' })
    expect(ttl).toBeGreaterThan(0)
  })

  it('holds the newest versions of all API V2 keyspaces', { tags: 'long' }, async () => {
    const config = { 'storage.api-version': 2 } as const
    const stopped = await StoppedNode.create(config)
    await stopped.run(async (node) => {
      await pdOf(node).keyspaces.create({ name: 'orders' })
      const orders = await node.keyspace('orders')
      await node.raw.put('other', 'value')
      await orders.txn((txn) => txn.put('txn', long))
      for (const key of ['session', 'deleted']) await orders.raw.put(key, 'old')
      await orders.raw.put('session', 'new', { ttlSeconds: 6000 })
      await orders.raw.delete('deleted')
    })
    expect((await exportAndRestore(stopped, {}, config)).pairs).toEqual({ other: 'value' })
    const { plan, pairs, ttl } = await exportAndRestore(stopped, { keyspace: 'recovered-1', into: 'DEFAULT' }, config)
    expect(pairs).toEqual({ txn: long, session: 'new' })
    expect(ttl).toBeGreaterThan(0)
    expect(plan.keyspaces).toEqual(['DEFAULT', 'recovered-1'])
  })

  it('refuses a running store, and resumes after an interruption', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create()
    const target = `${stopped.root}/export`
    const options = { confirm: () => true, maxFileBytes: MiB(1) }
    await stopped.run(async (node) => {
      for (let key = 0; key < 24; key++) await node.txn((txn) => txn.put(`${key}`, randomBytes(MiB(1) / 2)))
      await expect(exportStore(stopped.dataDir, target, options)).rejects.toThrow(DataDirectoryInUseError)
    })
    // Aborts at the second batch.
    const { signal } = new AbortController()
    let checkCount = 0
    signal.throwIfAborted = () => {
      if (++checkCount > 1) throw new Error('interrupted')
    }
    await expect(exportStore(stopped.dataDir, target, { ...options, signal })).rejects.toThrow('interrupted')
    expect(await readdir(target)).toContain('data-000002.skb')
    const resumed = await exportStore(stopped.dataDir, target, options)
    const { bytes } = (await exportStore(stopped.dataDir, `${target}-whole`, options))!
    expect(resumed).toMatchObject({ count: 24, bytes })
  })
})
