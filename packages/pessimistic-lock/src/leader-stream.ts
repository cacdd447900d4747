import type { Counter } from '@stratakv/core'
import type { DeadlockClient, DeadlockRequest, DeadlockStream } from './deadlock-client.ts'
import type { Deadlock } from './wait-for-graph.ts'

/** Maximum number of requests queued for a stream. Further ones are dropped. */
const maxQueueLength = 10_000
/**
 * Maximum attempts per request. A retry is needed because the first attempt may use a stream to a store that is no
 * longer the leader.
 */
const maxAttempts = 2

export interface LeaderStreamDeps {
  readonly client: DeadlockClient
  /** Error counter, labeled by error type. */
  readonly errors: Counter
  readonly onDeadlock: (deadlock: Deadlock) => void
  /** Receives, in order, the requests for which no leader could be reached. */
  readonly onUnsent: (request: DeadlockRequest) => void
}

/**
 * Sends requests to the detector leader in order. Requests that cannot be sent are dropped. A deadlock across
 * stores then goes undetected until its waiters register their edges again.
 */
export class LeaderStream {
  readonly #deps: LeaderStreamDeps
  #queue: DeadlockRequest[] = []
  #stream: DeadlockStream | undefined
  #isSending = false
  /** Incremented by each `reset`, so that a pending `connect` can detect that it is obsolete. */
  #resetCount = 0

  constructor(deps: LeaderStreamDeps) {
    this.#deps = deps
  }

  send(request: DeadlockRequest): void {
    if (this.#queue.length >= maxQueueLength) {
      this.#deps.errors.add(1, 'dropped')
      return
    }
    this.#queue.push(request)
    if (!this.#isSending) void this.#flushQueue()
  }

  /** Closes the stream, and drops the queued requests. */
  reset(): void {
    this.#resetCount++
    this.#queue = []
    this.#stream?.close()
    this.#stream = undefined
  }

  /** Sends the queued requests. Runs synchronously unless it has to connect first. */
  async #flushQueue(): Promise<void> {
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
      // Drop the whole queue, because the remaining requests go to the same leader and would fail too.
      if (failedCount >= maxAttempts) this.#dropQueue()
    }
    this.#isSending = false
  }

  /** Opens a stream to the leader. Returns false if the queue was reset or dropped in the meantime. */
  async #connect(): Promise<boolean> {
    const { client, errors, onDeadlock } = this.#deps
    const resetCount = this.#resetCount
    errors.add(1, 'reconnect_leader')
    // Declared before the call, because `onEnd` reads this variable and may run before `connect` resolves.
    let stream: DeadlockStream | undefined
    stream = await client.connect({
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
    this.#dropQueue()
    return false
  }

  #dropQueue(): void {
    this.#deps.errors.add(this.#queue.length, 'dropped')
    for (const request of this.#queue.splice(0)) this.#deps.onUnsent(request)
  }
}
