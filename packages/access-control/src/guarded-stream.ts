import type { RpcStatusError, RpcStream } from '@stratakv/core'

export interface StreamGuard {
  /**
   * Returns the message for the handler, or `undefined` to drop it.
   * @param respond sends a message to the client. The stream is paused while the client does not read it
   * @throws RpcStatusError to end the stream
   */
  receive(message: unknown, respond: (message: unknown) => void): unknown
  /** Returns a header for the handler. */
  metadata(name: string): string | undefined
  /** Returns the message for the client. */
  send(message: unknown): unknown
}

/** Shows a handler only the messages that `guard` lets through. */
export function guardStream(stream: RpcStream<unknown, unknown>, guard: StreamGuard): RpcStream<unknown, unknown> {
  let [isBlocked, isPausedByHandler] = [false, false]
  let notifyHandler = () => {}
  const respond = (message: unknown) => {
    if (stream.write(message)) return
    isBlocked = true
    stream.pause()
  }

  stream.onDrain(() => {
    const wasBlocked = isBlocked
    isBlocked = false
    notifyHandler()
    if (wasBlocked && !isBlocked && !isPausedByHandler) stream.resume()
  })

  return {
    peer: stream.peer,
    identity: stream.identity,
    signal: stream.signal,
    metadata: (name) => guard.metadata(name),
    onMessage: (receive) =>
      stream.onMessage((given) => {
        const message = guard.receive(given, respond)
        if (message !== undefined) receive(message)
      }),
    write: (message) => stream.write(guard.send(message)),
    onHalfClose: (notify) => stream.onHalfClose(notify),
    onDrain(notify) {
      notifyHandler = notify
    },
    pause() {
      isPausedByHandler = true
      stream.pause()
    },
    resume() {
      isPausedByHandler = false
      if (!isBlocked) stream.resume()
    },
    end: () => stream.end(),
    fail: (error: RpcStatusError) => stream.fail(error),
    ...(stream.retainMessage && { retainMessage: () => stream.retainMessage!() }),
    ...(stream.setBusy && { setBusy: (isBusy: boolean) => stream.setBusy!(isBusy) }),
  }
}
