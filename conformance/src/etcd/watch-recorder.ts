import { type Rpc, type RpcCallStream, type RpcStatusError, sleep, systemClock } from '@stratakv/core'
import { etcdWatchMethods } from '@stratakv/proto'
import { WatchCreateRequest, type WatchRequest, type WatchResponse } from '@stratakv/proto/etcdserverpb'

const clock = systemClock()
const maxWaitMs = 30_000

/** Records what the watchers of one stream receive, independently of how the server batches events. */
export class WatchRecorder {
  readonly #rpc: Rpc
  readonly #watchers = new Map<number, WatchCreateRequest>()
  #stream!: RpcCallStream<WatchRequest, WatchResponse>
  #received: Record<number, unknown[]> = {}
  /** Responses to create and cancel requests. */
  #replies: WatchResponse[] = []
  /** Watchers that the server has cancelled, and whose cancellation by the client is not a reply to record. */
  readonly #compacted = new Set<number>()
  #syncedRevision = 0
  #error: RpcStatusError | undefined

  constructor(rpc: Rpc) {
    this.#rpc = rpc
    // A server answers progress requests only if the stream has a watcher.
    this.#watchers.set(0, WatchCreateRequest.create({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }))
  }

  /** Opens a new stream, on which the watchers resume after the revision of the last `sync`. */
  async connect(address: string): Promise<void> {
    this.#stream?.cancel()
    const stream = this.#rpc.stream(address, etcdWatchMethods.watch, { skipBackoff: true })
    this.#stream = stream
    this.#error = undefined
    stream.onMessage((response) => stream === this.#stream && this.#record(response))
    stream.onEnd((error) => {
      if (stream === this.#stream) this.#error = error
    })
    for (const request of [...this.#watchers.values()])
      await this.create({ ...request, startRevision: this.#syncedRevision + 1 })
  }

  async create(value: WatchCreateRequest): Promise<WatchResponse> {
    const reply = await this.#request({ case: 'createRequest', value })
    if (!reply.canceled && !this.#compacted.has(reply.watchId)) this.#watchers.set(reply.watchId, value)
    return reply
  }

  async cancel(watchId: number): Promise<WatchResponse | undefined> {
    return this.#watchers.delete(watchId) ? this.#request({ case: 'cancelRequest', value: { watchId } }) : undefined
  }

  /** Waits until all watchers have reached `revision`. Returns what each has received since the previous call. */
  async sync(revision: number): Promise<Record<number, unknown[]>> {
    this.#syncedRevision = 0
    await this.#until(`progress to revision ${revision}`, () => {
      if (this.#syncedRevision >= revision) return true
      // etcd ignores the request while a watcher is catching up.
      this.#stream.write({ requestUnion: { case: 'progressRequest', value: {} } })
      return false
    })
    const received = this.#received
    this.#received = {}
    return received
  }

  async #request(requestUnion: WatchRequest['requestUnion']): Promise<WatchResponse> {
    this.#stream.write({ requestUnion })
    await this.#until(`a response to a ${requestUnion?.case}`, () => this.#replies.length > 0)
    return this.#replies.shift()!
  }

  #record(response: WatchResponse): void {
    const { watchId, compactRevision, canceled, created, events } = response
    const append = (...items: unknown[]) => {
      this.#received[watchId] = [...(this.#received[watchId] ?? []), ...items]
    }
    if (compactRevision !== 0) {
      append({ compactRevision, canceled })
      this.#watchers.delete(watchId)
      this.#compacted.add(watchId)
      // etcd keeps such a watcher until the client cancels it.
      this.#stream.write({ requestUnion: { case: 'cancelRequest', value: { watchId } } })
    } else if (created) {
      this.#compacted.delete(watchId)
      this.#replies.push(response)
    } else if (canceled) {
      if (!this.#compacted.has(watchId)) this.#replies.push(response)
    } else if (events.length > 0) append(...events)
    else this.#syncedRevision = response.header!.revision
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const deadline = clock.now() + maxWaitMs
    while (!isDone()) {
      if (this.#error !== undefined) throw this.#error
      if (clock.now() > deadline) throw new Error(`timed out while waiting for ${what}`)
      await sleep(clock, 5)
    }
  }
}
