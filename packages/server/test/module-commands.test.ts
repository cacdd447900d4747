import { Socket } from 'node:net'
import { keyspaceKey, splitKeyspaceKey } from '@stratakv/api-v2'
import { connect } from '@stratakv/client/grpc'
import {
  emptyBytes,
  jsonMessage,
  type MethodDefinition,
  RpcStatusError,
  rpcStatus,
  ServerIsBusyError,
  sleep,
  systemClock,
  systemRandom,
  unary,
} from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { commandNames, tikvMethods } from '@stratakv/proto'
import { batchedName } from '@stratakv/proto/internal'
import { Context, PrewriteRequest, RawCoprocessorRequest, RawCoprocessorResponse } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsRequest, type BatchCommandsResponse } from '@stratakv/proto/tikvpb'
import { type DataChange, type ModuleContext, StorageNode } from '@stratakv/server'
import { optionalCommandNames } from '@stratakv/tikv-service'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { inMemory, text } from './support/composition.ts'

async function start(setup: (node: ModuleContext) => unknown, apiVersion: 1 | 2 = 2) {
  const node = await StorageNode.open({
    config: inMemory,
    defaultApiVersion: apiVersion,
    modules: [{ name: 'mine', setup }],
  })
  onTestFinished(() => node.close())
  const { pd, store: address } = await node.serve()
  const remote = await connect({ pd: [pd], keyspace: apiVersion === 2 ? 'DEFAULT' : undefined })
  const rpc = grpcRpc({ clock: systemClock(), random: systemRandom() })
  onTestFinished(() => remote.close().finally(() => rpc.close()))
  /** Sends one message of BatchCommands, and fails if the stream does. */
  const batch = (requests: BatchCommandsRequest['requests']) =>
    new Promise<BatchCommandsResponse['responses']>((resolve, reject) => {
      const responses: BatchCommandsResponse['responses'] = []
      const stream = rpc.stream(address, tikvMethods.batchCommands)
      stream.onMessage((message) => responses.push(...message.responses))
      stream.onEnd((error) => (error ? reject(error) : resolve(responses)))
      stream.write(BatchCommandsRequest.create({ requests, requestIds: [...requests.keys()] }))
      stream.halfClose()
    })
  /** Sends an empty request. */
  const call = <Req, Res>(method: MethodDefinition<Req, Res>) =>
    rpc.unary(address, method, method.request.decode(emptyBytes))
  return { node, remote, pd, address, batch, call }
}

describe('a rejection', () => {
  const rejected = { name: 'RequestRejectedError', module: 'mine', reason: 'frozen', isUndetermined: false }
  const isFrozen = ({ key }: { key: Uint8Array }) => text(key)!.includes('frozen')

  it('fails only its own call, with the same typed error for every kind of command', async () => {
    const { node, remote } = await start(({ intercept }) =>
      intercept({
        kvPrewrite: (next) => async (request, call) =>
          request.mutations.some(isFrozen) ? call.reject('frozen') : next(request, call),
        rawPut: (next) => (request, call) => {
          if (isFrozen(request)) throw new RpcStatusError(rpcStatus.failedPrecondition, 'frozen')
          return next(request, call)
        },
        rawScan: (next) => async (request, call) => {
          await next(request, call)
          return call.reject('frozen')
        },
      }),
    )
    for (const client of [node, remote]) {
      const outcomes = await Promise.allSettled([
        client.txn((txn) => txn.put('frozen', 'x')),
        client.raw.put('frozen', 'x'),
        client.raw.scan({}).next(),
        client.raw.put('other', 'x'),
      ])
      expect(outcomes).toMatchObject([
        { reason: rejected },
        { reason: rejected },
        { reason: rejected },
        { status: 'fulfilled' },
      ])
    }
    expect(await node.raw.get('frozen')).toBeUndefined()
    expect(await (await node.snapshot()).get('frozen')).toBeUndefined()
  })

  it('has a response for every command of a batch, and is no definite failure for a retry', async () => {
    const { batch } = await start(({ intercept }) =>
      intercept({ portCommand: () => (_, call) => call.reject('frozen') }),
    )
    const requests = commandNames
      .filter((name) => !optionalCommandNames.some((each) => each === name))
      .map((name) => ({ cmd: { case: batchedName(name), value: tikvMethods[name].request.decode(emptyBytes) } }))
    const responses = (await batch(requests as never)).filter(({ cmd }) => cmd !== undefined)
    expect(responses.length).toBeGreaterThan(20)
    for (const { cmd } of responses) {
      const json = JSON.stringify(cmd, (_, value) => (typeof value === 'bigint' ? 0 : value))
      expect(json).toContain('frozen (rejected by module mine; this request wrote nothing)')
    }
    const withRegionError = responses
      .filter(({ cmd }) => Reflect.get(cmd!.value, 'regionError'))
      .map(({ cmd }) => cmd!.case)
    expect(withRegionError.sort()).toEqual(['checkSecondaryLocks', 'commit', 'rawBatchGet', 'rawBatchScan', 'rawScan'])

    // An earlier attempt may have written, so a retry gets a region error instead of a key error.
    const value = PrewriteRequest.create({ context: Context.create({ isRetryRequest: true }) })
    expect(await batch([{ cmd: { case: 'prewrite', value } }])).toMatchObject([
      { cmd: { value: { errors: [], regionError: {} } } },
    ])
  })

  it('fails a unary call whose error field client-go ignores', async () => {
    const { call } = await start(({ intercept }) =>
      intercept({ portCommand: () => (_, call) => call.reject('frozen') }),
    )
    await expect(call(tikvMethods.rawChecksum)).rejects.toMatchObject({ status: rpcStatus.permissionDenied })
    await expect(call(tikvMethods.kvCheckSecondaryLocks)).rejects.toMatchObject({ status: rpcStatus.permissionDenied })
  })

  it('is never a region error for UnsafeDestroyRange, which client-go would take for a success', async () => {
    const { call } = await start(({ intercept }) =>
      intercept({ unsafeDestroyRange: () => () => Promise.reject(new ServerIsBusyError('too many')) }),
    )
    const response = await call(tikvMethods.unsafeDestroyRange)
    expect(response).toEqual({ regionError: undefined, error: 'server is busy: too many' })
  })

  it('does not hide that an earlier attempt may have committed', async () => {
    let hasWritten = false
    const { remote } = await start(({ intercept }) =>
      intercept({
        kvPrewrite: (next) => async (request, call) => {
          if (hasWritten) return call.reject('frozen')
          const response = await next(request, call)
          // PD may still be splitting at the keyspace's boundaries.
          if (response.regionError !== undefined) return response
          hasWritten = true
          // This rejection comes too late, and so fails the attempt as a bug of the module.
          return call.reject('frozen')
        },
      }),
    )
    await expect(remote.txn((txn) => txn.put('a', 'x'))).rejects.toMatchObject({ name: 'UndeterminedCommitError' })
    expect(text(await (await remote.snapshot()).get('a'))).toBe('x')
  })

  it('keeps the request from running later', async () => {
    let runLater = (): unknown => undefined
    const { node } = await start(({ intercept }) =>
      intercept({
        rawPut: (next) => (request, call) => {
          runLater = () => next(request, call)
          return call.reject('frozen')
        },
      }),
    )
    await expect(node.raw.put('a', 'x')).rejects.toMatchObject(rejected)
    expect(runLater).toThrow('after rejecting it')
  })
})

describe('a custom command', () => {
  const append = { name: 'append', input: jsonMessage<string>(), output: jsonMessage<string>() }
  const implementAppend = ({ command }: ModuleContext) =>
    command(append, (suffix, { key, client }) =>
      client.txn(async (txn) => {
        if (suffix === '') throw new RangeError('nothing to append')
        const value = (text(await txn.get(key)) ?? '') + suffix
        txn.put(key, value)
        return value
      }),
    )

  it.each([1, 2] as const)('runs in process and over the network, with API V%i', async (apiVersion) => {
    const read = {
      name: 'read',
      kind: 'raw',
      input: jsonMessage<void>(),
      output: jsonMessage<string | undefined>(),
    } as const
    const { node, remote } = await start((context) => {
      implementAppend(context)
      context.command(read, async (_, { key, client }) => text(await client.raw.get(key)))
    }, apiVersion)
    expect(await node.call(append, 'k', 'a')).toBe('a')
    expect(await remote.call(append, 'k', 'b')).toBe('ab')
    await node.raw.put('r', 'raw')
    expect(await remote.call(read, 'r', undefined)).toBe('raw')
    expect(await remote.call(read, '', undefined)).toBeUndefined()
    await expect(remote.call(append, 'k', '')).rejects.toMatchObject({ name: 'ServerError', text: 'nothing to append' })
    await expect(remote.call({ ...append, name: 'other' }, 'k', '')).rejects.toThrow('has the command other')
  })

  it("works in the caller's keyspace, and in no other", async () => {
    const { node, pd, batch } = await start(implementAppend)
    await node.store.pdHttp.callV2('POST', '/keyspaces/id', { name: 'shop', id: 7 })
    await using shop = await connect({ pd: [pd], keyspace: 'shop' })
    expect(await node.call(append, 'k', 'a')).toBe('a')
    expect(await shop.call(append, 'k', 'b'), 'without the value of the default keyspace').toBe('b')
    // Access control would take this for a reverse range in keyspace 6.
    const ranges = [{ startKey: keyspaceKey('txn', 7, emptyBytes), endKey: keyspaceKey('txn', 6, emptyBytes) }]
    const value = RawCoprocessorRequest.create({ coprName: 'append', ranges })
    expect(await batch([{ cmd: { case: 'rawCoprocessor', value } }])).toMatchObject([
      { cmd: { value: { error: expect.stringContaining('ranges') } } },
    ])
  })

  it('is repeated after a lost response only if it is idempotent', async () => {
    let losesResponse = false
    const { remote } = await start((context) => {
      implementAppend(context)
      context.intercept({
        rawCoprocessor: (next) => async (request, call) => {
          const response = await next(request, call)
          if (!losesResponse || response.regionError !== undefined) return response
          losesResponse = false
          throw new RpcStatusError(rpcStatus.unavailable, 'lost')
        },
      })
    })
    losesResponse = true
    await expect(remote.call(append, 'k', 'a')).rejects.toMatchObject({ name: 'UndeterminedError' })
    losesResponse = true
    expect(await remote.call({ ...append, isIdempotent: true }, 'k', 'b'), 'a ran once, and b twice').toBe('abb')
  })

  it('is retried while the store refuses connections', async () => {
    const { pd, address } = await start(implementAppend)
    const socketError = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' })
    const connectSocket = Socket.prototype.connect
    const refusalCount = 2
    let attemptCount = 0
    const spy = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args) {
      const isRefused = JSON.stringify(args).includes(address.split(':')[1]!) && attemptCount++ < refusalCount
      return isRefused ? this.destroy(socketError) : Reflect.apply(connectSocket, this, args)
    })
    onTestFinished(() => spy.mockRestore())
    await using client = await connect({ pd: [pd], keyspace: 'DEFAULT' })
    expect(await client.call(append, 'k', 'a')).toBe('a')
    expect(attemptCount).toBe(refusalCount + 1)
  })

  it('is undetermined if only a call of its handler was not sent', async () => {
    const { node } = await start((context) => {
      implementAppend(context)
      context.intercept({
        rawCoprocessor: (next) => async (request, call) => {
          await next(request, call)
          throw new RpcStatusError(rpcStatus.unavailable, 'refused', { isUnsent: true })
        },
      })
    })
    await expect(node.call(append, 'k', 'a')).rejects.toMatchObject({ name: 'UndeterminedError' })
  })

  it('finishes before its node closes', async () => {
    let closed: Promise<void> | undefined
    const { node, remote } = await start(({ command, clock }) =>
      command(append, async (suffix, { key, client }) => {
        closed = node.close()
        await sleep(clock, 50)
        await client.txn((txn) => txn.put(key, suffix))
        return suffix
      }),
    )
    expect(await remote.call(append, 'k', 'a')).toBe('a')
    await closed
  })

  it('cannot be defined twice, or as a plain gRPC method', async () => {
    await expect(start((context) => [implementAppend(context), implementAppend(context)])).rejects.toThrow(
      'also defined',
    )
    const method: MethodDefinition<RawCoprocessorRequest, RawCoprocessorResponse> = tikvMethods.rawCoprocessor
    await expect(
      start(({ service }) => service([unary(method, () => RawCoprocessorResponse.create())])),
    ).rejects.toThrow('commands()')
  })
})

it.each([1, 2] as const)('decodes what an observer receives, with API V%i', async (apiVersion) => {
  const changes: DataChange[] = []
  const { node } = await start(
    ({ beforeStart }) =>
      beforeStart((store) => store.observe({ onWrite: (_, write) => void changes.push(...store.decodeWrite(write)) })),
    apiVersion,
  )
  const long = 'x'.repeat(300)
  const twoPhase = { onePhaseCommit: false, asyncCommit: false }
  await node.raw.put('a', '1')
  await node.raw.put('b', '')
  await node.raw.delete('a')
  await node.raw.deleteRange({ start: 'c', end: 'd' })
  if (apiVersion === 1) await node.raw.put('z', 'no record', { columnFamily: 'write', protectTxnData: false })
  await node.txn((txn) => txn.put('k', long))
  await node.txn((txn) => txn.put('l', long), twoPhase)
  await node.txn((txn) => txn.put('m', 'short'), twoPhase)
  await node.txn((txn) => txn.delete('k'))
  const keyOf = (key: Uint8Array) => text(apiVersion === 2 ? splitKeyspaceKey(key)?.userKey : key)
  const format = (change: DataChange) =>
    `${change.kind} ${change.type} ${change.type === 'delete-range' ? [change.start, change.end].map(keyOf) : [keyOf(change.key), change.value?.length]}`
  // A put shows its key and the length of its value. A long value is not part of the write that commits it in two phases.
  await expect
    .poll(() => changes.map(format))
    .toEqual([
      'raw put a,1',
      'raw put b,0',
      'raw delete a,',
      'raw delete-range c,d',
      'txn put k,300',
      'txn put l,',
      'txn put m,5',
      'txn delete k,',
    ])
  const { timestamp } = changes[5] as { timestamp: bigint }
  expect(text(await (await node.snapshot({ at: timestamp })).get('l'))).toBe(long)
})
