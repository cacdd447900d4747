import { type Rpc, type RpcCallStream, RpcStatusError, rpcStatus, sleep, systemClock } from '@stratakv/core'
import { etcdWatchMethods } from '@stratakv/proto'
import { WatchCreateRequest, type WatchRequest, type WatchResponse } from '@stratakv/proto/etcdserverpb'

const clock = systemClock()
const maxWaitMs = 30_000

/**
 * Repeats work on a stream that has ended with UNAVAILABLE, as etcd's clients do. PD ends its streams when the leader
 * changes, and on a busy machine also when the leader stalls for longer than its Raft lease.
 */
export async function withStreamRetries<T>(work: () => Promise<T>): Promise<T> {
  const deadline = clock.now() + maxWaitMs
  for (;;) {
    try {
      return await work()
    } catch (error) {
      if (!(error instanceof RpcStatusError) || error.status !== rpcStatus.unavailable || clock.now() > deadline)
        throw error
    }
    await sleep(clock, 100)
  }
}

/** Records what the watchers of one stream receive, independently of how the server batches events. */
export class WatchRecorder {
  readonly #rpc: Rpc
  /** The requests that resume the watchers at their first event that `sync` has not returned. */
  readonly #watchers = new Map<number, WatchCreateRequest>()
  #address: string
  #stream: RpcCallStream<WatchRequest, WatchResponse> | undefined
  #received: Record<number, unknown[]> = {}
  /** Responses to create and cancel requests. */
  #replies: WatchResponse[] = []
  /** Watchers that the server has cancelled, and whose cancellation by the client is not a reply to record. */
  readonly #compacted = new Set<number>()
  /** For resumed watchers, the revision whose events they get a second time. */
  readonly #repeated = new Map<number, number>()
  #knownRevision = 1
  #progressRevision = 0
  #error: RpcStatusError | undefined

  constructor(rpc: Rpc, address: string) {
    this.#rpc = rpc
    this.#address = address
    // A server answers progress requests only if the stream has a watcher.
    const zero = Uint8Array.of(0)
    this.#watchers.set(0, WatchCreateRequest.create({ key: zero, rangeEnd: zero, startRevision: 1 }))
  }

  /** Closes the stream. The next call resumes the watchers at `address`. */
  moveTo(address: string): void {
    this.#address = address
    this.#stream?.cancel()
    this.#stream = undefined
  }

  async create(value: WatchCreateRequest): Promise<WatchResponse> {
    const reply = await this.#onStream(() => {
      // The id may be that of an earlier watcher, whose state does not apply.
      if (!this.#watchers.has(value.watchId)) {
        this.#repeated.delete(value.watchId)
        delete this.#received[value.watchId]
      }
      return this.#request({ case: 'createRequest', value })
    })
    if (!reply.canceled && !this.#compacted.has(reply.watchId))
      this.#watchers.set(reply.watchId, { ...value, startRevision: value.startRevision || reply.header!.revision + 1 })
    return reply
  }

  async cancel(watchId: number): Promise<WatchResponse | undefined> {
    if (!this.#watchers.has(watchId)) return undefined
    const reply = await this.#onStream(() => this.#request({ case: 'cancelRequest', value: { watchId } }))
    this.#watchers.delete(watchId)
    return reply
  }

  /** Waits until all watchers have reached `revision`. Returns what each has received since the previous call. */
  async sync(revision: number): Promise<Record<number, unknown[]>> {
    await this.#onStream(() => {
      this.#progressRevision = 0
      return this.#until(`progress to revision ${revision}`, () => {
        if (this.#progressRevision >= revision) return true
        // etcd ignores the request while a watcher is catching up.
        this.#stream!.write({ requestUnion: { case: 'progressRequest', value: {} } })
        return false
      })
    })
    for (const request of this.#watchers.values()) request.startRevision = revision + 1
    const received = this.#received
    this.#received = {}
    return received
  }

  #onStream<T>(work: () => Promise<T>): Promise<T> {
    return withStreamRetries(async () => {
      if (this.#stream === undefined || this.#error !== undefined) await this.#connect()
      return work()
    })
  }

  async #connect(): Promise<void> {
    const stream = this.#rpc.stream(this.#address, etcdWatchMethods.watch, { skipBackoff: true })
    this.#stream = stream
    this.#error = undefined
    this.#replies = []
    this.#repeated.clear()
    stream.onMessage((response) => stream === this.#stream && this.#record(response))
    stream.onEnd((error) => {
      if (stream === this.#stream) this.#error = error
    })
    for (const [id, value] of [...this.#watchers]) {
      delete this.#received[id]
      // A watcher of a future revision would suppress progress responses, so it starts one revision earlier.
      const startRevision = Math.min(value.startRevision, this.#knownRevision)
      if (startRevision < value.startRevision) this.#repeated.set(id, startRevision)
      await this.#request({ case: 'createRequest', value: { ...value, startRevision } })
    }
  }

  async #request(requestUnion: WatchRequest['requestUnion']): Promise<WatchResponse> {
    this.#stream!.write({ requestUnion })
    await this.#until(`a response to a ${requestUnion?.case}`, () => this.#replies.length > 0)
    return this.#replies.shift()!
  }

  #record(response: WatchResponse): void {
    const { watchId, compactRevision, canceled, created, events } = response
    this.#knownRevision = Math.max(this.#knownRevision, response.header!.revision)
    const append = (...items: unknown[]) => {
      if (items.length > 0) this.#received[watchId] = [...(this.#received[watchId] ?? []), ...items]
    }
    if (compactRevision !== 0) {
      append({ compactRevision, canceled })
      this.#watchers.delete(watchId)
      this.#compacted.add(watchId)
      // etcd keeps such a watcher until the client cancels it.
      this.#stream!.write({ requestUnion: { case: 'cancelRequest', value: { watchId } } })
    } else if (created) {
      this.#compacted.delete(watchId)
      this.#replies.push(response)
    } else if (canceled) {
      if (!this.#compacted.has(watchId)) this.#replies.push(response)
    } else if (events.length > 0) append(...events.filter(({ kv }) => kv!.modRevision !== this.#repeated.get(watchId)))
    else this.#progressRevision = response.header!.revision
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const deadline = clock.now() + maxWaitMs
    for (let delayMs = 2; !isDone(); delayMs = Math.min(delayMs * 2, 25)) {
      if (this.#error !== undefined) throw this.#error
      if (clock.now() > deadline) throw new Error(`timed out while waiting for ${what}`)
      await sleep(clock, delayMs)
    }
  }
}
