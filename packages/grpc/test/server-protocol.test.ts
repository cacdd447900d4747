// @module-tag slow
import {
  type ClientHttp2Session,
  connect,
  constants,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http2'
import { connect as connectSocket } from 'node:net'
import { deflateSync, gzipSync } from 'node:zlib'
import {
  type Clock,
  type MethodDefinition,
  RpcStatusError,
  rpcStatus,
  sleep,
  streaming,
  systemClock,
  unary,
} from '@stratakv/core'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { simulatedClock } from '@stratakv/testkit'
import { afterEach, describe, expect, it } from 'vitest'

const text = {
  encode: (message: string) => new TextEncoder().encode(message),
  decode: (bytes: Uint8Array) => new TextDecoder().decode(bytes),
}
const method = (name: string, kind: MethodDefinition<string, string>['kind']): MethodDefinition<string, string> => ({
  path: `/test.Wire/${name}`,
  kind,
  request: text,
  response: text,
})
const maxReceiveBytes = 1000
/** Events that handlers report, in order. */
const seen: string[] = []

const methods = [
  unary(method('Echo', 'unary'), (request) => request),
  unary(method('Fail', 'unary'), (request) => {
    throw new RpcStatusError(rpcStatus.aborted, request)
  }),
  unary(method('Never', 'unary'), (_request, call) => {
    call.signal.addEventListener('abort', () => seen.push('aborted'))
    return new Promise<string>(() => {})
  }),
  streaming(method('Chat', 'bidi'), (stream) => {
    stream.onMessage((message) => {
      stream.write(`<${message}>`)
      if (message === 'pause') {
        stream.pause()
        sleep(systemClock(), 20).then(() => {
          seen.push('resumed')
          stream.resume()
        })
      } else seen.push(message)
    })
    stream.onHalfClose(() => stream.end())
  }),
  streaming(method('Count', 'server-stream'), (stream) => {
    stream.onMessage((message) => stream.write(message))
    stream.onHalfClose(() => stream.end())
  }),
]

const open: { server: RpcServer; session: ClientHttp2Session }[] = []
async function start(clock: Clock = systemClock()) {
  const server = await startRpcServer(
    { clock, methods, onUnexpectedError: (_path, error) => expect.unreachable(String(error)) },
    { host: '127.0.0.1', port: 0, maxReceiveBytes, maxConcurrentStreams: 100 },
  )
  const session = connect(`http://127.0.0.1:${server.port}`)
  session.on('error', () => {})
  open.push({ server, session })
  return { server, session }
}
afterEach(async () => {
  seen.length = 0
  for (const { server, session } of open.splice(0)) {
    session.destroy()
    await server.close(0)
  }
})

function frame(message: string | Uint8Array, flag = 0): Buffer {
  const body = Buffer.from(message)
  const head = Buffer.from([flag, 0, 0, 0, 0])
  head.writeUInt32BE(body.length, 1)
  return Buffer.concat([head, body])
}

interface Response {
  readonly headers: IncomingHttpHeaders
  readonly trailers: IncomingHttpHeaders | undefined
  readonly body: string
  /** `grpc-status`, from the headers or the trailers. */
  readonly status: string | undefined
}

/** Sends each part as a separate DATA frame and returns the whole response. */
function call(
  session: ClientHttp2Session,
  name: string,
  parts: readonly Buffer[],
  extra: OutgoingHttpHeaders = {},
): Promise<Response> {
  const stream = session.request({
    ':method': 'POST',
    ':path': `/test.Wire/${name}`,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...extra,
  })
  return new Promise((resolve, reject) => {
    let [headers, trailers]: [IncomingHttpHeaders, IncomingHttpHeaders | undefined] = [{}, undefined]
    const chunks: Buffer[] = []
    stream.on('response', (received) => {
      headers = received
    })
    stream.on('trailers', (received) => {
      trailers = received
    })
    stream.on('data', (chunk: Buffer) => chunks.push(chunk))
    stream.on('error', reject)
    stream.on('end', () => {
      const status = (trailers ?? headers)['grpc-status'] as string | undefined
      resolve({ headers, trailers, body: Buffer.concat(chunks).toString(), status })
      stream.close()
    })
    for (const part of parts.slice(0, -1)) stream.write(part)
    stream.end(parts.at(-1))
  })
}

describe('a response', () => {
  it('has the message between headers and trailers; a failure is headers alone', async () => {
    const { session } = await start()
    const responded = await call(session, 'Echo', [frame('hello')])
    expect(responded.headers).toMatchObject({ ':status': 200, 'content-type': 'application/grpc' })
    expect(responded.trailers).toEqual(expect.objectContaining({ 'grpc-status': '0' }))
    expect(responded.body).toBe(frame('hello').toString())
    const failed = await call(session, 'Fail', [frame('no')])
    expect(failed).toMatchObject({ trailers: undefined, body: '', status: String(rpcStatus.aborted) })
  })

  it('carries any text in its status, percent-encoded', async () => {
    const { session } = await start()
    for (const message of [' 100% of "région"\n→ 😀 ', '~!', '']) {
      const { headers } = await call(session, 'Fail', [frame(message)])
      expect(headers['grpc-message']).toMatch(/^[!-~]*$/)
      expect(decodeURIComponent(String(headers['grpc-message']))).toBe(message)
    }
  })
})

describe('a request that is not gRPC', () => {
  it('gets an HTTP status; an unknown method UNIMPLEMENTED', async () => {
    const { session } = await start()
    const json = await call(session, 'Echo', [frame('x')], { 'content-type': 'application/json' })
    expect(json.headers[':status']).toBe(415)
    const web = await call(session, 'Echo', [frame('x')], { 'content-type': 'application/grpc-web' })
    expect(web.headers[':status']).toBe(415)
    const put = await call(session, 'Echo', [frame('x')], { ':method': 'PUT' })
    expect(put.headers[':status']).toBe(405)
    const proto = await call(session, 'Echo', [frame('x')], { 'content-type': 'application/grpc+proto' })
    expect(proto.status).toBe('0')
    const unknown = await call(session, 'Nothing', [frame('x')])
    expect(unknown).toMatchObject({ status: String(rpcStatus.unimplemented), headers: { ':status': 200 } })
  })
})

/** An HTTP/2 frame, up to 255 bytes long. */
function http2Frame(type: number, flags: number, streamId: number, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from([0, 0, body.length, type, flags, 0, 0, 0, streamId]), body])
}

/** A header block in which nothing is compressed. */
function headerBlock(headers: Readonly<Record<string, string>>): Buffer {
  const texts = Object.entries(headers).map(([name, value]) => [
    Buffer.from([0, name.length]),
    Buffer.from(name),
    Buffer.from([value.length]),
    Buffer.from(value),
  ])
  return Buffer.concat(texts.flat())
}

const preface = Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), http2Frame(4, 0, 0, Buffer.alloc(0))])

it('a call that is reset in its opening packet leaves no state behind, whatever its method', async () => {
  const { server, session } = await start()
  const calls = ['/test.Wire/Never', '/test.Wire/Chat', '/test.Wire/Nothing'].flatMap((path) =>
    ['application/grpc', 'text/plain'].map((type) => ({ ':path': path, 'content-type': type })),
  )
  const frames = calls.flatMap((headers, index) => [
    http2Frame(
      1,
      4,
      2 * index + 1,
      headerBlock({ ':method': 'POST', ':scheme': 'http', ':authority': 'x', ...headers, 'grpc-timeout': 'x' }),
    ),
    http2Frame(3, 0, 2 * index + 1, Buffer.from([0, 0, 0, constants.NGHTTP2_CANCEL])),
  ])
  const socket = connectSocket(server.port, '127.0.0.1')
  const ping = http2Frame(6, 0, 0, Buffer.from('all read'))
  socket.write(Buffer.concat([preface, ...frames, ping]))
  const responded = new Promise<void>((resolve) => {
    socket.on('data', (chunk) => {
      if (chunk.includes('all read')) resolve()
    })
  })
  await responded
  expect((await call(session, 'Echo', [frame('x')])).status).toBe('0')
  expect(server.unreadResponseBytes).toBe(0)
  socket.destroy()
})

it('a malformed frame after a GOAWAY does not crash the process', async () => {
  const { server, session } = await start()
  const socket = connectSocket(server.port, '127.0.0.1')
  const goaway = http2Frame(7, 0, 0, Buffer.alloc(8))
  const headers = headerBlock({ ':method': 'POST', ':scheme': 'http', ':path': '/', ':authority': 'x' })
  const shortPing = http2Frame(6, 0, 0, Buffer.alloc(1))
  socket.write(Buffer.concat([preface, goaway, http2Frame(1, 4, 1, headers), shortPing]))
  await new Promise((resolve) => socket.on('close', resolve).resume())
  expect((await call(session, 'Echo', [frame('x')])).status).toBe('0')
})

describe('requests', () => {
  it('may be split anywhere, and several may arrive in one frame', async () => {
    const { session } = await start()
    const bytes = Buffer.concat(['one', '', 'three'].map((message) => frame(message)))
    const cuts = [[bytes], [...bytes].map((byte) => Buffer.from([byte])), [bytes.subarray(0, 9), bytes.subarray(9)]]
    for (const parts of cuts) {
      seen.length = 0
      expect(await call(session, 'Chat', parts)).toMatchObject({ status: '0' })
      expect(seen).toEqual(['one', '', 'three'])
    }
  })

  it('end the call with INTERNAL when the last is not complete', async () => {
    const { session } = await start()
    const { status } = await call(session, 'Chat', [frame('one'), frame('two').subarray(0, 6)])
    expect([status, seen]).toEqual([String(rpcStatus.internal), ['one']])
  })

  it('are held during a pause, including those that arrived together with others', async () => {
    const { session } = await start()
    const { status, body } = await call(session, 'Chat', [Buffer.concat([frame('pause'), frame('next')])])
    expect([status, seen]).toEqual(['0', ['resumed', 'next']])
    expect(body).toBe(frame('<pause>').toString() + frame('<next>').toString())
  })

  it('are rejected unless a unary method receives exactly one', async () => {
    const { session } = await start()
    const two = Buffer.concat([frame('x'), frame('y')])
    for (const parts of [[], [frame('x').subarray(0, 3)], [two]]) {
      expect((await call(session, 'Echo', parts)).status).toBe(String(rpcStatus.internal))
    }
    for (const parts of [[], [two]]) {
      const last = await call(session, 'Count', parts)
      expect(last.status).toBe(String(rpcStatus.internal))
    }
    expect((await call(session, 'Never', [frame('x'), frame('y')])).status).toBe(String(rpcStatus.internal))
  })
})

describe('compressed requests', () => {
  const long = 'a'.repeat(maxReceiveBytes)

  it('are read if they are gzip or deflate', async () => {
    const { session } = await start()
    for (const [encoding, body] of [
      ['gzip', gzipSync(long)],
      ['deflate', deflateSync(long)],
    ] as const) {
      const response = await call(session, 'Echo', [frame(body, 1)], { 'grpc-encoding': encoding })
      expect(response.body).toBe(frame(long).toString())
      // Small messages are often sent uncompressed.
      expect((await call(session, 'Echo', [frame('b')], { 'grpc-encoding': encoding })).status).toBe('0')
    }
  })

  it('are rejected if they expand past the limit, are corrupted, or use an unknown encoding', async () => {
    const { session } = await start()
    const statusOf = async (body: Buffer, extra: OutgoingHttpHeaders) => {
      const { status, headers } = await call(session, 'Echo', [frame(body, 1)], extra)
      expect(headers['grpc-accept-encoding']).toBe('identity,deflate,gzip')
      return Number(status)
    }
    const gzip = { 'grpc-encoding': 'gzip' }
    expect(await statusOf(gzipSync(`${long}a`), gzip)).toBe(rpcStatus.resourceExhausted)
    expect(await statusOf(Buffer.from('no gzip'), gzip)).toBe(rpcStatus.internal)
    expect(await statusOf(gzipSync('x'), { 'grpc-encoding': 'snappy' })).toBe(rpcStatus.unimplemented)
    expect(await statusOf(gzipSync('x'), {})).toBe(rpcStatus.internal)
  })
})

describe('grpc-timeout', () => {
  it('fails a call that takes longer, and aborts the handler', async () => {
    const clock = simulatedClock()
    const { session } = await start(clock)
    const ended = call(session, 'Never', [frame('x')], { 'grpc-timeout': '2S' })
    // Once a second call on the same connection completes, the first has started.
    await call(session, 'Echo', [frame('x')])
    await clock.advance(1999)
    expect(seen).toEqual([])
    await clock.advance(1)
    expect((await ended).status).toBe(String(rpcStatus.deadlineExceeded))
    expect(seen).toEqual(['aborted'])
  })

  it('is rejected if malformed', async () => {
    const { session } = await start()
    for (const timeout of ['soon', '5', '123456789m'])
      expect((await call(session, 'Echo', [frame('x')], { 'grpc-timeout': timeout })).status).toBe(
        String(rpcStatus.internal),
      )
  })
})

describe('a connection', () => {
  it('is closed when its client does not acknowledge pings, and kept when it does', async () => {
    const clock = simulatedClock()
    const { server, session } = await start(clock)
    await call(session, 'Echo', [frame('x')])
    const idleSocket = connectSocket(server.port, '127.0.0.1')
    idleSocket.on('error', () => {})
    const closed = new Promise((resolve) => idleSocket.once('close', resolve))
    idleSocket.write(preface)
    await new Promise((resolve) => idleSocket.once('data', resolve))
    const pinged = new Promise((resolve) => session.once('ping', resolve))
    await clock.advance(5000)
    await pinged
    // The ping acknowledgement reaches the server before this call does.
    await call(session, 'Echo', [frame('x')])
    await clock.advance(3000)
    idleSocket.resume()
    await closed
    expect(server.connectionCount).toBe(1)
    expect((await call(session, 'Echo', [frame('x')])).status).toBe('0')
  })

  it('is closed when its client starts and resets calls endlessly', async () => {
    const { session } = await start()
    await call(session, 'Echo', [frame('x')])
    const closed = new Promise((resolve) => session.once('close', resolve))
    let resetCount = 0
    const reset = () => {
      if (session.closed || session.destroyed) return
      expect(resetCount).toBeLessThan(100_000)
      for (let index = 0; index < 50; index++) {
        const stream = session.request({
          ':method': 'POST',
          ':path': '/test.Wire/Never',
          'content-type': 'application/grpc',
        })
        stream.on('error', () => {})
        stream.close(constants.NGHTTP2_CANCEL)
        resetCount++
      }
      setImmediate(reset)
    }
    reset()
    await closed
  })
})
