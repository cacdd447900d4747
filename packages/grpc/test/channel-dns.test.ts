import { once } from 'node:events'
import { type ClientHttp2Session, createServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { flushPromises, seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { ChannelConnection, type ConnectionDeps } from '../src/channel-connection.ts'

const options = {
  connectTimeoutMs: 5000,
  keepaliveIntervalMs: 10_000,
  keepaliveTimeoutMs: 3000,
  minReconnectDelayMs: 100,
  maxReconnectDelayMs: 3000,
}

it.each<[string, ConnectionDeps['resolve'], boolean]>([
  ['has moved to another address is closed', async () => [{ address: '10.0.0.9' }], true],
  ['has gained an address stays open', async () => [{ address: '10.0.0.9' }, { address: '127.0.0.1' }], false],
  ['no longer resolves stays open', () => Promise.reject(new Error('EAI_AGAIN')), false],
])('a connection whose host name %s', async (_, resolve, isClosed) => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const clock = simulatedClock()
  const deps = { clock, random: seededRandom(1), security: undefined, resolve: resolve! }
  const connection = new ChannelConnection(deps, options, `localhost:${(server.address() as AddressInfo).port}`)
  try {
    const session = await new Promise<ClientHttp2Session>((onSession, onConnectError) =>
      connection.acquire({ onSession, onConnectError }),
    )
    await clock.advance(options.keepaliveIntervalMs + 1)
    await flushPromises()
    expect(session.destroyed).toBe(isClosed)
  } finally {
    connection.close()
    server.close()
  }
})
