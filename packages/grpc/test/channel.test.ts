import { createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { type MethodKind, RpcStatusError, rpcStatus, streaming, systemClock, systemRandom, unary } from '@stratakv/core'
import { startRpcServer } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, describe, expect, it } from 'vitest'

const clock = systemClock()
const raw = { encode: (message: Uint8Array) => message, decode: (bytes: Uint8Array) => bytes }
const method = (name: string, kind: MethodKind) => ({ path: `/test.Raw/${name}`, kind, request: raw, response: raw })
const get = method('Get', 'unary')
const chat = method('Chat', 'bidi')
const message = new Uint8Array(3)

const undo: (() => unknown)[] = []
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step()
})

function channel(options: Parameters<typeof grpcRpc>[1] = {}) {
  const rpc = grpcRpc({ clock, random: systemRandom() }, options)
  undo.push(() => rpc.close())
  return rpc
}

const maxConcurrentStreams = 100

async function serve(...methods: Parameters<typeof startRpcServer>[0]['methods']) {
  const server = await startRpcServer(
    { clock, methods, onUnexpectedError: () => {} },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024 ** 2, maxConcurrentStreams },
  )
  undo.push(() => server.close(0))
  return { server, address: `127.0.0.1:${server.port}` }
}

async function listening(server: Server): Promise<string> {
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => sockets.add(socket))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  undo.push(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

const failureOf = (call: unknown) =>
  Promise.resolve(call)
    .then(() => undefined)
    .catch((error) => error)

describe('gRPC channel', () => {
  it.each(['127.0.0.1.5:20160', ' 127.0.0.1:1', '127.0.0.1:1,127.0.0.1:2', '127.0.0.1:99999'])(
    'fails a call to the malformed address "%s" with UNAVAILABLE',
    async (address) => {
      const error = await failureOf(channel().unary(address, get, message))
      expect(error).toBeInstanceOf(RpcStatusError)
      expect(error.status).toBe(rpcStatus.unavailable)
      expect(error.message).toContain(address)
    },
  )

  it('reports UNAVAILABLE rather than INTERNAL when the server sends GOAWAY and disconnects', async () => {
    let arrive = () => {}
    const { server, address } = await serve(
      unary(get, () => {
        arrive()
        return new Promise<Uint8Array>(() => {})
      }),
      streaming(chat, (stream) => stream.onMessage((each) => stream.write(each))),
    )
    const rpc = channel()
    const arrived = new Promise<void>((resolve) => {
      arrive = resolve
    })
    const running = failureOf(rpc.unary(address, get, message))
    await arrived
    const stream = rpc.stream(address, chat)
    stream.write(message)
    const ended = new Promise((resolve) => stream.onEnd(resolve))
    await new Promise<unknown>((resolve) => stream.onMessage(resolve))
    await server.close(1)
    expect(await running).toMatchObject({ status: rpcStatus.unavailable })
    expect(await ended).toMatchObject({ status: rpcStatus.unavailable })
  })

  it('lets calls in flight finish on a closing connection, and reconnects for new ones', async () => {
    let response: (bytes: Uint8Array) => void = () => {}
    let arrive = () => {}
    const held = () =>
      new Promise<Uint8Array>((resolve) => {
        response = resolve
        arrive()
      })
    const { server, address } = await serve(unary(get, held))
    const rpc = channel()
    const arrived = new Promise<void>((resolve) => {
      arrive = resolve
    })
    const running = rpc.unary(address, get, message)
    await arrived
    const closing = server.close(60_000)
    // The server has sent GOAWAY, so the next call finds no server.
    await expect
      .poll(() => failureOf(rpc.unary(address, get, message)))
      .toMatchObject({ status: rpcStatus.unavailable })
    response(new Uint8Array(5))
    expect((await running).length).toBe(5)
    await closing
  })

  it('gets the response of a busy stream from a closing server, and then UNAVAILABLE', async () => {
    let respond: (() => void) | undefined
    const { server, address } = await serve(
      streaming(chat, (stream) =>
        stream.onMessage((request) => {
          stream.setBusy?.(true)
          respond = () => {
            stream.write(request)
            stream.setBusy?.(false)
          }
        }),
      ),
    )
    const rpc = channel()
    const stream = rpc.stream(address, chat)
    const events: unknown[] = []
    stream.onMessage(() => events.push('response'))
    stream.onEnd((error) => events.push(error?.status))
    stream.write(message)
    await expect.poll(() => respond).toBeDefined()
    const closing = server.close(3_600_000)
    await expect
      .poll(() => failureOf(rpc.unary(address, get, message)))
      .toMatchObject({ status: rpcStatus.unavailable })
    respond!()
    await closing
    await expect.poll(() => events).toEqual(['response', rpcStatus.unavailable])
  })

  it('releases streams that the server ends, so that they do not use up the connection', async () => {
    const { address } = await serve(streaming(chat, (stream) => stream.onMessage(() => stream.end())))
    const rpc = channel()
    for (let count = 0; count <= maxConcurrentStreams; count++) {
      const stream = rpc.stream(address, chat)
      stream.write(message)
      expect(await new Promise((resolve) => stream.onEnd(resolve))).toBeUndefined()
    }
  })

  it('serves more open streams than a connection allows, and unary calls beside them', async () => {
    const { address } = await serve(
      streaming(chat, (stream) => stream.onMessage((request) => stream.write(request))),
      unary(get, (request) => request),
    )
    const rpc = channel()
    const echo = () => {
      const stream = rpc.stream(address, chat)
      stream.write(message)
      return new Promise((resolve) => stream.onMessage(resolve))
    }
    expect(await Promise.all(Array.from({ length: 3 * maxConcurrentStreams }, echo))).toHaveLength(300)
    expect(await rpc.unary(address, get, message)).toHaveLength(message.length)
  })

  it('rejects a stream for which no connection has room, until another has ended', async () => {
    const methods = [streaming(chat, (stream) => stream.onMessage((request) => stream.write(request)))]
    const server = await startRpcServer(
      { clock, methods, onUnexpectedError: () => {} },
      { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024, maxConcurrentStreams: 2 },
    )
    undo.push(() => server.close(0))
    const rpc = channel()
    const echo = () =>
      new Promise<{ cancel(): void }>((resolve, reject) => {
        const stream = rpc.stream(`127.0.0.1:${server.port}`, chat)
        stream.write(message)
        stream.onMessage(() => resolve(stream))
        stream.onEnd(reject)
      })
    // The first connection and 64 more have room for one stream each.
    const streams = await Promise.all(Array.from({ length: 65 }, echo))
    expect(await failureOf(echo())).toMatchObject({ status: rpcStatus.resourceExhausted })
    streams.at(-1)!.cancel()
    await echo()
  })

  it('rejects an oversized response before receiving it', async () => {
    const { address } = await serve(unary(get, () => new Uint8Array(5000)))
    const rpc = channel({ maxMessageBytes: 4999 })
    const error = await failureOf(rpc.unary(address, get, message))
    expect(error).toBeInstanceOf(RpcStatusError)
    expect(error).toMatchObject({ status: rpcStatus.resourceExhausted })
    expect((await channel({ maxMessageBytes: 5000 }).unary(address, get, message)).length).toBe(5000)
  })

  it('distinguishes non-gRPC HTTP responses from stream resets', async () => {
    const responses: Record<string, (stream: ServerHttp2Stream) => void> = {
      '/test.Raw/Missing': (stream) => stream.respond({ ':status': 404 }, { endStream: true }),
      '/test.Raw/Proxy': (stream) => stream.respond({ ':status': 503 }, { endStream: true }),
      '/test.Raw/Refused': (stream) => stream.close(7),
      '/test.Raw/Reset': (stream) => stream.close(2),
      '/test.Raw/Silent': (stream) => {
        stream.respond({ ':status': 200 })
        stream.end()
      },
      '/test.Raw/Zipped': (stream) => {
        stream.respond({ ':status': 200 })
        stream.end(Buffer.from([1, 0, 0, 0, 1, 0]))
      },
    }
    const server = createHttp2Server()
    server.on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', () => {})
      responses[String(headers[':path'])]!(stream)
    })
    const address = await listening(server as unknown as Server)
    const rpc = channel()
    const statusOf = async (name: string) =>
      (await failureOf(rpc.unary(address, method(name, 'unary'), message))).status
    expect(await statusOf('Missing')).toBe(rpcStatus.unimplemented)
    expect(await statusOf('Proxy')).toBe(rpcStatus.unavailable)
    expect(await statusOf('Refused')).toBe(rpcStatus.unavailable)
    expect(await statusOf('Reset')).toBe(rpcStatus.internal)
    expect(await statusOf('Silent')).toBe(rpcStatus.internal)
    expect(await statusOf('Zipped')).toBe(rpcStatus.internal)
  })

  it('reports a stream that ended mid-message to a paused caller', async () => {
    const server = createHttp2Server()
    server.on('stream', (stream: ServerHttp2Stream) => {
      stream.respond({ ':status': 200 }, { waitForTrailers: true })
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
      stream.write(Buffer.from([0, 0, 0, 0, 1, 7]))
      // The second message should have nine bytes.
      stream.end(Buffer.from([0, 0, 0, 0, 9, 1]))
    })
    const address = await listening(server as unknown as Server)
    const stream = channel().stream(address, chat)
    const ended = new Promise<RpcStatusError | undefined>((resolve) => stream.onEnd(resolve))
    stream.onMessage(() => {
      stream.pause()
      setTimeout(() => stream.resume(), 50)
    })
    expect((await ended)?.status).toBe(rpcStatus.internal)
  })

  it('times out a connection that never responds, and closes one that stops responding', async () => {
    let connectionCount = 0
    const mute = await listening(createServer(() => connectionCount++))
    const timed = simulatedClock()
    const rpc = grpcRpc({ clock: timed, random: seededRandom(1) }, { connectTimeoutMs: 1000 })
    undo.push(() => rpc.close())
    const first = failureOf(rpc.unary(mute, get, message))
    await timed.advance(1000)
    expect(await first).toMatchObject({ status: rpcStatus.unavailable })
    // No connection is attempted during the backoff; afterwards the next attempt is made.
    expect(await failureOf(rpc.unary(mute, get, message))).toMatchObject({ status: rpcStatus.unavailable })
    expect(connectionCount).toBe(1)
    const eager = failureOf(rpc.unary(mute, get, message, { skipBackoff: true }))
    await timed.advance(1000)
    expect(await eager).toMatchObject({ status: rpcStatus.unavailable })
    expect(connectionCount).toBe(2)

    // A server that responds until it is frozen.
    const server = createHttp2Server()
    const sockets: Socket[] = []
    server.on('connection', (socket: Socket) => sockets.push(socket))
    let arrive = () => {}
    const arrived = new Promise<void>((resolve) => {
      arrive = resolve
    })
    server.on('stream', (stream) => {
      stream.on('error', () => {})
      arrive()
    })
    server.on('sessionError', () => {})
    const address = await listening(server as unknown as Server)
    const frozen = failureOf(rpc.unary(address, get, message))
    await arrived
    for (const socket of sockets) socket.pause()
    await timed.advance(10_000)
    await timed.advance(10_000)
    await timed.advance(3000)
    expect(await frozen).toMatchObject({ status: rpcStatus.unavailable })
  })

  it('fails only the call whose message cannot be encoded', async () => {
    const { address } = await serve(
      unary(get, (bytes) => bytes),
      streaming(chat, () => {}),
    )
    const rpc = channel()
    const broken = {
      ...raw,
      encode: (): Uint8Array => {
        throw new TypeError('no message')
      },
    }
    // The first round runs while the connection is being made, the second on an open connection.
    for (let round = 0; round < 2; round++) {
      const failed = failureOf(rpc.unary(address, { ...get, request: broken }, message))
      const stream = rpc.stream(address, { ...chat, request: broken })
      const ended = new Promise((resolve) => stream.onEnd(resolve))
      stream.write(message)
      const response = rpc.unary(address, get, message)
      expect(await failed).toMatchObject({ status: rpcStatus.internal, message: 'no message' })
      expect(await ended).toMatchObject({ status: rpcStatus.internal, message: 'no message' })
      expect(await response).toHaveLength(3)
    }
  })

  it('uses the configured number of connections', async () => {
    const { server, address } = await serve(unary(get, (bytes) => bytes))
    const rpc = channel({ connectionsPerAddress: 3 })
    for (let index = 0; index < 6; index++) await rpc.unary(address, get, message)
    expect(server.connectionCount).toBe(3)
  })
})
