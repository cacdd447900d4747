import type { LogIndex, RegionId } from '@stratakv/core'
import type { LogItem } from './item-list.ts'

/** The inclusive index range of a region's log entries. */
export interface IndexSpan {
  readonly first: LogIndex
  readonly last: LogIndex
}

/**
 * Where appended entries start, relative to the region's existing entries.
 * - `next`: directly after the last entry.
 * - `overlap`: within the existing entries, replacing some.
 * - `hole`: after a gap.
 * - `below-first`: before the first entry.
 */
export type AppendPosition = 'next' | 'overlap' | 'hole' | 'below-first'

/** Tracks the index range of each region's entries while a queue is read. */
export class RegionSpans {
  readonly #spans = new Map<RegionId, IndexSpan>()
  readonly #regions = new Set<RegionId>()

  get regionCount(): number {
    return this.#regions.size
  }

  getSpan(regionId: RegionId): IndexSpan | undefined {
    return this.#spans.get(regionId)
  }

  /**
   * Classifies an item against the region's existing entries, so call this before passing the item to `apply`. Returns
   * `next` if the region has no entries.
   */
  classifyAppend({ regionId, firstIndex }: LogItem & { readonly type: 'entries' }): AppendPosition {
    const span = this.#spans.get(regionId)
    if (span === undefined || firstIndex === span.last + 1) return 'next'
    if (firstIndex > span.last + 1) return 'hole'
    return firstIndex < span.first ? 'below-first' : 'overlap'
  }

  apply(item: LogItem): void {
    if (item.type === 'clean') {
      this.#spans.delete(item.regionId)
      this.#regions.delete(item.regionId)
      return
    }
    this.#regions.add(item.regionId)
    if (item.type === 'compact') this.#compact(item.regionId, item.index)
    if (item.type === 'entries') this.#append(item)
  }

  /** Drops the entries of a region, but keeps the region. */
  dropEntries(regionId: RegionId): void {
    this.#spans.delete(regionId)
  }

  #append(item: LogItem & { readonly type: 'entries' }): void {
    const { regionId, firstIndex, count } = item
    const appendPosition = this.classifyAppend(item)
    // If the new entries follow a hole or start before the first entry, they replace all existing entries.
    const keepsFirstIndex = appendPosition === 'overlap' || (appendPosition === 'next' && this.#spans.has(regionId))
    const first = keepsFirstIndex ? this.#spans.get(regionId)!.first : firstIndex
    this.#spans.set(regionId, { first, last: firstIndex + count - 1 })
  }

  #compact(regionId: RegionId, index: LogIndex): void {
    const span = this.#spans.get(regionId)
    if (span === undefined || index <= span.first) return
    if (index > span.last) this.#spans.delete(regionId)
    else this.#spans.set(regionId, { first: index, last: span.last })
  }
}
