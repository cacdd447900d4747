import type { MaybePromise } from '../src/maybe-promise.ts'
import type { Rpc, RpcCallStream } from '../src/rpc.ts'
import type { MessageCodec, MethodBinding, MethodDefinition, MethodKind, RpcStatusError } from '../src/rpc-service.ts'

/** A server that serves the methods defined by a test, and an {@link Rpc} client to call it. */
export interface RpcFixture {
  readonly rpc: Rpc
  /** Address of the server: `host:port`. */
  readonly address: string
  /** An address on which no server is listening. */
  readonly unreachableAddress: string
  /** Stops the server abruptly, as if it had been killed: in-flight calls and connections break. */
  stopServer(): Promise<void>
  /** Starts the server again, with the same methods and address. */
  startServer(): Promise<void>
  dispose(): Promise<void> | void
}

/** Tells `rpcCompliance` how to create the implementation under test. */
export interface RpcComplianceOptions {
  /**
   * Creates a fixture for each test; the suite disposes of it afterwards. The fixture must allow messages of 8 MiB in
   * both directions.
   */
  create(methods: readonly MethodBinding[]): Promise<RpcFixture> | RpcFixture
}

const textCodec: MessageCodec<string> = {
  encode: (message) => new TextEncoder().encode(message),
  decode: (bytes) => new TextDecoder().decode(bytes),
}
const rawCodec: MessageCodec<Uint8Array> = { encode: (message) => message, decode: (bytes) => bytes }

export function textMethod(name: string, kind: MethodKind): MethodDefinition<string, string> {
  return { path: `/suite.Text/${name}`, kind, request: textCodec, response: textCodec }
}

export function rawMethod(name: string, kind: MethodKind): MethodDefinition<Uint8Array, Uint8Array> {
  return { path: `/suite.Raw/${name}`, kind, request: rawCodec, response: rawCodec }
}

export const echo = textMethod('Echo', 'unary')

/** Starts a server for `methods`, runs `body`, and then disposes of the fixture. */
export async function withServer(
  options: RpcComplianceOptions,
  methods: readonly MethodBinding[],
  body: (fixture: RpcFixture) => Promise<void>,
): Promise<void> {
  const fixture = await options.create(methods)
  try {
    await body(fixture)
  } finally {
    await fixture.dispose()
  }
}

/** Returns the error that a call throws or rejects with, or `undefined` if it succeeds. */
export async function captureError(call: () => MaybePromise<unknown>): Promise<unknown> {
  try {
    await call()
  } catch (error) {
    return error
  }
  return undefined
}

/** A promise that a callback can resolve. */
export interface Deferred<T> {
  readonly promise: Promise<T>
  resolve(value: T): void
}

export function deferred<T>(): Deferred<T> {
  let resolve: (value: T) => void = () => {}
  const promise = new Promise<T>((settle) => {
    resolve = settle
  })
  return { promise, resolve }
}

/** Resolves when `signal` is aborted. */
export function waitForAbort(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve()
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()))
}

/** What a caller has received from a stream. */
export interface Received<T> {
  readonly messages: T[]
  /** How many times the `onEnd` callback has run. */
  readonly endCount: () => number
  /** Resolves when the call ends: to the call's error, or to `undefined` for status OK. */
  readonly end: Promise<RpcStatusError | undefined>
}

export function collectResponses<T>(stream: RpcCallStream<never, T>, onMessage?: (message: T) => void): Received<T> {
  const messages: T[] = []
  const end = deferred<RpcStatusError | undefined>()
  let endCount = 0
  stream.onMessage((message) => {
    messages.push(message)
    onMessage?.(message)
  })
  stream.onEnd((error) => {
    endCount++
    end.resolve(error)
  })
  return { messages, endCount: () => endCount, end: end.promise }
}

/** The writable side of a stream, for either the caller or the handler. */
interface Writer<T> {
  write(message: T): boolean
  onDrain(notify: () => void): void
}

/**
 * Writes `count` messages and then calls `done`. Respects backpressure: whenever `write` returns false, it waits for
 * `onDrain`.
 */
export function pump<T>(writer: Writer<T>, count: number, message: (index: number) => T, done: () => void) {
  let written = 0
  const writeMore = () => {
    while (written < count) {
      if (!writer.write(message(written++))) break
    }
    if (written === count) {
      written++
      done()
    }
  }
  writer.onDrain(writeMore)
  writeMore()
  return { written: () => Math.min(written, count) }
}
