import { RpcStatusError, type RpcStream, rpcStatus } from '@stratakv/core'
import { shutdownMessage } from './shutdown.ts'

/**
 * Tracks the in-flight requests that a graceful shutdown must wait for. An open stream does not count as in flight,
 * because clients keep streams such as BatchCommands and Tso open indefinitely. Only requests that still await
 * a response count.
 */
export class ActiveCalls {
  readonly streams = new Set<Pick<RpcStream<never, never>, 'fail'>>()
  #inFlightCount = 0
  #onIdle: (() => void) | undefined

  begin(): void {
    this.#inFlightCount++
  }

  readonly end = (): void => {
    if (--this.#inFlightCount === 0) this.#onIdle?.()
  }

  /**
   * Waits until no request is in flight, then ends all streams. The streams stay open until then, because an in-flight
   * write cannot complete without the Raft streams.
   */
  async drain(): Promise<void> {
    while (this.#inFlightCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    }
    for (const stream of this.streams) stream.fail(new RpcStatusError(rpcStatus.unavailable, shutdownMessage))
  }
}
