import type { RpcStatusError, RpcStream } from '@stratakv/core'

export interface StreamGuard {
  /** Returns the message for the handler, or `undefined` to drop it. @throws RpcStatusError to end the stream */
  receive(message: unknown): unknown
  /** Returns the message for the client. */
  send(message: unknown): unknown
}

/** Shows a handler only the messages that `guard` lets through. */
export function guardStream(stream: RpcStream<unknown, unknown>, guard: StreamGuard): RpcStream<unknown, unknown> {
  return {
    peer: stream.peer,
    identity: stream.identity,
    signal: stream.signal,
    metadata: (name) => stream.metadata(name),
    onMessage: (receive) =>
      stream.onMessage((given) => {
        const message = guard.receive(given)
        if (message !== undefined) receive(message)
      }),
    write: (message) => stream.write(guard.send(message)),
    onHalfClose: (notify) => stream.onHalfClose(notify),
    onDrain: (notify) => stream.onDrain(notify),
    pause: () => stream.pause(),
    resume: () => stream.resume(),
    end: () => stream.end(),
    fail: (error: RpcStatusError) => stream.fail(error),
    ...(stream.retainMessage && { retainMessage: () => stream.retainMessage!() }),
    ...(stream.setBusy && { setBusy: (isBusy: boolean) => stream.setBusy!(isBusy) }),
  }
}
