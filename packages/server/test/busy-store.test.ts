import { type AdmissionRequest, noTelemetry, unlimitedAdmission } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { peerToMessage } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { internalsOf } from '@stratakv/server/internal'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { createRawCommands } from '../../tikv-service/src/raw-commands.ts'
import { createTxnCommands } from '../../tikv-service/src/txn-commands.ts'
import { openSimulated } from './support/simulated-node.ts'
import { bytes } from './support/test-node.ts'

const backoffMs = 250

/** Starts a node whose engine has a compaction backlog while `isBehind` is true. It then asks clients to back off. */
async function start() {
  const clock = simulatedClock()
  const random = seededRandom(1)
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const engine = { isBehind: false, rejectedCount: 0 }
  const admission = {
    ...unlimitedAdmission(),
    admit({ isHighPriority }: AdmissionRequest) {
      if (!engine.isBehind || isHighPriority) return 'admitted' as const
      engine.rejectedCount++
      return { retryAfterMs: backoffMs }
    },
  }
  const node = await openSimulated(
    { clock, random },
    { placementDriver: () => placementDriver, flowControl: () => admission },
  )
  return {
    clock,
    node,
    engine,
    placementDriver,
    async [Symbol.asyncDispose]() {
      await node.close()
      await placementDriver.close()
      clock.assertIdle()
    },
  }
}

it('the embedded client retries after the backoff that the store requests', async () => {
  await using busy = await start()
  const { clock, node, engine } = busy
  await clock.settle(node.raw.put('k', 'before'), 1000)
  engine.isBehind = true
  const began = clock.now()
  const put = node.raw.put('k', 'after')
  await clock.advance(backoffMs - 1)
  expect(engine.rejectedCount).toBe(1)
  engine.isBehind = false
  await clock.settle(put, 100)
  expect(clock.now() - began).toBeGreaterThanOrEqual(backoffMs)
  expect(await node.raw.get('k')).toEqual(bytes('after'))
})

it('a busy store accepts high-priority requests, and returns a backoff to the others', async () => {
  await using busy = await start()
  const { node, engine, placementDriver } = busy
  const { region } = (await placementDriver.regionByKey(bytes('')))!
  const peer = peerToMessage(region.peers[0]!)
  const plain = kvrpcpb.Context.create({ regionId: region.id, regionEpoch: region.epoch, peer })
  const urgent = { ...plain, priority: kvrpcpb.CommandPri.High }
  const report = (error: unknown) => expect(error).toBeUndefined()
  const raw = createRawCommands(internalsOf(node.store).storage.raw, report)
  const txn = createTxnCommands(internalsOf(node.store).storage, report)
  const put = (context: kvrpcpb.Context) =>
    raw.rawPut(kvrpcpb.RawPutRequest.create({ context, key: bytes('raw'), value: bytes('v') }))
  const prewrite = (context: kvrpcpb.Context) => {
    const mutations = [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes('txn'), value: bytes('v') })]
    const fields = { primaryLock: bytes('txn'), startVersion: 10n, lockTtl: 3000 }
    return txn.kvPrewrite(kvrpcpb.PrewriteRequest.create({ context, mutations, ...fields }))
  }
  engine.isBehind = true
  for (const request of [put, prewrite]) {
    expect((await request(plain)).regionError?.serverIsBusy).toMatchObject({
      reason: 'scheduler is busy',
      backoffMs,
    })
    expect((await request(urgent)).regionError).toBeUndefined()
  }
})
