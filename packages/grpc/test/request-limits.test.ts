import { connect } from 'node:net'
import { type RpcCallStream, rpcStatus, streaming, systemClock, systemRandom, unary } from '@stratakv/core'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const clock = systemClock()
const maxReceiveBytes = 1024
const raw = { encode: (message: Uint8Array) => message, decode: (bytes: Uint8Array) => bytes }
const get = { path: '/test.Raw/Get', kind: 'unary', request: raw, response: raw } as const
const chat = { path: '/test.Raw/Chat', kind: 'bidi', request: raw, response: raw } as const

let server: RpcServer
let rpc: ReturnType<typeof grpcRpc>
let address: string
let largestSeen: number

beforeEach(async () => {
  largestSeen = 0
  const seen = (bytes: Uint8Array) => {
    largestSeen = Math.max(largestSeen, bytes.length)
    return bytes
  }
  server = await startRpcServer(
    {
      clock,
      methods: [unary(get, seen), streaming(chat, (stream) => stream.onMessage((bytes) => stream.write(seen(bytes))))],
      http1: (_request, response) => response.end('served'),
      onUnexpectedError: (_path, error) => expect.unreachable(String(error)),
    },
    { host: '127.0.0.1', port: 0, maxReceiveBytes, maxConcurrentStreams: 100 },
  )
  address = `127.0.0.1:${server.port}`
  rpc = grpcRpc({ clock, random: systemRandom() })
})
afterEach(async () => {
  await rpc.close()
  await server.close(0)
})

const failureOf = (call: unknown) =>
  Promise.resolve(call)
    .then(() => undefined)
    .catch((error) => error)
const next = (stream: RpcCallStream<Uint8Array, Uint8Array>) =>
  new Promise<Uint8Array>((resolve) => stream.onMessage(resolve))

describe('a request over the limit', () => {
  it('fails its unary call, while the largest allowed request succeeds', async () => {
    expect(await rpc.unary(address, get, new Uint8Array(maxReceiveBytes))).toHaveLength(maxReceiveBytes)
    const error = await failureOf(rpc.unary(address, get, new Uint8Array(maxReceiveBytes + 1)))
    expect(error).toMatchObject({ status: rpcStatus.resourceExhausted })
    expect(largestSeen).toBe(maxReceiveBytes)
  })

  it('fails only its own stream on the connection', async () => {
    const [broken, other] = [rpc.stream(address, chat), rpc.stream(address, chat)]
    const ended = new Promise((resolve) => broken.onEnd(resolve))
    other.onEnd(() => {})
    broken.write(new Uint8Array(maxReceiveBytes))
    expect(await next(broken)).toHaveLength(maxReceiveBytes)
    broken.write(new Uint8Array(maxReceiveBytes + 1))
    expect(await ended).toMatchObject({ status: rpcStatus.resourceExhausted })
    other.write(new Uint8Array(1))
    expect(await next(other)).toHaveLength(1)
    expect(largestSeen).toBe(maxReceiveBytes)
    expect(server.connectionCount).toBe(1)
  })

  it('because of its headers is rejected, with 431 over HTTP/1.1, and the server keeps serving', async () => {
    const metadata = { large: 'x'.repeat(256 * 1024) }
    expect(await failureOf(rpc.unary(address, get, new Uint8Array(1), { metadata }))).toBeDefined()
    const response = await new Promise<string>((resolve) => {
      const socket = connect(server.port, '127.0.0.1', () =>
        socket.write(`GET / HTTP/1.1\r\nhost: x\r\nlarge: ${'x'.repeat(64 * 1024)}\r\n\r\n`),
      )
      let text = ''
      socket.on('data', (chunk) => {
        text += chunk
      })
      socket.on('close', () => resolve(text))
      // A reset follows the response, because the server does not read the rest of the request.
      socket.on('error', () => {})
    })
    expect(response).toMatch(/^HTTP\/1.1 431 /)
    expect(await (await fetch(`http://${address}/`)).text()).toBe('served')
    expect(await rpc.unary(address, get, new Uint8Array(1))).toHaveLength(1)
  })
})
