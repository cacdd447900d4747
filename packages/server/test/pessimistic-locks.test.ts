// @module-tag slow

import { type LockWait, type LockWaitResult, type Rpc, silentLogger, type WaiterManager } from '@stratakv/core'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { peerToMessage, tikvMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { BatchCommandsRequest, type BatchCommandsResponse } from '@stratakv/proto/tikvpb'
import { type Parts, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { flushPromises, seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { allowHandPickedTimestamps } from '../../storage/test/hand-picked-timestamps.ts'
import { simulatedParts } from './support/simulated-node.ts'
import { anyPorts, bytes } from './support/test-node.ts'

// KvPessimisticLock, message by message. The test decides how each wait for a lock ends.

const address = 'store:1'
const noWait = { waitTimeout: -1 }
let waits: { readonly wait: LockWait; readonly end: (end: LockWaitResult) => void }[]
let context: kvrpcpb.Context
let rpc: Rpc
let close: () => Promise<void>

const waiterManager: WaiterManager = {
  supports: { waits: true },
  wait: (wait) =>
    new Promise((end) => {
      waits.push({ wait, end })
      wait.signal?.addEventListener('abort', () => end({ type: 'timeout' }))
    }),
  release() {},
}

beforeEach(async () => {
  waits = []
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const servers = new InProcessServers()
  const parts: Parts = {
    ...simulatedParts(clock, random),
    waiterManager: () => waiterManager,
    listener({ methods }) {
      servers.serve(address, methods)
      return { address }
    },
  }
  const errors: unknown[] = []
  const logger = { ...silentLogger(), error: (...logged: unknown[]) => errors.push(logged) }
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    parts,
    logger,
    config: { ...anyPorts, 'storage.engine': 'memory' },
  })
  await node.serve()
  allowHandPickedTimestamps(internalsOf(node.store).storage)
  const region = node.store.regions[0]!
  const peer = peerToMessage(region.peers[0]!)
  context = kvrpcpb.Context.create({ regionId: region.id, regionEpoch: region.epoch, peer })
  rpc = inProcessRpc({ clock }, servers)
  close = async () => {
    await rpc.close()
    await clock.settle(node.close(), 60_000)
    expect(errors).toEqual([])
  }
})
afterEach(() => close())

const toLock = (key: string, fields: Partial<kvrpcpb.Mutation> = {}) =>
  kvrpcpb.Mutation.create({ op: kvrpcpb.Op.PessimisticLock, key: bytes(key), ...fields })

/** A request that locks one key for each letter of `keys`. */
function lockRequest(startVersion: bigint, keys: string, fields: Partial<kvrpcpb.PessimisticLockRequest> = {}) {
  return kvrpcpb.PessimisticLockRequest.create({
    context,
    mutations: [...keys].map((key) => toLock(key)),
    primaryLock: bytes(keys[0] ?? 'p'),
    startVersion,
    forUpdateTs: startVersion,
    lockTtl: 3000,
    ...fields,
  })
}

const lock = async (...parameters: Parameters<typeof lockRequest>) =>
  rpc.unary(address, tikvMethods.kvPessimisticLock, lockRequest(...parameters))

/** Commits a value at `startVersion + 1`. */
async function write(startVersion: bigint, key: string, value: string): Promise<void> {
  const mutations = [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes(key), value: bytes(value) })]
  const prewrite = { context, mutations, primaryLock: bytes(key), startVersion, lockTtl: 3000 }
  await rpc.unary(address, tikvMethods.kvPrewrite, kvrpcpb.PrewriteRequest.create(prewrite))
  const commit = { context, keys: [bytes(key)], startVersion, commitVersion: startVersion + 1n }
  await rpc.unary(address, tikvMethods.kvCommit, kvrpcpb.CommitRequest.create(commit))
}

describe('KvPessimisticLock', () => {
  it('returns only the requested information about the keys', async () => {
    await write(1n, 'a', 'v')
    const lockAndReturn = async (fields: Partial<kvrpcpb.PessimisticLockRequest>) => {
      const { values, notFounds, errors, regionError } = await lock(5n, 'ab', fields)
      expect(errors).toEqual([])
      expect(regionError).toBeUndefined()
      return { values, notFounds }
    }
    expect(await lockAndReturn({})).toEqual({ values: [], notFounds: [] })
    expect(await lockAndReturn({ returnValues: true })).toEqual({
      values: [bytes('v'), bytes('')],
      notFounds: [false, true],
    })
    expect(await lockAndReturn({ checkExistence: true })).toEqual({ values: [], notFounds: [false, true] })
  })

  it('returns one error for all keys, in the field that clients check', async () => {
    await write(5n, 'a', 'v')
    const error = async (...parameters: Parameters<typeof lockRequest>) => {
      const { errors, regionError } = await lock(...parameters)
      expect(errors).toHaveLength(1)
      expect(regionError).toBeUndefined()
      return errors[0]!
    }
    expect(await error(4n, 'ab')).toMatchObject({ conflict: { conflictCommitTs: 6n } })
    const insert = { mutations: [toLock('a', { assertion: kvrpcpb.Assertion.NotExist })] }
    expect(await error(7n, 'a', insert)).toMatchObject({ alreadyExist: { key: bytes('a') } })
    await lock(8n, 'a')
    expect(await error(9n, 'a', noWait)).toMatchObject({ locked: { lockVersion: 8n, lockTtl: 3000 } })
    expect(waits).toEqual([])
  })

  it('rejects invalid requests', async () => {
    const put = kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes('a'), value: bytes('v') })
    const rejected: [Partial<kvrpcpb.PessimisticLockRequest>, RegExp][] = [
      [{ mutations: [toLock('a'), put] }, /cannot carry mutations of op 0/],
      [{ startVersion: 0n }, /requires a start version/],
      [{ primaryLock: bytes('') }, /requires a primary key/],
      [{ mutations: [toLock('k'.repeat(9000))] }, /KeyTooLarge/],
    ]
    for (const [fields, text] of rejected) expect((await lock(5n, 'a', fields)).errors[0]?.abort).toMatch(text)
    const elsewhere = { context: kvrpcpb.Context.create({ ...context, regionId: 99 }) }
    expect((await lock(5n, 'a', elsewhere)).regionError?.regionNotFound).toBeDefined()
    // A duplicated key is locked once and gets two results.
    expect((await lock(5n, 'aa', { checkExistence: true })).notFounds).toEqual([true, true])
  })

  it('finds no lock left in a range that was destroyed', async () => {
    await lock(5n, 'abc')
    const range = { startKey: bytes('b'), endKey: bytes('c') }
    await rpc.unary(address, tikvMethods.unsafeDestroyRange, kvrpcpb.UnsafeDestroyRangeRequest.create(range))
    expect((await lock(6n, 'b', noWait)).errors).toEqual([])
    expect((await lock(6n, 'c', noWait)).errors).toMatchObject([{ locked: { lockVersion: 5n } }])
  })

  it('accepts a very large number of keys', async () => {
    const mutations = Array.from({ length: 100_000 }, (_, index) => toLock(String(index)))
    const { errors, regionError } = await lock(5n, 'p', { mutations })
    expect(errors).toEqual([])
    expect(regionError).toBeUndefined()
  })
})

describe('a request that waits for a lock', () => {
  it('reports the lock holder, and returns the outcome of the wait', async () => {
    await lock(5n, 'a')
    const tagged = { context: { ...context, resourceGroupTag: bytes('tag') }, isFirstLock: true }
    const ends: [LockWaitResult, object][] = [
      [{ type: 'timeout' }, { locked: { lockVersion: 5n } }],
      [
        { type: 'released', lockTs: 5n, commitTs: 8n },
        { conflict: { startTs: 6n, conflictTs: 5n, conflictCommitTs: 8n, key: bytes('a'), primary: bytes('a') } },
      ],
      [{ type: 'deadlock', deadlockKeyHash: 7n, chain: [] }, { deadlock: { lockTs: 5n, deadlockKeyHash: 7n } }],
    ]
    for (const [end, error] of ends) {
      const running = lock(6n, 'a', tagged)
      await flushPromises()
      const { wait, end: finish } = waits.pop()!
      expect(wait).toMatchObject({ key: bytes('a'), startTs: 6n, lockTs: 5n, isFirstLock: true, tag: bytes('tag') })
      finish(end)
      expect((await running).errors).toMatchObject([error])
    }
  })

  it('stops waiting when its call is cancelled', async () => {
    await lock(5n, 'a')
    const client = new AbortController()
    const running = Promise.resolve(
      rpc.unary(address, tikvMethods.kvPessimisticLock, lockRequest(6n, 'a'), { signal: client.signal }),
    )
    const failed = expect(running).rejects.toThrow()
    await flushPromises()
    expect(waits[0]!.wait.signal?.aborted).toBe(false)
    client.abort()
    await failed
    expect(waits[0]!.wait.signal?.aborted).toBe(true)
  })

  it('may be one of many on a stream, without a warning from Node', async () => {
    await lock(5n, 'a')
    const warnings: Error[] = []
    const warn = (warning: Error) => warnings.push(warning)
    process.on('warning', warn)
    const client = new AbortController()
    const stream = rpc.stream(address, tikvMethods.batchCommands, { signal: client.signal })
    stream.onMessage(() => {})
    stream.onEnd(() => {})
    const requestIds = Array.from({ length: 30 }, (_, index) => index + 1)
    const requests = requestIds.map((id) => ({
      cmd: { case: 'pessimisticLock' as const, value: lockRequest(BigInt(id + 5), 'a') },
    }))
    stream.write(BatchCommandsRequest.create({ requestIds, requests }))
    await flushPromises()
    expect(waits).toHaveLength(30)
    client.abort()
    await flushPromises()
    process.off('warning', warn)
    expect(warnings).toEqual([])
  })

  it('does not block the other commands of its BatchCommands stream, and ends with it', async () => {
    await lock(5n, 'a')
    const client = new AbortController()
    const stream = rpc.stream(address, tikvMethods.batchCommands, { signal: client.signal })
    const responded: number[] = []
    stream.onMessage((message: BatchCommandsResponse) => responded.push(...message.requestIds))
    stream.onEnd(() => {})
    const get = kvrpcpb.GetRequest.create({ context, key: bytes('a'), version: 9n })
    const send = (requestIds: number[], requests: BatchCommandsRequest['requests']) =>
      stream.write(BatchCommandsRequest.create({ requestIds, requests }))
    const [firstLockId, secondLockId, getId] = [1, 2, 3]
    send(
      [firstLockId, secondLockId],
      [
        { cmd: { case: 'pessimisticLock', value: lockRequest(6n, 'a') } },
        { cmd: { case: 'pessimisticLock', value: lockRequest(7n, 'a') } },
      ],
    )
    send([getId], [{ cmd: { case: 'get', value: get } }])
    await flushPromises()
    expect(responded).toEqual([getId])
    waits[0]!.end({ type: 'timeout' })
    await flushPromises()
    await flushPromises()
    expect(responded).toEqual([getId, firstLockId])
    client.abort()
    await flushPromises()
    expect(waits[1]!.wait.signal?.aborted).toBe(true)
  })
})
