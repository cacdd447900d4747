import type { Clock, Instant, RaftLogChange, RaftLogEngine, RegionId } from '@stratakv/core'
import type { RaftStoreMetrics } from './raft-store-metrics.ts'

export interface LogWriterOptions {
  /**
   * `raftstore.store-io-pool-size`: maximum number of writes in flight. Changes that arrive while the limit is reached
   * are batched into the next write. With 0, one write may be in flight, and poll rounds are suspended until it
   * finishes. The event loop is not blocked.
   */
  readonly poolSize: number
  readonly clock: Clock
  readonly metrics?: RaftStoreMetrics
}

export interface LogWriterEvents {
  /** Called when a write has finished, so the next one may start. */
  readonly onWritten: () => void
  /**
   * Called when the log engine fails or an `onDurable` callback throws. Changes in flight must be treated as not
   * durable. Must not throw.
   */
  readonly onFailed: (error: Error) => void
}

/**
 * Size at which a batch is split into several writes. Log engines reject writes above 1 GiB, and a batch can grow that
 * large while it waits for a slow disk.
 */
const maxWriteBytes = 256 * 1024 * 1024

interface Batch {
  readonly changes: RaftLogChange[]
  readonly onDurable: (() => void)[]
  startedAt: Instant
  isWritten: boolean
  /** Positions in `changes` at which another write to the log engine begins. */
  readonly splitPoints: number[]
  /** Size of the entries after the last split point. */
  bytes: number
}

/**
 * Writes the log changes of all regions, with one synced write per poll round. Once the changes are durable, calls
 * their `onDurable` callbacks in submission order.
 *
 * Raft Engine has its own group commit for independent callers. This class is still needed: it limits the writes in
 * flight to `poolSize`, and uses one promise per round instead of one per region.
 */
export class LogWriter {
  readonly #engine: RaftLogEngine
  readonly #clock: Clock
  readonly #poolSize: number
  readonly #metrics: RaftStoreMetrics | undefined
  readonly #events: LogWriterEvents
  #next: Batch = emptyBatch()
  /** Oldest first. */
  readonly #inFlight: Batch[] = []
  #waiters: (() => void)[] = []
  #hasFailed = false
  /** The sum of the durations of the writes since `takeLatencyMs`, and that of their latencies, weighted by those. */
  #totalMs = 0
  #totalWeighted = 0
  #hasWritten = false

  constructor(engine: RaftLogEngine, { poolSize, clock, metrics }: LogWriterOptions, events: LogWriterEvents) {
    this.#engine = engine
    this.#clock = clock
    this.#poolSize = poolSize
    this.#metrics = metrics
    this.#events = events
  }

  /** True if poll rounds must wait for the write in flight. */
  get isStalled(): boolean {
    return this.#poolSize === 0 && this.#inFlight.length > 0
  }

  /** The age of the oldest write in flight; 0 if there is none. */
  get delayMs(): number {
    return this.#inFlight.length === 0 ? 0 : this.#clock.now() - this.#inFlight[0]!.startedAt
  }

  /** The latency that the oldest write in flight has reached; 0 if there is none. */
  get pendingLatencyMs(): number {
    return this.#inFlight.length === 0 ? 0 : latencyOf(this.#inFlight[0]!, this.delayMs)
  }

  /**
   * The latency of the writes since the last call; `undefined` if none has finished. Each write is
   * weighted by its duration, as it is for the entries that arrive meanwhile.
   */
  takeLatencyMs(): number | undefined {
    const latencyMs = this.#totalMs === 0 ? 0 : this.#totalWeighted / this.#totalMs
    const hasWritten = this.#hasWritten
    this.#totalMs = this.#totalWeighted = 0
    this.#hasWritten = false
    return hasWritten ? latencyMs : undefined
  }

  /**
   * Resolves when all changes added before this call, for `regionId` or else for all regions, are durable. If the
   * writer has failed, resolves immediately.
   */
  async drained(regionId?: RegionId): Promise<void> {
    const isRelevant = ({ changes, onDurable }: Batch) =>
      regionId === undefined ? onDurable.length > 0 : changes.some((change) => change.regionId === regionId)
    const last = [...this.#inFlight, this.#next].findLast(isRelevant)
    if (last === undefined) return
    while (!this.#hasFailed && (last === this.#next || this.#inFlight.includes(last))) {
      this.flush()
      await new Promise<void>((resolve) => this.#waiters.push(resolve))
    }
  }

  /** Adds changes to the next write. The writer owns their buffers until it calls `onDurable`. */
  add(changes: readonly RaftLogChange[], onDurable: () => void): void {
    const batch = this.#next
    // A batch may be split only between `add` calls, because a region's entries and its Raft state must be written
    // atomically.
    if (batch.bytes >= maxWriteBytes) {
      batch.splitPoints.push(batch.changes.length)
      batch.bytes = 0
    }
    for (const change of changes) {
      batch.changes.push(change)
      if (change.type === 'append') for (const entry of change.entries) batch.bytes += entry.length
    }
    batch.onDurable.push(onDurable)
  }

  /** Starts writing the added changes, unless the limit on writes in flight has been reached. */
  flush(): void {
    if (this.#next.onDurable.length === 0 || this.#hasFailed) return
    if (this.#inFlight.length >= Math.max(1, this.#poolSize) || this.#dependsOnWriteInFlight()) return
    const batch = this.#next
    this.#next = emptyBatch()
    this.#inFlight.push(batch)
    void this.#write(batch)
  }

  /**
   * True if the next batch shares a region with a write in flight. Each region may have only one write in flight,
   * because a log engine still executes a later write when an earlier one fails. The region's log would then have a
   * gap, or a Raft state that describes entries which were never written.
   */
  #dependsOnWriteInFlight(): boolean {
    if (this.#inFlight.length === 0) return false
    const regionIds = new Set(this.#next.changes.map(({ regionId }) => regionId))
    return this.#inFlight.some(({ changes }) => changes.some(({ regionId }) => regionIds.has(regionId)))
  }

  /** Never rejects, because it is not awaited. */
  async #write(batch: Batch): Promise<void> {
    try {
      const { changes, splitPoints } = batch
      const startedAt = this.#clock.now()
      batch.startedAt = startedAt
      if (splitPoints.length === 0) await this.#engine.write(changes, { sync: true })
      else {
        // Write the sub-batches sequentially, so that none is written after an earlier one has failed.
        for (const [at, from] of [0, ...splitPoints].entries())
          await this.#engine.write(changes.slice(from, splitPoints[at]), { sync: true })
      }

      const durationMs = this.#clock.now() - startedAt
      this.#metrics?.recordAppend(durationMs)
      this.#totalMs += durationMs
      this.#totalWeighted += durationMs * latencyOf(batch, durationMs)
      this.#hasWritten = true
      batch.isWritten = true
      this.#notifyDurable()
    } catch (error) {
      if (this.#hasFailed) return
      this.#hasFailed = true
      for (const resolve of this.#waiters.splice(0)) resolve()
      this.#events.onFailed(error as Error)
    }
  }

  /**
   * Invokes the `onDurable` callbacks in submission order: the callbacks of a finished write are delayed until all
   * earlier writes have finished.
   */
  #notifyDurable(): void {
    while (!this.#hasFailed && this.#inFlight[0]?.isWritten) {
      for (const onDurable of this.#inFlight.shift()!.onDurable) onDurable()
    }
    for (const resolve of this.#waiters.splice(0)) resolve()
    this.#events.onWritten()
  }
}

/** A large write counts per MiB, because a store that catches up makes larger ones than its peers. */
function latencyOf({ bytes }: Batch, durationMs: number): number {
  return durationMs / Math.max(1, bytes / 2 ** 20)
}

function emptyBatch(): Batch {
  return { changes: [], onDurable: [], startedAt: 0, isWritten: false, splitPoints: [], bytes: 0 }
}
