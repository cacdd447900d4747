import {
  type MethodBinding,
  type MethodDefinition,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  streaming,
  unary,
} from '@stratakv/core'

const text = {
  encode: (message: string) => Buffer.from(message),
  decode(bytes: Uint8Array) {
    const message = Buffer.from(bytes).toString()
    if (message === 'undecodable') throw new Error(message)
    return message
  },
}

function method(name: string, kind: MethodDefinition<string, string>['kind']): MethodDefinition<string, string> {
  return { path: `/test.Wire/${name}`, kind, request: text, response: text }
}

function deferred() {
  let resolve!: (value: string) => void
  const promise = new Promise<string>((settle) => {
    resolve = settle
  })
  return { promise, resolve }
}

/** Larger than the client's initial flow control window. */
const bigMessage = 'x'.repeat(100_000)

/**
 * The service that conformance/grpc-go/service.go also implements. A unary request is a command, and a request of a
 * stream is a list of commands, separated by commas. A stream ends with OK when its client half-closes.
 *
 * - `echo` sends itself, and `big` a message of 100,000 bytes.
 * - `end` ends a stream with OK, `fail` ends a call with ABORTED, and `throw` with an error that is not a status.
 * - `wait` blocks its handler, even past a deadline. The unary `release` makes a unary `wait` respond.
 * - The unary `ending` tells how the first stream ended for its handler: `half-closed` or `aborted`.
 */
export function wireService(): MethodBinding[] {
  const [ending, release] = [deferred(), deferred()]
  const throwIfAsked = (command: string) => {
    if (command === 'fail') throw new RpcStatusError(rpcStatus.aborted, 'failed')
    if (command === 'throw') throw new Error('a bug')
  }
  const serveStream = (stream: RpcStream<string, string>, finish: () => void) => {
    stream.signal.addEventListener('abort', () => ending.resolve('aborted'))
    stream.onHalfClose(() => {
      ending.resolve('half-closed')
      finish()
    })
    stream.onMessage((commands) => {
      for (const command of commands.split(',')) {
        throwIfAsked(command)
        if (command === 'end') stream.end()
        if (command === 'wait') stream.pause()
        if (command === 'big') stream.write(bigMessage)
        if (command === 'echo') stream.write(command)
      }
    })
  }
  return [
    unary(method('Unary', 'unary'), (command) => {
      throwIfAsked(command)
      if (command === 'ending') return ending.promise
      if (command === 'wait') return release.promise
      if (command === 'release') release.resolve('wait')
      return command === 'big' ? bigMessage : command
    }),
    streaming(method('ServerStream', 'server-stream'), (stream) => serveStream(stream, () => stream.end())),
    streaming(method('ClientStream', 'client-stream'), (stream) => serveStream(stream, () => stream.write('done'))),
    streaming(method('Bidi', 'bidi'), (stream) => serveStream(stream, () => stream.end())),
  ]
}
