import { type Instant, KiB, MiB } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

// Flow control for replication, on the follower's side. A store is in one of two states:
//
// - Normal: its leaders send what they have.
// - Overloaded, once entries have kept waiting for its disk for `overloadDelayMs`. It measures its throughput, and gives
//   each region a receive window, so that the backlog takes `targetDelayMs` to write. A quiet region never fills its
//   window. A busy one falls behind, and its backlog stays in its leader's log.
//
// A store that has dropped out of its busy regions' logs is idle, which does not show whether it could keep up again. So
// it stays overloaded, and measures its disk with probe writes. It returns to normal when it has caught up, or when the
// disk has become much faster.
//
// CockroachDB first paused all replication to an overloaded follower (cockroachdb/cockroach#79215), and later replaced
// that with tokens for each stream. A window has the effect of those tokens, but each response restates it, so nothing
// leaks when a message is lost or a leader changes.

/** The state of a store, and its work since the previous observation. */
export interface ReplicationObservation {
  readonly now: Instant
  /** Entries and snapshot data that have reached the engine. */
  readonly appliedBytes: number
  /** How long the oldest unfinished write to the Raft log or the engine has been waiting. */
  readonly delayMs: number
  /** Called only if the store is overloaded or writes wait, because it may visit every region. */
  backlog(): ReplicationBacklog
}

export interface ReplicationBacklog {
  /** For each region with a backlog, the bytes that the store has received and not applied. */
  readonly regionBytes: readonly number[]
  /** True if some replica lags behind its leader. */
  readonly isBehind: boolean
}

/** What an overloaded store can take. All values are integers. */
export interface ReplicationLimits {
  /** The backlog that one region may have. */
  readonly windowBytes: number
  /** A busy region's share of the store's throughput. At least 1. */
  readonly bytesPerSecond: number
  /** The throughput that is left for regions that now get nothing. */
  readonly spareBytesPerSecond: number
}

export interface ReplicationPolicyOptions {
  /** The least total of all windows. A backlog below it is due to the disk's latency, which a window cannot lower. */
  readonly minWindowBytes: number
}

const overloadDelayMs = 1000
/** The delay must last for this many observations, so that a pause of the whole process does not count. */
const overloadObservations = 2
const targetDelayMs = 500
/** With a backlog that waits for this long, the throughput is limited by the disk and not by the load. */
const saturatedDelayMs = 100
/** The time constant of the moving averages. */
const averagingMs = 3000
/** Throughput counts as spare once the disk has not been saturated for this long. */
const settleMs = 2000
const recoveryMs = 5000
/** A disk has recovered if it is this much faster than when it was saturated. Flushes alone account for a factor of 2. */
const recoveredSpeedup = 8
/** However many regions are busy, each gets this fraction of `minWindowBytes`. */
const minRegionFraction = 1 / 16

/**
 * A probe does not show what compaction or a separate log disk can sustain. So each time that one has proved too
 * optimistic, the store waits longer before it probes again. That bounds the rate of futile snapshots.
 */
const probeBackoff = { minMs: 10_000, factor: 3, maxMs: 270_000, resetMs: 600_000 }
const probeIntervalMs = 5000
const minProbeBytes = KiB(1)
const maxProbeBytes = MiB(4)
/** A snapshot is worth sending if the follower is this much faster than the region is written. It must catch up too. */
export const catchUpFactor = 2

/** An exponentially weighted rate, over only the intervals that are added to it. */
class Throughput {
  #bytes = 0
  #ms = 0

  add(bytes: number, elapsedMs: number): void {
    const weight = Math.exp(-elapsedMs / averagingMs)
    this.#bytes = this.#bytes * weight + bytes
    this.#ms = this.#ms * weight + elapsedMs
  }

  get bytesPerSecond(): number {
    return this.#ms === 0 ? 0 : (1000 * this.#bytes) / this.#ms
  }
}

interface Overload {
  readonly current: Throughput
  readonly saturated: Throughput
  /** The saturated throughput, or a higher one that has been seen since the disk was last saturated. */
  capacityBytesPerSecond: number
  /** When the store was last seen to need its limits. */
  neededAt: Instant
}

/**
 * Decides how much replication a store accepts. It has no clock and does no I/O. Call `observe` about four times per
 * second.
 */
export class ReplicationPolicy {
  readonly #minWindowBytes: number
  #overload: Overload | undefined
  #delayedCount = 0
  #observedAt: Instant = 0
  #saturatedAt: Instant = Number.NEGATIVE_INFINITY
  #probedAt: Instant = Number.NEGATIVE_INFINITY
  #probeDelayMs = probeBackoff.minMs
  /** True if a probe since `#saturatedAt` has invited more than the store could sustain then. */
  #wasProbeOptimistic = false

  constructor({ minWindowBytes }: ReplicationPolicyOptions) {
    assert(minWindowBytes > 0, 'a window of 0 would stop replication for good')
    this.#minWindowBytes = minWindowBytes
  }

  /** Returns the limits, or `undefined` if the store is not overloaded. */
  observe(observation: ReplicationObservation): ReplicationLimits | undefined {
    const { now, appliedBytes, delayMs } = observation
    const elapsedMs = now - this.#observedAt
    const wasSaturated = this.#saturatedAt === this.#observedAt
    this.#observedAt = now
    this.#delayedCount = delayMs >= overloadDelayMs ? this.#delayedCount + 1 : 0
    if (this.#overload === undefined && this.#delayedCount < overloadObservations) return undefined

    const { regionBytes, isBehind } = observation.backlog()
    const backlogBytes = regionBytes.reduce((sum, bytes) => sum + bytes, 0)
    if (this.#overload === undefined && backlogBytes < this.#minWindowBytes) return undefined
    this.#overload ??= {
      current: new Throughput(),
      saturated: new Throughput(),
      capacityBytesPerSecond: 0,
      neededAt: now,
    }

    const overload = this.#overload
    const { current, saturated } = overload
    current.add(appliedBytes, elapsedMs)
    if (wasSaturated) saturated.add(appliedBytes, elapsedMs)
    overload.capacityBytesPerSecond = wasSaturated
      ? saturated.bytesPerSecond
      : Math.max(overload.capacityBytesPerSecond, current.bytesPerSecond)
    if (delayMs >= saturatedDelayMs && backlogBytes >= this.#minWindowBytes / 2) this.#onSaturated(now)

    const { capacityBytesPerSecond } = overload
    const totalWindowBytes = Math.max(this.#minWindowBytes, (capacityBytesPerSecond * targetDelayMs) / 1000)
    const isMuchFaster = capacityBytesPerSecond > recoveredSpeedup * saturated.bytesPerSecond
    if (backlogBytes >= totalWindowBytes / 2 || (isBehind && !isMuchFaster)) overload.neededAt = now
    if (now - overload.neededAt >= recoveryMs) {
      this.#overload = undefined
      return undefined
    }

    const busyCount = countBusy(regionBytes, backlogBytes)
    // After a long wait, leaders drop their margin. Otherwise a disk that is only just fast enough would never catch up.
    const calmMs = now - this.#saturatedAt
    const spareFactor = calmMs < settleMs ? 0 : calmMs < probeBackoff.maxMs ? 1 : catchUpFactor
    const spareBytesPerSecond = spareFactor * (capacityBytesPerSecond - current.bytesPerSecond)
    return {
      windowBytes: Math.ceil(Math.max(totalWindowBytes / busyCount, this.#minWindowBytes * minRegionFraction)),
      bytesPerSecond: Math.max(1, Math.ceil(capacityBytesPerSecond / busyCount)),
      spareBytesPerSecond: Math.floor(Math.max(0, spareBytesPerSecond)),
    }
  }

  /** The size of a synced write that the store should make now and report to `onProbe`; 0 if none is due. */
  get probeBytes(): number {
    const dueAt = Math.max(this.#saturatedAt + this.#probeDelayMs, this.#probedAt + probeIntervalMs)
    if (this.#overload === undefined || this.#observedAt < dueAt) return 0
    const bytes = Math.ceil((this.#overload.capacityBytesPerSecond * targetDelayMs) / 1000)
    return Math.min(maxProbeBytes, Math.max(minProbeBytes, bytes))
  }

  onProbe(bytes: number, durationMs: number): void {
    this.#probedAt = this.#observedAt
    const overload = this.#overload
    if (overload === undefined) return
    const bytesPerSecond = (1000 * bytes) / Math.max(1, durationMs)
    overload.capacityBytesPerSecond = Math.max(overload.capacityBytesPerSecond, bytesPerSecond)
    this.#wasProbeOptimistic ||= bytesPerSecond > catchUpFactor * overload.saturated.bytesPerSecond
  }

  #onSaturated(now: Instant): void {
    const { minMs, factor, maxMs, resetMs } = probeBackoff
    if (now - this.#saturatedAt > resetMs) this.#probeDelayMs = minMs
    else if (this.#wasProbeOptimistic) this.#probeDelayMs = Math.min(maxMs, this.#probeDelayMs * factor)
    this.#wasProbeOptimistic = false
    this.#saturatedAt = now
  }
}

/** The effective number of regions in a backlog: n for n equal ones, while much smaller ones hardly count. */
function countBusy(regionBytes: readonly number[], totalBytes: number): number {
  return totalBytes === 0 ? 1 : totalBytes ** 2 / regionBytes.reduce((sum, bytes) => sum + bytes ** 2, 0)
}
