import { InvalidArgumentError, maxTimestamp } from '@stratakv/core'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import * as all from '../src/index.ts'

/** Existing clusters have these names and texts, some since 0.1.0. Add cases, but never change one. */
function stores<Value>(
  record: all.TypedRecord<Value>,
  name: string,
  text: string,
  value: Value,
  malformed: string[] = [],
) {
  describe(`${name} with ${JSON.stringify(text)}`, () => {
    it('is written as that text', async () => {
      const records = createMemoryClusterRecords()
      await record.write(records, value)
      expect(await records.read(name)).toMatchObject([{ name, text }])
    })

    it('is read from that text', () => {
      expect(record.decode(text)).toEqual(value)
      expect(all.findRecordError({ name, text })).toBeUndefined()
    })

    it.each(malformed)('rejects %j', (bad) => {
      expect(() => record.decode(bad)).toThrow(all.MalformedRecordError)
      expect(all.findRecordError({ name, text: bad })?.recordName).toBe(name)
    })
  })
}

const ts = 445644800000000001n
const range = { start: Uint8Array.of(0x78, 0xab), end: Uint8Array.of() }

stores(all.backupMarkRecords.of('a1'), '/stratakv/backups/a1', '7 445644800000000001', { checkpoints: [7n, ts] }, [
  '',
  'none',
  '7 x',
  '7,8',
  '-7',
  '0x7',
  '7 ',
  '18446744073709551616',
])

const follower = '{"id":"a1","checkpoint":"445644800000000001","maxLagMs":80000,"state":"running","missing":["shop"]}'
stores(
  all.backupFollowerRecords.of('all'),
  '/stratakv/backup-followers/all',
  follower,
  { id: 'a1', checkpoint: ts, maxLagMs: 80_000, state: 'running', missing: ['shop'] },
  ['null', '{}', follower.replace('running', 'paused'), follower.replace('"shop"', '{}')],
)

stores(
  all.restoreRecords.of('f0'),
  '/stratakv/restores/f0',
  '7 latest 78AB-',
  { ts: 7n, isLatest: true, ranges: [range] },
  ['7', '7 newest', '7 fixed 78', '7 fixed 7-', '7 fixed --'],
)
stores(all.restoreRecords.of('f0'), '/stratakv/restores/f0', '7 fixed', { ts: 7n, isLatest: false, ranges: [] })

const deletions = '{"format":1,"startTimestamp":9,"sinceTs":"0","deletions":[["78AB","","18446744073709551615"]]}'
stores(
  all.rangeDeletionRecords.of(1),
  '/stratakv/range-deletions/1',
  deletions,
  { startTimestamp: 9, sinceTs: 0n, deletions: [{ ...range, beforeTs: maxTimestamp }] },
  ['{', deletions.replace(':1,', ':2,'), deletions.replace('"0"', '""')],
)

stores(
  all.removedStoreRecords.of(1),
  '/stratakv/removed-stores/1',
  '{"startTimestamp":9,"removedTs":"7"}',
  { startTimestamp: 9, removedTs: 7n },
  ['{"startTimestamp":9,"removedTs":false}'],
)
stores(all.generationRecords.of(1), '/stratakv/generations/1', '3 0', { generation: 3, rolledBackTs: 0n }, [
  '3',
  '3 0 0',
])
stores(all.startCountRecords.of('store-1'), '/stratakv/starts/store-1', '12', 12, ['', '1e3'])
for (const name of ['V1', 'V1ttl', 'V2'] as const)
  stores(all.apiVersionRecord, 'stratakv/api-version', name, name, [`${name}x`])

stores(all.externalGcRecord, '/stratakv/gc/external', 'true', 'application', ['false'])
stores(all.externalGcRecord, '/stratakv/gc/external', 'tidb', 'tidb')
stores(
  all.snapshotUseRecords.of(1),
  '/stratakv/gc/snapshots/1',
  '10 7\n20 8',
  [
    { endMs: 10, oldestTs: 7n },
    { endMs: 20, oldestTs: 8n },
  ],
  ['', '10 7\n20'],
)
stores(all.gcCursorRecord, '/stratakv/gc-cursor', '78AB', range.start, ['7'])
stores(all.txnSafePointRecord, '/tidb/store/gcworker/saved_safe_point', '0', 0n, [''])
stores(all.externalTimestampRecord, '/stratakv/external-timestamp', '445644800000000001', ts, ['now'])

for (const mode of ['audit', 'enforce'] as const)
  stores(all.accessModeRecord, '/stratakv/access/mode', mode, mode, [`${mode} `])
stores(
  all.grantRecords.of('app'),
  '/stratakv/access/grants/app',
  'backup write:shop:1',
  [{ role: 'backup' }, { role: 'write', keyspace: { name: 'shop', id: 1 } }],
  ['admin root', 'write', 'read:shop:16777216'],
)
stores(all.grantRecords.of('app'), '/stratakv/access/grants/app', '', [])
stores(all.clusterTokenRecord, 'stratakv/dashboard-token', '00ff', '00ff', [''])
stores(all.keyspaceDeletionRecords.of(1), '/stratakv/keyspace-deletions/1', 'shop', 'shop')

it('does not mistake a record for one whose name is a prefix of its own', async () => {
  const records = createMemoryClusterRecords()
  await all.startCountRecords.of('store-10').write(records, 1)
  expect(await all.startCountRecords.of('store-1').read(records)).toBeUndefined()
})

it.each(['x', '01', ''])('rejects the store ID %j', async (id) => {
  const records = createMemoryClusterRecords()
  const recordName = `/stratakv/generations/${id}`
  await records.replace(recordName, 0, '3 0')
  await expect(all.generationRecords.readAll(records)).rejects.toMatchObject({ recordName })
})

it('refuses an ID that would not be read back', () => {
  expect(() => all.generationRecords.of('x' as never)).toThrow(InvalidArgumentError)
  expect(() => all.generationRecords.of(-1)).toThrow(InvalidArgumentError)
  expect(() => all.backupMarkRecords.of(undefined as never)).toThrow(InvalidArgumentError)
})

it('refuses to encode a value that would not be read back', () => {
  expect(() => all.backupMarkRecords.encode({ checkpoints: [] })).toThrow(InvalidArgumentError)
  const keyspace = { name: 'a:1 admin read:b', id: 1 }
  expect(() => all.grantRecords.encode([{ role: 'read', keyspace }])).toThrow(InvalidArgumentError)
})

it('accepts the fields and the records of a newer version', () => {
  expect(all.backupFollowerRecords.tryDecode(follower.replace('{', '{"host":"a",'))).toMatchObject({ id: 'a1' })
  expect(all.findRecordError({ name: '/stratakv/new', text: '' })).toBeUndefined()
})

it('stores a drain in a label', () => {
  const drain = { startTimestamp: 1, timeoutSeconds: 2, requestedAtSeconds: 3 }
  expect(all.formatStoreDrain(drain)).toBe('1-2-3')
  expect(all.parseStoreDrain([{ key: 'stratakv-drain', value: '1-2-3' }])).toMatchObject(drain)
})
