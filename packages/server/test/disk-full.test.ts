import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type DiskSpace, KiB, type Logger, MiB, noTelemetry, silentLogger } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { peerToMessage } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { allowHandPickedTimestamps } from '../../storage/test/hand-picked-timestamps.ts'
import { createRawCommands } from '../../tikv-service/src/raw-commands.ts'
import { createTxnCommands } from '../../tikv-service/src/txn-commands.ts'
import { tikvMethods } from './support/rpc-client.ts'
import { openSimulated } from './support/simulated-node.ts'
import { mountSmallDisk, run, whyNoMount } from './support/small-disk.ts'
import { bytes, rawGet, rawPut, type ServedTestNode, serveTestNode } from './support/test-node.ts'

/** An incompressible value. */
function noise(seed: number, lengthBytes: number): Uint8Array {
  const random = seededRandom(seed)
  const value = new Uint8Array(lengthBytes)
  for (let index = 0; index + 4 <= lengthBytes; index += 4) new DataView(value.buffer).setUint32(index, random.uint32())
  return value
}

async function countIntact({ store, route }: ServedTestNode, count: number): Promise<number> {
  let intact = 0
  for (let index = 0; index < count; index++) {
    const request = kvrpcpb.RawGetRequest.create({ context: route.context, key: bytes(`key ${index}`) })
    const { value } = await store.call(tikvMethods.rawGet, request)
    if (Buffer.compare(value, noise(index, KiB(256))) === 0) intact++
  }
  return intact
}

describe('a full disk', () => {
  const whyNot = whyNoMount()

  it.skipIf(whyNot)('the store rejects writes with DiskFull when only the separate Raft log disk is full', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'stratakv-full-'))
    const logDir = await mkdtemp(join(tmpdir(), 'stratakv-full-'))
    run('mount', '-t', 'tmpfs', '-o', 'size=96m', 'none', logDir)
    try {
      await writeFile(join(logDir, 'other'), new Uint8Array(MiB(40)))
      await using served = await serveTestNode({ 'raft-engine.dir': join(logDir, 'log') }, { dataDir })
      const request = kvrpcpb.RawPutRequest.create({
        context: served.route.context,
        key: bytes('k'),
        value: bytes('v'),
      })
      const { regionError } = await served.store.call(tikvMethods.rawPut, request)
      expect(regionError?.diskFull?.reason).toContain('storage.reserve-space')
    } finally {
      run('umount', '-l', logDir)
      for (const path of [dataDir, logDir]) await rm(path, { recursive: true })
    }
  })

  it.skipIf(whyNot)(
    `accepts writes again when data is deleted${whyNot ? ` (skipped: ${whyNot})` : ''}`,
    { tags: 'long' },
    async () => {
      const dataDir = await mkdtemp(join(tmpdir(), 'stratakv-full-'))
      run('mount', '-t', 'tmpfs', '-o', 'size=130m', 'none', dataDir)
      try {
        await using node = await StorageNode.open({ dataDir, defaultApiVersion: 1 })
        // The client keeps retrying while the disk is full.
        const put = (index: number) =>
          node.raw.put(`key ${index}`, noise(index, MiB(1)), { signal: AbortSignal.timeout(5000) }).then(
            () => true,
            () => false,
          )
        let storedCount = 0
        while (await put(storedCount)) storedCount++
        expect(storedCount).toBeGreaterThan(10)
        await node.raw.deleteRange({ prefix: 'key' })
        await expect.poll(() => put(0)).toBe(true)
      } finally {
        run('umount', '-l', dataDir)
        await rm(dataDir, { recursive: true })
      }
    },
  )

  it.skipIf(whyNot)(
    `fails writes with a specific error and keeps serving reads${whyNot ? ` (skipped: ${whyNot})` : ''}`,
    { tags: 'long' },
    async () => {
      const dataDir = await mkdtemp(join(tmpdir(), 'stratakv-full-'))
      run('mount', '-t', 'tmpfs', '-o', 'size=24m', 'none', dataDir)
      try {
        let acknowledged = 0
        {
          // Disable the reserve, so that the disk actually fills up.
          await using served = await serveTestNode({ 'storage.reserve-space': 0 }, { dataDir })
          const { store, route } = served
          await rawPut(store, route, 'kept', 'safe')
          const put = (index: number) =>
            store.call(
              tikvMethods.rawPut,
              kvrpcpb.RawPutRequest.create({
                context: route.context,
                key: bytes(`key ${index}`),
                value: noise(index, KiB(256)),
              }),
            )
          // The write that hits the full disk may be in the log and appear after the restart, so its call fails
          // without a response.
          let failure: Error | undefined
          while (failure === undefined) {
            const response = await put(acknowledged).catch((error: Error) => error)
            if (response instanceof Error) failure = response
            else {
              expect(response).toMatchObject({ error: '', regionError: undefined })
              expect(++acknowledged).toBeLessThan(1000)
            }
          }
          expect(acknowledged).toBeGreaterThan(4)
          expect(failure.message).toContain('no space left on the disk')
          // Later writes are rejected with advice. Reads and PD requests are still served.
          const next = await put(0)
          expect(next.regionError?.diskFull?.storeId).toEqual([route.storeId])
          expect(next.regionError?.diskFull?.reason).toContain('until it is restarted')
          expect(await rawGet(store, route, 'kept')).toBe('safe')
          expect(await countIntact(served, acknowledged)).toBe(acknowledged)
        }
        run('mount', '-o', `remount,size=${MiB(64)}`, dataDir)
        await using served = await serveTestNode({ 'storage.reserve-space': 0 }, { dataDir })
        const { store, route } = served
        expect(await rawGet(store, route, 'kept')).toBe('safe')
        expect(await countIntact(served, acknowledged)).toBe(acknowledged)
        await rawPut(store, route, 'after', 'works')
      } finally {
        run('umount', dataDir)
        await rm(dataDir, { recursive: true })
      }
    },
  )
})

describe.skipIf(whyNoMount())('a small disk', () => {
  it('is refused if the reserve, the Raft log and flushes leave no room for data', async () => {
    await using disk = await mountSmallDisk(66)
    const opened = StorageNode.open({ dataDir: disk.path })
    await expect(opened).rejects.toThrow(/storage.reserve-space: expected a reserve that leaves room for data/)
  })

  it('keeps room for GC and compactions while long keys are deleted', {
    tags: ['long', 'rocksdb'],
  }, async () => {
    await using disk = await mountSmallDisk(28)
    const config = { 'storage.reserve-space': MiB(8) }
    await using node = await StorageNode.open({ dataDir: disk.path, config, defaultApiVersion: 1 })
    await using client = node.store.createClient({ retriesDiskFull: false })
    const keysOf = (batch: number) => Array.from({ length: 100 }, (_, index) => noise(100 * batch + index, 2000))
    const putBatch = (batch: number) =>
      client.txn((txn) => {
        for (const key of keysOf(batch)) txn.put(key, 'v')
      })
    let batchCount = 0
    while (await putBatch(batchCount).then(() => true, falseIfDiskFull)) batchCount++
    expect(batchCount).toBeGreaterThan(5)

    // Deletes all keys, and then some that never existed, until the store wants GC to run first.
    const deleteBatch = (batch: number) =>
      client.txn((txn) => {
        for (const key of keysOf(batch)) txn.delete(key)
      })
    let deletedCount = 0
    while (await deleteBatch(deletedCount).then(() => true, falseIfDiskFull)) deletedCount++
    expect(deletedCount).toBeGreaterThan(0)
    await internalsOf(node.store).raftStore.reclaimer.reclaimAll()
    expect(internalsOf(node.store).raftStore.failure).toBeUndefined()
  })
})

/** Returns false for a DiskFullError, and rethrows any other error. */
function falseIfDiskFull(error: Error): false {
  if (error.name !== 'DiskFullError') throw error
  return false
}

/** No error in these tests may be reported as an internal error. */
const expectNoInternalError = (error: unknown) => expect(error).toBeUndefined()

describe('a nearly full disk', () => {
  it.each([1, 2] as const)('accepts every kind of deletion with API V%i', async (version) => {
    let availableBytes = MiB(500)
    await using node = await StorageNode.open({
      config: { 'storage.engine': 'memory', 'storage.reserve-space': MiB(64), 'pessimistic-txn.in-memory': false },
      defaultApiVersion: version,
      parts: { diskSpace: () => async () => ({ capacityBytes: MiB(1000), availableBytes }) },
    })
    const keyspace = version === 2 ? { id: 0, name: 'DEFAULT' } : undefined
    await using client = node.store.createClient({ keyspace, retriesDiskFull: false })
    await client.txn((txn) => txn.put('txn', 'value'))
    await client.raw.batchPut(['r1', 'r2', 'r3'].map((key) => ({ key, value: 'value' })))
    availableBytes = MiB(1)
    await expect.poll(() => client.raw.put('new', 'value').catch(({ name }) => name)).toBe('DiskFullError')
    await client.raw.delete('r1')
    await client.raw.batchDelete(['r2'])
    await client.raw.deleteRange({ prefix: 'r3' })
    await client.txn((txn) => txn.lock(['txn']).then(() => txn.delete('txn')), { mode: 'pessimistic' })
    for (const key of ['r1', 'r2', 'r3']) expect(await client.raw.get(key), key).toBeUndefined()
    expect(await (await client.snapshot()).get('txn')).toBeUndefined()
  })

  it('is detected within a second: new data is rejected, transactions can finish, and freed space is detected too', async () => {
    const clock = simulatedClock()
    let space: DiskSpace = { capacityBytes: MiB(1000), availableBytes: MiB(500) }
    const logged: string[] = []
    const logger: Logger = { ...silentLogger(), info: (text) => logged.push(text), warn: (text) => logged.push(text) }
    const placementDriver = await openPlacementDriver(
      {
        fs: createMemoryDisk({ random: seededRandom(1) }),
        clock,
        random: seededRandom(1),
        telemetry: noTelemetry(),
      },
      { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
    )
    const node = await openSimulated(
      { clock, random: seededRandom(1), logger, config: { 'storage.reserve-space': MiB(64) } },
      { placementDriver: () => placementDriver, diskSpace: () => async () => space },
    )
    const txn = createTxnCommands(internalsOf(node.store).storage, expectNoInternalError)
    const raw = createRawCommands(internalsOf(node.store).storage.raw, expectNoInternalError)
    const { region } = (await placementDriver.regionByKey(bytes('')))!
    const [peer] = region.peers
    const context = kvrpcpb.Context.create({
      regionId: region.id,
      regionEpoch: region.epoch,
      peer: peerToMessage(peer!),
    })
    allowHandPickedTimestamps(internalsOf(node.store).storage)
    const value = bytes('v')
    const prewrite = (
      key: string,
      startVersion: bigint,
      { tryOnePc = false, op = kvrpcpb.Op.Put as kvrpcpb.Op } = {},
    ) =>
      txn.kvPrewrite(
        kvrpcpb.PrewriteRequest.create({
          context,
          mutations: [kvrpcpb.Mutation.create({ op, key: bytes(key), value })],
          primaryLock: bytes(key),
          startVersion,
          tryOnePc,
          lockTtl: 3000,
        }),
      )
    const rawPutNow = (key: string) => raw.rawPut(kvrpcpb.RawPutRequest.create({ context, key: bytes(key), value }))

    expect(await prewrite('a', 10n)).toMatchObject({ errors: [], regionError: undefined })
    await prewrite('aborted', 12n)
    expect(await rawPutNow('r')).toMatchObject({ error: '', regionError: undefined })

    space = { ...space, availableBytes: MiB(63) }
    await clock.advance(1000)
    expect(logged).toEqual(['disk space is below storage.reserve-space: rejecting new data'])
    // A one-phase commit of a short value writes only a commit record.
    for (const rejected of [
      await rawPutNow('s'),
      await prewrite('b', 20n),
      await prewrite('c', 21n, { tryOnePc: true }),
    ]) {
      expect(rejected.regionError?.diskFull).toEqual({
        storeId: [node.store.storeId],
        reason: `only ${MiB(63)} bytes are free, below storage.reserve-space (${MiB(64)}): free disk space, or delete data and run stratakv gc`,
      })
    }
    const rollBack = (key: string, startVersion: bigint) =>
      txn.kvBatchRollback(kvrpcpb.BatchRollbackRequest.create({ context, keys: [bytes(key)], startVersion }))
    // The rollback of a rejected prewrite would only take space.
    expect((await rollBack('b', 20n)).regionError?.diskFull).toBeDefined()
    expect(await rollBack('aborted', 12n)).toMatchObject({ error: undefined, regionError: undefined })
    // Started transactions can finish, and operations that free space are allowed.
    const commit = kvrpcpb.CommitRequest.create({ context, keys: [bytes('a')], startVersion: 10n, commitVersion: 11n })
    expect(await txn.kvCommit(commit)).toMatchObject({ error: undefined, regionError: undefined })
    const get = kvrpcpb.GetRequest.create({ context, key: bytes('a'), version: 12n })
    expect(await txn.kvGet(get)).toMatchObject({ value })
    expect((await prewrite('a', 30n, { tryOnePc: true, op: kvrpcpb.Op.Del })).onePcCommitTs).toBeGreaterThan(30n)
    const remove = kvrpcpb.RawDeleteRequest.create({ context, key: bytes('r') })
    expect(await raw.rawDelete(remove)).toMatchObject({ error: '', regionError: undefined })

    space = { ...space, availableBytes: MiB(64) }
    await clock.advance(1000)
    expect(logged.at(-1)).toBe('disk space is back above storage.reserve-space: accepting new data again')
    expect(await rawPutNow('s')).toMatchObject({ error: '', regionError: undefined })
    await node.close()
    await placementDriver.close()
    clock.assertIdle()
  })
})
