import { once } from 'node:events'
import { type ClientHttp2Session, connect, constants } from 'node:http2'
import { MiB, RpcStatusError, rpcStatus, streaming, systemClock } from '@stratakv/core'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const bytes = { encode: (message: Uint8Array) => message, decode: (message: Uint8Array) => message }
const prefixBytes = 5

/** Sends one message of the size in the `size` header, unless that is 0, and then fails. */
const sendAndFail = streaming({ path: '/test.Reset/Fail', kind: 'bidi', request: bytes, response: bytes }, (stream) => {
  const sizeBytes = Number(stream.metadata('size'))
  if (sizeBytes > 0) stream.write(new Uint8Array(sizeBytes))
  stream.fail(new RpcStatusError(rpcStatus.unavailable, 'not leader'))
})

let server: RpcServer
let session: ClientHttp2Session
beforeEach(async () => {
  server = await startRpcServer(
    { clock: systemClock(), methods: [sendAndFail], onUnexpectedError: (_, error) => expect.unreachable(`${error}`) },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: 1000, maxConcurrentStreams: 100 },
  )
  session = connect(`http://127.0.0.1:${server.port}`, { maxSessionMemory: 1000 }).on('error', () => {})
})
afterEach(async () => {
  session.destroy()
  await server.close(0)
})

/** Makes a call without ever half-closing it, and returns what arrived before the stream closed. */
async function callUntilClosed(sizeBytes: number) {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/test.Reset/Fail',
    'content-type': 'application/grpc',
    size: sizeBytes,
  })
  let receivedBytes = 0
  let status: unknown
  stream.on('data', (chunk: Buffer) => (receivedBytes += chunk.length))
  stream.on('response', (headers) => (status = headers['grpc-status']))
  stream.on('trailers', (trailers) => (status = trailers['grpc-status']))
  await once(stream, 'close')
  return { receivedBytes, status: Number(status), resetCode: stream.rstCode }
}

describe('a stream that the server ends before the client has half-closed', () => {
  const ended = { status: rpcStatus.unavailable, resetCode: constants.NGHTTP2_NO_ERROR }

  it('is closed after a status without messages', async () => {
    expect(await callUntilClosed(0)).toEqual({ ...ended, receivedBytes: 0 })
  })

  it('is closed after its messages and its status', async () => {
    expect(await callUntilClosed(10)).toEqual({ ...ended, receivedBytes: prefixBytes + 10 })
  })

  it.each([
    ['flow control', 65_535],
    ['a full socket', MiB(256)],
  ])('loses neither data nor its status while responses wait for %s', async (_, windowBytes) => {
    await once(session, 'connect')
    session.settings({ initialWindowSize: windowBytes })
    session.setLocalWindowSize(windowBytes)
    const sizes = Array.from({ length: 60 }, (_, index) => [MiB(1), 0, 10][index % 3]!)
    expect(await Promise.all(sizes.map(callUntilClosed))).toEqual(
      sizes.map((size) => ({ ...ended, receivedBytes: size === 0 ? 0 : prefixBytes + size })),
    )
  })
})
