import { type KeyMode, keyModeOf } from '@stratakv/api-v2'
import {
  type KeyRange,
  keyInRange,
  type LogIndex,
  type RegionEpoch,
  type StrataError,
  type Timestamp,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { SubscriptionId } from './change-event.ts'
import type { ChangeQueue } from './change-queue.ts'
import { type ChangeRow, rowBytes } from './change-row.ts'
import { congestedError } from './errors.ts'

export interface SubscriptionRequest extends SubscriptionId {
  /** The region's epoch as the subscriber knows it. Only the version is checked. */
  readonly epoch: RegionEpoch
  /** The subscription covers changes committed after this timestamp. */
  readonly checkpoint: Timestamp
  /** The API V2 key mode to capture, or `transactional` for all transactional keys, as API V1 has no key modes. */
  readonly mode: KeyMode | 'transactional'
  /** The key range to capture within the region, as unencoded user keys. An empty end is unbounded. */
  readonly range: KeyRange
  readonly includeOldValues: boolean
  /** If false, writes do not request an early resolved timestamp for this subscriber. Default: true. */
  readonly lowLatency?: boolean
}

interface BufferedRows {
  readonly type: 'rows'
  readonly index: LogIndex
  readonly rows: readonly ChangeRow[]
  readonly sizeBytes: number
}

/** Rows or a resolved timestamp that must wait for earlier events. */
type BufferedEvent = BufferedRows | { readonly type: 'resolved'; readonly timestamp: Timestamp }

/** Transitions: `scanning` -> `streaming` <-> `reading-old-values`, and any state -> `ended`. */
type SubscriptionState =
  /** The incremental scan has not finished. Writes are buffered, and resolved timestamps are ignored. */
  | 'scanning'
  /** Events move to the queue at once. */
  | 'streaming'
  /** The first buffered event waits for its old values, and the others wait behind it. */
  | 'reading-old-values'
  /** Nothing is buffered or emitted any more. */
  | 'ended'

export interface SubscriptionDeps {
  readonly queue: ChangeQueue
  /** Returns the given rows with their old values loaded. Rejects if the region can no longer be read on this store. */
  readonly readOldValues: (rows: readonly ChangeRow[]) => Promise<readonly ChangeRow[]>
  /** Called once, when the subscription ends. */
  readonly onEnd: () => void
}

/**
 * One subscription to the changes of one region. It pushes events to the queue of its stream.
 *
 * Every change is emitted once, either by the incremental scan or through `onWrite`:
 * 1. `onWrite` is called for each write of the region, starting before the scan's snapshot is taken. The rows are
 *    buffered.
 * 2. The rows of writes up to the snapshot's applied index are dropped, because the scan finds them.
 * 3. The rows of later writes are emitted when the scan has finished.
 */
export class Subscription {
  readonly request: SubscriptionRequest
  /** The queue of the subscription's stream. */
  readonly queue: ChangeQueue
  readonly #deps: SubscriptionDeps
  /** Invariant: the size of each event's rows is reserved in `queue`. */
  #buffered: BufferedEvent[] = []
  /** Applied index of the scan's snapshot. `undefined` until the snapshot is taken. */
  #snapshotIndex: LogIndex | undefined
  #state: SubscriptionState = 'scanning'
  #resolvedTs: Timestamp

  constructor(request: SubscriptionRequest, deps: SubscriptionDeps) {
    this.request = request
    this.#deps = deps
    this.queue = deps.queue
    this.#resolvedTs = request.checkpoint
  }

  get isEnded(): boolean {
    return this.#state === 'ended'
  }

  /**
   * Handles a write to the region. `allRows` may include rows outside the subscription. Returns true if the subscriber
   * receives a row other than a prewrite.
   */
  onWrite(index: LogIndex, allRows: readonly ChangeRow[]): boolean {
    if (this.#state === 'ended' || (this.#snapshotIndex !== undefined && index <= this.#snapshotIndex)) return false
    const rows = this.#filter(allRows)
    if (rows.length === 0) return false
    const sizeBytes = sizeOf(rows)
    if (!this.queue.tryReserve(sizeBytes)) {
      this.queue.drop(this.request)
      this.end(congestedError(this.request.regionId))
      return false
    }
    this.#buffered.push({ type: 'rows', index, rows, sizeBytes })
    this.#flush()
    return rows.some(({ stage }) => stage !== 'prewrite')
  }

  /** Emits a resolved timestamp. All writes so far must have been passed to `onWrite`. */
  resolve(timestamp: Timestamp): void {
    if (this.#state === 'ended' || this.#state === 'scanning' || timestamp <= this.#resolvedTs) return
    this.#resolvedTs = timestamp
    // A newer resolved timestamp supersedes one that is still at the end of the buffer.
    if (this.#buffered.at(-1)?.type === 'resolved') this.#buffered.pop()
    this.#buffered.push({ type: 'resolved', timestamp })
    this.#flush()
  }

  /** Records the scan's snapshot, which contains all writes up to `index` and no later ones. */
  onScanStart(index: LogIndex): void {
    assert(this.#snapshotIndex === undefined, 'a subscription must start its incremental scan only once')
    this.#snapshotIndex = index
    const isAfterSnapshot = (buffered: BufferedEvent) => buffered.type === 'resolved' || buffered.index > index
    for (const buffered of this.#buffered)
      if (!isAfterSnapshot(buffered) && buffered.type === 'rows') this.queue.unreserve(buffered.sizeBytes)
    this.#buffered = this.#buffered.filter(isAfterSnapshot)
  }

  /** Emits rows from the incremental scan. */
  onScanRows(allRows: readonly ChangeRow[]): void {
    const rows = this.#filter(allRows)
    if (this.#state === 'ended' || rows.length === 0) return
    const sizeBytes = sizeOf(rows)
    this.queue.reserve(sizeBytes)
    this.queue.push({ type: 'rows', subscription: this.request, index: 0, rows, sizeBytes })
  }

  onScanEnd(): void {
    if (this.#state === 'ended') return
    this.#state = 'streaming'
    this.queue.push({ type: 'initialized', subscription: this.request })
    this.#flush()
  }

  /**
   * Ends the subscription.
   * @param error sent to the subscriber as the last event. Omit it if the subscriber has disconnected; its queued
   * events are then dropped
   */
  end(error?: StrataError): void {
    if (this.#state === 'ended') return
    this.#state = 'ended'
    for (const buffered of this.#buffered) if (buffered.type === 'rows') this.queue.unreserve(buffered.sizeBytes)
    this.#buffered = []
    if (error === undefined) this.queue.drop(this.request)
    else this.queue.push({ type: 'ended', subscription: this.request, error })
    this.#deps.onEnd()
  }

  #filter(rows: readonly ChangeRow[]): readonly ChangeRow[] {
    const { mode, range } = this.request
    return rows.filter(
      ({ key }) => (mode === 'transactional' || keyModeOf(key) === mode) && keyInRange(key, range.start, range.end),
    )
  }

  /** Moves the buffered events to the queue, in order. */
  #flush(): void {
    while (this.#state === 'streaming' && this.#buffered.length > 0) {
      if (this.#buffered[0]!.type === 'rows' && this.request.includeOldValues) void this.#flushWithOldValues()
      else this.#flushNext()
    }
  }

  #flushNext(): void {
    const next = this.#buffered.shift()!
    if (next.type === 'resolved') this.queue.resolve(this.request, next.timestamp)
    else this.queue.push({ ...next, subscription: this.request })
  }

  /**
   * Loads the old values for the first buffered event, and then moves that event to the queue. Later events stay
   * buffered until then.
   */
  async #flushWithOldValues(): Promise<void> {
    const first = this.#buffered[0] as BufferedRows
    this.#state = 'reading-old-values'
    try {
      const rows = await this.#deps.readOldValues(first.rows)
      if (this.isEnded) return
      const sizeBytes = sizeOf(rows)
      this.queue.reserve(sizeBytes - first.sizeBytes)
      this.#buffered[0] = { ...first, rows, sizeBytes }
      this.#flushNext()
    } catch (error) {
      this.end(error as StrataError)
      return
    } finally {
      if (!this.isEnded) this.#state = 'streaming'
    }
    this.#flush()
  }
}

function sizeOf(rows: readonly ChangeRow[]): number {
  let sizeBytes = 0
  for (const row of rows) sizeBytes += rowBytes(row)
  return sizeBytes
}
