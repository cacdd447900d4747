import { compareBytes, type Region, type RegionId, type RegionRange } from '@stratakv/core'
import type { RegionState } from './region-state.ts'
import { type HasRegion, RegionTree } from './region-tree.ts'

/** Region lookups for client routing. */
export interface RegionRoutes {
  byId(id: RegionId): RegionState | undefined
  /** The region that holds `key`. */
  byKey(key: Uint8Array): RegionState | undefined
  /** The region before the one that holds `key`. */
  previousByKey(key: Uint8Array): RegionState | undefined
  /** Regions that overlap `[start, end)`. An empty `end` is unbounded, and a `limit` of 0 means no limit. */
  scan(start: Uint8Array, end: Uint8Array, limit: number): RegionState[]
}

/**
 * Routes keys that no reported region covers (a hole in the region tree) to the region that last covered them. After a
 * split, the resulting regions send their heartbeats in any order, and a new region must first elect a leader. Until
 * all of them have reported, clients are sent to the pre-split region, whose store knows the current regions and
 * redirects the clients. If PD returned no region instead, a client would have to back off and retry.
 *
 * These fallback routes are used only for client requests. Scheduling sees only reported regions.
 */
export class FallbackRegionRoutes implements RegionRoutes {
  readonly #reported: RegionTree<RegionState>
  readonly #byId: ReadonlyMap<RegionId, RegionState>
  /** The ranges of replaced regions that no reported region covers yet. Invariant: none overlaps a reported region. */
  readonly #uncovered = new RegionTree<RegionState>()

  constructor(reported: RegionTree<RegionState>, byId: ReadonlyMap<RegionId, RegionState>) {
    this.#reported = reported
    this.#byId = byId
  }

  /**
   * Updates the uncovered ranges after a heartbeat for `region`. `replaced` lists the regions that it replaced,
   * including its own previous version if its range changed.
   */
  onRegionsReplaced(region: Region, replaced: readonly RegionState[]): void {
    if (replaced.length === 0 && this.#uncovered.count === 0) return
    const overlapping = this.#uncovered.scan(region.startKey, region.endKey, 0)
    for (const entry of overlapping) this.#uncovered.remove(entry)
    for (const state of [...overlapping, ...replaced]) {
      for (const gap of gapsWithin(this.#reported, state.region)) {
        this.#uncovered.replace({ ...state, region: { ...state.region, ...gap } })
      }
    }
  }

  byId(id: RegionId): RegionState | undefined {
    return this.#byId.get(id) ?? this.#uncovered.scan(emptyKey, emptyKey, 0).find(({ region }) => region.id === id)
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

const emptyKey = new Uint8Array(0)

/** The parts of a range that no entry of the tree covers. */
function gapsWithin(tree: RegionTree<HasRegion>, { startKey, endKey }: RegionRange): RegionRange[] {
  const gaps: RegionRange[] = []
  let from = startKey
  for (const { region } of tree.scan(startKey, endKey, 0)) {
    if (compareBytes(region.startKey, from) > 0) gaps.push({ startKey: from, endKey: region.startKey })
    if (region.endKey.length === 0) return gaps
    from = region.endKey
  }
  if (endKey.length === 0 || compareBytes(from, endKey) < 0) gaps.push({ startKey: from, endKey })
  return gaps
}
