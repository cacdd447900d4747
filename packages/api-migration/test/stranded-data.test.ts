import { v2 as v2Format } from '@stratakv/api-v2'
import { equalBytes, sleep } from '@stratakv/core'
import { prewriteCommand } from '@stratakv/storage'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { checkKeys } from '../src/control/key-check.ts'
import { migrationTargetRange, toV2Key } from '../src/v1-key.ts'
import { type MigratingNode, startMigratingNode, tidbKey } from './migrating-node.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const versionOf = (key: Uint8Array, ts = 5n) => v2Format().rawVersions!.versionKey(v2Format().encodeRawKey(key), ts)
const longValue = new Uint8Array(1000)

let fixture: MigratingNode
beforeEach(async () => {
  fixture = await startMigratingNode(1)
})
afterEach(() => fixture.close())

async function finish() {
  const { clock, migration, settle } = fixture
  await clock.advance(11_000)
  await settle(migration.commit())
  await settle(migration.awaitFinished())
}

async function prewriteOf(key: string, tryOnePhase: boolean) {
  const { timestamp: startTs } = await fixture.settle(fixture.node.snapshot())
  const context = { kv: { regionId: fixture.node.store.regions[0]!.id } }
  const mutations = [{ kind: 'put' as const, key: bytes(key), value: longValue }]
  return prewriteCommand({ context, mutations, primary: bytes(key), startTs, lockTtlMs: 3000, tryOnePhase })
}

const copiesRegion = () => ({
  regionId: fixture.node.store.regions.find((one) => equalBytes(one.startKey, migrationTargetRange.start))!.id,
})

it('migrates raw keys that look like versions of transactional keys', async () => {
  const { v1, v2, migration, settle, storedCount, clock } = fixture
  const keys = ['m', 'task', 'account'].map((key) => versionOf(bytes(key)))
  await settle(v1.batchPut(keys.map((key) => ({ key, value: key }))))
  await settle(migration.begin())
  await finish()
  expect(await settle(v2.batchGet(keys))).toEqual(keys)
  await clock.advance(1000)
  expect(await storedCount()).toBe(keys.length)
})

it("rejects transactions during the migration, except TiDB's, whose data stays readable", async () => {
  const { v1, v1Client, migration, settle } = fixture
  await settle(v1Client.txn((txn) => txn.put(tidbKey, longValue)))
  await settle(migration.begin())
  for (const key of ['order/1', 'task/1']) {
    await expect(settle(v1Client.txn((txn) => txn.put(key, 'paid')))).rejects.toThrow('during the migration')
  }
  await expect(settle(v1.put(versionOf(tidbKey), 'raw', { protectTxnData: false }))).rejects.toThrow('cannot write key')
  // The rollback records of the rejected transactions do not block the migration.
  await settle(migration.rollBack())
  expect((await settle(checkKeys(v1, () => {}))).blockingKeys).toEqual([])
  await settle(migration.begin())
  await settle(v1Client.txn((txn) => txn.put(tidbKey, longValue.subarray(1))))
  await finish()
  expect(await settle(v1Client.txn((txn) => txn.get(tidbKey)))).toEqual(longValue.subarray(1))
})

it.each<[string, () => Promise<unknown>]>([
  ['a committed transaction', () => fixture.node.txn((txn) => txn.put('order/1', 'paid'))],
  [
    'a transaction whose key only shares a prefix with TiDB keys',
    () => fixture.node.txn((txn) => txn.put('task/1', 'x')),
  ],
  ['a prewritten transaction', async () => fixture.node.storage.execute(await prewriteOf('order/1', false))],
  ['a raw key in another column family', () => fixture.v1.put('meta', 'x', { columnFamily: 'write' })],
  ['a raw key that looks like a TiDB value', () => fixture.v1.put(versionOf(tidbKey), 'x')],
])('does not start after %s', async (_, write) => {
  const { migration, settle } = fixture
  await settle(write())
  await expect(settle(migration.begin())).rejects.toThrow('cannot migrate key')
  expect((await migration.readStatus()).state.phase).toBe('none')
})

it('waits for a transaction that was admitted before the migration', async () => {
  const { node, v1, migration, settle, clock } = fixture
  // The first migration splits the regions, which would reject the delayed write.
  await settle(migration.begin())
  await settle(migration.rollBack())
  await settle(v1.put('a', 'raw'))
  const command = await prewriteOf('order/1', true)
  const kv = { regionId: node.store.regions.find(({ startKey }) => startKey.length === 0)!.id }
  const written = node.storage.execute({
    ...command,
    kv,
    process: (...input) => sleep(clock, 8000).then(() => command.process(...input)),
  })
  await expect(settle(migration.begin())).rejects.toThrow('cannot migrate key')
  expect((await written).onePhaseCommitTs).toBeGreaterThan(0n)
})

it("keeps a client's key in the API V2 range when the migration is rejected or rolled back early", async () => {
  const { v1, migration, settle, clock } = fixture
  await settle(v1.put('r\0\0\0key', 'mine'))
  await expect(settle(migration.begin())).rejects.toThrow('cannot migrate key')
  const begun = migration.begin().catch(String)
  await clock.advance(1)
  await settle(migration.rollBack())
  expect(await settle(begun)).toContain('rolled back')
  expect(await settle(v1.get('r\0\0\0key'))).toEqual(bytes('mine'))
})

it('rejects range deletions that would remove copies', async () => {
  const { node, migration, settle } = fixture
  await settle(migration.begin())
  const range = { startKey: bytes('r\0\0\0'), endKey: bytes('r\0\0\0z') }
  const context = { kv: copiesRegion() }
  await expect(settle(node.storage.deleteRange({ context, ...range }))).rejects.toThrow('during the migration')
  await expect(settle(node.storage.unsafeDestroyRange(range))).rejects.toThrow('during the migration')
})

it("rejects a former leader's copy that arrives after verification", async () => {
  const { node, v2, migration, settle } = fixture
  const { timestamp } = await settle(node.snapshot())
  await settle(migration.begin())
  await settle(migration.awaitCopied())
  const pairs = [
    { key: versionOf(toV2Key(bytes('deleted')), timestamp), value: v2Format().encodeRawValue(longValue, 0) },
  ]
  const context = { kv: copiesRegion(), requestSource: 'api-move-copy-1' }
  await expect(settle(fixture.rawRequests.batchPut({ context, pairs }))).rejects.toThrow('stale API V2 migration write')
  await finish()
  expect(await settle(v2.get('deleted'))).toBeUndefined()
})
