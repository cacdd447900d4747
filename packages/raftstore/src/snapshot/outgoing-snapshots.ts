import {
  type Clock,
  type EngineSnapshot,
  isPromise,
  type KvEngine,
  type LogIndex,
  type Region,
  type RegionId,
  type Timer,
} from '@stratakv/core'
import type { Snapshot } from '@stratakv/raft'
import { confStateOfRegion } from '../apply/change-peers.ts'
import { applyStateKey, regionStateKey } from '../keys.ts'
import { decodeApplyState, decodeRegionRecord } from '../state-records.ts'
import { encodeSnapshotData } from '../wire/snapshot-codec.ts'

interface OutgoingSnapshot {
  readonly snapshot: Snapshot
  readonly region: Region
  readonly engineSnapshot: EngineSnapshot
  readonly timer: Timer
  refCount: number
  isCurrent: boolean
}

export interface OutgoingSnapshotsDeps {
  readonly engine: KvEngine
  readonly clock: Clock
  readonly onFailed: (error: Error) => void
}

/**
 * How long a generated snapshot is kept for reuse by other followers. During that time it pins old data in the engine.
 */
const retentionMs = 30_000

/**
 * The Raft snapshots that this store sends. Each is backed by an engine snapshot, which is not released while a sender
 * is reading it.
 */
export class OutgoingSnapshots {
  readonly #deps: OutgoingSnapshotsDeps
  readonly #current = new Map<RegionId, OutgoingSnapshot>()
  readonly #generating = new Set<RegionId>()
  #isClosed = false

  constructor(deps: OutgoingSnapshotsDeps) {
    this.#deps = deps
  }

  /**
   * Returns a snapshot that has the region's current epoch and an index of at least `minIndex`. Returns `undefined`
   * while the snapshot is being generated; Raft then retries.
   */
  request({ id: regionId, epoch }: Region, minIndex: LogIndex): Snapshot | undefined {
    const current = this.#current.get(regionId)
    // A new peer cannot use a snapshot from before it was added.
    const hasCurrentEpoch =
      current?.region.epoch.confVer === epoch.confVer && current.region.epoch.version === epoch.version
    if (current !== undefined && hasCurrentEpoch && current.snapshot.index >= minIndex) return current.snapshot
    if (current !== undefined) this.#evict(regionId, current)
    if (this.#isClosed || this.#generating.has(regionId)) return undefined

    const engineSnapshot = this.#deps.engine.snapshot()
    const state = engineSnapshot.get('raft', regionStateKey(regionId))
    const apply = engineSnapshot.get('raft', applyStateKey(regionId))
    if (!isPromise(state) && !isPromise(apply)) return this.#register(regionId, engineSnapshot, state, apply)

    this.#generating.add(regionId)
    Promise.all([state, apply])
      .then(([stateRecord, applyRecord]) => {
        this.#generating.delete(regionId)
        if (this.#isClosed) engineSnapshot.release()
        else this.#register(regionId, engineSnapshot, stateRecord, applyRecord)
      })
      .catch((error: Error) => {
        this.#generating.delete(regionId)
        engineSnapshot.release()
        this.#deps.onFailed(error)
      })
    return undefined
  }

  /**
   * Acquires the data of a snapshot returned by `request`; `undefined` if it has been dropped since. The caller must
   * release it. A snapshot that was not accepted is not reused: the receiver may have room only for a newer one.
   */
  acquire(
    { index }: Snapshot,
    regionId: RegionId,
  ): { region: Region; engine: EngineSnapshot; release(isAccepted: boolean): void } | undefined {
    const acquired = this.#current.get(regionId)
    if (acquired === undefined || acquired.snapshot.index !== index) return undefined
    acquired.refCount++
    let isReleased = false
    const release = (isAccepted: boolean) => {
      if (isReleased) return
      isReleased = true
      acquired.refCount--
      if (!isAccepted && acquired.isCurrent) this.#evict(regionId, acquired)
      else this.#releaseIfUnused(acquired)
    }
    return { region: acquired.region, engine: acquired.engineSnapshot, release }
  }

  /** Must be called when the region's replica is removed from the store. */
  drop(regionId: RegionId): void {
    const current = this.#current.get(regionId)
    if (current !== undefined) this.#evict(regionId, current)
  }

  close(): void {
    this.#isClosed = true
    for (const [regionId, current] of this.#current) this.#evict(regionId, current)
  }

  #register(
    regionId: RegionId,
    engineSnapshot: EngineSnapshot,
    stateRecord: Uint8Array | undefined,
    applyRecord: Uint8Array | undefined,
  ): Snapshot | undefined {
    const state = stateRecord && decodeRegionRecord(regionStateKey(regionId), stateRecord)
    const apply = applyRecord && decodeApplyState(applyStateKey(regionId), applyRecord)
    if (state?.state !== 'normal' || apply === undefined) {
      engineSnapshot.release()
      return undefined
    }
    const { region } = state
    const { index, term } = apply.applied
    const snapshot = { index, term, confState: confStateOfRegion(region), data: encodeSnapshotData(region) }
    const timer = this.#deps.clock.after(retentionMs, () => this.#evict(regionId, outgoing))
    const outgoing: OutgoingSnapshot = { snapshot, region, engineSnapshot, timer, refCount: 0, isCurrent: true }
    this.#current.set(regionId, outgoing)
    return snapshot
  }

  #evict(regionId: RegionId, outgoing: OutgoingSnapshot): void {
    this.#current.delete(regionId)
    outgoing.timer.cancel()
    outgoing.isCurrent = false
    this.#releaseIfUnused(outgoing)
  }

  #releaseIfUnused({ isCurrent, refCount, engineSnapshot }: OutgoingSnapshot): void {
    if (!isCurrent && refCount === 0) engineSnapshot.release()
  }
}
