import { gzipSync } from 'node:zlib'
import { flags, type Headers, message, uint32 } from './frame-client.ts'
import type { Scenario } from './scenario.ts'

const methods = ['Unary', 'ServerStream', 'ClientStream', 'Bidi']
const echo = message('echo')

/** Sends a request and half-closes. */
function halfClosed(name: string, method: string, data: Buffer[], headers?: Headers): Scenario {
  return {
    name: `${method}: ${name}`,
    run(client) {
      const id = client.open(method, headers)
      client.halfClose(id, ...data)
      return client.closed(id)
    },
  }
}

/** Sends a request and leaves the client's side of the stream open. */
function leftOpen(name: string, method: string, data: Buffer[], headers?: Headers): Scenario {
  return {
    name: `${method}: ${name}, without a half-close`,
    run(client) {
      const id = client.open(method, headers)
      if (data.length > 0) client.write(id, ...data)
      return client.closed(id)
    },
  }
}

/** Sends a request, and half-closes only after the server has had time to respond. */
function closedLate(command: string, method: string): Scenario {
  return {
    name: `${method}: ${command}, with a late half-close`,
    async run(client) {
      const id = client.open(method)
      client.write(id, message(command))
      await client.settle()
      client.halfClose(id)
      await client.closed(id)
    },
  }
}

const both: (...args: Parameters<typeof leftOpen>) => Scenario[] = (...args) => [halfClosed(...args), leftOpen(...args)]

const statuses: Scenario[] = [
  ...['echo', 'fail'].flatMap((command) => [
    halfClosed(command, 'Unary', [message(command)]),
    closedLate(command, 'Unary'),
  ]),
  halfClosed('throw', 'Unary', [message('throw')]),
  ...['end', 'echo,echo,end', 'fail', 'echo,fail'].flatMap((commands) => [
    halfClosed(commands, 'ServerStream', [message(commands)]),
    ...both(commands, 'Bidi', [message(commands)]),
  ]),
  ...['echo,end', 'fail'].flatMap((commands) => both(commands, 'ClientStream', [message(commands)])),
  halfClosed('no response', 'ClientStream', [message('end')]),
  halfClosed('two requests', 'ClientStream', [message(''), message('')]),
  halfClosed('two requests', 'Bidi', [echo, echo]),
  leftOpen('echo,throw', 'Bidi', [message('echo,throw')]),
  closedLate('fail', 'ServerStream'),
  {
    name: 'Bidi: a status behind data that waits for flow control',
    async run(client) {
      const id = client.open('Bidi')
      client.write(id, message('big,fail'))
      await client.received('DATA', { minBytes: 65_535 })
      await client.ping()
      for (const streamId of [0, id]) client.send('WINDOW_UPDATE', 0, streamId, uint32(65_535))
      await client.closed(id)
    },
  },
  {
    name: 'Bidi: requests that cross the status',
    async run(client) {
      const id = client.open('Bidi')
      client.write(id, message('fail'))
      await client.closed(id)
      client.write(id, echo)
      client.halfClose(id)
      await client.call('echo')
    },
  },
]

const invalidHeaders: Record<string, Headers> = {
  'an unknown method': { ':path': '/test.Wire/Nothing' },
  'an unknown service': { ':path': '/test.Nothing/Bidi' },
  'a path without a method': { ':path': '/nothing' },
  'another content type': { 'content-type': 'application/json' },
  'no content type': { 'content-type': undefined },
  'the method PUT': { ':method': 'PUT' },
  'the method GET and no content type': { ':method': 'GET', 'content-type': undefined },
  'a malformed timeout': { 'grpc-timeout': 'soon' },
  'a timeout of nine digits': { 'grpc-timeout': '123456789m' },
  'a timeout of zero': { 'grpc-timeout': '0n' },
  'an unknown encoding': { 'grpc-encoding': 'snappy' },
  'a connection header': { connection: 'close' },
  'a header name in upper case': { Name: 'value' },
}

const gzip = { 'grpc-encoding': 'gzip' }
const invalidRequests: Scenario[] = [
  ...Object.entries(invalidHeaders).flatMap(([name, headers]) => both(name, 'Bidi', [], headers)),
  ...methods.flatMap((method) => [
    halfClosed('no request', method, []),
    halfClosed('a half-close in a prefix', method, [echo.subarray(0, 3)]),
    halfClosed('a half-close in a message', method, [echo.subarray(0, 7)]),
    halfClosed('an undecodable request', method, [message('undecodable')]),
    ...both('an oversized request', method, [message('x'.repeat(1001))]),
  ]),
  {
    name: 'Unary: headers that end the stream',
    run(client) {
      client.open('Unary', {}, flags.endStream)
      return client.settle()
    },
  },
  ...['Unary', 'ServerStream'].map((method) => halfClosed('two requests', method, [message(''), message('')])),
  halfClosed('no authority', 'Bidi', [], { ':authority': undefined }),
  leftOpen('an undecodable second request', 'Bidi', [echo, message('undecodable')]),
  halfClosed('a compressed request', 'Unary', [message(gzipSync('fail'), 1)], gzip),
  ...both('corrupt compressed data', 'Bidi', [message('echo', 1)], gzip),
  ...both('a request that expands past the limit', 'Bidi', [message(gzipSync('x'.repeat(1001)), 1)], gzip),
  ...both('a compressed request without an encoding', 'Bidi', [message(gzipSync('end'), 1)]),
  ...both('an unknown compression flag', 'Bidi', [message(gzipSync('end'), 2)], gzip),
]

function deadline(name: string, method: string, commands: string, minBytes?: number): Scenario {
  return {
    name: `${method}: a deadline ${name}`,
    async run(client, server) {
      const id = client.open(method, { 'grpc-timeout': '1S' })
      if (method === 'Unary') client.halfClose(id, message(commands))
      else client.write(id, message(commands))
      await (minBytes === undefined ? client.ping() : client.received('DATA', { minBytes }))
      await server.advance(1000)
      await client.closed(id)
    },
  }
}

const interruptions: Scenario[] = [
  deadline('before the response', 'Unary', 'wait'),
  deadline('after a message', 'Bidi', 'echo,wait', 1),
  deadline('while data waits for flow control', 'Bidi', 'big,wait', 65_535),
  ...(['CANCEL', 'NO_ERROR', 'INTERNAL_ERROR'] as const).map(
    (code): Scenario => ({
      name: `Bidi: the client resets the stream with ${code}`,
      async run(client) {
        const id = client.open('Bidi')
        client.write(id, echo)
        await client.received('DATA')
        client.reset(id, code)
        await client.call('ending')
      },
    }),
  ),
  {
    name: 'Unary: the client cancels before the response',
    async run(client) {
      const id = client.open('Unary')
      client.halfClose(id, message('wait'))
      await client.ping()
      client.reset(id, 'CANCEL')
      await client.call('release')
      await client.call('echo')
    },
  },
]

export const callScenarios: readonly Scenario[] = [...statuses, ...invalidRequests, ...interruptions]
