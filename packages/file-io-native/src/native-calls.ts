import { ClosedError, FileIoError } from '@stratakv/core'
import { fileError } from '@stratakv/core/internal'
import { NativePanicError } from './errors.ts'
import type { NativeBinding, NativeDisk, NativeDiskOptions } from './native-binding.ts'

interface PendingCall {
  readonly path: string
  resolve(result: number): void
  reject(error: Error): void
}

/** Maximum number of completions fetched from Rust in one `drain` call. */
const maxDrainCount = 256
/** Array elements per completion: the slot, a failure flag (0 or 1), and the result. */
const fieldsPerCompletion = 3

/**
 * No native object may be used after Deno's `unload` event, so calls then never settle. `deno test` frees those objects,
 * but runs the event loop once more, which continues work that a test has not awaited.
 * Source: https://github.com/denoland/deno/pull/36556
 */
let isUnloaded = false
let watchesUnload = false

function watchUnload(): void {
  if (watchesUnload || process.versions.deno === undefined) return
  watchesUnload = true
  const events = globalThis as unknown as EventTarget
  events.addEventListener('unload', () => {
    isUnloaded = true
  })
}

/**
 * Tracks the calls that are in flight in Rust. Each has a slot (a request id), under which Rust reports its completion.
 */
export class NativeCalls {
  readonly disk: NativeDisk
  readonly #pending: (PendingCall | undefined)[] = []
  readonly #freeSlots: number[] = []
  readonly #completions = new Float64Array(maxDrainCount * fieldsPerCompletion)
  #inFlightCount = 0
  #onIdle: (() => void) | undefined
  #stopping: Promise<void> | undefined

  constructor(binding: NativeBinding, options: NativeDiskOptions) {
    watchUnload()
    this.disk = new binding.NativeDisk(options, () => this.#drain())
  }

  get isStopped(): boolean {
    return this.#stopping !== undefined
  }

  /**
   * Allocates a slot and calls `submit` with it. Resolves to the call's result: a number of bytes, an offset, a size,
   * or a file id.
   */
  run(path: string, operation: string, submit: (slot: number) => void): Promise<number> {
    return new Promise((resolve, reject) => {
      if (isUnloaded) return
      if (this.#stopping !== undefined) throw new ClosedError('native file system')
      // Reject rather than queue: a caller with thousands of calls in flight has a bug, which queueing would hide.
      if (this.#inFlightCount >= this.disk.maxPendingCalls) throw new FileIoError(path, operation, 'EAGAIN')
      const slot = this.#freeSlots.pop() ?? this.#pending.length
      // Submit before recording the call as pending, so that no pending entry is left behind if `submit` throws.
      submit(slot)
      this.#pending[slot] = { path, resolve, reject }
      if (this.#inFlightCount++ === 0) this.disk.keepAlive(true)
    })
  }

  /** Waits for in-flight calls, then stops the threads. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    if (this.#inFlightCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    }
    if (!isUnloaded) this.disk.stop()
  }

  /** Called from Rust when calls have completed. Handles all of them. */
  #drain(): void {
    if (isUnloaded) return
    let count: number
    do {
      count = this.disk.drain(this.#completions)
      for (let index = 0; index < count; index++) this.#settle(index * fieldsPerCompletion)
    } while (count === maxDrainCount)
    if (this.#inFlightCount > 0) return
    this.disk.keepAlive(false)
    this.#onIdle?.()
  }

  #settle(offset: number): void {
    const slot = this.#completions[offset]!
    const call = this.#pending[slot]!
    this.#pending[slot] = undefined
    this.#freeSlots.push(slot)
    this.#inFlightCount--
    if (this.#completions[offset + 1] === 0) call.resolve(this.#completions[offset + 2]!)
    else call.reject(this.#errorFor(slot, call.path))
  }

  #errorFor(slot: number, path: string): Error {
    const { operation, errno, message } = this.disk.failure(slot)
    if (errno === 'PANIC') return new NativePanicError(path, operation, message)
    return fileError(errno, path, operation, { cause: Object.assign(new Error(message), { code: errno }) })
  }
}
