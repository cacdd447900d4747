import {
  type Clock,
  compareBytes,
  KiB,
  type MethodBinding,
  type RpcStream,
  streaming,
  type Timer,
} from '@stratakv/core'
import { etcdWatchMethods } from '@stratakv/proto'
import {
  type WatchCreateRequest,
  WatchCreateRequest_FilterType,
  type WatchRequest,
  WatchResponse,
} from '@stratakv/proto/etcdserverpb'
import { type Event, Event_EventType, KeyValue } from '@stratakv/proto/mvccpb'
import { type EtcdRange, isUnbounded, rangeContains } from '../etcd-entry.ts'
import { maxEtcdRequestBytes } from '../etcd-transaction.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { etcdHeader, keyValueMessage } from './etcd-call.ts'

/** Maximum number of watchers on all streams together. */
const maxWatcherCount = 10_000
/** Maximum size of the two keys that define a watcher's range. */
const maxRangeBytes = KiB(8)
/** A response takes no further revision once it has this size. A revision is split only if the client asks for that. */
const batchBytes = KiB(64)
/** Interval of progress notifications, as in etcd. */
const progressIntervalMs = 10 * 60_000
/** The watch id of a response that is for all watchers of a stream, or for a watcher that could not be created. */
const noWatchId = -1

/** etcd's Watch service (etcd v3.7, server/etcdserver/api/v3rpc/watch.go). */
export function etcdWatchBinding(pd: EmbeddedPlacementDriver, clock: Clock): MethodBinding {
  const context: WatchContext = { pd, clock, watcherCount: 0 }
  return streaming(etcdWatchMethods.watch, (stream) => new WatchStream(context, stream).start())
}

/** State that all streams share. */
interface WatchContext {
  readonly pd: EmbeddedPlacementDriver
  readonly clock: Clock
  watcherCount: number
}

interface Watcher extends EtcdRange, Pick<WatchCreateRequest, 'prevKv' | 'progressNotify' | 'fragment'> {
  readonly id: number
  readonly wantsPuts: boolean
  readonly wantsDeletes: boolean
  readonly startRevision: number
  /** The first revision whose events have not been sent. */
  nextRevision: number
  /** True if no event was sent in the current progress interval. */
  isIdle: boolean
}

/**
 * The watchers of one client stream. A watcher is a position in the shared history and has no queue, so a slow client
 * uses no more memory than the transport's send buffer. If it falls behind the history, it gets the compaction error.
 */
class WatchStream {
  readonly #context: WatchContext
  readonly #stream: RpcStream<WatchRequest, WatchResponse>
  readonly #watchers = new Map<number, Watcher>()
  /** The watchers that may have events to send, in the order in which they are served. */
  readonly #pending = new Set<Watcher>()
  #nextId = 0
  #isBlocked = false
  #isProgressRequested = false
  #progressTimer: Timer | undefined

  constructor(context: WatchContext, stream: RpcStream<WatchRequest, WatchResponse>) {
    this.#context = context
    this.#stream = stream
  }

  start(): void {
    const stream = this.#stream
    if (stream.signal.aborted) return
    const unsubscribe = this.#context.pd.etcd.subscribe(() => {
      for (const watcher of this.#watchers.values()) this.#pending.add(watcher)
      this.#sendEvents()
    })
    stream.onMessage((request) => this.#handle(request))
    // As in etcd, existing watchers keep running after the client has stopped sending.
    stream.onHalfClose(() => {
      if (this.#watchers.size === 0) stream.end()
    })
    stream.onDrain(() => {
      this.#isBlocked = false
      stream.resume()
      this.#sendEvents()
    })
    stream.signal.addEventListener('abort', () => {
      unsubscribe()
      this.#progressTimer?.cancel()
      for (const id of this.#watchers.keys()) this.#remove(id)
    })
  }

  #handle({ requestUnion: request }: WatchRequest): void {
    if (this.#stream.signal.aborted) return
    if (request?.case === 'createRequest') this.#create(request.value)
    else if (request?.case === 'progressRequest') this.#isProgressRequested = true
    else if (request?.case === 'cancelRequest' && this.#remove(request.value.watchId))
      this.#send({ watchId: request.value.watchId, canceled: true })
    this.#sendEvents()
    // Each request can cause a response, so stop reading requests from a client that does not read.
    if (this.#isBlocked) this.#stream.pause()
  }

  #create(request: WatchCreateRequest): void {
    const { startRevision, filters, prevKv, progressNotify, fragment } = request
    const range = { key: request.key.length === 0 ? Uint8Array.of(0) : request.key, rangeEnd: request.rangeEnd }
    const cancelReason = this.#rejection(request, range)
    if (cancelReason !== undefined) {
      this.#send({ watchId: noWatchId, created: true, canceled: true, cancelReason })
      return
    }

    let id = request.watchId
    if (id === 0) {
      while (this.#watchers.has(this.#nextId)) this.#nextId++
      id = this.#nextId++
    }

    this.#watchers.set(id, {
      id,
      startRevision,
      prevKv,
      progressNotify,
      fragment,
      isIdle: true,
      // The keys are copied, because they are views of a network buffer.
      key: new Uint8Array(range.key),
      rangeEnd: new Uint8Array(range.rangeEnd),
      wantsPuts: !filters.includes(WatchCreateRequest_FilterType.NOPUT),
      wantsDeletes: !filters.includes(WatchCreateRequest_FilterType.NODELETE),
      nextRevision: startRevision || this.#context.pd.etcd.revision + 1,
    })
    this.#pending.add(this.#watchers.get(id)!)
    this.#context.watcherCount++

    if (progressNotify && this.#progressTimer === undefined) this.#scheduleProgress()
    this.#send({ watchId: id, created: true })
  }

  #rejection({ startRevision, watchId, filters }: WatchCreateRequest, range: EtcdRange): string | undefined {
    const { key, rangeEnd } = range
    if (startRevision < 0) return 'etcdserver: mvcc: required revision has been compacted'
    if (rangeEnd.length > 0 && !isUnbounded(range) && compareBytes(key, rangeEnd) >= 0)
      return 'mvcc: watcher range is empty'
    if (watchId !== 0 && this.#watchers.has(watchId)) return 'mvcc: duplicate watch ID provided on the WatchStream'
    if (watchId < 0) return `watch ID ${watchId} is negative`
    const unknown = filters.find((filter) => !Object.values(WatchCreateRequest_FilterType).includes(filter))
    if (unknown !== undefined) return `unknown watch filter ${unknown}`
    if (key.length + rangeEnd.length > maxRangeBytes) return `the watched keys exceed ${maxRangeBytes} bytes`
    if (this.#context.watcherCount >= maxWatcherCount) return `PD already has ${maxWatcherCount} watchers`
    return undefined
  }

  #remove(id: number): boolean {
    const watcher = this.#watchers.get(id)
    if (watcher === undefined) return false
    this.#pending.delete(watcher)
    this.#context.watcherCount--
    return this.#watchers.delete(id)
  }

  /** Sends events until all watchers have caught up or the send buffer is full. */
  #sendEvents(): void {
    const { revision, compactRevision } = this.#context.pd.etcd
    for (const watcher of this.#pending) {
      if (this.#isBlocked) return
      this.#pending.delete(watcher)
      if (watcher.nextRevision < compactRevision) {
        this.#remove(watcher.id)
        this.#send({ watchId: watcher.id, canceled: true, compactRevision })
      } else if (watcher.nextRevision <= revision) {
        this.#sendBatch(watcher)
        // This loop visits the watcher again after the others.
        if (watcher.nextRevision <= revision) this.#pending.add(watcher)
      }
    }
    if (!this.#isProgressRequested || this.#isBlocked) return
    this.#isProgressRequested = false
    const watchers = [...this.#watchers.values()]
    if (watchers.length > 0 && watchers.every((watcher) => this.#isSynced(watcher))) this.#send({ watchId: noWatchId })
  }

  #sendBatch(watcher: Watcher): void {
    const { etcd } = this.#context.pd
    let events: Event[] = []
    let sizeBytes = 0
    while (watcher.nextRevision <= etcd.revision && sizeBytes < batchBytes) {
      const revision = watcher.nextRevision++
      const changes = etcd.eventsAt(revision)
      for (const { key, current, previous: replaced } of changes) {
        if (!(current ? watcher.wantsPuts : watcher.wantsDeletes) || !rangeContains(watcher, key)) continue
        // If a transaction puts a key and then deletes it, `prev_kv` is still the entry of the previous revision.
        const previous =
          replaced?.modRevision === revision
            ? changes.find((change) => compareBytes(change.key, key) === 0)!.previous
            : replaced
        const event: Event = {
          type: current ? Event_EventType.PUT : Event_EventType.DELETE,
          kv: current ? keyValueMessage(current) : KeyValue.create({ key, modRevision: revision }),
          prevKv: watcher.prevKv && previous ? keyValueMessage(previous) : undefined,
        }

        const eventBytes = entryBytes(event.kv) + entryBytes(event.prevKv)
        if (watcher.fragment && events.length > 0 && sizeBytes + eventBytes > maxEtcdRequestBytes) {
          this.#send({ watchId: watcher.id, events, fragment: true })
          events = []
          sizeBytes = 0
        }
        events.push(event)
        sizeBytes += eventBytes
      }
    }

    if (events.length === 0) return
    watcher.isIdle = false
    this.#send({ watchId: watcher.id, events })
  }

  /** A client resumes after the revision of a progress response, so that must not skip or repeat any event. */
  #isSynced({ startRevision, nextRevision }: Watcher): boolean {
    const { revision } = this.#context.pd.etcd
    return startRevision <= revision && nextRevision > revision
  }

  #scheduleProgress(): void {
    this.#progressTimer = this.#context.clock.after(progressIntervalMs, () => {
      this.#scheduleProgress()
      for (const watcher of this.#watchers.values()) {
        if (watcher.progressNotify && watcher.isIdle && !this.#isBlocked && this.#isSynced(watcher))
          this.#send({ watchId: watcher.id })
        watcher.isIdle = true
      }
    })
  }

  #send(fields: Partial<WatchResponse>): void {
    if (!this.#stream.write(WatchResponse.create({ header: etcdHeader(this.#context.pd), ...fields })))
      this.#isBlocked = true
  }
}

/** Approximate encoded size. */
function entryBytes(entry: KeyValue | undefined): number {
  return entry === undefined ? 0 : entry.key.length + entry.value.length + 48
}
