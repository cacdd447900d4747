import { type Clock, type MaybePromise, StrataError } from '@stratakv/core'
import type { Metadata } from '../metadata.ts'
import { buildHeatmap, type Heatmap, type HeatmapQuery } from './heatmap.ts'
import type { HeatmapHistory } from './heatmap-history.ts'
import { type HeatmapRange, HeatmapRows } from './heatmap-rows.ts'
import { HeatmapStorage } from './heatmap-storage.ts'
import type { Traffic } from './traffic.ts'

export interface KeyVisualizerDeps {
  readonly clock: Clock
  readonly metadata: Metadata
}

export interface KeyVisualizerOptions {
  /**
   * Width of the newest columns. Regions must send heartbeats at least this often. All other widths and the retention
   * period are multiples of this value; with one minute, the history covers 5 weeks.
   */
  readonly columnMs: number
}

export const defaultKeyVisualizerOptions: KeyVisualizerOptions = { columnMs: 60_000 }

/**
 * Maximum rows per column. With the limits of {@link HeatmapHistory}, all columns and boundaries take at most 16 MiB.
 */
const maxRowCount = 2048
/** Number of new columns between two saves of the history. It bounds the data lost in a crash. */
const saveIntervalColumns = 5

interface OpenColumn {
  /** Unix ms. */
  readonly startMs: number
  readonly endMs: number
  /** False until a heartbeat covers this interval. */
  hasHeartbeat: boolean
}

/**
 * Key Visualizer: records weeks of read and write traffic by time and key range, from region heartbeats. It uses no
 * timer: heartbeats close the columns that are due.
 *
 * A heartbeat covers the time since the previous one, so two columns are open: the current one and the one before it.
 */
export class KeyVisualizer {
  readonly #clock: Clock
  readonly #columnMs: number
  readonly #storage: HeatmapStorage
  readonly #history: HeatmapHistory
  readonly #rows: HeatmapRows
  /** `undefined` if the current column is the first after startup or a gap. */
  #earlier: OpenColumn | undefined
  #current: OpenColumn | undefined
  #unsavedColumnCount = 0

  /** @internal */
  constructor({ clock, metadata }: KeyVisualizerDeps, { columnMs }: KeyVisualizerOptions) {
    this.#clock = clock
    this.#columnMs = columnMs
    this.#storage = new HeatmapStorage(metadata)
    this.#history = this.#storage.load(columnMs)
    this.#rows = new HeatmapRows(this.#history.boundaries.rowStartKeys(this.#history.boundaries.version), maxRowCount)
  }

  /** @internal The completed columns. */
  get history(): HeatmapHistory {
    return this.#history
  }

  /**
   * Builds a heatmap for a time and key range.
   * @param yieldIfDue called between columns, so that a large heatmap does not block the event loop
   */
  query(query: HeatmapQuery, yieldIfDue: () => MaybePromise<void> = () => {}): Promise<Heatmap> {
    return buildHeatmap(this.#history, query, yieldIfDue)
  }

  /** Records the traffic in a region heartbeat. @param seconds length of the reported interval, which ends now */
  record(region: HeatmapRange, traffic: Traffic, seconds: number): void {
    const nowMs = this.#clock.unixMs()
    const fromMs = nowMs - seconds * 1000
    const current = this.#columnAt(nowMs, fromMs)
    const earlier = this.#earlier
    // Traffic from before the start of the earlier column is also attributed to that column. The resulting inaccuracy
    // is small unless heartbeats are too infrequent.
    const earlierMs = earlier === undefined ? 0 : Math.max(0, current.startMs - fromMs)
    const currentMs = nowMs - Math.max(current.startMs, fromMs)
    const hasDuration = earlierMs + currentMs > 0
    const earlierShare = hasDuration ? earlierMs / (earlierMs + currentMs) : 0
    current.hasHeartbeat = true
    if (earlier !== undefined && earlierShare > 0) earlier.hasHeartbeat = true
    this.#rows.record(region, traffic, earlierShare, 1 - earlierShare)
  }

  /** Closes the open columns and persists the history. `record` must not be called afterwards. */
  async close(): Promise<void> {
    const { startMs, endMs } = this.#current ?? { startMs: 0, endMs: 0 }
    this.#rotateColumns()
    const closedAtMs = Math.min(floorToSecond(this.#clock.unixMs()), endMs)
    if (this.#earlier !== undefined && closedAtMs > startMs) {
      this.#earlier = { ...this.#earlier, endMs: closedAtMs }
      this.#closeEarlierColumn()
    }
    await this.#save()
  }

  /** Returns the column for the current time, closing older ones. @param fromMs start of the interval being recorded */
  #columnAt(nowMs: number, fromMs: number): OpenColumn {
    const first = this.#earlier ?? this.#current
    if (first !== undefined && nowMs < first.startMs) {
      // The clock stepped backward. Discard the data that would overlap the new columns.
      this.#earlier = undefined
      this.#current = undefined
      this.#rows.clear()
    }
    if (this.#current !== undefined && nowMs >= this.#current.endMs) {
      const { endMs } = this.#current
      this.#rotateColumns()
      if (nowMs < endMs + this.#columnMs) this.#current = openColumn(endMs, endMs + this.#columnMs)
      else this.#closeEarlierColumn()
    }
    this.#current ??= this.#openFirstColumns(nowMs, fromMs)
    return this.#current
  }

  /**
   * Opens the first columns after startup or a gap. The first heartbeat reports past traffic, so an earlier column may
   * be opened too.
   */
  #openFirstColumns(nowMs: number, fromMs: number): OpenColumn {
    this.#history.truncateAfter(nowMs)
    const startMs = floorToSecond(Math.max(fromMs, this.#history.columns.at(-1)?.endMs ?? 0))
    const boundaryMs = Math.floor(nowMs / this.#columnMs) * this.#columnMs
    if (startMs < boundaryMs) this.#earlier = openColumn(startMs, boundaryMs)
    return openColumn(Math.max(startMs, boundaryMs), boundaryMs + this.#columnMs)
  }

  /** Closes the earlier column and makes the current column the earlier one. */
  #rotateColumns(): void {
    this.#closeEarlierColumn()
    this.#earlier = this.#current
    this.#current = undefined
  }

  #closeEarlierColumn(): void {
    const ended = this.#earlier
    this.#earlier = undefined
    const startKeys = this.#rows.startKeys
    const sums = this.#rows.closeColumn()
    // An interval without heartbeats remains a gap.
    if (ended === undefined || !ended.hasHeartbeat) return
    this.#history.add(ended, startKeys, sums)
    this.#rows.rebalanceRows()
    if (++this.#unsavedColumnCount < saveIntervalColumns) return
    this.#unsavedColumnCount = 0
    void this.#save()
  }

  /**
   * Saves the history. A failure is ignored, because losing history is not fatal. If the metadata cannot be written,
   * other commits will report the error to their callers.
   */
  async #save(): Promise<void> {
    try {
      await this.#storage.save(this.#history)
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
    }
  }
}

/** Columns are aligned to seconds, because the HTTP API uses seconds. */
function floorToSecond(ms: number): number {
  return Math.floor(ms / 1000) * 1000
}

function openColumn(startMs: number, endMs: number): OpenColumn {
  return { startMs, endMs, hasHeartbeat: false }
}
