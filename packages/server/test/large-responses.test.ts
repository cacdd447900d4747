// @module-tag long
// @module-tag low-risk
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { expect, it, onTestFinished } from 'vitest'

/** Together these exceed the largest result of a node with 1 GiB. */
const keys = Array.from({ length: 210 }, (_, index) => `key ${String(index).padStart(2, '0')}`)
const value = new Uint8Array(MiB(1))

async function count(pairs: AsyncIterable<unknown>): Promise<number> {
  let found = 0
  for await (const _ of pairs) found++
  return found
}

it('values that exceed one response are read in several, raw and transactional', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'stratakv-large-responses-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  await using node = await StorageNode.open({ dataDir, config: { 'memory-usage-limit': MiB(1024) } })
  for (const key of keys) await node.raw.put(`raw ${key}`, value)
  expect(await count(node.raw.scan({ prefix: 'raw' }))).toBe(keys.length)
  expect(await count(node.raw.reverseScan({ prefix: 'raw' }))).toBe(keys.length)
  expect((await node.raw.batchGet(keys.map((key) => `raw ${key}`))).filter(Boolean)).toHaveLength(keys.length)

  await node.raw.deleteRange({ prefix: 'raw' })
  for (const key of keys) await node.txn((txn) => txn.put(key, value))
  const snapshot = await node.snapshot()
  expect(await count(snapshot.scan({ prefix: 'key' }))).toBe(keys.length)
  expect((await snapshot.batchGet(keys)).filter(Boolean)).toHaveLength(keys.length)
})
