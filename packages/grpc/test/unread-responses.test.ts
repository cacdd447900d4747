// @module-tag slow
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2'
import type { Socket } from 'node:net'
import { KiB, type MethodDefinition, MiB, streaming, systemClock, unary } from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { simulatedClock } from '@stratakv/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { closeStuckReaders } from '../src/stuck-readers.ts'
import { UnreadResponses } from '../src/unread-responses.ts'

describe('unread replies', () => {
  it('are counted in total and per connection, and resume a waiting stream below the limit', () => {
    const unread = new UnreadResponses({ total: new ByteQuota(100), maxConnectionBytes: 40 })
    unread.acquire('a:1', 30)
    expect(unread.isOverLimit('a:1')).toBe(false)
    unread.acquire('a:1', 30)
    expect([unread.isOverLimit('a:1'), unread.isOverLimit('b:1')]).toEqual([true, false])
    let notifyCount = 0
    unread.whenBelowLimit('a:1', () => notifyCount++)
    unread.release('a:1', 10)
    expect(notifyCount).toBe(0)
    unread.release('a:1', 20)
    expect(notifyCount).toBe(1)
    unread.release('a:1', 30)
    expect([notifyCount, unread.totalBytes]).toEqual([1, 0])
  })

  it('block only the heavy consumers once half of the quota is used', () => {
    const unread = new UnreadResponses({ total: new ByteQuota(100), maxConnectionBytes: 40 })
    for (const connection of ['a:1', 'b:1']) unread.acquire(connection, 24)
    expect(unread.blockingConnections).toEqual([])
    unread.acquire('c:1', 2)
    expect(unread.blockingConnections).toEqual(['a:1', 'b:1'])
    expect(['a:1', 'c:1', 'd:1'].map((connection) => unread.isOverLimit(connection))).toEqual([true, false, false])
    const stop = unread.whenBelowLimit('a:1', () => expect.unreachable('the wait was canceled'))
    stop()
    unread.release('b:1', 24)
    expect([unread.isOverLimit('a:1'), unread.blockingConnections]).toEqual([false, []])
  })

  it('cause a connection to be closed when it blocks others and reads nothing', async () => {
    const clock = simulatedClock()
    const unread = new UnreadResponses({ total: new ByteQuota(100), maxConnectionBytes: 40 })
    const closed: string[] = []
    const sockets = ['stuck', 'slow', 'modest'].map((name) => ({
      name,
      bytesWritten: 1,
      destroy: () => closed.push(name),
    }))
    const connectionOf = (name: string) => sockets.find((socket) => socket.name === name) as unknown as Socket
    const end = closeStuckReaders(clock, unread, { connectionOf })
    for (const [name, bytes] of [
      ['stuck', 30],
      ['slow', 30],
      ['modest', 1],
    ] as const)
      unread.acquire(name, bytes)
    await clock.advance(10_000)
    sockets[1]!.bytesWritten++
    await clock.advance(10_000)
    expect(closed).toEqual(['stuck'])
    end()
    clock.assertIdle()
  })
})

const replyBytes = KiB(512)
const maxConnectionBytes = MiB(4)
const blob = {
  encode: (length: number) => new Uint8Array(length),
  decode: (bytes: Uint8Array) => bytes.length,
}
const method = (name: string, kind: MethodDefinition<number, number>['kind']): MethodDefinition<number, number> => ({
  path: `/test.Blob/${name}`,
  kind,
  request: blob,
  response: blob,
})

/** What the stream handler has been allowed to write. */
let writtenCount = 0
const methods = [
  unary(method('Get', 'unary'), () => replyBytes),
  streaming(method('Pour', 'server-stream'), (stream) => {
    const pour = () => {
      while (writtenCount < 200) {
        writtenCount++
        if (!stream.write(replyBytes)) return
      }
      stream.end()
    }
    stream.onMessage(pour)
    stream.onDrain(pour)
  }),
]

const open: { server: RpcServer; session: ClientHttp2Session }[] = []
afterEach(async () => {
  for (const { server, session } of open.splice(0)) {
    session.destroy()
    await server.close(0)
  }
})

async function start() {
  writtenCount = 0
  const server = await startRpcServer(
    { clock: systemClock(), methods, onUnexpectedError: (_, error) => expect.unreachable(String(error)) },
    {
      host: '127.0.0.1',
      port: 0,
      maxReceiveBytes: MiB(1),
      maxConcurrentStreams: 1000,
      unreadResponses: { total: new ByteQuota(MiB(16)), maxConnectionBytes },
    },
  )
  const session = connect(`http://127.0.0.1:${server.port}`)
  open.push({ server, session })
  return { server, session }
}

/** A call whose response is not read until a listener is attached. */
function call(session: ClientHttp2Session, path: string): ClientHttp2Stream {
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  stream.end(Buffer.from([0, 0, 0, 0, 1, 7]))
  return stream
}

/** The gRPC status, from the trailers or, for a call that was rejected immediately, from the headers. */
function statusOf(stream: ClientHttp2Stream): Promise<string> {
  return new Promise((resolve, reject) => {
    const check = (headers: object) => {
      const found = (headers as Record<string, unknown>)['grpc-status']
      if (found !== undefined) resolve(String(found))
    }
    stream.on('response', check)
    stream.on('trailers', check)
    stream.on('error', reject)
    stream.on('close', () => resolve('none'))
  })
}

describe('a client that sends many requests and reads nothing', () => {
  it('has further calls delayed while others are served, and its replies are freed when it disconnects', async () => {
    const { server, session } = await start()
    for (let count = 0; count < 100; count++) call(session, '/test.Blob/Get').on('error', () => {})
    await expect.poll(() => server.unreadResponseBytes).toBeGreaterThanOrEqual(maxConnectionBytes)
    expect(server.unreadResponseBytes).toBeLessThan(maxConnectionBytes + replyBytes)

    const other = connect(`http://127.0.0.1:${server.port}`)
    const served = call(other, '/test.Blob/Get')
    let receivedBytes = 0
    served.on('data', (chunk: Buffer) => {
      receivedBytes += chunk.length
    })
    expect(await statusOf(served)).toBe('0')
    expect(receivedBytes).toBe(replyBytes + 5)
    other.destroy()

    session.destroy()
    await expect.poll(() => server.unreadResponseBytes).toBe(0)
  })

  it('is served again once it reads', async () => {
    const { server, session } = await start()
    const calls = Array.from({ length: 20 }, () => call(session, '/test.Blob/Get'))
    await expect.poll(() => server.unreadResponseBytes).toBeGreaterThanOrEqual(maxConnectionBytes)
    expect(await Promise.all(calls.map((each) => statusOf(each.resume())))).toEqual(calls.map(() => '0'))
    await expect.poll(() => server.unreadResponseBytes).toBe(0)
    const again = call(session, '/test.Blob/Get').resume()
    expect(await statusOf(again)).toBe('0')
  })

  it('stalls its stream, which resumes once it reads', async () => {
    const { server, session } = await start()
    const stream = call(session, '/test.Blob/Pour')
    await expect.poll(() => server.unreadResponseBytes).toBeGreaterThanOrEqual(maxConnectionBytes)
    expect(server.unreadResponseBytes).toBeLessThan(maxConnectionBytes + replyBytes)
    expect(writtenCount).toBeLessThan(20)
    const ended = statusOf(stream)
    stream.resume()
    expect(await ended).toBe('0')
    expect(writtenCount).toBe(200)
    expect(server.unreadResponseBytes).toBe(0)
  })
})
