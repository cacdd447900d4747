import {
  isPromise,
  type MethodDefinition,
  type MethodKind,
  RpcStatusError,
  rpcStatus,
  streaming,
  unary,
} from '@stratakv/core'
import { InProcessAddressInUseError, InProcessServers, inProcessRpc } from '@stratakv/memory'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const unused = {
  encode: (): Uint8Array => {
    throw new Error('in-process calls must not encode messages')
  },
  decode: (): never => {
    throw new Error('in-process calls must not decode messages')
  },
}
const method = (name: string, kind: MethodKind): MethodDefinition<object, object> => ({
  path: `/test.Objects/${name}`,
  kind,
  request: unused,
  response: unused,
})
const get = method('Get', 'unary')
const chat = method('Chat', 'bidi')
const address = 'node:20160'

function setUp(...methods: Parameters<InProcessServers['serve']>[1]) {
  const clock = simulatedClock()
  const servers = new InProcessServers()
  const server = servers.serve(address, methods)
  return { clock, servers, server, rpc: inProcessRpc({ clock }, servers) }
}

describe('in-process rpc', () => {
  it('returns a synchronous response by reference, without a promise', () => {
    const response = {}
    const { rpc, server, clock } = setUp(unary(get, () => response))
    const given = rpc.unary(address, get, {}, { timeoutMs: 1000, signal: new AbortController().signal })
    expect(isPromise(given)).toBe(false)
    expect(given).toBe(response)
    expect(server.runningCount).toBe(0)
    clock.assertIdle()
  })

  it('reports no half-close to the handler of a call that was cancelled on drain', async () => {
    const events: string[] = []
    const { rpc } = setUp(
      streaming(chat, (stream) => {
        stream.onMessage(() => {})
        stream.onHalfClose(() => events.push('half-close'))
        stream.signal.addEventListener('abort', () => events.push('abort'))
      }),
    )

    const call = rpc.stream(address, chat)
    call.onDrain(() => call.cancel())
    for (let count = 0; count < 100; count++) call.write({})
    call.halfClose()
    await flushPromises()

    expect(events).toEqual(['abort'])
  })

  it('throws synchronous failures, with the error of the handler as the cause', () => {
    const bug = new TypeError('boom')
    const { rpc } = setUp(
      unary(get, () => {
        throw bug
      }),
    )
    const call = () => rpc.unary(address, get, {})
    expect(call).toThrow(RpcStatusError)
    expect(call).toThrow(expect.objectContaining({ status: rpcStatus.internal, cause: bug }))
    expect(() => rpc.unary('elsewhere:1', get, {})).toThrow(
      expect.objectContaining({ status: rpcStatus.unavailable, message: 'no in-process server at elsewhere:1' }),
    )
  })

  it('uses the injected clock for deadlines, and leaks no timer', async () => {
    const { rpc, clock, server } = setUp(unary(get, () => new Promise(() => {})))
    const call = Promise.resolve(rpc.unary(address, get, {}, { timeoutMs: 1000 }))
    const outcome = call.catch((error) => error)
    expect(server.runningCount).toBe(1)
    await clock.advance(999)
    expect(server.runningCount).toBe(1)
    await clock.advance(1)
    expect(await outcome).toMatchObject({ status: rpcStatus.deadlineExceeded, message: 'no response within 1000 ms' })
    expect(server.runningCount).toBe(0)

    const stream = rpc.stream(address, method('Missing', 'bidi'), { timeoutMs: 1000 })
    await new Promise((resolve) => stream.onEnd(resolve))
    clock.assertIdle()
  })

  it('rejects a duplicate address, and finds servers registered later', () => {
    const { servers, server, rpc } = setUp()
    expect(() => servers.serve(address, [])).toThrow(InProcessAddressInUseError)
    server.close()
    expect(() => rpc.unary(address, get, {})).toThrow(RpcStatusError)
    servers.serve(address, [unary(get, (request) => request)])
    // Closing the first server again does not close the second.
    server.close()
    const request = {}
    expect(rpc.unary(address, get, request)).toBe(request)
  })

  it('closes one caller without disturbing another', async () => {
    const responses: ((response: object) => void)[] = []
    const { servers, rpc, clock } = setUp(unary(get, () => new Promise((resolve) => responses.push(resolve))))
    const other = inProcessRpc({ clock }, servers)
    const mine = Promise.resolve(rpc.unary(address, get, {})).catch((error) => error)
    const theirs = other.unary(address, get, {})
    await rpc.close()
    expect(await mine).toMatchObject({ status: rpcStatus.cancelled })
    const response = {}
    for (const give of responses) give(response)
    expect(await theirs).toBe(response)
  })

  it('fails a stream whose writer ignores backpressure', async () => {
    const { rpc } = setUp(streaming(chat, (stream) => stream.pause()))
    const stream = rpc.stream(address, chat)
    const end = new Promise((resolve) => stream.onEnd(resolve))
    let count = 0
    for (; count < 70_000; count++) stream.write({})
    expect(await end).toMatchObject({ status: rpcStatus.resourceExhausted })
  })

  it('yields to the event loop while two sides exchange messages continuously', async () => {
    const { rpc, clock } = setUp(
      streaming(chat, (stream) => {
        stream.onMessage((message) => stream.write(message))
      }),
    )
    const stream = rpc.stream(address, chat)
    let roundCount = 0
    stream.onEnd(() => {})
    stream.onMessage((message) => {
      roundCount++
      stream.write(message)
    })
    stream.write({})
    await flushPromises()
    const first = roundCount
    expect(first).toBeGreaterThan(100)
    await clock.advance(1)
    expect(roundCount).toBeGreaterThan(first)
    stream.cancel()
    clock.assertIdle()
  })
})
