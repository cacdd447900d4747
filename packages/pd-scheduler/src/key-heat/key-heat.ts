import { type Clock, type MaybePromise, StrataError } from '@stratakv/core'
import type { Metadata } from '../metadata.ts'
import type { HeatHistory } from './heat-history.ts'
import { type HeatMap, type HeatMapQuery, heatMap } from './heat-map.ts'
import { HeatRecords } from './heat-records.ts'
import { type HeatRange, HeatRows } from './heat-rows.ts'
import type { Traffic } from './traffic.ts'

export interface KeyHeatDeps {
  readonly clock: Clock
  readonly metadata: Metadata
}

export interface KeyHeatOptions {
  /**
   * Width of the newest columns in ms. Regions have to report at least this often. All widths grow with it, and so does the time that is kept:
   * 5 weeks with columns of one minute.
   */
  readonly columnMs: number
}

export const defaultKeyHeatOptions: KeyHeatOptions = { columnMs: 60_000 }

/** Most rows of a column. With {@link HeatHistory} that makes at most 16 MiB for all columns and borders. */
const maxRowCount = 2048
/** The history is saved each time when this many columns are new. A crash loses no more than them. */
const savedColumnCount = 5

interface OpenColumn {
  /** Unix ms. */
  readonly startMs: number
  readonly endMs: number
  /** False until a report tells something about this time. */
  isReported: boolean
}

/**
 * Remembers for weeks which keys were read and written how much, from the reports of regions: time against key ranges, as a heat map shows
 * it. It has no timer. Columns end with the first report after their time.
 *
 * A region reports what has happened since its last report, so that two columns are open: the present one and the one before it.
 */
export class KeyHeat {
  readonly #clock: Clock
  readonly #columnMs: number
  readonly #records: HeatRecords
  readonly #history: HeatHistory
  readonly #rows: HeatRows
  /** Absent: the present column is the first one after a start or a gap. */
  #earlier: OpenColumn | undefined
  #present: OpenColumn | undefined
  #unsavedCount = 0

  /** @internal Made by the placement driver. */
  constructor({ clock, metadata }: KeyHeatDeps, { columnMs }: KeyHeatOptions) {
    this.#clock = clock
    this.#columnMs = columnMs
    this.#records = new HeatRecords(metadata)
    this.#history = this.#records.load(columnMs)
    this.#rows = new HeatRows(this.#history.borders.rowsOf(this.#history.borders.version), maxRowCount)
  }

  /** @internal The complete columns. */
  get history(): HeatHistory {
    return this.#history
  }

  /**
   * Draws a part of what is known.
   * @param pause called after every few columns, so that a large map does not hold up others
   */
  map(query: HeatMapQuery, pause: () => MaybePromise<void> = () => {}): Promise<HeatMap> {
    return heatMap(this.#history, query, pause)
  }

  /** Counts what a region has reported. @param seconds the time in which that has happened; it ends now */
  note(region: HeatRange, traffic: Traffic, seconds: number): void {
    const nowMs = this.#clock.unixMs()
    const fromMs = nowMs - seconds * 1000
    const present = this.#columnAt(nowMs, fromMs)
    const earlier = this.#earlier
    // What happened before both columns is counted in the earlier one. That is little, unless regions report too seldom.
    const earlierMs = earlier === undefined ? 0 : Math.max(0, present.startMs - fromMs)
    const presentMs = nowMs - Math.max(present.startMs, fromMs)
    const isKnown = earlierMs + presentMs > 0
    const earlierShare = isKnown ? earlierMs / (earlierMs + presentMs) : 0
    present.isReported = true
    if (earlier !== undefined && earlierShare > 0) earlier.isReported = true
    this.#rows.count(region, traffic, earlierShare, 1 - earlierShare)
  }

  /** Ends the open columns where they are, and saves everything. Nothing may be noted afterwards. */
  async close(): Promise<void> {
    const { startMs, endMs } = this.#present ?? { startMs: 0, endMs: 0 }
    this.#endPresent()
    const closedMs = Math.min(wholeSecond(this.#clock.unixMs()), endMs)
    if (this.#earlier !== undefined && closedMs > startMs) {
      this.#earlier = { ...this.#earlier, endMs: closedMs }
      this.#endEarlier()
    }
    await this.#save()
  }

  /** The column for the present time. Ends those before it. @param fromMs when the traffic began that is to be counted */
  #columnAt(nowMs: number, fromMs: number): OpenColumn {
    const first = this.#earlier ?? this.#present
    if (first !== undefined && nowMs < first.startMs) {
      // The clock was set back. What is known of the time from now on would be in the way.
      this.#earlier = undefined
      this.#present = undefined
      this.#rows.clear()
    }
    if (this.#present !== undefined && nowMs >= this.#present.endMs) {
      const { endMs } = this.#present
      this.#endPresent()
      if (nowMs < endMs + this.#columnMs) this.#present = openColumn(endMs, endMs + this.#columnMs)
      else this.#endEarlier()
    }
    this.#present ??= this.#begin(nowMs, fromMs)
    return this.#present
  }

  /** Opens columns after a start or a gap. The first report also tells something about the time before now. */
  #begin(nowMs: number, fromMs: number): OpenColumn {
    this.#history.dropFrom(nowMs)
    const startMs = wholeSecond(Math.max(fromMs, this.#history.columns.at(-1)?.endMs ?? 0))
    const borderMs = Math.floor(nowMs / this.#columnMs) * this.#columnMs
    if (startMs < borderMs) this.#earlier = openColumn(startMs, borderMs)
    return openColumn(Math.max(startMs, borderMs), borderMs + this.#columnMs)
  }

  /** The present column becomes the earlier one. */
  #endPresent(): void {
    this.#endEarlier()
    this.#earlier = this.#present
    this.#present = undefined
  }

  #endEarlier(): void {
    const ended = this.#earlier
    this.#earlier = undefined
    const startKeys = this.#rows.startKeys
    const sums = this.#rows.endColumn()
    // When nobody has reported, the time stays a gap.
    if (ended === undefined || !ended.isReported) return
    this.#history.add(ended, startKeys, sums)
    this.#rows.refine()
    if (++this.#unsavedCount < savedColumnCount) return
    this.#unsavedCount = 0
    void this.#save()
  }

  /** When the metadata can be changed no more, those who wait for other commits are told. A history that is not saved is no failure. */
  async #save(): Promise<void> {
    try {
      await this.#records.save(this.#history)
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
    }
  }
}

/** Columns begin and end with a second, because those who ask for them count in seconds. */
function wholeSecond(ms: number): number {
  return Math.floor(ms / 1000) * 1000
}

function openColumn(startMs: number, endMs: number): OpenColumn {
  return { startMs, endMs, isReported: false }
}
