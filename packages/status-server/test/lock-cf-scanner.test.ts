import { emptyBytes, type Region, systemClock } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { createLock, encodeKey, encodeLock } from '@stratakv/mvcc'
import { tikvMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { dataKey } from '@stratakv/raftstore'
import type { LocksReport } from '@stratakv/status-server/internal/reports'
import { expect, it } from 'vitest'
import { bytes } from '../../server/test/support/test-node.ts'
import { LockCfScanner } from '../src/lock-cf-scanner.ts'
import { serveStatusNode } from './status-node.ts'

const region = (id: number, start: string, end: string): Region => ({
  id,
  startKey: start === '' ? emptyBytes : encodeKey(bytes(start)),
  endKey: end === '' ? emptyBytes : encodeKey(bytes(end)),
  epoch: { confVer: 1, version: 1 },
  peers: [],
})

async function engineWith(locks: readonly (readonly [key: string, startTs: bigint])[]) {
  const engine = createMemoryEngine()
  const changes = locks.map(([key, startTs]) => ({
    type: 'put' as const,
    cf: 'lock' as const,
    key: dataKey(encodeKey(bytes(key))),
    value: encodeLock(createLock({ kind: 'put', primary: bytes(key), startTs, ttlMs: 3000 })),
  }))
  await engine.write(changes, { sync: false })
  return engine
}

it('lists the locks of the regions that the store leads, the oldest transaction first', async () => {
  const engine = await engineWith([
    ['a', 7n],
    ['b', 3n],
    ['m', 1n],
    ['z', 5n],
  ])
  const regions = [
    { region: region(3, 't', ''), isLeader: true },
    { region: region(1, '', 'c'), isLeader: true },
    { region: region(2, 'c', 't'), isLeader: false },
  ]
  const { locks, ...counts } = await new LockCfScanner({ engine, clock: systemClock(), regions: () => regions }).list()
  expect(locks.map(({ regionId, lock }) => [regionId, lock.startTs])).toEqual([
    [1, 3n],
    [3, 5n],
    [1, 7n],
  ])
  expect(counts).toEqual({ foundCount: 3, isComplete: true })
})

it('keeps the oldest of very many locks', async () => {
  const engine = await engineWith(Array.from({ length: 2500 }, (_, at) => [`key ${at + 1000}`, 2500n - BigInt(at)]))
  const regions = [{ region: region(1, '', ''), isLeader: true }]
  const { locks, foundCount } = await new LockCfScanner({ engine, clock: systemClock(), regions: () => regions }).list()
  expect(foundCount).toBe(2500)
  expect(locks.map(({ lock }) => Number(lock.startTs))).toEqual(Array.from({ length: 1000 }, (_, at) => at + 1))
})

it('lists the lock that a crashed client left on disk', async () => {
  await using served = await serveStatusNode()
  const startVersion = await served.node.placementDriver.timestamps(1)
  await served.store.call(
    tikvMethods.kvPrewrite,
    kvrpcpb.PrewriteRequest.create({
      context: served.route.context,
      mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes('b'), value: bytes('1') })],
      primaryLock: bytes('a'),
      startVersion,
      lockTtl: 3000,
    }),
  )
  const report = async () => (await (await fetch(`http://${served.endpoints.status}/locks`)).json()) as LocksReport
  // A write is acknowledged slightly before it is applied to the engine.
  await expect.poll(report).toMatchObject({ lock_count: 1, is_complete: true })
  expect((await report()).locks).toEqual([
    {
      region_id: served.route.context.regionId,
      key: 'b',
      start_ts: String(startVersion),
      primary: 'a',
      kind: 'put',
      place: 'disk',
      age_ms: expect.any(Number),
      ttl_ms: 3000,
    },
  ])
})
