import { compareBytes } from '../src/byte-order.ts'
import type { Kv, Modify } from '../src/kv.ts'
import type { MaybePromise } from '../src/maybe-promise.ts'
import type { Region, RegionId, Term } from '../src/region.ts'
import type { AppliedWrite, RegionChange, RegionObserver } from '../src/region-observer.ts'

/**
 * A cluster of at least two stores that can lead the same regions. The observed store is the one on which `observe`
 * registers observers. The async methods may not complete until time advances, so the suite awaits them through
 * `settle`.
 */
export interface RegionObserverFixture {
  /**
   * The cluster's only region at the start, led by the observed store. Its range must contain all keys that the suite
   * uses, which are lowercase words.
   */
  readonly region: Region
  observe(observer: RegionObserver): () => void
  /** Serves the regions that the observed store leads. */
  readonly kv: Kv
  /** Serves the regions that another store leads. */
  readonly otherStoreKv: Kv
  /** Advances time by a few milliseconds. */
  advance(): Promise<void>
  /** Advances time until the promise settles. */
  settle<T>(promise: Promise<T>): Promise<T>
  /**
   * Transfers a region's leadership to another store. Resolves once that store is the leader, and rejects if an
   * observer prevents the transfer.
   */
  transferAway(regionId: RegionId): Promise<void>
  /** Starts a leader transfer to a store that never becomes the leader. Resolves once the transfer has been aborted. */
  failTransfer(regionId: RegionId): Promise<void>
  /** Moves the region's leadership from another store to the observed store. */
  winLeadership(regionId: RegionId): Promise<void>
  /** Splits a region in two. The observed store eventually leads both. */
  split(regionId: RegionId, splitKey: Uint8Array): Promise<void>
  /** Merges two regions that the observed store leads. */
  merge(sourceId: RegionId, targetId: RegionId): Promise<void>
  /**
   * Writes `changes` through the region's leader on another store, in such a way that the observed store receives them
   * in a Raft snapshot instead of as log entries. Omit if the implementation has no Raft snapshots.
   */
  restore?(regionId: RegionId, changes: readonly Modify[]): Promise<void>
  /** Reads a key from the `default` column family of the observed store's engine, as of the call. */
  readEngine(key: Uint8Array): MaybePromise<Uint8Array | undefined>
  dispose(): Promise<void>
}

/** Records the events it receives, and checks that the regions always cover the same range without gaps or overlaps. */
export class RecordingRegionObserver implements RegionObserver {
  /**
   * Received events in order, each as `<event> <region ID>`. The events are `begin` (became leader), `end` (lost
   * leadership), `before` (before a handover), `kept` (handover aborted) and the type of a region change, such as
   * `split`. Writes are not included.
   */
  readonly events: string[] = []
  readonly writes: (AppliedWrite & { readonly regionId: RegionId })[] = []
  readonly changes: RegionChange[] = []
  /** The terms of the regions that this store leads. */
  readonly leaderTerms = new Map<RegionId, Term>()
  readonly regions: Map<RegionId, Region>
  /** The events after which the regions had a gap or an overlap. */
  readonly coverageViolations: string[] = []

  constructor(initialRegion: Region) {
    this.regions = new Map([[initialRegion.id, initialRegion]])
  }

  onBecomeLeader({ id }: Region, term: Term): void {
    this.events.push(`begin ${id}`)
    this.leaderTerms.set(id, term)
  }

  onLoseLeadership({ id }: Region): void {
    this.events.push(`end ${id}`)
    this.leaderTerms.delete(id)
  }

  beforeHandover({ id }: Region): void {
    this.events.push(`before ${id}`)
  }

  onHandoverAborted({ id }: Region): void {
    this.events.push(`kept ${id}`)
  }

  onRegionChange(change: RegionChange): void {
    const { type, region } = change
    this.events.push(`${type} ${region.id}`)
    this.changes.push(change)
    this.regions.set(region.id, region)
    if (type === 'split') for (const created of change.created) this.regions.set(created.id, created)
    if (type === 'merge') this.regions.delete(change.source.id)
    const ordered = [...this.regions.values()].sort((left, right) => compareBytes(left.startKey, right.startKey))
    const isContiguous = ordered.every(
      ({ startKey }, at) => compareBytes(startKey, ordered[at - 1]?.endKey ?? startKey) === 0,
    )
    if (!isContiguous) this.coverageViolations.push(`after ${type} ${region.id}`)
  }

  onWrite({ id: regionId }: Region, { index, term, changes }: AppliedWrite): void {
    this.writes.push({ regionId, index, term, changes: changes.map(cloneChange) })
  }
}

/** Deep-copies a change, because its buffers are only valid during `onWrite`. */
function cloneChange(change: Modify): Modify {
  if (change.type === 'delete-range')
    return { ...change, start: new Uint8Array(change.start), end: new Uint8Array(change.end) }
  if (change.type === 'delete') return { ...change, key: new Uint8Array(change.key) }
  return { ...change, key: new Uint8Array(change.key), value: new Uint8Array(change.value) }
}
