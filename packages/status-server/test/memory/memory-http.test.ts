// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, type MemoryUsage, MiB, silentLogger, systemClock } from '@stratakv/core'
import { defineModule } from '@stratakv/server'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { ServedTestNode } from '../../../server/test/support/test-node.ts'
import type { MemoryHistoryReport, MemoryReport } from '../../src/reports.ts'
import { serveStatusNode } from '../status-node.ts'

const get = ({ endpoints }: ServedTestNode, path: string) => fetch(`http://${endpoints.status}${path}`)
const measure = async (served: ServedTestNode) => (await (await get(served, '/memory')).json()) as MemoryReport
const reporting = (usages: () => readonly MemoryUsage[]) =>
  defineModule({ name: 'reporting', setup: (node) => node.memory.track(usages) })
const cache: MemoryUsage = {
  owner: 'my_cache',
  space: 'js',
  bytes: MiB(2),
  holders: [{ name: 'tenant 7', bytes: MiB(1) }],
}

async function temporaryDirectory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'stratakv-memory-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}

it('reports what the components hold, and not their capacities', async () => {
  await using served = await serveStatusNode({}, { dataDir: await temporaryDirectory() })
  const before = await measure(served)
  expect(Object.values(before.owners).reduce((sum, bytes) => sum + bytes)).toBe(before.resident_bytes)
  expect(before.owners).toMatchObject({ 'cdc-queues': 0, 'locks-pessimistic': 0, 'grpc-raft_messages': 0 })
  // The block cache cannot be checked like this: it belongs to the process, and holds the blocks of earlier tests.
  expect(before.owners['engine-record_cache']).toBeLessThan(MiB(1))

  const keys = Array.from({ length: 500 }, (_, index) => `key ${index}`)
  // Raft Engine keeps the WASM memory of a batch of this size. That of a larger one counts only until the next GC.
  for (const key of ['large', 'large too']) await served.node.raw.put(key, new Uint8Array(MiB(2)).fill(1))
  // Two phases write enough Raft entries for the index to grow.
  await served.node.txn(
    (txn) => {
      for (const key of keys) txn.put(key, new Uint8Array(1000))
    },
    { onePhaseCommit: false },
  )
  await (await served.node.snapshot()).batchGet(keys)
  await served.node.store.engine.syncWal()
  const locking = await served.node.begin({ mode: 'pessimistic' })
  for (const key of keys.slice(0, 20)) await locking.getForUpdate(key)
  const after = await measure(served)
  await locking.rollback()
  const growth = (owner: string) => after.owners[owner]! - before.owners[owner]!
  expect(growth('engine-memtables')).toBeGreaterThan(MiB(4))
  expect(growth('engine-record_cache')).toBeGreaterThan(500 * 1000)
  expect(growth('locks-pessimistic')).toBeGreaterThan(20 * 400)
  expect(growth('raft_engine-index')).toBeGreaterThan(0)
  expect(after.owners.wasm).toBeGreaterThan(MiB(4))
})

it("exports a module's memory as a metric, until the module stops reporting it", async () => {
  await using served = await serveStatusNode({}, { modules: [reporting(() => [cache])] })
  const metrics = async () => (await get(served, '/metrics')).text()
  expect(await metrics()).toContain(`tikv_server_mem_trace_sum{name="my_cache"} ${MiB(2)}\n`)
  expect(await metrics()).toMatch(/^tikv_server_mem_trace_sum\{name="raftstore-entry_cache"\} \d+$/m)
  served.node.module<() => void>('reporting')()
  expect(await metrics()).toContain('tikv_server_mem_trace_sum{name="my_cache"} 0\n')
})

it('logs an invalid report once, and still reports the other owners', async () => {
  const warn = vi.fn()
  const modules = [reporting(() => [{ ...cache, bytes: Number.NaN }])]
  await using served = await serveStatusNode({}, { modules, logger: { ...silentLogger(), warn } })
  await measure(served)
  const { owners } = await measure(served)
  expect(Object.keys(owners)).toContain('engine-data')
  expect(Object.keys(owners)).not.toContain('my_cache')
  expect(warn.mock.calls.filter(([, fields]) => String(fields?.error).includes('[0].bytes'))).toHaveLength(1)
})

it('keeps owners and holders in the history across a restart', async () => {
  const dataDir = await temporaryDirectory()
  const history = async (served: ServedTestNode) =>
    (await (await get(served, '/memory/history')).json()) as MemoryHistoryReport
  {
    // The wall clock stands just before the end of a sampling interval, so that samples are taken continuously.
    const system = systemClock()
    const unixMs = Math.floor(system.unixMs() / 10_000) * 10_000 - 20
    const clock: Clock = { ...system, unixMs: () => unixMs }
    let onSample = () => {}
    const sampled = new Promise<void>((resolve) => {
      onSample = resolve
    })
    const module = reporting(() => {
      onSample()
      return [cache]
    })
    await using _ = await serveStatusNode({}, { dataDir, modules: [module], parts: { clock: () => clock } })
    await sampled
  }
  await using restarted = await serveStatusNode({}, { dataDir })
  const { metrics, holders } = await history(restarted)
  expect(metrics.my_cache).toContain(Number(MiB(2).toPrecision(4)))
  expect(holders).toMatchObject([{ owner: 'my_cache', name: 'tenant 7', bytes: MiB(1) }])
})
