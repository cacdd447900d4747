// @module-tag slow

import { GiB, MiB, noTelemetry, StoreDiskFullError } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { type Config, ConfigValueError, configSchema } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { memoryBudgets } from '../src/config/memory-budgets.ts'
import { openSimulated } from './support/simulated-node.ts'

const budgetsOf = ({ config = {} }: { readonly config?: Partial<Config> }, machineBytes: number) =>
  memoryBudgets({ ...configSchema().complete(), ...config }, machineBytes)

describe('the budgets of memory-usage-limit', () => {
  it("are based on 75% of the machine's memory by default", () => {
    const shares = budgetsOf({}, GiB(16))
    expect(shares.limitBytes).toBe(GiB(12))
    expect(budgetsOf({ config: { 'memory-usage-limit': GiB(1) } }, GiB(16)).limitBytes).toBe(GiB(1))
    expect(shares.maxResponseBytes).toBe(MiB(256))
  })

  it('always allow building one response while sending another, however small the machine', () => {
    expect(budgetsOf({}, MiB(256)).maxResponseBytes).toBe(MiB(128))
  })

  it('include a record cache, except with the memory engine', () => {
    expect(budgetsOf({}, GiB(16)).maxRecordCacheBytes).toBe(MiB(512))
    expect(budgetsOf({}, MiB(256)).maxRecordCacheBytes).toBe(MiB(32))
    expect(budgetsOf({ config: { 'storage.record-cache.capacity': MiB(4) } }, GiB(16)).maxRecordCacheBytes).toBe(MiB(4))
    expect(budgetsOf({ config: { 'storage.engine': 'memory' } }, GiB(16)).maxRecordCacheBytes).toBe(0)
  })

  it.each([600, 700, 1024, 2048, 8192])('fit into %i MiB while every memtable waits for a flush', (limitMiB) => {
    const config = { ...configSchema().complete(), 'memory-usage-limit': MiB(limitMiB) }
    const { blockCacheBytes, memtableBytes, maxResponseBytes, maxRecordCacheBytes } = memoryBudgets(config)
    const engineBytes = blockCacheBytes + config['rocksdb.defaultcf.max-write-buffer-number'] * memtableBytes
    const requestBytes = config['storage.scheduler-pending-write-threshold'] + maxResponseBytes
    const baseBytes = MiB(128)
    expect(baseBytes + engineBytes + requestBytes + maxRecordCacheBytes).toBeLessThanOrEqual(MiB(limitMiB))
  })

  it('reject memtables that could outgrow the limit', () => {
    const config = { 'memory-usage-limit': GiB(2), 'rocksdb.defaultcf.write-buffer-size': MiB(256) }
    expect(() => budgetsOf({ config }, GiB(16))).toThrow(/expected at least .*max-write-buffer-number/)
  })

  it.each([0, 32, 64, 256])('suggest a limit that is accepted, with memtables of %i MiB', (memtableMiB) => {
    const open = (limitMiB: number) => {
      const config = { 'memory-usage-limit': MiB(limitMiB), 'rocksdb.defaultcf.write-buffer-size': MiB(memtableMiB) }
      try {
        return budgetsOf({ config }, GiB(16)).limitBytes
      } catch (error) {
        return String(error)
      }
    }
    const suggestedMiB = Number(/at least (\d+)MiB/.exec(String(open(300)))![1])
    expect(open(suggestedMiB)).toBe(MiB(suggestedMiB))
  })

  it('reject a limit below the fixed overhead, naming the keys to change', () => {
    const open = () => budgetsOf({ config: { 'memory-usage-limit': MiB(256) } }, GiB(16))
    expect(open).toThrow(ConfigValueError)
    expect(open).toThrow(/memory-usage-limit: expected at least \d+MiB .*storage.block-cache.capacity/)
  })
})

describe('a memory engine', () => {
  it('rejects new data beyond its budget, but accepts deletes', async () => {
    const clock = simulatedClock()
    const random = seededRandom(1)
    const placementDriver = await openPlacementDriver(
      { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
      { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
    )
    const config = {
      'memory-usage-limit': MiB(500),
      'raftstore.raft-entry-max-size': MiB(64),
    }
    const node = await openSimulated({ clock, random, config }, { placementDriver: () => placementDriver })
    const { region } = (await placementDriver.regionByKey(Uint8Array.of(1)))!
    const context = { kv: { regionId: region.id } }
    const value = new Uint8Array(MiB(30))
    const put = (key: number) => internalsOf(node.store).storage.raw.put({ context, key: Uint8Array.of(1, key), value })
    // The engine has 136 of the 500 MiB, and 64 of them are reserved.
    for (let key = 0; key < 3; key++) await put(key)
    await expect(put(3)).rejects.toThrow(StoreDiskFullError)
    await internalsOf(node.store).storage.raw.delete({ context, key: Uint8Array.of(1, 0) })
    await node.close()
    await placementDriver.close()
  })
})

it.each(['storage.block-cache.capacity', 'rocksdb.defaultcf.write-buffer-size'])('rejects a tiny %s', (key) => {
  expect(() => memoryBudgets({ ...configSchema().complete(), [key]: 1024 })).toThrow(`${key}: expected 0, or at least`)
})
