import type { MethodBinding, MethodDefinition, RpcStatusError, RpcStream } from '@stratakv/core'

export interface CallOptions {
  readonly metadata?: Record<string, string>
}

/** Calls one of `bindings` as a client would. The request and response are encoded and decoded on the way. */
export async function call<Req, Res>(
  bindings: readonly MethodBinding[],
  method: MethodDefinition<Req, Res>,
  request: Req,
  options: CallOptions = {},
): Promise<Res> {
  const binding = find(bindings, method)
  if (binding.style !== 'unary') throw new Error(`${method.path} is not unary`)
  const response = await binding.handle(method.request.decode(method.request.encode(request)), {
    metadata: (name) => options.metadata?.[name],
    peer: 'loopback',
    signal: new AbortController().signal,
  })
  return method.response.decode(method.response.encode(response as Res))
}

/** The client's end of a stream. */
export interface ClientStream<Req, Res> {
  readonly received: Res[]
  /** `undefined` while the stream runs. */
  outcome(): 'ok' | RpcStatusError | undefined
  readonly paused: boolean
  /** Number of responses that the transport accepts before it applies backpressure. Initially unlimited. */
  capacity: number
  send(...messages: readonly Req[]): void
  halfClose(): void
  /** Lets the transport accept this many more responses. */
  drain(capacity: number): void
  cancel(): void
}

export function openStream<Req, Res>(
  bindings: readonly MethodBinding[],
  method: MethodDefinition<Req, Res>,
  options: CallOptions = {},
): ClientStream<Req, Res> {
  const binding = find(bindings, method)
  if (binding.style !== 'stream') throw new Error(`${method.path} is not a stream`)
  const abort = new AbortController()
  let receive: (message: Req) => void = () => {}
  let halfClosed: () => void = () => {}
  let drained: () => void = () => {}
  let outcome: 'ok' | RpcStatusError | undefined
  const client = {
    received: [] as Res[],
    paused: false,
    capacity: Number.POSITIVE_INFINITY,
    outcome: () => outcome,
    send(...messages: readonly Req[]) {
      for (const message of messages) receive(method.request.decode(method.request.encode(message)))
    },
    halfClose: () => halfClosed(),
    drain(capacity: number) {
      client.capacity = capacity
      drained()
    },
    cancel: () => abort.abort(),
  }
  const end = (how: 'ok' | RpcStatusError) => {
    if (outcome !== undefined) throw new Error(`${method.path} was ended twice`)
    outcome = how
  }
  const stream: RpcStream<Req, Res> = {
    metadata: (name) => options.metadata?.[name],
    peer: 'loopback',
    signal: abort.signal,
    onMessage: (handler) => {
      receive = handler
    },
    onHalfClose: (handler) => {
      halfClosed = handler
    },
    onDrain: (handler) => {
      drained = handler
    },
    write(message) {
      if (outcome !== undefined) throw new Error(`${method.path} was written to after its end`)
      client.received.push(method.response.decode(method.response.encode(message)))
      client.capacity--
      return client.capacity > 0
    },
    pause: () => {
      client.paused = true
    },
    resume: () => {
      client.paused = false
    },
    end: () => end('ok'),
    fail: end,
  }
  binding.handle(stream as RpcStream<unknown, unknown>)
  return client
}

function find(bindings: readonly MethodBinding[], method: { readonly path: string }): MethodBinding {
  const binding = bindings.find((each) => each.method.path === method.path)
  if (binding === undefined) throw new Error(`${method.path} is not served`)
  return binding
}
