import { type Clock, ClosedError, type CustomCommand } from '@stratakv/core'
import type { CustomCommandHandler } from '../contracts/commands.ts'

export interface BoundCommand {
  readonly command: CustomCommand
  readonly handle: CustomCommandHandler<unknown, unknown>
}

/** The custom commands of a node by name, and their calls in flight. */
export class CustomCommandSet extends Map<string, BoundCommand> {
  #runningCount = 0
  #onDrained: (() => void) | undefined

  /** Counts a call until the result is disposed. @throws ClosedError during shutdown, so that the client tries another store */
  begin(): Disposable {
    if (this.#onDrained !== undefined) throw new ClosedError('storage node')
    this.#runningCount++
    return {
      [Symbol.dispose]: () => {
        if (--this.#runningCount === 0) this.#onDrained?.()
      },
    }
  }

  /** Refuses new calls, and waits for those in flight, which still need the store's client. */
  drain(clock: Clock, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#runningCount === 0 ? undefined : clock.after(timeoutMs, resolve)
      this.#onDrained = () => {
        timer?.cancel()
        resolve()
      }
      if (timer === undefined) resolve()
    })
  }
}
