import { RpcStatusError, type RpcStream, rpcStatus } from '@stratakv/core'
import { shutdownMessage } from './shutdown.ts'

/**
 * Tracks what a graceful shutdown waits for. Clients keep streams such as BatchCommands and Tso open indefinitely, so
 * an open stream does not count; a request without a response does.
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

  /** Waits until no request is in flight, then ends all streams. They stay open until then, because a write needs the Raft streams. */
  async drain(): Promise<void> {
    while (this.#inFlightCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    }
    for (const stream of this.streams) stream.fail(new RpcStatusError(rpcStatus.unavailable, shutdownMessage))
  }
}
