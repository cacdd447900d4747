// @module-tag long

import { randomBytes } from 'node:crypto'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { EngineCorruptionError } from '@stratakv/core'
import { findDatabaseDirectory } from '@stratakv/rocksdb-engine/internal'
import { PlacementDriverNode, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { expect, it, vi } from 'vitest'
import { becomesVoter, fastReplication, inMemory, temporaryDirectory } from '../support/composition.ts'
import { anyPorts } from '../support/test-node.ts'

const pairs = Array.from({ length: 1000 }, (_, index) => ({ key: `key ${1000 + index}`, value: randomBytes(500) }))

async function corruptLargestTable(node: StorageNode, parent: string): Promise<string> {
  const enginePath = await findDatabaseDirectory(parent)
  await internalsOf(node.store).raftStore.awaitApplied()
  const compact = async () => {
    await node.store.engine.compactRange!('default', new Uint8Array(), new Uint8Array())
    const paths = (await readdir(enginePath))
      .filter((name) => name.endsWith('.sst'))
      .map((name) => join(enginePath, name))
    const tables = await Promise.all(paths.map(async (path) => ({ path, bytes: await readFile(path) })))
    return tables.sort((left, right) => right.bytes.length - left.bytes.length)[0]!
  }
  // A table keeps its sequence numbers while an older snapshot is open. RocksDB then rewrites it by itself, and could
  // replace the damaged file with an intact one. A value follows its record type and sequence number.
  const withoutSequenceNumber = Buffer.concat([Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0), pairs.at(-1)!.value])
  const { path, bytes } = await vi.waitFor(
    async () => {
      const table = await compact()
      expect(table.bytes.includes(withoutSequenceNumber)).toBe(true)
      return table
    },
    { timeout: 600_000 },
  )
  bytes[bytes.length >> 1]! ^= 1
  await writeFile(path, bytes)
  return path
}

/** Follows "Replace a store with corrupt data" in docs/guides/operations.md. */
it('a store with a corrupt block stops, the others keep serving, and an empty store replaces it', async () => {
  await using directory = await temporaryDirectory()
  await using pd = await PlacementDriverNode.open({ config: { ...inMemory, 'schedule.leader-schedule-limit': 0 } })
  const { address } = await pd.serve()
  const start = async (name: string) => {
    const config = { ...anyPorts, ...fastReplication, 'pd.endpoints': [address] }
    const node = await StorageNode.open({ defaultApiVersion: 1, dataDir: join(directory.path, name), config })
    await node.serve()
    await becomesVoter(node)
    return node
  }
  await using first = await start('first')
  await first.raw.batchPut(pairs)
  await using second = await start('second')
  await using _third = await start('third')
  const table = await corruptLargestTable(first, join(directory.path, 'first', 'kv'))
  const readsAllIntact = async (node: StorageNode) => {
    const values = await node.raw.batchGet(pairs.map(({ key }) => key))
    return values.every((value, index) => value !== undefined && pairs[index]!.value.equals(value))
  }

  expect(first.store.leaderRegions).toHaveLength(1)
  // The read fails, unless the client retries it after the leader has moved.
  expect(await readsAllIntact(second).catch((error) => String(error).includes(`${table} is corrupted`))).toBe(true)
  const cause = await first.failed
  expect(cause).toBeInstanceOf(EngineCorruptionError)
  expect(cause.message).toContain(table)
  await first.close()
  expect(await readsAllIntact(second)).toBe(true)
  await second.raw.put('written', 'meanwhile')

  const { storeId } = first.store
  const removal = await fetch(`http://${address}/pd/api/v1/store/${storeId}?force=true`, { method: 'DELETE' })
  expect(removal.status).toBe(200)
  await rm(join(directory.path, 'first'), { recursive: true })
  await using replacement = await start('replacement')
  const storeIds = () => replacement.store.regions[0]!.peers.map((peer) => peer.storeId)
  await expect.poll(() => storeIds().length === 3 && !storeIds().includes(storeId)).toBe(true)
  const stored = (key: string) => replacement.store.engine.get('default', new TextEncoder().encode(`z${key}`))
  for (const { key, value } of pairs) expect(value.equals((await stored(key))!)).toBe(true)
  expect(await stored('written')).toBeDefined()
})

it('a store does not send corrupt data in a snapshot', async () => {
  await using directory = await temporaryDirectory()
  const config = { ...anyPorts, ...fastReplication }
  await using first = await StorageNode.open({ dataDir: directory.path, config })
  const { pd } = await first.serve()
  await first.raw.batchPut(pairs)
  await corruptLargestTable(first, join(directory.path, 'kv'))
  await using second = await StorageNode.open({ config: { ...config, ...inMemory, 'pd.endpoints': [pd] } })
  await second.serve()
  await first.store.engine.corrupted
  // The only replica keeps serving what is intact.
  await first.raw.put('written', 'afterwards')
  expect(pairs[0]!.value.equals((await first.raw.get(pairs[0]!.key))!)).toBe(true)
  expect(await second.store.engine.get('default', new TextEncoder().encode(`z${pairs[0]!.key}`))).toBeUndefined()
})

it('a store whose Raft log has lost an acknowledged entry cannot form a majority with one that never had it', async () => {
  await using directory = await temporaryDirectory()
  await using pd = await PlacementDriverNode.open({ config: { ...inMemory, 'schedule.leader-schedule-limit': 0 } })
  const { address } = await pd.serve()
  const start = async (name: string) => {
    const config = { ...anyPorts, ...fastReplication, 'pd.endpoints': [address] }
    const node = await StorageNode.open({ defaultApiVersion: 1, dataDir: join(directory.path, name), config })
    await node.serve()
    await becomesVoter(node)
    return node
  }
  await using leader = await start('leader')
  await using damaged = await start('damaged')
  await (await start('lagging')).close()
  await leader.raw.put('key', 'acknowledged by two')
  await Promise.all([leader.close(), damaged.close()])

  const path = join(directory.path, 'damaged/raft-engine/0000000000000001.raftlog')
  const bytes = await readFile(path)
  bytes[bytes.indexOf('acknowledged by two')]! ^= 1
  await writeFile(path, bytes)
  await expect(start('damaged')).rejects.toThrow(/replace that replica: it has lost votes or acknowledged entries/)
  expect(bytes.equals(await readFile(path))).toBe(true)

  const restarted = await Promise.all([start('lagging'), start('leader')])
  await using lagging = restarted[0]
  await using _leader = restarted[1]
  await expect.poll(async () => Buffer.from((await lagging.raw.get('key'))!).toString()).toBe('acknowledged by two')
})
