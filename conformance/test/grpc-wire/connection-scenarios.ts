import { FrameClient, flags, message, uint32 } from './frame-client.ts'
import type { Scenario } from './scenario.ts'

const pingIntervalMs = 5000
const pingTimeoutMs = 3000

/** Opens a stream, and waits until its handler runs. */
async function openStream(client: FrameClient): Promise<number> {
  const id = client.open('Bidi')
  client.write(id, message('echo'))
  await client.received('DATA')
  return id
}

const shutdowns: Scenario[] = [
  {
    name: 'a graceful shutdown without calls',
    async run(client, server) {
      await client.call('echo')
      server.drain()
      await client.disconnected()
    },
  },
  {
    name: 'a graceful shutdown with a unary call in flight',
    async run(client, server) {
      const id = client.open('Unary')
      await client.ping()
      server.drain()
      await client.draining()
      client.halfClose(id, message('echo'))
      await client.disconnected()
    },
  },
  {
    name: 'a graceful shutdown with an idle stream',
    async run(client, server) {
      const id = await openStream(client)
      server.drain()
      await client.draining()
      await client.settle()
      client.halfClose(id)
      await client.disconnected()
    },
  },
  {
    name: 'a forced shutdown with calls in flight',
    async run(client, server) {
      await openStream(client)
      client.halfClose(client.open('Unary'), message('wait'))
      await client.ping()
      await server.stop()
      await client.disconnected()
    },
  },
]

const clientActions: Scenario[] = [
  {
    name: 'the client disconnects',
    async run(client, server) {
      const other = new FrameClient(server.port)
      await openStream(other)
      other.destroy()
      await client.call('ending')
    },
  },
  {
    name: 'the client sends GOAWAY and finishes its call',
    async run(client) {
      const id = await openStream(client)
      client.goAway('NO_ERROR')
      await client.settle()
      client.halfClose(id)
      await client.closed(id)
    },
  },
  {
    name: 'the client does not acknowledge pings',
    needsKeepalive: true,
    async run(client, server) {
      client.acknowledgesPings = false
      await openStream(client)
      await server.advance(pingIntervalMs)
      await client.received('PING')
      await server.advance(pingTimeoutMs)
      await client.disconnected()
    },
  },
  {
    name: 'the client pings often',
    async run(client) {
      for (let count = 0; count < 5; count++) await client.ping()
    },
  },
  ...[false, true].map(
    (acknowledgesSettings): Scenario => ({
      name: `too many streams, ${acknowledgesSettings ? 'after' : 'before'} the client has acknowledged the limit`,
      async run(client) {
        client.acknowledgesSettings = acknowledgesSettings
        await client.ping()
        client.open('Bidi')
        client.open('Bidi')
        await client.closed(client.open('Bidi'))
      },
    }),
  ),
]

/** Violates HTTP/2 while a stream is open, and then waits for the end of that stream or of the connection. */
function violation(name: string, violate: (client: FrameClient, streamId: number) => void): Scenario {
  return {
    name,
    async run(client, server) {
      const id = client.open('Bidi')
      client.write(id, message('echo,wait'))
      await client.received('DATA')
      violate(client, id)
      await client.rejected()
      await server.advance(pingIntervalMs + pingTimeoutMs)
      await client.closed(id)
    },
  }
}

const protocolErrors: Scenario[] = [
  violation('a PING of the wrong size', (client) => client.send('PING', 0, 0, Buffer.alloc(1))),
  violation('DATA on stream 0', (client) => client.write(0, message('echo'))),
  violation('an oversized frame', (client, id) => client.write(id, Buffer.alloc(20_000))),
  violation('a corrupt header block', (client) => client.send('HEADERS', flags.endHeaders, 3, Buffer.of(0x80))),
  violation('an even stream ID', (client) => client.open('Bidi', {}, 0, 4)),
  violation('an unexpected CONTINUATION', (client, id) => client.send('CONTINUATION', 0, id, Buffer.alloc(0))),
  violation('a window update of zero', (client, id) => client.send('WINDOW_UPDATE', 0, id, uint32(0))),
  violation('DATA after a half-close', (client, id) => {
    client.halfClose(id)
    client.write(id, message('echo'))
  }),
  {
    name: 'a frame of an unknown type',
    async run(client) {
      client.send('UNKNOWN', 0, 0, Buffer.alloc(4))
      await client.call('echo')
    },
  },
]

export const connectionScenarios: readonly Scenario[] = [...shutdowns, ...clientActions, ...protocolErrors]
