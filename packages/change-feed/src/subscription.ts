import { type KeyMode, keyModeOf } from '@stratakv/api-v2'
import {
  assert,
  checkArgument,
  is,
  keyInRange,
  type LogIndex,
  type RegionEpoch,
  type RequestRange,
  regionEpochCheck,
  requestRangeCheck,
  type StrataError,
  type Timestamp,
} from '@stratakv/core'
import type { SubscriptionName } from './change-event.ts'
import { type ChangeQueue, changeQueueCheck } from './change-queue.ts'
import { type ChangeRow, rowBytes } from './change-row.ts'
import { CongestedError } from './errors.ts'

export interface SubscriptionRequest extends SubscriptionName {
  /** The region as the subscriber knows it. Only the version matters. */
  readonly epoch: RegionEpoch
  /** The subscription covers changes committed after this timestamp. */
  readonly checkpoint: Timestamp
  /** The kind of keys to capture. With API V1, `transactional` means all transactional keys. */
  readonly mode: KeyMode | 'transactional'
  /** The part of the region to capture, as unencoded user keys. An empty end is unbounded. */
  readonly range: RequestRange
  readonly wantsOldValues: boolean
}

interface HeldRows {
  readonly type: 'rows'
  readonly index: LogIndex
  readonly rows: readonly ChangeRow[]
  readonly sizeBytes: number
}

/** Rows or a resolved timestamp that must wait for earlier events. */
type Held = HeldRows | { readonly type: 'resolved'; readonly timestamp: Timestamp }

export interface SubscriptionDeps {
  readonly queue: ChangeQueue
  /** Adds the old values to rows that were written. Rejects when the region can no longer be read on this store. */
  readonly readOldValues: (rows: readonly ChangeRow[]) => Promise<readonly ChangeRow[]>
  /** Called once, when the subscription ends. */
  readonly onEnd: () => void
}

export const subscriptionRequestCheck = is.object<SubscriptionRequest>({
  epoch: regionEpochCheck,
  checkpoint: is.bigint,
  mode: is.oneOf('raw', 'txn', 'tidb', 'transactional'),
  range: requestRangeCheck,
  wantsOldValues: is.boolean,
  regionId: is.unsigned,
  requestId: is.anyNumber,
})
const subscriptionDepsCheck = is.object<SubscriptionDeps>({
  queue: changeQueueCheck,
  readOldValues: is.function,
  onEnd: is.function,
})

/**
 * One subscription to the changes of one region. It pushes events to the queue of its stream.
 *
 * Every change is emitted once, either by the incremental scan or as a write:
 * 1. `onWrite` is called for each write of the region, starting before the scan's snapshot is taken. The rows are
 *    buffered.
 * 2. The rows of writes up to the snapshot's applied index are dropped, because the scan finds them.
 * 3. The rows of later writes are emitted when the scan has finished.
 */
export class Subscription {
  readonly request: SubscriptionRequest
  readonly #deps: SubscriptionDeps
  readonly #queue: ChangeQueue
  #held: Held[] = []
  /** Position of the scan's snapshot in the region's log. `undefined` until it is taken. */
  #scannedIndex: LogIndex | undefined
  #isInitialized = false
  #isReading = false
  #isEnded = false
  #resolved: Timestamp

  constructor(request: SubscriptionRequest, deps: SubscriptionDeps) {
    checkArgument('request', request, subscriptionRequestCheck)
    checkArgument('deps', deps, subscriptionDepsCheck)
    this.request = request
    this.#deps = deps
    this.#queue = deps.queue
    this.#resolved = request.checkpoint
  }

  get isEnded(): boolean {
    return this.#isEnded
  }

  get isInitialized(): boolean {
    return this.#isInitialized
  }

  /**
   * Handles a write to the region. `all` may include rows outside the subscription. Returns true if the subscriber
   * receives a row other than a prewrite.
   */
  wrote(index: LogIndex, all: readonly ChangeRow[]): boolean {
    if (this.#isEnded || (this.#scannedIndex !== undefined && index <= this.#scannedIndex)) return false
    const rows = this.#wanted(all)
    if (rows.length === 0) return false
    const sizeBytes = sizeOf(rows)
    if (!this.#queue.tryTake(sizeBytes)) {
      this.#queue.drop(this.request)
      this.end(new CongestedError(this.request.regionId))
      return false
    }
    this.#held.push({ type: 'rows', index, rows, sizeBytes })
    this.#passOn()
    return rows.some(({ stage }) => stage !== 'prewrite')
  }

  /** Emits a resolved timestamp. All writes so far must have been passed to `onWrite`. */
  resolve(timestamp: Timestamp): void {
    if (this.#isEnded || !this.#isInitialized || timestamp <= this.#resolved) return
    this.#resolved = timestamp
    // Only the last timestamp counts.
    if (this.#held.at(-1)?.type === 'resolved') this.#held.pop()
    this.#held.push({ type: 'resolved', timestamp })
    this.#passOn()
  }

  /** Records the scan's snapshot, which contains all writes up to `index` and no later ones. */
  scanBegins(index: LogIndex): void {
    assert(this.#scannedIndex === undefined, 'a subscription scans its region once')
    this.#scannedIndex = index
    const isLater = (held: Held) => held.type === 'resolved' || held.index > index
    for (const held of this.#held) if (!isLater(held) && held.type === 'rows') this.#queue.giveBack(held.sizeBytes)
    this.#held = this.#held.filter(isLater)
  }

  /** Emits rows from the incremental scan. */
  scanned(all: readonly ChangeRow[]): void {
    const rows = this.#wanted(all)
    if (this.#isEnded || rows.length === 0) return
    const sizeBytes = sizeOf(rows)
    this.#queue.take(sizeBytes)
    this.#queue.push({ type: 'rows', of: this.request, index: 0, rows, sizeBytes })
  }

  /** Resolves when the scan may continue. Returns `undefined` if it need not wait. */
  roomForScan(): Promise<void> | undefined {
    return this.#queue.roomForScan()
  }

  scanEnds(): void {
    if (this.#isEnded) return
    this.#isInitialized = true
    this.#queue.push({ type: 'initialized', of: this.request })
    this.#passOn()
  }

  /**
   * @param error sent to the subscriber as the last event. If omitted, the subscriber is gone and its events are
   * dropped
   */
  end(error?: StrataError): void {
    if (this.#isEnded) return
    this.#isEnded = true
    for (const held of this.#held) if (held.type === 'rows') this.#queue.giveBack(held.sizeBytes)
    this.#held = []
    if (error === undefined) this.#queue.drop(this.request)
    else this.#queue.push({ type: 'ended', of: this.request, error })
    this.#deps.onEnd()
  }

  #wanted(rows: readonly ChangeRow[]): readonly ChangeRow[] {
    const { mode, range } = this.request
    return rows.filter(
      ({ key }) => (mode === 'transactional' || keyModeOf(key) === mode) && keyInRange(key, range.start, range.end),
    )
  }

  /** Moves the buffered events to the queue, in order. */
  #passOn(): void {
    while (this.#isInitialized && !this.#isReading && this.#held.length > 0) {
      if (this.#held[0]!.type === 'rows' && this.request.wantsOldValues) void this.#passOnWithOldValues()
      else this.#passOnNext()
    }
  }

  #passOnNext(): void {
    const next = this.#held.shift()!
    if (next.type === 'resolved') this.#queue.resolve(this.request, next.timestamp)
    else this.#queue.push({ ...next, of: this.request })
  }

  /** Later events wait until the old values of these rows have been read. */
  async #passOnWithOldValues(): Promise<void> {
    const first = this.#held[0] as HeldRows
    this.#isReading = true
    try {
      const rows = await this.#deps.readOldValues(first.rows)
      if (this.#isEnded) return
      const sizeBytes = sizeOf(rows)
      this.#queue.take(sizeBytes - first.sizeBytes)
      this.#held[0] = { ...first, rows, sizeBytes }
      this.#passOnNext()
    } catch (error) {
      this.end(error as StrataError)
      return
    } finally {
      this.#isReading = false
    }
    this.#passOn()
  }
}

function sizeOf(rows: readonly ChangeRow[]): number {
  let sizeBytes = 0
  for (const row of rows) sizeBytes += rowBytes(row)
  return sizeBytes
}
