import { connect, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type MethodDefinition, systemClock, systemRandom, unary } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { grpcRpc } from '../src/channel.ts'
import { startRpcServer } from '../src/rpc-server.ts'

const codec = { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes }
const echo: MethodDefinition<Uint8Array, Uint8Array> = {
  path: '/test/Echo',
  kind: 'unary',
  request: codec,
  response: codec,
}

it('a channel replaces a connection whose write never completes', async () => {
  const server = await startRpcServer(
    { clock: systemClock(), methods: [unary(echo, (request) => request)], onUnexpectedError: () => {} },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024, maxConcurrentStreams: 16 },
  )
  onTestFinished(() => server.close(0))
  const sockets: Duplex[] = []
  let stuck: Duplex | undefined
  let stuckWriteCount = 0
  const openSocket = async () => {
    const tcp = connect(server.port, '127.0.0.1').on('error', () => {})
    const socket: Duplex = new Duplex({
      read() {},
      write: (chunk, _, done) => void (socket === stuck ? stuckWriteCount++ : tcp.write(chunk, done)),
    })
    tcp.on('data', (chunk) => socket.push(chunk))
    sockets.push(socket.on('close', () => tcp.destroy()))
    return socket as Socket
  }
  const clock = simulatedClock()
  const keepalive = { keepaliveIntervalMs: 1000, keepaliveTimeoutMs: 1000 }
  const rpc = grpcRpc({ clock, random: systemRandom(), openSocket }, keepalive)
  onTestFinished(() => rpc.close())
  const call = async () => rpc.unary('server:1', echo, Uint8Array.of(1))
  await call()

  stuck = sockets[0]
  const failed = call()
  const immediateRetry = failed.catch(call)
  await expect.poll(() => stuckWriteCount).toBe(1)
  // The first interval has seen a response, so the ping follows the second.
  await clock.advance(2 * keepalive.keepaliveIntervalMs + keepalive.keepaliveTimeoutMs)

  await expect(failed).rejects.toThrow('keepalive ping')
  expect(await immediateRetry).toHaveLength(1)
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, false])
})
