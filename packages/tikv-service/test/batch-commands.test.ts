import { MiB, noTelemetry, RpcStatusError, type RpcStream, rpcStatus } from '@stratakv/core'
import { type RawGetRequest, RawGetResponse } from '@stratakv/proto/kvrpcpb'
import type { BatchCommandsRequest, BatchCommandsResponse } from '@stratakv/proto/tikvpb'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { createBatchCommandsHandler } from '../src/batch-commands.ts'
import { GrpcMetrics } from '../src/grpc-metrics.ts'

/** The server side of a stream. The test acts as the client, one message at a time. */
class ScriptedStream implements RpcStream<BatchCommandsRequest, BatchCommandsResponse> {
  readonly peer = 'script'
  readonly abort = new AbortController()
  readonly signal = this.abort.signal
  retainedCount = 0
  readonly sent: BatchCommandsResponse[] = []
  /** False while the client is not reading responses. `write` then reports a full buffer. */
  isReading = true
  /** The client reads one more response and then stops. */
  takesOne = false
  isPaused = false
  ended: 'no' | 'ok' | RpcStatusError = 'no'
  #receive: (message: BatchCommandsRequest) => void = () => {}
  #halfClose: () => void = () => {}
  #drain: () => void = () => {}

  metadata(): undefined {}
  onMessage(receive: (message: BatchCommandsRequest) => void): void {
    this.#receive = receive
  }
  retainMessage(): () => void {
    this.retainedCount++
    return () => this.retainedCount--
  }
  onHalfClose(notify: () => void): void {
    this.#halfClose = notify
  }
  onDrain(notify: () => void): void {
    this.#drain = notify
  }
  write(message: BatchCommandsResponse): boolean {
    expect(this.ended).toBe('no')
    this.sent.push(message)
    if (this.takesOne) this.isReading = false
    return this.isReading
  }
  pause(): void {
    this.isPaused = true
  }
  resume(): void {
    this.isPaused = false
  }
  end(): void {
    this.ended = 'ok'
  }
  fail(error: RpcStatusError): void {
    this.ended = error
  }

  /** Sends a message with one get for each id. The key of each get is its id. */
  async send(...requestIds: number[]): Promise<void> {
    const requests = requestIds.map((id) => ({
      cmd: {
        case: 'rawGet' as const,
        value: { key: id < 256 ? Uint8Array.of(id) : Uint8Array.of(id - 256, 1) } as RawGetRequest,
      },
    }))
    this.#receive({ requests, requestIds } as BatchCommandsRequest)
    await flushPromises()
  }
  async sayRaw(message: Partial<BatchCommandsRequest>): Promise<void> {
    this.#receive(message as BatchCommandsRequest)
    await flushPromises()
  }
  async halfClose(): Promise<void> {
    this.#halfClose()
    await flushPromises()
  }
  async drain(): Promise<void> {
    this.isReading = true
    this.#drain()
    this.takesOne = false
    await flushPromises()
  }

  /** Ids of all responses so far. */
  get responded(): number[] {
    return this.sent.flatMap(({ requestIds }) => requestIds)
  }
}

const maxInFlight = 4
/** A command with this id is rejected immediately. */
const rejectedId = 255
/** The response for this id is large enough to be flushed immediately. */
const largeId = 456

function open() {
  const clock = simulatedClock()
  const telemetry = noTelemetry()
  const histogram = telemetry.histogram({ name: 'size', help: 'Size.' })
  const unexpected: unknown[] = []
  /** Ids of the commands that have started. */
  const ran: number[] = []
  /** Commands with an odd id block here until the test releases them. */
  const waiting = new Map<number, (failure?: Error) => void>()
  const serve = createBatchCommandsHandler(
    {
      commands: {
        rawGet: {
          run({ key }: RawGetRequest) {
            const id = key.length === 1 ? key[0]! : key[0]! + 256
            ran.push(id)
            if (id === rejectedId) throw new RpcStatusError(rpcStatus.invalidArgument, 'another cluster')
            const response = RawGetResponse.create({ value: id === largeId ? new Uint8Array(MiB(1)) : key })
            if (id % 2 === 0) return response
            return new Promise((resolve, reject) => {
              waiting.set(id, (failure) => (failure === undefined ? resolve(response) : reject(failure)))
            })
          },
        },
      },
      metrics: new GrpcMetrics({ clock, telemetry }),
      clock,
      requestBatchSize: histogram,
      responseBatchSize: histogram,
      onUnexpectedError: (_path, error) => unexpected.push(error),
    },
    { maxInFlight },
  )
  const stream = new ScriptedStream()
  serve(stream)
  const finish = async (id: number, failure?: Error) => {
    waiting.get(id)!(failure)
    // One microtask runs the command, and the next flushes its response.
    await flushPromises()
    await flushPromises()
  }
  return { stream, finish, unexpected, ran }
}

describe('BatchCommands', () => {
  it("responds with the client's request ids, in completion order", async () => {
    const { stream, finish } = open()
    await stream.send(1, 2)
    await stream.send(3)
    expect(stream.responded).toEqual([2])
    await finish(3)
    await finish(1)
    expect(stream.responded).toEqual([2, 3, 1])
    for (const { requestIds, responses } of stream.sent) {
      for (const [index, { cmd }] of responses.entries()) {
        expect(cmd).toEqual({
          case: 'rawGet',
          value: RawGetResponse.create({ value: Uint8Array.of(requestIds[index]!) }),
        })
      }
    }
  })

  it('batches responses that are ready together, at most 128 per message', async () => {
    const { stream } = open()
    await stream.send(...Array.from({ length: 300 }, (_, index) => (index * 2) % 256))
    expect(stream.sent.map(({ responses }) => responses.length)).toEqual([128, 128, 44])
  })

  it('responds to an unknown command with an empty response', async () => {
    const { stream } = open()
    await stream.sayRaw({ requests: [{ cmd: undefined }], requestIds: [9] })
    expect(stream.sent).toMatchObject([{ responses: [{ cmd: undefined }], requestIds: [9] }])
  })

  it('terminates the stream when ids and requests do not match, and runs none of them', async () => {
    const { stream } = open()
    const get = { cmd: { case: 'rawGet' as const, value: { key: Uint8Array.of(2) } as RawGetRequest } }
    await stream.sayRaw({ requests: [get, get], requestIds: [1] })
    expect(stream.ended).toMatchObject({ status: rpcStatus.invalidArgument })
    expect(stream.sent).toEqual([])
  })

  it('pauses the stream while too many commands are in flight', async () => {
    const { stream, finish } = open()
    await stream.send(1, 3, 5)
    expect(stream.isPaused).toBe(false)
    await stream.send(7)
    expect(stream.isPaused).toBe(true)
    await finish(3)
    expect(stream.isPaused).toBe(false)
  })

  it('queues the rest of a message once the client stops reading', async () => {
    const { stream, ran } = open()
    stream.isReading = false
    await stream.send(2, largeId, 4, 6, largeId, 8)
    expect(ran).toEqual([2, largeId])
    await stream.halfClose()
    expect(stream.ended).toBe('no')
    await stream.drain()
    expect(ran).toEqual([2, largeId, 4, 6, largeId, 8])
    expect(stream.responded).toEqual(ran)
    expect(stream.ended).toBe('ok')
  })

  it('queues again when the client stops reading while the queue is draining', async () => {
    const { stream, ran } = open()
    stream.isReading = false
    await stream.send(largeId, 2, largeId, 4)
    stream.takesOne = true
    await stream.drain()
    expect(ran).toEqual([largeId, 2, largeId])
    await stream.drain()
    expect(ran).toEqual([largeId, 2, largeId, 4])
    expect(stream.responded).toEqual(ran)
  })

  it('pauses the stream while the client is not reading', async () => {
    const { stream } = open()
    stream.isReading = false
    await stream.send(2)
    expect(stream.isPaused).toBe(true)
    await stream.drain()
    expect(stream.isPaused).toBe(false)
  })

  it('buffers no more than the in-flight limit for a client that never reads', async () => {
    const { stream, finish } = open()
    stream.isReading = false
    // The client sends until the transport is first paused.
    let sent = 0
    for (let id = 1; id < 200 && !stream.isPaused; id += 2) {
      await stream.send(id)
      sent++
    }
    expect(sent).toBe(maxInFlight)
    for (const id of [1, 3, 5, 7]) await finish(id)
    // All responses go to the full buffer, and the stream stays paused.
    expect(stream.responded).toHaveLength(maxInFlight)
    expect(stream.isPaused).toBe(true)
    await stream.drain()
    expect(stream.isPaused).toBe(false)
  })

  it('rejects a message with more commands than may start together', async () => {
    const { stream, ran } = open()
    await stream.send(...Array(16_385).fill(1))
    expect(stream.ended).toMatchObject({ status: rpcStatus.resourceExhausted })
    expect(ran).toEqual([])
  })

  it.each(['drain', 'abort'])('retains a message until its last command has ended, through %s', async (event) => {
    const { stream, finish } = open()
    await stream.send(1, 2, 3)
    stream.isReading = false
    await stream.send(largeId, 4)
    await finish(1)
    expect(stream.retainedCount).toBe(2)
    if (event === 'drain') await stream.drain()
    else stream.abort.abort()
    expect(stream.retainedCount).toBe(1)
    await finish(3, new Error('failed'))
    expect(stream.retainedCount).toBe(0)
  })

  it('ends after the last response when the client has half-closed', async () => {
    const { stream, finish } = open()
    await stream.send(1, 3)
    await stream.halfClose()
    await finish(1)
    expect(stream.ended).toBe('no')
    await finish(3)
    expect(stream.ended).toBe('ok')
    expect(stream.responded).toEqual([1, 3])
  })

  it('ends immediately when the client half-closes with nothing in flight', async () => {
    const { stream } = open()
    await stream.halfClose()
    expect(stream.ended).toBe('ok')
  })

  it('reports what a command throws and ends the stream with INTERNAL', async () => {
    const { stream, finish, unexpected } = open()
    await stream.send(1)
    const bug = new TypeError('a bug')
    await finish(1, bug)
    expect(unexpected).toEqual([bug])
    expect(stream.ended).toMatchObject({ status: rpcStatus.internal, message: 'a bug' })
  })

  it('sends no response for a command past its deadline, and responds to the others', async () => {
    const { stream, finish } = open()
    await stream.send(1, 3)
    await stream.halfClose()
    await finish(1, new RpcStatusError(rpcStatus.deadlineExceeded, 'the outcome of the write is unknown'))
    expect(stream.ended).toBe('no')
    await finish(3)
    expect([stream.responded, stream.ended]).toEqual([[3], 'ok'])
  })

  it('runs no commands and sends no responses once the stream has failed', async () => {
    const { stream, finish, ran } = open()
    await stream.send(1, 3)
    await finish(1, new RpcStatusError(rpcStatus.invalidArgument, 'another cluster'))
    await stream.send(2, 5)
    await finish(3)
    await stream.halfClose()
    expect(ran).toEqual([1, 3])
    expect(stream.sent).toEqual([])
    expect(stream.ended).toMatchObject({ message: 'another cluster' })
  })

  it('skips the rest of a message after a command fails the stream', async () => {
    const { stream, ran } = open()
    await stream.send(rejectedId, 2)
    expect(ran).toEqual([rejectedId])
    expect(stream.sent).toEqual([])
  })
})
