// @module-tag low-risk
// @module-tag slow
import { type ClientHttp2Session, connect } from 'node:http2'
import { gzipSync } from 'node:zlib'
import { KiB, MiB, rpcStatus, streaming, unary } from '@stratakv/core'
import { maxMessageFields } from '@stratakv/core/internal'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { tikvMethods } from '@stratakv/proto'
import { KvPair, RawBatchGetResponse, RawBatchPutRequest, RawBatchPutResponse } from '@stratakv/proto/kvrpcpb'
import { simulatedClock } from '@stratakv/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { RequestMemory } from '../src/request-memory.ts'
import { batchRaftMethod, raftMethod } from '../src/transport/raw-messages.ts'

const { rawBatchPut, rawBatchGet } = tikvMethods
const flood = { ...raftMethod, path: '/test.Raw/Flood', kind: 'bidi' } as const
const large = new Uint8Array(MiB(8))
let server: RpcServer
let session: ClientHttp2Session
/** Each function finishes the handler of one request. */
let handlers: (() => void)[]

async function start(options: { maxRequestMemoryBytes?: number } = {}): Promise<void> {
  handlers = []
  const methods = [
    unary(rawBatchPut, () => new Promise((resolve) => handlers.push(() => resolve(RawBatchPutResponse.create())))),
    unary(rawBatchGet, ({ keys }) =>
      RawBatchGetResponse.create({ pairs: keys.map((key) => KvPair.create({ key, value: large })) }),
    ),
    streaming(batchRaftMethod, (stream) => stream.onMessage(() => handlers.push(stream.retainMessage!()))),
    streaming(flood, (stream) => {
      for (let count = 0; count < 200; count++) stream.write(large)
    }),
  ]
  server = await startRpcServer(
    { clock: simulatedClock(), methods, onUnexpectedError: (_, error) => expect.unreachable(String(error)) },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: MiB(160), maxConcurrentStreams: 100, ...options },
  )
  session = connect(`http://127.0.0.1:${server.port}`).on('error', () => {})
}

function frame(message: Uint8Array, level = 1): Buffer {
  const bytes = Buffer.concat([Buffer.of(1, 0, 0, 0, 0), gzipSync(message, { level })])
  bytes.writeUInt32BE(bytes.length - 5, 1)
  return bytes
}

function send({ path }: { path: string }, bytes: Uint8Array) {
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    'grpc-encoding': 'gzip',
  })
  stream.on('error', () => {}).write(bytes)
  const status = new Promise((resolve) =>
    stream.on('response', (headers) => resolve(Number(headers['grpc-status'] ?? 0))),
  )
  return { stream, status }
}

const emptyFields = (count: number) => frame(Buffer.alloc(2 * count, Buffer.of(0x12, 0)))
const eventually = (check: () => void) => vi.waitFor(check, { interval: 2, timeout: 30_000 })
const handled = (count: number) => eventually(() => expect(handlers).toHaveLength(count))

describe('requests in flight', () => {
  afterEach(async () => {
    session.destroy()
    await server.close(0)
    for (const finish of handlers) finish()
    await eventually(() => expect(server.requestBytes).toBe(0))
  })

  it.each([rawBatchGet, batchRaftMethod])('are rejected with millions of empty fields: $path', async (method) => {
    await start()
    expect(await send(method, emptyFields(maxMessageFields + 1)).status).toBe(rpcStatus.resourceExhausted)
  })

  it('may fill a Raft entry with small pairs', { tags: ['long'] }, async () => {
    await start()
    const count = MiB(8) / 16
    const pairs = Array(count).fill(KvPair.create({ key: new Uint8Array(8), value: new Uint8Array(8) }))
    send(
      rawBatchPut,
      frame(RawBatchPutRequest.encode(RawBatchPutRequest.create({ pairs, ttls: Array(count).fill(1) }))),
    )
    await handled(1)
  })

  it.each([rawBatchPut, batchRaftMethod])('count until handled, even if cancelled: $path', async (method) => {
    await start({ maxRequestMemoryBytes: MiB(1) })
    const { stream } = send(method, emptyFields(5000))
    await handled(1)
    await new Promise((resolve) => stream.on('close', resolve).destroy())
    expect(await send(method, emptyFields(5000)).status).toBe(rpcStatus.unavailable)
    send(method, emptyFields(1000))
    await handled(2)
    handlers.shift()!()
    send(method, emptyFields(5000))
    await handled(2)
  })

  it('count with their decompressed size', async () => {
    await start({ maxRequestMemoryBytes: MiB(1) })
    expect(await send(rawBatchPut, frame(new Uint8Array(MiB(1)))).status).toBe(rpcStatus.unavailable)
  })

  it('count while they are incomplete', async () => {
    await start({ maxRequestMemoryBytes: MiB(1) })
    const part = frame(new Uint8Array(MiB(1)), 0).subarray(0, KiB(600))
    send(rawBatchPut, part)
    await eventually(() => expect(server.requestBytes).toBeGreaterThanOrEqual(part.length))
    expect(await send(batchRaftMethod, part).status).toBe(rpcStatus.unavailable)
    expect(server.requestBytes).toBeLessThan(KiB(700))
  })

  it('cannot cause a response of unbounded size', async () => {
    await start()
    expect(await send(rawBatchGet, emptyFields(100)).status).toBe(rpcStatus.resourceExhausted)
  })

  it('cannot queue an unbounded number of responses', async () => {
    await start()
    await send(flood, emptyFields(0)).status
    expect(server.unreadResponseBytes).toBeLessThan(MiB(800))
  })
})

it('a stalled upload loses its memory to a newer request', async () => {
  const clock = simulatedClock()
  const memory = new RequestMemory(clock, MiB(1))
  const stalled = { evict: () => memory.release(KiB(800)) }
  const newer = { evict: () => expect.unreachable() }
  memory.resize(stalled, 0, KiB(800))
  memory.beginPartialRequest(stalled)
  expect(() => memory.resize(newer, 0, KiB(500))).toThrow('retry later')
  await clock.advance(10_000)
  memory.resize(newer, 0, KiB(500))
  expect(memory.usedBytes).toBe(KiB(500))
})
