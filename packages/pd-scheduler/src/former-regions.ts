import { compareBytes, type Region, type RegionId } from '@stratakv/core'
import type { RegionState } from './region-state.ts'
import { type HasRegion, RegionTree } from './region-tree.ts'

/** Finds regions for clients. */
export interface RegionRoutes {
  byId(id: RegionId): RegionState | undefined
  /** The region that holds `key`. */
  byKey(key: Uint8Array): RegionState | undefined
  /** The neighbour before the region that holds `key`. */
  previousByKey(key: Uint8Array): RegionState | undefined
  /** Regions that overlap `[start, end)`. An empty `end` means no limit; a `limit` of 0 means all. */
  scan(start: Uint8Array, end: Uint8Array, limit: number): RegionState[]
}

/**
 * Regions for keys that no report covers at the moment. After a split, each part is reported by its own leader, in any order, and the new
 * part has to elect one first. Until then, clients are sent to the region that held the key before. The store there knows the present
 * regions and tells the client. Without an answer the client would have to wait and ask again.
 *
 * Only clients see these regions. Scheduling sees the regions as they were reported.
 */
export class FormerRegions implements RegionRoutes {
  readonly #reported: RegionTree<RegionState>
  readonly #byId: ReadonlyMap<RegionId, RegionState>
  /** The parts of former regions that are still uncovered. Invariant: none overlaps a reported region. */
  readonly #uncovered = new RegionTree<RegionState>()

  constructor(reported: RegionTree<RegionState>, byId: ReadonlyMap<RegionId, RegionState>) {
    this.#reported = reported
    this.#byId = byId
  }

  /**
   * Updates the uncovered parts after `region` was reported. `old` are the regions that it has replaced,
   * and its own earlier form if the range has changed.
   */
  replaced(region: Region, old: readonly RegionState[]): void {
    if (old.length === 0 && this.#uncovered.count === 0) return
    const touched = this.#uncovered.scan(region.startKey, region.endKey, 0)
    for (const part of touched) this.#uncovered.remove(part)
    for (const state of [...touched, ...old]) {
      for (const gap of gapsWithin(this.#reported, state.region)) {
        this.#uncovered.replace({ ...state, region: { ...state.region, ...gap } })
      }
    }
  }

  byId(id: RegionId): RegionState | undefined {
    return this.#byId.get(id) ?? this.#uncovered.scan(noKey, noKey, 0).find(({ region }) => region.id === id)
  }

  byKey(key: Uint8Array): RegionState | undefined {
    return this.#reported.find(key) ?? this.#uncovered.find(key)
  }

  previousByKey(key: Uint8Array): RegionState | undefined {
    const startKey = this.byKey(key)?.region.startKey
    return startKey && (this.#reported.findEndingAt(startKey) ?? this.#uncovered.findEndingAt(startKey))
  }

  scan(start: Uint8Array, end: Uint8Array, limit: number): RegionState[] {
    const found = this.#reported.scan(start, end, limit)
    const uncovered = this.#uncovered.count === 0 ? [] : this.#uncovered.scan(start, end, limit)
    if (uncovered.length === 0) return found
    const all = [...found, ...uncovered].sort((a, b) => compareBytes(a.region.startKey, b.region.startKey))
    return limit === 0 ? all : all.slice(0, limit)
  }
}

type KeyRange = Pick<Region, 'startKey' | 'endKey'>

const noKey = new Uint8Array(0)

/** The parts of a range that no entry of the tree covers. */
function gapsWithin(tree: RegionTree<HasRegion>, { startKey, endKey }: KeyRange): KeyRange[] {
  const gaps: KeyRange[] = []
  let from = startKey
  for (const { region } of tree.scan(startKey, endKey, 0)) {
    if (compareBytes(region.startKey, from) > 0) gaps.push({ startKey: from, endKey: region.startKey })
    if (region.endKey.length === 0) return gaps
    from = region.endKey
  }
  if (endKey.length === 0 || compareBytes(from, endKey) < 0) gaps.push({ startKey: from, endKey })
  return gaps
}
