import { connect as connectHttp2 } from 'node:http2'
import { connect, Server as NetServer } from 'node:net'
import { Client, credentials, Metadata, status } from '@grpc/grpc-js'
import {
  type Clock,
  type MethodDefinition,
  RpcStatusError,
  rpcStatus,
  streaming,
  systemClock,
  unary,
} from '@stratakv/core'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { simulatedClock } from '@stratakv/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'

const text = {
  encode: (message: string) => new TextEncoder().encode(message),
  decode: (bytes: Uint8Array) => {
    if (bytes[0] === 0xff) throw new RangeError('not text, at byte 0')
    return new TextDecoder().decode(bytes)
  },
}
const method = (name: string, kind: MethodDefinition<string, string>['kind']): MethodDefinition<string, string> => ({
  path: `/test.Echo/${name}`,
  kind,
  request: text,
  response: text,
})
const unexpected: { path: string; error: unknown }[] = []
const methods = [
  unary(method('Upper', 'unary'), (request, call) => request.toUpperCase() + (call.metadata('suffix') ?? '')),
  unary(method('Later', 'unary'), async (request) => request),
  unary(method('Reject', 'unary'), () => {
    throw new RpcStatusError(rpcStatus.failedPrecondition, 'mismatch cluster id, need 1 but got 2')
  }),
  unary(method('Bug', 'unary'), () => {
    throw new TypeError('boom')
  }),
  streaming(method('Chat', 'bidi'), (stream) => {
    stream.onMessage((message) => {
      if (message === 'fail') stream.fail(new RpcStatusError(rpcStatus.unavailable, 'not leader'))
      else stream.write(`<${message}>`)
    })
    stream.onHalfClose(() => stream.end())
  }),
  streaming(method('Count', 'server-stream'), (stream) => {
    stream.onMessage((message) => {
      for (let index = 0; index < Number(message); index++) stream.write(String(index))
      stream.end()
    })
  }),
  streaming(method('Join', 'client-stream'), (stream) => {
    const parts: string[] = []
    stream.onMessage((part) => parts.push(part))
    stream.onHalfClose(() => stream.write(parts.join('+')))
  }),
]

const open: { server: RpcServer; client: Client }[] = []
async function start(clock: Clock = systemClock()) {
  const server = await startRpcServer(
    {
      clock,
      methods,
      http1: (request, response) => response.end(`http1 ${request.url}`),
      onUnexpectedError: (path, error) => unexpected.push({ path, error }),
    },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024, maxConcurrentStreams: 100 },
  )
  const client = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure())
  open.push({ server, client })
  return { server, client }
}
afterEach(async () => {
  unexpected.length = 0
  for (const { server, client } of open.splice(0)) {
    client.close()
    await server.close(0)
    expect(server.connectionCount).toBe(0)
  }
})

const encode = (message: string) => Buffer.from(message)
const decode = (bytes: Buffer) => bytes.toString()
function callUnary(client: Client, name: string, request: string, metadata = new Metadata()): Promise<string> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(`/test.Echo/${name}`, encode, decode, request, metadata, (error, response) =>
      error ? reject(error) : resolve(response ?? ''),
    )
  })
}

describe('startRpcServer', () => {
  it('serves synchronous and asynchronous unary calls, and passes metadata', async () => {
    const { client } = await start()
    const metadata = new Metadata()
    metadata.set('suffix', '!')
    expect(await callUnary(client, 'Upper', 'abc', metadata)).toBe('ABC!')
    expect(await callUnary(client, 'Later', 'abc')).toBe('abc')
  })

  it('maps a status error to its status and message, and reports anything else as INTERNAL', async () => {
    const { client } = await start()
    await expect(callUnary(client, 'Reject', 'x')).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
      details: 'mismatch cluster id, need 1 but got 2',
    })
    expect(unexpected).toEqual([])
    await expect(callUnary(client, 'Bug', 'x')).rejects.toMatchObject({ code: status.INTERNAL })
    expect(unexpected.map((report) => report.path)).toEqual(['/test.Echo/Bug'])
    await expect(callUnary(client, 'Missing', 'x')).rejects.toMatchObject({ code: status.UNIMPLEMENTED })
  })

  it('rejects a request over the limit and malformed bytes without calling the handler', async () => {
    const { client } = await start()
    await expect(callUnary(client, 'Upper', 'x'.repeat(2000))).rejects.toMatchObject({
      code: status.RESOURCE_EXHAUSTED,
    })
    const raw = () => Buffer.from([0xff])
    const reasons = await Promise.all([
      new Promise((resolve) =>
        client.makeUnaryRequest('/test.Echo/Upper', raw, decode, '', (error) => resolve(error?.details)),
      ),
      ...[
        client.makeBidiStreamRequest('/test.Echo/Chat', raw, decode),
        client.makeServerStreamRequest('/test.Echo/Count', raw, decode, ''),
        client.makeClientStreamRequest('/test.Echo/Join', raw, decode, () => {}),
      ].map((call) => {
        call.on('error', () => {})
        call.on('data', () => {})
        if ('write' in call) call.write('')
        return new Promise((resolve) => call.on('status', (outcome) => resolve(outcome.details)))
      }),
    ])
    expect(reasons).toEqual(Array(4).fill('malformed request: not text, at byte 0'))
    expect(unexpected).toEqual([])
    expect(await callUnary(client, 'Upper', 'still here')).toBe('STILL HERE')
  })

  it('serves bidirectional streams: messages, half-close, failure', async () => {
    const { client } = await start()
    const talk = (messages: string[]) =>
      new Promise<{ got: string[]; code: number }>((resolve) => {
        const call = client.makeBidiStreamRequest('/test.Echo/Chat', encode, decode)
        const got: string[] = []
        call.on('data', (message: string) => got.push(message))
        call.on('error', () => {})
        call.on('status', (outcome) => resolve({ got, code: outcome.code }))
        for (const message of messages) call.write(message)
        call.end()
      })
    expect(await talk(['a', 'b'])).toEqual({ got: ['<a>', '<b>'], code: status.OK })
    expect(await talk(['fail'])).toEqual({ got: [], code: status.UNAVAILABLE })
  })

  it('serves server streams and client streams', async () => {
    const { client } = await start()
    const counted = await new Promise<string[]>((resolve) => {
      const call = client.makeServerStreamRequest('/test.Echo/Count', encode, decode, '3')
      const got: string[] = []
      call.on('data', (message: string) => got.push(message))
      call.on('end', () => resolve(got))
    })
    expect(counted).toEqual(['0', '1', '2'])
    const joined = await new Promise<string>((resolve, reject) => {
      const call = client.makeClientStreamRequest('/test.Echo/Join', encode, decode, (error, response) =>
        error ? reject(error) : resolve(response ?? ''),
      )
      for (const part of ['a', 'b', 'c']) call.write(part)
      call.end()
    })
    expect(joined).toBe('a+b+c')
  })

  it('serves HTTP/1.1 on the same port, also when the first bytes trickle in', async () => {
    const { server, client } = await start()
    expect(await (await fetch(`http://127.0.0.1:${server.port}/pd/api/v1/version`)).text()).toBe(
      'http1 /pd/api/v1/version',
    )
    expect(await callUnary(client, 'Upper', 'abc')).toBe('ABC')
    const response = await new Promise<string>((resolve) => {
      const socket = connect(server.port, '127.0.0.1', () => {
        socket.setNoDelay(true)
        // `P` alone could still become the HTTP/2 preface; `POST` cannot.
        socket.write('P', () =>
          socket.write('OST /x HTTP/1.1\r\nhost: h\r\nconnection: close\r\ncontent-length: 0\r\n\r\n'),
        )
      })
      let got = ''
      socket.on('data', (chunk) => {
        got += chunk
      })
      socket.on('close', () => resolve(got))
    })
    expect(response).toContain('http1 /x')
  })

  it('times out an HTTP/1.1 connection that stalls mid-request', async () => {
    const timeouts: (number | undefined)[] = []
    const server = await startRpcServer(
      {
        clock: systemClock(),
        methods,
        http1: (request, response) => {
          timeouts.push(request.socket.timeout)
          response.end()
        },
        onUnexpectedError: () => {},
      },
      { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024, maxConcurrentStreams: 100 },
    )
    await fetch(`http://127.0.0.1:${server.port}/`)
    await server.close(0)
    expect(timeouts).toEqual([90_000])
  })

  it("keeps serving others while a connection's protocol is still undetected", async () => {
    const { server, client } = await start()
    const socket = connect(server.port, '127.0.0.1')
    await new Promise<void>((resolve) => socket.write('P', () => resolve()))
    await expect.poll(() => server.connectionCount).toBe(1)
    expect(await callUnary(client, 'Upper', 'abc')).toBe('ABC')
    socket.destroy()
  })

  it('evicts the connection that has sent the least when there are too many', async () => {
    const options = {
      host: '127.0.0.1',
      port: 0,
      maxReceiveBytes: 1024,
      maxConcurrentStreams: 100,
      maxConnectionCount: 2,
    }
    const server = await startRpcServer({ clock: systemClock(), methods, onUnexpectedError: () => {} }, options)
    const talking = connectHttp2(`http://127.0.0.1:${server.port}`)
    await new Promise((resolve) => talking.once('remoteSettings', resolve))
    const idleSocket = connect(server.port, '127.0.0.1')
    const closed = new Promise((resolve) => idleSocket.once('close', resolve))
    idleSocket.on('error', () => {})
    await expect.poll(() => server.connectionCount).toBe(2)
    const another = connectHttp2(`http://127.0.0.1:${server.port}`)
    await new Promise((resolve) => another.once('remoteSettings', resolve))
    await closed
    expect([talking.closed, server.connectionCount]).toEqual([false, 2])
    for (const session of [talking, another]) session.destroy()
    await server.close(0)
  })

  it('closes a connection whose client has disconnected after a malformed frame', async () => {
    const clock = simulatedClock()
    const { server } = await start(clock)
    const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0])
    const tooLong = Buffer.from([0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1])
    const socket = connect(server.port, '127.0.0.1')
    socket.on('error', () => {})
    socket.write(Buffer.concat([preface, settings, tooLong]))
    // The server has read all of it when it responds.
    await new Promise((resolve) => socket.once('data', resolve))
    socket.destroy()
    // A ping after 5 s, and 3 s for its acknowledgement.
    await clock.advance(8000)
    await expect.poll(() => server.connectionCount).toBe(0)
  })

  it('survives a connection that cannot be accepted', async () => {
    const listen = vi.spyOn(NetServer.prototype, 'listen')
    const { client } = await start()
    const listening = listen.mock.contexts.at(-1) as NetServer
    listen.mockRestore()
    // As node:net does when accept(2) fails; without a listener it would end the process.
    for (const code of ['EMFILE', 'ENOMEM'])
      listening.emit('error', Object.assign(new Error(`accept ${code}`), { code }))
    expect(await callUnary(client, 'Upper', 'abc')).toBe('ABC')
  })

  it('reports the address when it is in use or invalid', async () => {
    const { server } = await start()
    const options = { host: '127.0.0.1', port: server.port, maxReceiveBytes: 1024, maxConcurrentStreams: 100 }
    const taken = startRpcServer({ clock: systemClock(), methods, onUnexpectedError: () => {} }, options)
    await expect(taken).rejects.toHaveProperty('code', 'GRPC_ADDRESS_IN_USE')
    await expect(taken).rejects.toThrow(`127.0.0.1:${server.port}`)
    await expect(
      startRpcServer(
        { clock: systemClock(), methods, onUnexpectedError: () => {} },
        { ...options, host: '203.0.113.7', port: 0 },
      ),
    ).rejects.toHaveProperty('code', 'GRPC_LISTEN')
  })

  it('does not wait for idle streams and connections when it closes', async () => {
    // This clock never advances, so the grace period never ends.
    const { server, client } = await start(simulatedClock())
    const idleSocket = connect(server.port, '127.0.0.1').on('error', () => {})
    await new Promise((resolve) => idleSocket.once('connect', resolve))
    await (await fetch(`http://127.0.0.1:${server.port}/keep-alive`)).text()
    const call = client.makeBidiStreamRequest('/test.Echo/Chat', encode, decode)
    call.on('error', () => {})
    const responded = new Promise((resolve) => call.once('data', resolve))
    const ended = new Promise((resolve) => call.once('status', resolve))
    call.write('hello')
    await responded
    await server.close(500)
    expect(await ended).toMatchObject({ code: status.UNAVAILABLE })
    expect(server.connectionCount).toBe(0)
  })

  it('closes while clients are disconnecting', async () => {
    // Some sessions are already destroyed when the server closes them; which ones depends on event loop timing.
    const { server } = await start(simulatedClock())
    const sessions = Array.from({ length: 20 }, () => connectHttp2(`http://127.0.0.1:${server.port}`))
    await Promise.all(sessions.map((session) => new Promise((resolve) => session.once('remoteSettings', resolve))))
    for (const session of sessions) {
      session.on('error', () => {})
      session.destroy()
    }
    await server.close(1000)
    expect(server.connectionCount).toBe(0)
  })

  it('closes a connection whose protocol cannot be detected', async () => {
    const clock = simulatedClock()
    const { server } = await start(clock)
    const socket = connect(server.port, '127.0.0.1')
    const ended = new Promise((resolve) => socket.once('close', resolve))
    socket.on('error', () => {})
    await expect.poll(() => server.connectionCount).toBe(1)
    await clock.advance(10_000)
    await ended
    expect(server.connectionCount).toBe(0)
  })
})
