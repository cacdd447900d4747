import type { RegionId, StoreId } from '@stratakv/core'
import type { RegionState } from '../regions/region-state.ts'

export type FlowKind = 'write' | 'read'

/** Per-second traffic of a region or store. */
export interface Flow {
  readonly bytes: number
  readonly keys: number
}

/** `leader`: the flow of the store's leaders. `peer`: the flow of all its replicas. Only leaders serve reads. */
export type FlowRole = 'leader' | 'peer'

/** A region whose traffic is above the hot threshold. */
export interface HotRegion {
  readonly regionId: RegionId
  /** Exponential moving average of the measurements. */
  readonly flow: Flow
  /** Number of consecutive hot measurements. */
  readonly hotDegree: number
}

/** Traffic statistics of regions and stores, from region heartbeats. */
export interface FlowStats {
  /** Regions with at least `minHotDegree` consecutive hot measurements, unordered. */
  hot(kind: FlowKind, minHotDegree: number): HotRegion[]
  /** True if the region is write-hot or read-hot. Only the hot region scheduler balances such regions. */
  isHot(id: RegionId, minHotDegree: number): boolean
  /** The flow of all regions on a store. */
  load(kind: FlowKind, role: FlowRole, id: StoreId): Flow
}

/** Minimum per-second flow of a hot region (pd v6.1.0, server/statistics/hot_peer_cache.go). */
const minHotFlows: Readonly<Record<FlowKind, Flow>> = {
  write: { bytes: 1024, keys: 32 },
  read: { bytes: 8 * 1024, keys: 128 },
}

/**
 * Minimum ratio of a hot region's flow to the mean region flow. PD has no such threshold, so under uniform load it
 * considers all regions hot, and its balance schedulers, which skip hot regions, move nothing.
 */
const hotRatio = 1.5
/**
 * Minimum length of one measurement window. The flow reported by consecutive heartbeats is accumulated until their
 * intervals add up to this length. Regions report every 60 s, but also immediately on a change, and rates over such
 * short intervals are noisy.
 */
const minMeasurementSeconds = 30
/**
 * Number of consecutive cold measurements after which a region is no longer hot. A single cold measurement may be
 * noise.
 */
const maxColdCount = 2

const kinds: readonly FlowKind[] = ['write', 'read']
const noFlow: Flow = { bytes: 0, keys: 0 }

interface Entry {
  readonly regionId: RegionId
  readonly kind: FlowKind
  /** Totals reported since the last measurement. */
  bytes: number
  keys: number
  seconds: number
  flow: Flow
  hotDegree: number
  coldCount: number
  leader: StoreId
  peers: readonly StoreId[]
}

/**
 * Tracks the traffic of each region and sums it per store. Only regions with traffic use memory, about 300 bytes each.
 * When a region moves, its flow is attributed to the new store immediately.
 */
export class RegionFlows implements FlowStats {
  readonly #entries: Readonly<Record<FlowKind, Map<RegionId, Entry>>> = { write: new Map(), read: new Map() }
  /** The entries whose hot degree is above 0. */
  readonly #hot: Readonly<Record<FlowKind, Set<Entry>>> = { write: new Set(), read: new Set() }
  readonly #loads = new Map<string, { bytes: number; keys: number }>()
  readonly #totals: Readonly<Record<FlowKind, { bytes: number; keys: number }>> = {
    write: { bytes: 0, keys: 0 },
    read: { bytes: 0, keys: 0 },
  }
  readonly #regionCount: () => number

  /** @param regionCount returns the total number of regions, with or without traffic */
  constructor(regionCount: () => number) {
    this.#regionCount = regionCount
  }

  /** Handles an accepted heartbeat. */
  record(state: RegionState): void {
    this.#record('write', state, state.bytesWritten, state.keysWritten)
    this.#record('read', state, state.bytesRead, state.keysRead)
  }

  /** Called when a region no longer exists. */
  remove(id: RegionId): void {
    for (const kind of kinds) {
      const entry = this.#entries[kind].get(id)
      if (entry !== undefined) this.#delete(entry)
    }
  }

  hot(kind: FlowKind, minHotDegree: number): HotRegion[] {
    return [...this.#hot[kind]].filter(({ hotDegree }) => hotDegree >= minHotDegree)
  }

  isHot(id: RegionId, minHotDegree: number): boolean {
    return kinds.some((kind) => (this.#entries[kind].get(id)?.hotDegree ?? 0) >= minHotDegree)
  }

  load(kind: FlowKind, role: FlowRole, id: StoreId): Flow {
    return this.#loads.get(loadKey(kind, role, id)) ?? noFlow
  }

  #record(kind: FlowKind, { region, leader, flowSeconds }: RegionState, bytes: number, keys: number): void {
    let entry = this.#entries[kind].get(region.id)
    if (entry === undefined) {
      if ((bytes === 0 && keys === 0) || flowSeconds <= 0) return
      entry = {
        ...{ regionId: region.id, kind, bytes: 0, keys: 0, seconds: 0, flow: noFlow },
        ...{ hotDegree: 0, coldCount: 0, leader: 0, peers: [] },
      }
      this.#entries[kind].set(region.id, entry)
    }
    this.#updateLoads(entry, -1)
    entry.leader = leader?.storeId ?? 0
    entry.peers = kind === 'write' ? region.peers.map(({ storeId }) => storeId) : [entry.leader]
    if (flowSeconds > 0) {
      entry.bytes += bytes
      entry.keys += keys
      entry.seconds += flowSeconds
    }
    if (entry.seconds >= minMeasurementSeconds) this.#measure(entry)
    if (entry.hotDegree === 0 && entry.seconds === 0 && entry.flow.bytes < 1 && entry.flow.keys < 1) {
      this.#entries[kind].delete(region.id)
      return
    }
    this.#updateLoads(entry, 1)
  }

  #measure(entry: Entry): void {
    const measured = { bytes: entry.bytes / entry.seconds, keys: entry.keys / entry.seconds }
    const isFirstMeasurement = entry.flow === noFlow
    entry.flow = isFirstMeasurement
      ? measured
      : { bytes: (entry.flow.bytes + measured.bytes) / 2, keys: (entry.flow.keys + measured.keys) / 2 }
    entry.bytes = 0
    entry.keys = 0
    entry.seconds = 0
    const [minFlow, total] = [minHotFlows[entry.kind], this.#totals[entry.kind]]
    const thresholdFraction = hotRatio / Math.max(1, this.#regionCount())
    const exceedsThreshold = (dimension: keyof Flow) =>
      measured[dimension] >=
      Math.max(minFlow[dimension], (total[dimension] + entry.flow[dimension]) * thresholdFraction)
    const isHot = exceedsThreshold('bytes') || exceedsThreshold('keys')
    entry.coldCount = isHot ? 0 : entry.coldCount + 1
    if (isHot) entry.hotDegree++
    else if (entry.coldCount >= maxColdCount) entry.hotDegree = 0
    if (entry.hotDegree > 0) this.#hot[entry.kind].add(entry)
    else this.#hot[entry.kind].delete(entry)
  }

  #delete(entry: Entry): void {
    this.#updateLoads(entry, -1)
    this.#entries[entry.kind].delete(entry.regionId)
    this.#hot[entry.kind].delete(entry)
  }

  #updateLoads({ kind, flow, leader, peers }: Entry, sign: 1 | -1): void {
    if (flow === noFlow) return
    addTo(this.#totals[kind], flow, sign)
    addTo(this.#mutableLoad(loadKey(kind, 'leader', leader)), flow, sign)
    for (const id of peers) addTo(this.#mutableLoad(loadKey(kind, 'peer', id)), flow, sign)
  }

  #mutableLoad(key: string): { bytes: number; keys: number } {
    let load = this.#loads.get(key)
    if (load === undefined) {
      load = { bytes: 0, keys: 0 }
      this.#loads.set(key, load)
    }
    return load
  }
}

/** Adds or subtracts a flow. The sums are clamped at 0, because rounding errors could make them negative. */
function addTo(sum: { bytes: number; keys: number }, { bytes, keys }: Flow, sign: 1 | -1): void {
  sum.bytes = Math.max(0, sum.bytes + sign * bytes)
  sum.keys = Math.max(0, sum.keys + sign * keys)
}

function loadKey(kind: FlowKind, role: FlowRole, id: StoreId): string {
  return `${kind} ${role} ${id}`
}
