import { tikvMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { LocksReport } from '@stratakv/status-server/internal/reports'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { bytes, type ServedTestNode } from '../../server/test/support/test-node.ts'
import { serveStatusNode } from './status-node.ts'

let served: ServedTestNode
beforeEach(async () => {
  served = await serveStatusNode()
})
afterEach(() => served[Symbol.asyncDispose]())

function lock(startVersion: bigint, key: string, fields: Partial<kvrpcpb.PessimisticLockRequest> = {}) {
  return served.store.call(
    tikvMethods.kvPessimisticLock,
    kvrpcpb.PessimisticLockRequest.create({
      context: served.route.context,
      mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.PessimisticLock, key: bytes(key) })],
      primaryLock: bytes(key),
      startVersion,
      forUpdateTs: startVersion,
      lockTtl: 3000,
      ...fields,
    }),
  )
}

const rollBack = (startVersion: bigint, ...keys: string[]) =>
  served.store.call(
    tikvMethods.kvPessimisticRollback,
    kvrpcpb.PessimisticRollbackRequest.create({
      context: served.route.context,
      startVersion,
      forUpdateTs: startVersion,
      keys: keys.map(bytes),
    }),
  )

const report = async () => (await (await fetch(`http://${served.endpoints.status}/locks`)).json()) as LocksReport

it('of two deadlocked transactions, one gets a deadlock error and the other gets the lock', async () => {
  expect((await lock(10n, 'a')).errors).toEqual([])
  expect((await lock(20n, 'b')).errors).toEqual([])
  const waiting = lock(10n, 'b')
  await expect.poll(async () => (await report()).waits.length).toBe(1)
  expect(await report()).toMatchObject({
    locks: [
      { key: 'a', start_ts: '10' },
      { key: 'b', start_ts: '20' },
    ],
    waits: [{ key: 'b', start_ts: '10', waits_for_ts: '20' }],
    deadlocks: [],
  })
  const [error] = (await lock(20n, 'a')).errors
  expect(error?.deadlock).toMatchObject({ lockTs: 10n, lockKey: bytes('a') })
  expect(
    error?.deadlock?.waitChain.map(({ txn, waitForTxn, key }) => [txn, waitForTxn, String.fromCharCode(...key)]),
  ).toEqual([
    [10n, 20n, 'b'],
    [20n, 10n, 'a'],
  ])
  expect((await report()).deadlocks).toMatchObject([{ chain: [{ start_ts: '10' }, { start_ts: '20' }] }])
  // Rolling back one transaction unblocks the other.
  await rollBack(20n, 'b')
  expect((await waiting).errors[0]?.conflict).toMatchObject({ startTs: 10n, conflictTs: 20n })
  expect((await lock(10n, 'b')).errors).toEqual([])
})

it("a lock wait times out after the request's timeout or pessimistic-txn.wait-for-lock-timeout", async () => {
  await lock(10n, 'a')
  const response = await lock(20n, 'a', { waitTimeout: 5 })
  expect(response.errors[0]?.locked).toMatchObject({ lockVersion: 10n, lockType: kvrpcpb.Op.PessimisticLock })
  const change = { method: 'POST', body: '{"pessimistic-txn.wait-for-lock-timeout": "10ms"}' }
  expect((await fetch(`http://${served.endpoints.status}/config`, change)).status).toBe(200)
  expect((await lock(20n, 'a')).errors[0]?.locked).toMatchObject({ lockVersion: 10n })
})
