import { setMaxListeners } from 'node:events'
import { CallAbortedError } from '@stratakv/client'
import type { WriteTarget, WriteTurn } from '@stratakv/client/internal'
import { KiB } from '@stratakv/core'

/** A write weighs 1, and 1 more for every so many bytes. */
const bytesPerWeight = KiB(32)

/** One call, from when it is made until it ends. Only the scheduler changes it. */
export class Write {
  /** The keys whose later writes wait for this one. `undefined` until they are declared. */
  target: WriteTarget | undefined
  readonly signal: AbortSignal | undefined
  readonly weight: number
  /** `new`: it has never had a slot. `admitted`: it is in the `WriteOrder`, or in line to enter it. */
  state: 'new' | 'admitted' | 'ended' = 'new'
  /** Set once it is in the `WriteOrder`. */
  turn: WriteTurn | undefined
  /** The key on which it has last conflicted, while it waits for or holds that key's slot. */
  conflictKey: string | undefined
  /** Ends its wait for a slot, or to enter the `WriteOrder`. */
  resume: (() => void) | undefined

  /** @param sizeBytes the size of its values, if that is known */
  constructor(target: WriteTarget | undefined, signal?: AbortSignal, sizeBytes = 0) {
    this.target = target
    this.signal = signal
    this.weight = 1 + Math.floor(sizeBytes / bytesPerWeight)
    // Many calls may share one signal.
    if (signal !== undefined) setMaxListeners(0, signal)
  }

  throwIfAborted(): void {
    if (this.signal?.aborted) throw new CallAbortedError(this.signal.reason)
  }

  /** Resolves when `resume` is called, or the write is aborted. It thus continues in its caller's asynchronous context. */
  suspend(): Promise<void> {
    const { signal } = this
    if (signal === undefined) return new Promise((resolve) => (this.resume = resolve))

    return new Promise((resolve) => {
      const resume = () => {
        signal.removeEventListener('abort', resume)
        resolve()
      }
      this.resume = resume
      signal.addEventListener('abort', resume)
    })
  }
}
