import type { QueryCounts, RegionId, StoreId } from '@stratakv/core'
import type { RegionState } from '../regions/region-state.ts'

/** Whether traffic consists of writes or reads. */
export type FlowKind = 'write' | 'read'

/** Per-second traffic of a region or store. */
export interface Flow {
  readonly bytes: number
  readonly keys: number
  /** Client requests. */
  readonly queries: number
}

type MutableFlow = { -readonly [Dimension in keyof Flow]: number }

const dimensions = ['bytes', 'keys', 'queries'] as const

/** Sums the read or the write requests. */
export function countQueries(queries: QueryCounts | undefined, kind: FlowKind): number {
  if (queries === undefined) return 0
  const reads = (queries.get ?? 0) + (queries.scan ?? 0)
  return kind === 'read' ? reads : Object.values(queries).reduce((sum, count) => sum + count, -reads)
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
  write: { bytes: 1024, keys: 32, queries: 32 },
  read: { bytes: 8 * 1024, keys: 128, queries: 128 },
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
 * A region with this many requests per second takes a noticeable share of its store's single core. It is hot even if
 * all other regions are as busy, as they are after load-based splits, and is measured in shorter windows.
 */
const busyQueryRate = 250
const minBusyMeasurementSeconds = 5
/**
 * Number of consecutive cold measurements after which a region is no longer hot. A single cold measurement may be
 * noise.
 */
const maxColdCount = 2

const kinds: readonly FlowKind[] = ['write', 'read']
const noFlow: Flow = { bytes: 0, keys: 0, queries: 0 }

interface Entry {
  readonly regionId: RegionId
  readonly kind: FlowKind
  /** Totals reported since the last measurement. */
  totals: MutableFlow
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
  readonly #loads = new Map<string, MutableFlow>()
  readonly #totals: Readonly<Record<FlowKind, MutableFlow>> = {
    write: { ...noFlow },
    read: { ...noFlow },
  }
  readonly #regionCount: () => number

  /** @param regionCount returns the total number of regions, with or without traffic */
  constructor(regionCount: () => number) {
    this.#regionCount = regionCount
  }

  /** Handles an accepted heartbeat. */
  record(state: RegionState): void {
    this.#record('write', state, {
      bytes: state.bytesWritten,
      keys: state.keysWritten,
      queries: state.writeQueries ?? 0,
    })
    this.#record('read', state, { bytes: state.bytesRead, keys: state.keysRead, queries: state.readQueries ?? 0 })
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

  #record(kind: FlowKind, { region, leader, flowSeconds }: RegionState, reported: Flow): void {
    let entry = this.#entries[kind].get(region.id)
    if (entry === undefined) {
      if (dimensions.every((dimension) => reported[dimension] === 0) || flowSeconds <= 0) return
      entry = {
        regionId: region.id,
        kind,
        totals: { ...noFlow },
        seconds: 0,
        flow: noFlow,
        hotDegree: 0,
        coldCount: 0,
        leader: 0,
        peers: [],
      }
      this.#entries[kind].set(region.id, entry)
    }

    this.#updateLoads(entry, -1)
    entry.leader = leader?.storeId ?? 0
    entry.peers = kind === 'write' ? region.peers.map(({ storeId }) => storeId) : [entry.leader]

    if (flowSeconds > 0) {
      addTo(entry.totals, reported, 1)
      entry.seconds += flowSeconds
    }
    const isBusy = entry.totals.queries >= busyQueryRate * entry.seconds
    if (entry.seconds >= (isBusy ? minBusyMeasurementSeconds : minMeasurementSeconds)) this.#measure(entry)

    if (entry.hotDegree === 0 && entry.seconds === 0 && dimensions.every((dimension) => entry.flow[dimension] < 1)) {
      this.#entries[kind].delete(region.id)
      return
    }
    this.#updateLoads(entry, 1)
  }

  #measure(entry: Entry): void {
    const measured = mapFlow((dimension) => entry.totals[dimension] / entry.seconds)
    const isFirstMeasurement = entry.flow === noFlow
    entry.flow = isFirstMeasurement
      ? measured
      : mapFlow((dimension) => (entry.flow[dimension] + measured[dimension]) / 2)
    entry.totals = { ...noFlow }
    entry.seconds = 0
    const [minFlow, total] = [minHotFlows[entry.kind], this.#totals[entry.kind]]
    const thresholdFraction = hotRatio / Math.max(1, this.#regionCount())
    const exceedsThreshold = (dimension: keyof Flow) =>
      measured[dimension] >=
      Math.max(minFlow[dimension], (total[dimension] + entry.flow[dimension]) * thresholdFraction)
    const isHot = dimensions.some(exceedsThreshold) || measured.queries >= busyQueryRate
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

  #mutableLoad(key: string): MutableFlow {
    let load = this.#loads.get(key)
    if (load === undefined) {
      load = { ...noFlow }
      this.#loads.set(key, load)
    }
    return load
  }
}

/** The statistics of regions that have always had the traffic of their last heartbeat, and so reach any hot degree. */
export function steadyFlows(states: readonly RegionState[]): FlowStats {
  const flows = new RegionFlows(() => states.length)
  const measurements = states.filter(({ flowSeconds }) => flowSeconds > 0).map(scaleToMeasurement)
  // In the first round, the mean flow lacks the later regions. Further rounds cool down what was taken for hot then.
  for (let round = 0; round <= maxColdCount; round++) for (const state of measurements) flows.record(state)
  return {
    hot: (kind) => flows.hot(kind, 1),
    isHot: (id) => flows.isHot(id, 1),
    load: (kind, role, id) => flows.load(kind, role, id),
  }
}

function scaleToMeasurement(state: RegionState): RegionState {
  const scale = (total = 0) => (total * minMeasurementSeconds) / state.flowSeconds
  return {
    ...state,
    flowSeconds: minMeasurementSeconds,
    bytesWritten: scale(state.bytesWritten),
    keysWritten: scale(state.keysWritten),
    writeQueries: scale(state.writeQueries),
    bytesRead: scale(state.bytesRead),
    keysRead: scale(state.keysRead),
    readQueries: scale(state.readQueries),
  }
}

/** Adds or subtracts a flow. The sums are clamped at 0, because rounding errors could make them negative. */
function addTo(sum: MutableFlow, flow: Flow, sign: 1 | -1): void {
  for (const dimension of dimensions) sum[dimension] = Math.max(0, sum[dimension] + sign * flow[dimension])
}

export function mapFlow(rateOf: (dimension: keyof Flow) => number): Flow {
  return { bytes: rateOf('bytes'), keys: rateOf('keys'), queries: rateOf('queries') }
}

function loadKey(kind: FlowKind, role: FlowRole, id: StoreId): string {
  return `${kind} ${role} ${id}`
}
