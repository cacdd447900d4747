import { type Clock, compareBytes, type Instant, type Random, type Region } from '@stratakv/core'
import type { RegionTraffic } from '../replica/region-traffic.ts'
import { type KeySample, KeySampler } from './key-sampler.ts'

/** TiKV's `split.*` keys (components/raftstore/src/store/worker/split_config.rs). */
export interface LoadSplitOptions {
  /** `split.qps-threshold`, in requests per second. 0: no limit. */
  readonly qpsThreshold: number
  /**
   * True if other stores share this machine. Writes count towards `qpsThreshold` only then, or if the region has other
   * replicas. On a lone store, a split would only make its write batches smaller. TiKV never counts writes.
   */
  readonly sharesMachine: boolean
  /** `split.byte-threshold`, in bytes read per second. 0: no limit. */
  readonly byteThreshold: number
  /** `split.detect-times`: for how many consecutive one-second checks a region must exceed a threshold. */
  readonly detectCount: number
  /** `split.sample-num`. */
  readonly samplesPerCheck: number
  /** `split.sample-threshold`. */
  readonly minSampleCount: number
  /** `split.split-balance-score`: exclusive limit of `|left - right| / (left + right)`. */
  readonly maxBalanceScore: number
  /** `split.split-contained-score`: exclusive limit of the fraction of requests that span the split key. */
  readonly maxContainedScore: number
}

export interface LoadSource {
  readonly region: Region
  readonly isLeader: boolean
  readonly traffic: Readonly<Pick<RegionTraffic, 'bytesRead' | 'queries' | 'keySampler' | 'setKeySampler'>>
}

export interface LoadSplit<Source> {
  readonly replica: Source
  /** The best split key. It comes from a request, and so may not be a valid region boundary. */
  readonly position: Uint8Array
  /** Whether another key would also divide the requests well enough. */
  accepts(key: Uint8Array): boolean
}

export const loadCheckIntervalMs = 1000
/** A region with this many requests per second sends extra heartbeats, so that PD can move it within seconds. */
const busyQueryRate = 250
const checksPerBusyHeartbeat = 6
const maxCandidateCount = 64

interface Load {
  readonly queries: number
  readonly reads: number
  readonly bytesRead: number
  readonly version: number
  /** Consecutive checks at which the region exceeded a threshold. */
  readonly hotCount: number
}

/** Finds regions to split by load (TiKV components/raftstore/src/store/worker/split_controller.rs). Does no I/O. */
export class LoadSplitter<Source extends LoadSource> {
  readonly #deps: { readonly clock: Clock; readonly random: Random; readonly options: () => LoadSplitOptions }
  readonly #loads = new WeakMap<Source, Load>()
  #checkedAt: Instant
  #checkCount = 0

  constructor(deps: { readonly clock: Clock; readonly random: Random; readonly options: () => LoadSplitOptions }) {
    this.#deps = deps
    this.#checkedAt = deps.clock.now()
  }

  /** Call every `loadCheckIntervalMs`. Returns where to split, and the busy regions whose extra heartbeat is due. */
  check(replicas: Iterable<Source>) {
    const now = this.#deps.clock.now()
    const seconds = (now - this.#checkedAt) / 1000
    this.#checkedAt = now
    const isHeartbeatDue = ++this.#checkCount % checksPerBusyHeartbeat === 0
    const options = this.#deps.options()
    const exceeds = (count: number, rate: number) => rate > 0 && count > rate * seconds

    const splits: LoadSplit<Source>[] = []
    const busy: Source[] = []
    for (const replica of replicas) {
      const { traffic } = replica
      if (traffic.queries === undefined) continue
      const { total: queries, reads } = traffic.queries
      const [bytesRead, version] = [traffic.bytesRead, replica.region.epoch.version]
      const last = this.#loads.get(replica) ?? { queries: 0, reads: 0, bytesRead, version, hotCount: 0 }
      const queryCount = queries - last.queries
      if (queryCount === 0 && traffic.keySampler === undefined) continue
      if (isHeartbeatDue && exceeds(queryCount, busyQueryRate)) busy.push(replica)

      const countsWrites = options.sharesMachine || replica.region.peers.length > 1
      const isOverThreshold =
        exceeds(countsWrites ? queryCount : reads - last.reads, options.qpsThreshold) ||
        exceeds(bytesRead - last.bytesRead, options.byteThreshold)
      const isHot = isOverThreshold && queryCount > 0 && replica.isLeader && version === last.version

      const samples = traffic.keySampler?.samples
      const isDone = last.hotCount >= options.detectCount && samples!.length >= options.minSampleCount
      const position = isHot && isDone ? chooseSplitPosition(samples!, options) : undefined
      if (position !== undefined)
        splits.push({ replica, position, accepts: (key) => scoreOf(key, samples!, options) !== undefined })

      const hotCount = isHot && !isDone ? last.hotCount + 1 : 0
      this.#loads.set(replica, { queries, reads, bytesRead, version, hotCount })
      traffic.setKeySampler(hotCount === 0 ? undefined : (traffic.keySampler ?? new KeySampler(this.#deps.random)))
      traffic.keySampler?.setRate(options.samplesPerCheck, queryCount)
    }
    return { splits, busy }
  }
}

/** The sampled key that divides the requests best; `undefined` if none is good enough, as with a single hot key. */
function chooseSplitPosition(samples: readonly KeySample[], options: LoadSplitOptions): Uint8Array | undefined {
  const candidates = samples.flatMap(({ first }) => (first === undefined ? [] : [first])).sort(compareBytes)
  let best: { readonly key: Uint8Array; readonly score: number } | undefined
  for (let index = 0; index < candidates.length; index += Math.ceil(candidates.length / maxCandidateCount)) {
    const key = candidates[index]!
    const score = scoreOf(key, samples, options)
    if (score !== undefined && (best === undefined || score < best.score)) best = { key, score }
  }
  return best?.key
}

/** Lower is better; `undefined` if a score exceeds its limit. */
function scoreOf(key: Uint8Array, allSamples: readonly KeySample[], options: LoadSplitOptions): number | undefined {
  const samples = allSamples.filter(({ first }) => first !== undefined)
  const left = samples.filter(({ last }) => compareBytes(last!, key) < 0).length
  const right = samples.filter(({ first }) => compareBytes(first!, key) >= 0).length
  const balanceScore = Math.abs(left - right) / (left + right)
  const containedScore = 1 - (left + right) / samples.length
  const isGood = balanceScore < options.maxBalanceScore && containedScore < options.maxContainedScore
  return isGood ? balanceScore + containedScore : undefined
}
