import type { Metadata, MetadataChange } from '../metadata.ts'
import { HeatBorders } from './heat-borders.ts'
import { HeatColumn } from './heat-column.ts'
import { HeatHistory } from './heat-history.ts'

export const bordersKey = 'key_heat/1/borders'
export const columnPrefix = 'key_heat/1/column/'

/**
 * Persists the heatmap history in the metadata, so that it survives restarts and is replicated to other members. Only
 * changed columns are written. The keys contain the format version, so entries of another version are ignored.
 */
export class HeatRecords {
  readonly #metadata: Metadata
  /** The persisted column for each start time; `undefined` if its state is unknown. */
  readonly #saved = new Map<number, HeatColumn | undefined>()
  #savedVersion = 0

  constructor(metadata: Metadata) {
    this.#metadata = metadata
  }

  /** The saved history, or an empty one. @param columnMs width of the narrowest columns */
  load(columnMs: number): HeatHistory {
    const borders = this.#metadata.get(bordersKey)
    if (borders === undefined) return new HeatHistory(columnMs)
    const columns = this.#metadata.entries(columnPrefix).map(([, bytes]) => new HeatColumn(bytes))
    for (const column of columns) this.#saved.set(column.startMs, column)
    return new HeatHistory(columnMs, HeatBorders.decode(borders), columns)
  }

  /**
   * Saves boundaries and columns in one commit, because neither can be read without the other. Resolves when that is
   * durable.
   */
  async save({ borders, columns }: HeatHistory): Promise<void> {
    const present = new Map(columns.map((column) => [column.startMs, column]))
    const changed = [...present].filter(([startMs, column]) => this.#saved.get(startMs) !== column)
    const gone = [...this.#saved.keys()].filter((startMs) => !present.has(startMs))
    if (changed.length + gone.length === 0) return
    const changes: MetadataChange[] = [
      ...changed.map(([startMs, column]) => ({ key: columnKey(startMs), value: column.bytes })),
      ...gone.map((startMs) => ({ key: columnKey(startMs), value: undefined })),
    ]
    for (const [startMs, column] of changed) this.#saved.set(startMs, column)
    for (const startMs of gone) this.#saved.delete(startMs)
    if (borders.version !== this.#savedVersion) changes.push({ key: bordersKey, value: borders.encode() })
    this.#savedVersion = borders.version
    try {
      await this.#metadata.commit(changes)
    } catch (error) {
      // Retry all of these changes on the next save.
      for (const startMs of [...changed.map(([start]) => start), ...gone]) this.#saved.set(startMs, undefined)
      this.#savedVersion = 0
      throw error
    }
  }
}

/** Zero-padded, so that the keys sort by time. */
function columnKey(startMs: number): string {
  return columnPrefix + startMs.toString().padStart(15, '0')
}
