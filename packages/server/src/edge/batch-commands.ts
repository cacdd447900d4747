import { setMaxListeners } from 'node:events'
import {
  type Clock,
  type Histogram,
  type Instant,
  isPromise,
  MiB,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  type StreamHandler,
} from '@stratakv/core'
import type { KvPair } from '@stratakv/proto/kvrpcpb'
import {
  type BatchCommandsRequest,
  type BatchCommandsRequest_Request,
  BatchCommandsResponse,
  type BatchCommandsResponse_Response,
} from '@stratakv/proto/tikvpb'
import type { CommandMeter } from './command-meter.ts'
import type { BatchedCommands } from './commands.ts'

export interface BatchCommandsDeps {
  readonly commands: BatchedCommands
  readonly meter: CommandMeter
  readonly clock: Clock
  readonly requestBatchSize: Histogram
  readonly responseBatchSize: Histogram
  readonly onUnexpectedError: (path: string, error: unknown) => void
}

export interface BatchCommandsOptions {
  /** Largest number of unanswered commands of one stream. With more, the stream is not read until some are answered. */
  readonly maxInFlight: number
}

/** Largest number of answers in one message, as in TiKV. With more, the first answers would wait for the last. */
const maxResponsesPerMessage = 128

/**
 * Handles tikvpb.Tikv/BatchCommands, a stream with many commands in each message. Answers come in any order, with the ids that the client
 * chose. Answers that are ready at the same time, such as those of one group commit, share a message.
 */
export function batchCommands(
  deps: BatchCommandsDeps,
  options: BatchCommandsOptions,
): StreamHandler<BatchCommandsRequest, BatchCommandsResponse> {
  return (stream) => {
    const session = new BatchSession(deps, options, stream)
    stream.onMessage((message) => session.receive(message))
    stream.onHalfClose(() => session.halfClose())
    stream.onDrain(() => session.drained())
  }
}

/**
 * Answers are sent at once when together they have this many bytes. This shows early that the client is not taking its answers, before more
 * commands run for it.
 */
const flushBytes = MiB(1)

/** All commands of a message start together, whatever `maxInFlight` is. Clients send 128 by default. */
const maxCommandsPerMessage = 16_384

/** Keeps a message counted against the server's request memory until its last command has ended. */
class RetainedMessage {
  readonly #release: (() => void) | undefined
  #userCount = 1

  constructor(release: (() => void) | undefined) {
    this.#release = release
  }

  retain(): this {
    this.#userCount++
    return this
  }

  release(): void {
    if (--this.#userCount === 0) this.#release?.()
  }
}

/** A command that has not begun yet. */
interface Waiting {
  readonly request: BatchCommandsRequest_Request
  readonly requestId: number
  readonly since: Instant
  readonly retained: RetainedMessage
}

class BatchSession {
  readonly #deps: BatchCommandsDeps
  readonly #maxInFlight: number
  readonly #stream: RpcStream<BatchCommandsRequest, BatchCommandsResponse>
  #responses: BatchCommandsResponse_Response[] = []
  #requestIds: number[] = []
  /** Approximate size of the keys and values in `#responses`. */
  #heldBytes = 0
  /**
   * Commands that arrived while the client did not take its answers. The stream is paused then, so only messages on their way add to it.
   */
  readonly #waiting: Waiting[] = []
  #inFlight = 0
  /** True when a flush is scheduled. */
  #isFlushing = false
  /** True while the stream is not read. */
  #isPaused = false
  /** True while the client does not take its answers. */
  #isBlocked = false
  #isHalfClosed = false
  /** True after the stream has failed. No command begins then, and no answer is sent. */
  #isOver = false

  constructor(
    deps: BatchCommandsDeps,
    options: BatchCommandsOptions,
    stream: RpcStream<BatchCommandsRequest, BatchCommandsResponse>,
  ) {
    this.#deps = deps
    this.#maxInFlight = options.maxInFlight
    this.#stream = stream
    // Every command that waits may listen for the end of the stream. Node would warn of more than ten listeners.
    setMaxListeners(0, stream.signal)
    stream.signal.addEventListener('abort', () => this.#dropWaiting())
  }

  receive(message: BatchCommandsRequest): void {
    // After a failure the transport may still deliver messages that were on their way.
    if (this.#isOver) return
    const { requests, requestIds } = message
    if (requests.length !== requestIds.length) {
      const detail = `${requests.length} requests came with ${requestIds.length} ids`
      this.#fail(new RpcStatusError(rpcStatus.invalidArgument, detail))
      return
    }
    if (requests.length > maxCommandsPerMessage) {
      const detail = `the message has ${requests.length} commands; send at most ${maxCommandsPerMessage} in one`
      this.#fail(new RpcStatusError(rpcStatus.resourceExhausted, detail))
      return
    }
    const retained = new RetainedMessage(this.#stream.retainMessage?.())
    this.#deps.requestBatchSize.observe(requests.length)
    this.#inFlight += requests.length
    const since = this.#deps.clock.now()
    for (let index = 0; index < requests.length && !this.#isOver; index++) {
      const [request, requestId] = [requests[index]!, requestIds[index]!]
      if (requestId === Number.MAX_SAFE_INTEGER) {
        // The decoder reads every larger number as this one, so the client's own id is lost and cannot be answered.
        this.#fail(new RpcStatusError(rpcStatus.invalidArgument, 'a request id is 2^53 - 1 or more'))
        break
      }
      if (this.#isBlocked) this.#waiting.push({ request, requestId, since, retained: retained.retain() })
      else this.#run(request, requestId, since, retained)
    }
    retained.release()
    if (!this.#isOver) this.#regulate()
  }

  #run(request: BatchCommandsRequest_Request, requestId: number, startedAt: number, retained: RetainedMessage): void {
    const { cmd } = request
    const name = cmd?.case
    const command = name === undefined ? undefined : this.#deps.commands[name]
    if (cmd === undefined || name === undefined || command === undefined) {
      // Like TiKV, this answers an unknown command with an empty response.
      this.#answer(requestId, { cmd: undefined })
      return
    }
    const finish = (value: unknown) => {
      this.#deps.meter.observe(name, startedAt, cmd.value)
      this.#answer(requestId, { cmd: { case: name, value } } as BatchCommandsResponse_Response)
    }
    try {
      const answer = command.run(cmd.value as never, this.#stream)
      if (!isPromise(answer)) {
        finish(answer)
        return
      }
      retained.retain()
      answer.then(
        (value) => {
          retained.release()
          finish(value)
        },
        (error) => {
          retained.release()
          this.#unexpected(name, error)
        },
      )
    } catch (error) {
      this.#unexpected(name, error)
    }
  }

  /**
   * Handles an error that a command throws. Expected failures are answers and never come here. The error ends the stream, so that the
   * client repeats its commands on a new one. A command that has passed its deadline is different: it gets no answer, and the stream goes
   * on. Its client gives up soon (client-go waits 10 s longer than the limit that it sends), and the end of the stream would leave the
   * client in doubt about all its other commands.
   */
  #unexpected(name: string, error: unknown): void {
    this.#deps.meter.fail(name)
    if (error instanceof RpcStatusError && error.status === rpcStatus.deadlineExceeded) {
      this.#inFlight--
      this.#settle()
      return
    }
    if (error instanceof RpcStatusError) {
      this.#fail(error)
      return
    }
    this.#deps.onUnexpectedError(`BatchCommands ${name}`, error)
    const detail = error instanceof Error ? error.message : String(error)
    this.#fail(new RpcStatusError(rpcStatus.internal, detail))
  }

  #fail(error: RpcStatusError): void {
    this.#isOver = true
    this.#responses = []
    this.#requestIds = []
    this.#dropWaiting()
    this.#stream.fail(error)
  }

  #dropWaiting(): void {
    for (const { retained } of this.#waiting.splice(0)) retained.release()
  }

  #answer(requestId: number, response: BatchCommandsResponse_Response): void {
    if (this.#isOver) return
    this.#responses.push(response)
    this.#requestIds.push(requestId)
    this.#heldBytes += replyBytes(response.cmd?.value)
    if (this.#responses.length >= maxResponsesPerMessage || this.#heldBytes >= flushBytes) {
      this.#flush()
    } else if (!this.#isFlushing) {
      this.#isFlushing = true
      // The microtask runs after the callbacks that are queued now, so the other writes of a group commit are answered in the same message.
      // Waiting longer (setImmediate) did not gather more answers, and made gets 8% slower.
      queueMicrotask(() => {
        this.#isFlushing = false
        this.#flush()
      })
    }
  }

  #flush(): void {
    if (this.#isOver) return
    const count = this.#responses.length
    if (count > 0) {
      const responses = this.#responses
      const requestIds = this.#requestIds
      this.#responses = []
      this.#requestIds = []
      this.#heldBytes = 0
      this.#inFlight -= count
      this.#deps.responseBatchSize.observe(count)
      this.#isBlocked = !this.#stream.write(BatchCommandsResponse.create({ responses, requestIds }))
    }
    this.#settle()
  }

  /** Called after commands have ended: the stream can perhaps be read again, or closed. */
  #settle(): void {
    if (this.#isOver) return
    this.#regulate()
    if (this.#isHalfClosed && this.#inFlight === 0) this.#stream.end()
  }

  /**
   * Reads the stream only while the client takes its answers and few commands are unanswered. Otherwise requests or answers would fill the
   * memory.
   */
  #regulate(): void {
    this.#stream.setBusy?.(this.#inFlight > 0)
    const shouldPause = this.#isBlocked || this.#inFlight >= this.#maxInFlight
    if (shouldPause === this.#isPaused) return
    this.#isPaused = shouldPause
    if (shouldPause) this.#stream.pause()
    else this.#stream.resume()
  }

  drained(): void {
    this.#isBlocked = false
    while (!this.#isBlocked && this.#waiting.length > 0) {
      const { request, requestId, since, retained } = this.#waiting.shift()!
      this.#run(request, requestId, since, retained)
      retained.release()
    }
    if (!this.#isOver) this.#regulate()
  }

  halfClose(): void {
    this.#isHalfClosed = true
    if (this.#inFlight === 0 && !this.#isOver) this.#stream.end()
  }
}

/** Approximate size of an answer in bytes: its keys and values. The rest is small. */
function replyBytes(answer: unknown): number {
  const { value, pairs, kvs } = (answer ?? {}) as {
    readonly value?: unknown
    readonly pairs?: readonly KvPair[]
    readonly kvs?: readonly KvPair[]
  }
  if (value instanceof Uint8Array) return value.length
  let total = 0
  for (const pair of pairs ?? kvs ?? []) total += pair.key.length + pair.value.length
  return total
}
