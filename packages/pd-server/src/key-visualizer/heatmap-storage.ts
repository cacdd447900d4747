import type { Metadata, MetadataChange } from '../metadata.ts'
import { HeatmapBoundaries } from './heatmap-boundaries.ts'
import { HeatmapColumn } from './heatmap-column.ts'
import { HeatmapHistory } from './heatmap-history.ts'

/** The key of the row boundaries. In the persisted keys, `key_heat` is Key Visualizer and `borders` are boundaries. */
export const boundariesKey = 'key_heat/1/borders'
export const columnPrefix = 'key_heat/1/column/'

/**
 * Persists the heatmap history in the metadata, so that it survives restarts and is replicated to other PD members.
 * Only changed columns are written. The keys contain the format version, so entries of another version are ignored.
 */
export class HeatmapStorage {
  readonly #metadata: Metadata
  /** The persisted column for each start time; `undefined` if a failed save left its state unknown. */
  readonly #saved = new Map<number, HeatmapColumn | undefined>()
  #savedVersion = 0

  constructor(metadata: Metadata) {
    this.#metadata = metadata
  }

  /**
   * Loads the persisted history, or returns an empty history if there is none.
   * @param columnMs width of the narrowest columns
   */
  load(columnMs: number): HeatmapHistory {
    const boundaries = this.#metadata.get(boundariesKey)
    if (boundaries === undefined) return new HeatmapHistory(columnMs)
    const columns = this.#metadata.entries(columnPrefix).map(([, bytes]) => new HeatmapColumn(bytes))
    for (const column of columns) this.#saved.set(column.startMs, column)
    return new HeatmapHistory(columnMs, HeatmapBoundaries.decode(boundaries), columns)
  }

  /**
   * Saves boundaries and columns in one commit, because neither can be interpreted without the other. Resolves when the
   * commit is durable.
   */
  async save({ boundaries, columns }: HeatmapHistory): Promise<void> {
    const current = new Map(columns.map((column) => [column.startMs, column]))
    const changed = [...current].filter(([startMs, column]) => this.#saved.get(startMs) !== column)
    const removed = [...this.#saved.keys()].filter((startMs) => !current.has(startMs))
    if (changed.length + removed.length === 0) return
    const changes: MetadataChange[] = [
      ...changed.map(([startMs, column]) => ({ key: columnKey(startMs), value: column.bytes })),
      ...removed.map((startMs) => ({ key: columnKey(startMs), value: undefined })),
    ]
    for (const [startMs, column] of changed) this.#saved.set(startMs, column)
    for (const startMs of removed) this.#saved.delete(startMs)
    if (boundaries.version !== this.#savedVersion) changes.push({ key: boundariesKey, value: boundaries.encode() })
    this.#savedVersion = boundaries.version
    try {
      await this.#metadata.commit(changes)
    } catch (error) {
      // Retry all of these changes on the next save.
      for (const startMs of [...changed.map(([start]) => start), ...removed]) this.#saved.set(startMs, undefined)
      this.#savedVersion = 0
      throw error
    }
  }
}

/** Zero-padded, so that the keys sort by time. */
function columnKey(startMs: number): string {
  return columnPrefix + startMs.toString().padStart(15, '0')
}
