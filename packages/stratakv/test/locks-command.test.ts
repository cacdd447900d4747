// @module-tag slow
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { composeTimestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { LockReport } from '@stratakv/status-server/internal/reports'
import { expect, it } from 'vitest'
import { RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute } from '../../server/test/support/test-node.ts'
import { formatLocks } from '../src/locks-format.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

const now = 1_800_000_000_000
const at = (agoMs: number) => String(composeTimestamp(now - agoMs, 0))

const lock = (key: string, start_ts: string, age_ms: number, fields: Partial<LockReport> = {}): LockReport => ({
  region_id: 2,
  primary: key,
  kind: 'pessimistic',
  place: 'memory',
  ttl_ms: 3000,
  key,
  start_ts,
  age_ms,
  ...fields,
})

it('shows the holder and waiters of each lock, and deadlock victims', () => {
  const [old, young] = [at(2500), at(400)]
  const chain = [
    { start_ts: old, waits_for_ts: young, key: 'b' },
    { start_ts: young, waits_for_ts: old, key: 'account 7' },
  ]
  const locks = {
    locks: [lock('account 7', old, 2500), lock('account 9', old, 2500, { ttl_ms: 2000, place: 'disk' as const })],
    lock_count: 12,
    is_complete: true,
    waits: [
      { start_ts: young, waits_for_ts: old, key: 'account 7', waited_ms: 310 },
      { start_ts: at(90), waits_for_ts: old, key: 'account 7', waited_ms: 20 },
      { start_ts: at(50), waits_for_ts: young, key: 'on disk', waited_ms: 40 },
    ],
    deadlocks: [{ time: '2027-01-15T08:00:00.000Z', chain }],
  }
  expect(
    formatLocks(
      [
        { storeId: 1, locks },
        { storeId: 4, locks: new Error('connect ECONNREFUSED') },
      ],
      now,
    ),
  ).toBe(`cannot fetch locks from store 4: connect ECONNREFUSED
KEY        LOCKED BY                                       WAITING
account 7  ${old}, started 2.5 s ago           ${young} for 0.3 s
                                                           ${at(90)} for 0.0 s
account 9  ${old}, started 2.5 s ago, expired
on disk    ${young}, started 0.4 s ago           ${at(50)} for 0.0 s
store 1: showing the 2 oldest of 12 locks

deadlock at 2027-01-15T08:00:00.000Z
  ${old} waited for ${young} on b
  ${young} waited for ${old} on account 7
  ${young} was aborted
`)
})

it('reports when there are no locks', () => {
  const locks = { locks: [], lock_count: 0, is_complete: true, waits: [], deadlocks: [] }
  expect(formatLocks([{ storeId: 1, locks }], now)).toBe('No locks and no lock waits.\n')
})

it('`stratakv locks` queries all stores of a running cluster', async () => {
  const command = await bundleCli()
  await using node = await NodeProcess.start({
    command,
    flags: [...anyPorts, '--memory', '--status-addr', '127.0.0.1:0'],
  })
  using store = new RpcClient(node.store)
  using pd = new RpcClient(node.pd)
  const { context } = await findRoute(pd)
  const timestamp = composeTimestamp(Date.now(), 0)
  const request = kvrpcpb.PessimisticLockRequest.create({
    context,
    mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.PessimisticLock, key: bytes('account 7') })],
    primaryLock: bytes('account 7'),
    startVersion: timestamp,
    forUpdateTs: timestamp,
    lockTtl: 3000,
  })
  await store.call(tikvMethods.kvPessimisticLock, request)
  const run = (...flags: string[]) =>
    promisify(execFile)(process.execPath, [command, 'locks', '--pd', node.pd, ...flags])
  expect((await run()).stdout).toMatch(/^KEY +LOCKED BY +WAITING\naccount 7 +\d+, started/)
  expect(JSON.parse((await run('--json')).stdout)).toMatchObject({
    store_id: expect.any(Number),
    locks: [{ key: 'account 7' }],
    waits: [],
  })
})
