import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SnapshotTooOldError, UndeterminedCommitError } from '@stratakv/client'
import { builtInGcCaller } from '@stratakv/cluster-records'
import {
  emptyBytes,
  physicalMs,
  ReadIndexNotReadyError,
  sleep,
  systemClock,
  systemRandom,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { encodeKey } from '@stratakv/mvcc'
import { AdvanceGCSafePointRequest, AdvanceTxnSafePointRequest, RequestHeader } from '@stratakv/proto/pdpb'
import { internalsOf } from '@stratakv/server/internal'
import { describe, expect, it, onTestFinished } from 'vitest'
import { gcKeysCommand } from '../../../storage/src/commands/gc-keys.ts'
import { pdMethods } from '../support/rpc-client.ts'
import { simulatedNode } from '../support/simulated-node.ts'
import { bytes, serveTestNode } from '../support/test-node.ts'

const key = bytes('key')

describe('a store', () => {
  it('rejects reads below the safe point, and serves those at it', async () => {
    await using world = await simulatedNode()
    const { node, pd, clock, context } = world
    await node.txn((txn) => txn.put(key, 'old'))
    const old = await pd.timestamps(1)
    await node.txn((txn) => txn.put(key, 'new'))
    const safePoint = await pd.updateGcSafePoint(await pd.timestamps(1))
    await clock.advance(30_000)
    const { storage } = internalsOf(node.store)
    for (const read of [
      async (version: bigint) => storage.get({ context, key, version }),
      async (version: bigint) => (await storage.batchGet({ context, keys: [key], version }))[0]?.value,
      async (version: bigint) =>
        (await storage.scan({ context, startKey: key, endKey: emptyBytes, limit: 1, version }))[0]?.value,
    ]) {
      await expect(read(old)).rejects.toHaveProperty('code', 'KV:Storage:BelowSafePoint')
      expect(await read(safePoint)).toEqual(bytes('new'))
    }
  })

  it('rejects a prewrite whose write conflict was collected', async () => {
    await using world = await simulatedNode()
    const { node, pd, clock, settle } = world
    await node.txn((txn) => txn.put(key, '1'))
    const slow = await node.begin()
    await slow.get(key)
    await node.txn((txn) => txn.delete(key))
    await pd.updateGcSafePoint(await pd.timestamps(1))
    await clock.advance(30_000)
    slow.put(key, '2')
    await expect(settle(slow.commit())).rejects.toThrow(SnapshotTooOldError)
  })

  it.each(['prewrite', 'commit'])(
    'reports an undetermined outcome when GC overtakes the retry of a successful %s',
    async (name) => {
      await using world = await simulatedNode()
      const { node, pd, clock, context, settle } = world
      const execute = internalsOf(node.store).storage.execute.bind(internalsOf(node.store).storage)
      internalsOf(node.store).storage.execute = async (command, options) => {
        const response = await execute(command, options)
        if (command.name !== name) return response
        internalsOf(node.store).storage.execute = execute
        await node.txn((txn) => txn.put(key, 'newer'))
        const safePoint = await pd.updateGcSafePoint(await pd.timestamps(1))
        await sleep(clock, 5001)
        await execute(
          gcKeysCommand({ ...context.kv, keys: [encodeKey(key)], safePoint, maxWriteBytes: 1000, sliceMs: 5 }),
        )
        throw new WriteOutcomeUnknownError(context.kv.regionId, 'deadline')
      }
      const txn = await node.begin(name === 'commit' ? { asyncCommit: false, onePhaseCommit: false } : {})
      txn.put(key, 'committed')
      await expect(settle(txn.commit())).rejects.toThrow(UndeterminedCommitError)
    },
  )

  it('serves only recent timestamps while it cannot read the safe point', async () => {
    await using world = await simulatedNode({ 'gc.enable': false, 'gc.life-time': 5000 })
    const { node, pd, clock, context, link } = world
    const read = async (version: bigint) => internalsOf(node.store).storage.get({ context, key, version })
    const old = await pd.timestamps(1)
    link.isDown = true
    await clock.advance(10_000)
    await expect(read(old)).rejects.toThrow(ReadIndexNotReadyError)
    expect(await read(await pd.timestamps(1))).toBeUndefined()
    link.isDown = false
    await clock.advance(5000)
    expect(await read(old)).toBeUndefined()
  })
})

describe('built-in GC', () => {
  it('follows online changes of its settings', async () => {
    await using world = await simulatedNode({ 'gc.enable': false, 'gc.run-interval': 3_600_000 })
    const { node, pd, clock } = world
    const change = (values: Record<string, unknown>) => world.settle(node.changeConfig(values))
    const historySeconds = async () => (clock.unixMs() - physicalMs(await pd.gcSafePoint())) / 1000

    await change({ 'gc.enable': true, 'gc.life-time': '10s', 'gc.run-interval': '5s' })
    await clock.advance(120_000)
    expect(await historySeconds()).toBeLessThan(130)

    // The next run has begun by now, and is waiting for clients to learn of its safe point.
    const safePoint = await pd.gcSafePoint()
    await change({ 'gc.life-time': '1h' })
    await clock.advance(120_000)
    expect(await pd.gcSafePoint(), 'with a longer life time').toBe(safePoint)

    await change({ 'gc.life-time': '10s', 'gc.enable': false })
    await clock.advance(120_000)
    expect(await pd.gcSafePoint(), 'while GC is off').toBe(safePoint)
  })

  it('keeps history for gc.life-time, however often it runs', async () => {
    const hourMs = 3_600_000
    await using world = await simulatedNode({ 'gc.life-time': 24 * hourMs, 'gc.run-interval': 5000 })
    const { pd, clock } = world
    // A run takes 100 s, because clients learn of a safe point before stores do.
    await clock.advance(110_000)
    const historyMs = clock.unixMs() - physicalMs(await pd.gcSafePoint())
    expect(Math.floor(historyMs / hourMs)).toBe(24)
  })
})

describe('an application that manages the safe point', () => {
  it('keeps more history than gc.life-time', async () => {
    await using world = await simulatedNode({ 'gc.life-time': 1000, 'gc.run-interval': 5000 })
    const { node, pd, clock } = world
    await pd.updateGcSafePoint(1n)
    await node.txn((txn) => txn.put(key, 'old'))
    const snapshot = await node.snapshot()
    await node.txn((txn) => txn.put(key, 'new'))
    await clock.advance(150_000)
    expect(await snapshot.get(key)).toEqual(bytes('old'))
  })

  it('is remembered across a restart, until the operator resumes built-in GC', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'stratakv-gc-'))
    onTestFinished(() => rm(dataDir, { recursive: true }))
    {
      await using first = await serveTestNode({}, { dataDir })
      await first.node.placementDriver.updateGcSafePoint(5n)
    }
    await using served = await serveTestNode({}, { dataDir })
    const deps = { clock: systemClock(), random: systemRandom() }
    const rpc = grpcRpc(deps)
    const client = new PdClient({ ...deps, rpc }, { endpoints: [served.endpoints.pd] })
    const header = RequestHeader.create({ clusterId: served.route.clusterId })
    let safePoint = 5n
    // The first round relies on the update before the restart. Each other one takes the safe point over anew.
    for (const takeOver of [
      async () => {},
      () => client.updateGcSafePoint(1n),
      () => served.pd.call(pdMethods.advanceTxnSafePoint, AdvanceTxnSafePointRequest.create({ header, target: 1n })),
      () => served.pd.call(pdMethods.advanceGCSafePoint, AdvanceGCSafePointRequest.create({ header, target: 1n })),
    ]) {
      await takeOver()
      expect(await client.updateGcSafePoint(safePoint + 1n, builtInGcCaller), 'built-in GC is ignored').toBe(safePoint)
      await (await fetch(`http://${served.endpoints.pd}/pd/api/v1/gc/external`, { method: 'DELETE' })).text()
      expect(await client.updateGcSafePoint(++safePoint, builtInGcCaller), 'built-in GC has resumed').toBe(safePoint)
    }
    client.close()
    await rpc.close()
  })
})
