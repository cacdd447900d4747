import {
  ClosedError,
  type MaybePromise,
  type MethodDefinition,
  noTelemetry,
  type Rpc,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
} from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { RawGetRequest, type RawGetResponse } from '@stratakv/proto/kvrpcpb'
import { type BatchCommandsRequest, BatchCommandsResponse } from '@stratakv/proto/tikvpb'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { type BatchTransportOptions, batchTransport, defaultBatchTransportOptions } from '../src/batch-transport.ts'
import { NotSentError } from '../src/command-transport.ts'

const get = { method: tikvMethods.rawGet, batchName: 'rawGet', timeoutMs: 1000 } as const
const unbatched = { method: tikvMethods.rawGet, timeoutMs: 1000 }

/** The server side of a stream, controlled by the test. */
class ScriptedStream implements RpcCallStream<BatchCommandsRequest, BatchCommandsResponse> {
  readonly written: BatchCommandsRequest[] = []
  isOpenForMore = true
  isCancelled = false
  #receive: (message: BatchCommandsResponse) => void = () => {}
  #end: (error: RpcStatusError | undefined) => void = () => {}
  drain: () => void = () => {}

  write(message: BatchCommandsRequest): boolean {
    this.written.push(message)
    return this.isOpenForMore
  }
  onDrain(notify: () => void): void {
    this.drain = notify
  }
  onMessage(receive: (message: BatchCommandsResponse) => void): void {
    this.#receive = receive
  }
  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#end = notify
  }
  pause(): void {}
  resume(): void {}
  halfClose(): void {}
  cancel(): void {
    this.isCancelled = true
    this.#end(new RpcStatusError(rpcStatus.cancelled, 'cancelled'))
  }
  fail(error: RpcStatusError | undefined): void {
    this.#end(error)
  }
  /** Responds to these requests, with each key as its own value. */
  respond(ids: readonly number[]): void {
    const requests = new Map(
      this.written.flatMap((message) => message.requestIds.map((id, index) => [id, message.requests[index]!] as const)),
    )
    this.#receive(
      BatchCommandsResponse.create({
        requestIds: [...ids],
        responses: ids.map((id) => {
          const cmd = requests.get(id)?.cmd
          if (cmd?.case !== 'rawGet') return { cmd: undefined }
          return { cmd: { case: 'rawGet', value: { value: cmd.value.key, notFound: false } as RawGetResponse } }
        }),
      }),
    )
  }
}

function start(options: Partial<BatchTransportOptions> = {}) {
  const streams: ScriptedStream[] = []
  const direct: string[] = []
  const clock = simulatedClock()
  const rpc: Rpc = {
    supports: { prefersBatching: true },
    unary: <Req, Res>(_address: string, _method: MethodDefinition<Req, Res>, request: Req): MaybePromise<Res> => {
      const { key } = request as RawGetRequest
      direct.push(Buffer.from(key).toString())
      return { value: key } as Res
    },
    stream: <Req, Res>() => {
      const stream = new ScriptedStream()
      streams.push(stream)
      return stream as unknown as RpcCallStream<Req, Res>
    },
    close: async () => {},
  }
  const transport = batchTransport(
    { rpc, clock, telemetry: noTelemetry() },
    { ...defaultBatchTransportOptions, ...options },
  )
  const send = async (key: string, signal?: AbortSignal): Promise<string> => {
    const request = RawGetRequest.create({ key: Buffer.from(key) })
    const response = await transport.send('store:1', get, request, signal)
    return Buffer.from(response.value).toString()
  }
  return { clock, direct, send, streams, transport }
}

function failure(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  )
}

describe('batch transport', () => {
  it('batches commands from one event loop iteration, and sends a single command immediately', async () => {
    const { send, streams, clock } = start()
    const first = [send('a'), send('b'), send('c')]
    await flushPromises()
    const lone = send('d')
    await flushPromises()
    const [stream] = streams
    expect(stream!.written.map(({ requestIds }) => requestIds)).toEqual([[1, 2, 3], [4]])
    stream!.respond([4, 2])
    stream!.respond([1, 3])
    expect(await Promise.all([...first, lone])).toEqual(['a', 'b', 'c', 'd'])
    expect(streams.length).toBe(1)
    clock.assertIdle()
  })

  it('respects maxBatchSize and maxInFlight', async () => {
    const { send, streams } = start({ maxBatchSize: 3, maxInFlight: 5 })
    const all = Array.from({ length: 9 }, (_, index) => send(String(index)))
    await flushPromises()
    const [stream] = streams
    const sent = () => stream!.written.map(({ requestIds }) => requestIds.length)
    expect(sent()).toEqual([3, 2])
    stream!.respond([2])
    await flushPromises()
    expect(sent()).toEqual([3, 2, 1])
    stream!.respond([1, 3, 4, 5, 6])
    await flushPromises()
    expect(sent()).toEqual([3, 2, 1, 3])
    stream!.respond([7, 8, 9])
    expect(await Promise.all(all)).toEqual(['0', '1', '2', '3', '4', '5', '6', '7', '8'])
  })

  it('falls back to unary calls when the queue is full', async () => {
    const { send, streams, direct } = start({ maxInFlight: 1, maxQueueSize: 2 })
    const all = ['a', 'b', 'c', 'd', 'e'].map((key) => send(key))
    await flushPromises()
    expect(direct).toEqual(['c', 'd', 'e'])
    streams[0]!.respond([1])
    await flushPromises()
    streams[0]!.respond([2])
    expect(await Promise.all(all)).toEqual(['a', 'b', 'c', 'd', 'e'])
  })

  it('stops sending while the stream buffer is full', async () => {
    const { send, streams } = start()
    const a = send('a')
    await flushPromises()
    streams[0]!.isOpenForMore = false
    const b = send('b')
    await flushPromises()
    const c = send('c')
    await flushPromises()
    expect(streams[0]!.written.length).toBe(2)
    streams[0]!.drain()
    expect(streams[0]!.written.length).toBe(3)
    streams[0]!.respond([1, 2, 3])
    expect(await Promise.all([a, b, c])).toEqual(['a', 'b', 'c'])
  })

  it('sends unbatchable commands as unary calls', async () => {
    const { transport, streams, direct } = start()
    await transport.send('store:1', unbatched, RawGetRequest.create({ key: Buffer.from('k') }), undefined)
    expect(direct).toEqual(['k'])
    expect(streams).toEqual([])
  })

  it('aborts a queued command and an in-flight command', async () => {
    const { send, streams, clock } = start({ maxInFlight: 1 })
    const [first, second] = [new AbortController(), new AbortController()]
    const sent = failure(send('a', first.signal))
    const waiting = failure(send('b', second.signal))
    const other = send('c')
    await flushPromises()
    second.abort()
    expect(await waiting).toBeInstanceOf(NotSentError)
    first.abort()
    expect(await sent).toMatchObject({ status: rpcStatus.cancelled })
    await flushPromises()
    // The response to the cancelled command is ignored, and its slot is freed.
    streams[0]!.respond([1, 2])
    expect(await other).toBe('c')
    expect(streams[0]!.written.length).toBe(2)
    clock.assertIdle()
  })

  it('times out queued and in-flight commands', async () => {
    const { send, streams, clock } = start({ maxInFlight: 1 })
    const sent = failure(send('a'))
    await clock.advance(400)
    const waiting = failure(send('b'))
    await clock.advance(500)
    const late = send('c')
    await clock.advance(99)
    expect(streams[0]!.written.length).toBe(1)
    await clock.advance(1)
    expect(await sent).toMatchObject({ status: rpcStatus.deadlineExceeded })
    expect(streams[0]!.written.length).toBe(2)
    await clock.advance(400)
    expect(await waiting).toMatchObject({ status: rpcStatus.deadlineExceeded })
    streams[0]!.respond([3])
    expect(await late).toBe('c')
    clock.assertIdle()
  })

  it('fails a command that times out in the queue as not sent', async () => {
    const { send, clock } = start({ maxInFlight: 1 })
    const sent = failure(send('a'))
    const waiting = failure(send('b'))
    await clock.advance(1000)
    expect(await sent).toMatchObject({ status: rpcStatus.deadlineExceeded })
    expect(await waiting).toMatchObject({ cause: { status: rpcStatus.deadlineExceeded } })
  })

  it('fails the commands on a broken stream, and reopens it after a backoff', async () => {
    const { send, streams, direct, clock } = start()
    const broken = failure(send('a'))
    await flushPromises()
    const cause = new RpcStatusError(rpcStatus.internal, 'RST_STREAM')
    streams[0]!.fail(cause)
    expect(await broken).toMatchObject({ status: rpcStatus.unavailable, cause })
    expect(await send('b')).toBe('b')
    await clock.advance(99)
    expect(await send('c')).toBe('c')
    expect(direct).toEqual(['b', 'c'])
    expect(streams.length).toBe(1)
    await clock.advance(1)
    const again = failure(send('d'))
    await flushPromises()
    expect(streams.length).toBe(2)
    // The stream failed without a response, so the next backoff is twice as long.
    streams[1]!.fail(undefined)
    expect(await again).toMatchObject({ status: rpcStatus.unavailable })
    await clock.advance(199)
    expect(await send('e')).toBe('e')
    await clock.advance(1)
    const good = send('f')
    await flushPromises()
    streams[2]!.respond([3])
    expect(await good).toBe('f')
    streams[2]!.fail(undefined)
    await clock.advance(100)
    const last = send('g')
    await flushPromises()
    streams[3]!.respond([4])
    expect(await last).toBe('g')
    clock.assertIdle()
  })

  it('reopens a stream that broke while its buffer was full', async () => {
    const { send, streams, clock } = start()
    const first = send('a')
    await flushPromises()
    streams[0]!.respond([1])
    await first
    streams[0]!.isOpenForMore = false
    const broken = failure(send('b'))
    await flushPromises()
    streams[0]!.fail(undefined)
    await broken
    await clock.advance(100)
    const next = send('c')
    await flushPromises()
    streams[1]!.respond([3])
    expect(await next).toBe('c')
  })

  it('falls back to unary calls, including for sent commands, if the server lacks BatchCommands', async () => {
    const { send, streams, direct } = start()
    const all = [send('a'), send('b')]
    await flushPromises()
    streams[0]!.fail(new RpcStatusError(rpcStatus.unimplemented, 'what?'))
    expect(await Promise.all(all)).toEqual(['a', 'b'])
    expect(direct).toEqual(['a', 'b'])
  })

  it('fails a command that the server does not support in a batch with UNIMPLEMENTED', async () => {
    const { transport, streams } = start()
    const command = { ...get, batchName: 'rawPut' } as const
    const call = failure(Promise.resolve(transport.send('store:1', command, RawGetRequest.create(), undefined)))
    await flushPromises()
    streams[0]!.respond([1])
    expect(await call).toMatchObject({ status: rpcStatus.unimplemented })
  })

  it('fails all commands on close', async () => {
    const { send, streams, transport, clock } = start({ maxInFlight: 1 })
    const sent = failure(send('a'))
    const waiting = failure(send('b'))
    await flushPromises()
    transport.close()
    expect(await sent).toMatchObject({ status: rpcStatus.cancelled })
    expect(await waiting).toBeInstanceOf(ClosedError)
    expect(streams[0]!.isCancelled).toBe(true)
    expect(await failure(send('c'))).toBeInstanceOf(ClosedError)
    clock.assertIdle()
  })
})
