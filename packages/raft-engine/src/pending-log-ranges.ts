import type { LogIndex, RaftLogChange, RegionId } from '@stratakv/core'
import { assert, raftLogCompactedError, raftLogGapError } from '@stratakv/core/internal'

/** The index range `[firstIndex, nextIndex)` of a region's Raft log. A region without entries has no range. */
export interface LogRange {
  readonly firstIndex: LogIndex
  readonly nextIndex: LogIndex
}

/**
 * Tracks each region's log range as it will be after the pending writes. A new write is validated against these ranges
 * before anything is written to disk. Only regions that the pending writes change are stored.
 */
export class PendingLogRanges {
  readonly #current: (regionId: RegionId) => LogRange | undefined
  readonly #pending = new Map<RegionId, LogRange | undefined>()

  /** `current` returns a region's range without the pending writes. */
  constructor(current: (regionId: RegionId) => LogRange | undefined) {
    this.#current = current
  }

  /** Adds the changes of a write. If any is invalid, none is added. @throws RAFT_LOG_GAP, RAFT_LOG_COMPACTED */
  apply(changes: readonly RaftLogChange[]): void {
    // The old ranges, restored after an error. Most writes have few changes, so this is cheap.
    const undo: (readonly [RegionId, boolean, LogRange | undefined])[] = []
    const set = (regionId: RegionId, range: LogRange | undefined): void => {
      undo.push([regionId, this.#pending.has(regionId), this.#pending.get(regionId)])
      this.#pending.set(regionId, range)
    }

    try {
      for (const change of changes) {
        assert(isNonNegativeInteger(change.regionId), 'region id must be a non-negative safe integer')
        switch (change.type) {
          case 'append': {
            if (change.entries.length > 0) set(change.regionId, rangeAfterAppend(this.range(change.regionId), change))
            break
          }
          case 'compact': {
            assert(isNonNegativeInteger(change.index), 'index must be a non-negative safe integer')
            const range = this.range(change.regionId)
            if (range === undefined || change.index <= range.firstIndex) break
            set(change.regionId, change.index < range.nextIndex ? { ...range, firstIndex: change.index } : undefined)
            break
          }
          case 'clean':
            set(change.regionId, undefined)
            break
          case 'put':
          case 'delete':
            assert(change.key.length > 0, 'key must not be empty')
        }
      }
    } catch (error) {
      for (const [regionId, existed, range] of undo.reverse()) {
        if (existed) this.#pending.set(regionId, range)
        else this.#pending.delete(regionId)
      }
      throw error
    }
  }

  has(regionId: RegionId): boolean {
    return this.#pending.has(regionId)
  }

  range(regionId: RegionId): LogRange | undefined {
    return this.#pending.has(regionId) ? this.#pending.get(regionId) : this.#current(regionId)
  }
}

function isNonNegativeInteger(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}

function rangeAfterAppend(
  range: LogRange | undefined,
  { regionId, firstIndex, entries }: Extract<RaftLogChange, { type: 'append' }>,
): LogRange {
  const nextIndex = firstIndex + entries.length
  assert(
    isNonNegativeInteger(firstIndex) && isNonNegativeInteger(nextIndex),
    'index must be a non-negative safe integer',
  )
  if (range === undefined) return { firstIndex, nextIndex }
  if (firstIndex < range.firstIndex) throw raftLogCompactedError(regionId, firstIndex, range.firstIndex)
  if (firstIndex > range.nextIndex) throw raftLogGapError(regionId, firstIndex, range.nextIndex)
  return { firstIndex: range.firstIndex, nextIndex }
}
