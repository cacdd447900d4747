import type { Counter } from '@stratakv/core'
import type { DeadlockLink, DeadlockRequest, DeadlockStream } from './deadlock-link.ts'
import type { Deadlock } from './wait-for-graph.ts'

/** Requests that may wait for a stream. More are dropped. */
const maxQueueCount = 10_000
/** How often a request is tried. The first stream may lead to a store that is not the leader any more. */
const maxTryCount = 2

export interface LeaderStreamDeps {
  readonly link: DeadlockLink
  /** With the reason as its label. */
  readonly errors: Counter
  readonly onDeadlock: (deadlock: Deadlock) => void
}

/**
 * Sends requests to the store that searches for deadlocks, in their order. What cannot be sent is dropped: a deadlock is then not found, and one
 * of its transactions stops waiting when its time is up. Its client asks for the lock again, and that begins a new search.
 */
export class LeaderStream {
  readonly #deps: LeaderStreamDeps
  #queue: DeadlockRequest[] = []
  #stream: DeadlockStream | undefined
  #isSending = false
  /** Grows with each `reset`. */
  #resetCount = 0

  constructor(deps: LeaderStreamDeps) {
    this.#deps = deps
  }

  send(request: DeadlockRequest): void {
    if (this.#queue.length >= maxQueueCount) {
      this.#deps.errors.add(1, 'dropped')
      return
    }
    this.#queue.push(request)
    if (!this.#isSending) void this.#sendQueue()
  }

  /** Closes the stream, and forgets requests that wait for one. */
  reset(): void {
    this.#resetCount++
    this.#queue = []
    this.#stream?.close()
    this.#stream = undefined
  }

  /** Waits only if there is no stream. */
  async #sendQueue(): Promise<void> {
    this.#isSending = true
    let failedCount = 0
    for (let request = this.#queue[0]; request !== undefined; request = this.#queue[0]) {
      if (this.#stream === undefined && !(await this.#connect())) continue
      if (this.#stream?.send(request)) {
        this.#queue.shift()
        failedCount = 0
        continue
      }
      this.#stream = undefined
      failedCount++
      // The other requests have waited for the same stream.
      if (failedCount === maxTryCount) this.#drop()
    }
    this.#isSending = false
  }

  /** Returns false when the queue has changed meanwhile. */
  async #connect(): Promise<boolean> {
    const { link, errors, onDeadlock } = this.#deps
    const resetCount = this.#resetCount
    errors.add(1, 'reconnect_leader')
    // The stream may end before it is known here.
    let stream: DeadlockStream | undefined
    stream = await link.connect({
      onDeadlock,
      onEnd: () => {
        if (this.#stream === stream) this.#stream = undefined
      },
    })
    if (resetCount !== this.#resetCount) {
      stream?.close()
      return false
    }
    this.#stream = stream
    if (stream !== undefined) return true
    errors.add(1, 'leader_not_found')
    this.#drop()
    return false
  }

  #drop(): void {
    this.#deps.errors.add(this.#queue.length, 'dropped')
    this.#queue = []
  }
}
