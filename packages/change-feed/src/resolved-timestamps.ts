import {
  type AppliedWrite,
  type Clock,
  compareBytes,
  isPromise,
  type KvSnapshot,
  type LogIndex,
  type PlacementDriver,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  type Term,
  type Timestamp,
  yieldToEventLoop,
} from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import type { InFlightWrites } from './in-flight-writes.ts'
import { dataLockStartTs, LockTracker } from './lock-tracker.ts'
import type { LeaderView, RegionLeaders } from './region-leaders.ts'
import { SafeTimestamps } from './safe-timestamps.ts'

// No change may commit at or below a resolved timestamp once it is published. The steps of `advance` rule out each kind
// of write in turn, and their order matters:
//
// 1. Fetch a timestamp from PD. A two-phase commit that finishes its prewrites later gets a higher commit timestamp.
// 2. Raise `max_ts` to it, so that later async and one-phase commits do too. Without yielding, lower the result to the
//    timestamps of the writes in flight, which are not in the engine yet.
// 3. Wait until all acknowledged writes are applied, so that the `LockTracker` has their locks.
// 4. Confirm leadership, at an unchanged term and epoch version. Another leader could have locks that this store lacks.
// 5. Lower the result to the oldest start timestamp of the put and delete locks, whose transactions commit above it.
//
// The result is published with the applied index, which a follower must reach before it relies on the timestamp.

export interface ResolvedTimestampsDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  readonly leaders: RegionLeaders
  readonly writes: InFlightWrites
  /** Called when the locks of a region cannot be read from the engine. */
  readonly onError: (error: Error, regionId: RegionId) => void
}

export interface ResolvedTimestampsOptions {
  /**
   * Memory quota for the locks of all regions. If a region's locks do not fit, its resolved timestamp stops advancing,
   * and the region is rescanned on each `advance` until the locks fit.
   */
  readonly maxLockBytes: number
}

/** A region that this store leads, with its resolved timestamp. */
export interface ResolvedRegion {
  readonly region: Region
  readonly term: Term
  readonly resolvedTs: Timestamp
  /**
   * All changes at or below `resolvedTs` are in the region's log at or before this index, and have been reported to the
   * observers.
   */
  readonly appliedIndex: LogIndex
}

interface LeaderRegion {
  region: Region
  readonly term: Term
  locks: LockTracker
  /** The last resolved timestamp. It is cleared when the region's epoch version changes. */
  latest: ResolvedRegion | undefined
}

/** A region whose resolved timestamp is about to advance. */
interface Candidate {
  readonly tracked: LeaderRegion
  /** The region's epoch version when `advance` started. */
  readonly version: number
  /**
   * Upper bound for the new resolved timestamp: the timestamp from PD, lowered to the `minLockTs` of the writes that
   * were in flight when `advance` started.
   */
  readonly maxResolvedTs: Timestamp
}

/** A scan yields to the event loop after this many locks. */
const locksPerYield = 1024
/** Most regions have few locks, but a store can gain thousands of leaders at once. */
const regionsPerYield = 16
/** `advance` skips the regions whose scans take longer than this, so that they do not hold up the others. */
const maxScanWaitMs = 100

/**
 * Tracks the resolved timestamp of each region that this store leads. No further change will commit at or below a
 * resolved timestamp, so the data up to that timestamp is final (TiKV components/resolved_ts).
 *
 * A resolved timestamp applies to a specific key range, so it is monotonic only within one term and epoch version of a
 * region. For example, a merge can add locks with older start timestamps to the region.
 */
export class ResolvedTimestamps implements RegionObserver {
  readonly #deps: ResolvedTimestampsDeps
  readonly #quota: ByteQuota
  readonly #tracked = new Map<RegionId, LeaderRegion>()
  /** The safe timestamps of all local replicas. A follower receives its safe timestamp from its leader. */
  readonly safeTimestamps = new SafeTimestamps()
  readonly #listeners = new Set<(regions: readonly ResolvedRegion[]) => void>()
  readonly #scanQueue = new Set<LeaderRegion>()
  #scanning: Promise<void> | undefined
  #isClosed = false

  constructor(deps: ResolvedTimestampsDeps, options: ResolvedTimestampsOptions) {
    const { maxLockBytes } = options
    this.#deps = deps
    this.#quota = new ByteQuota(maxLockBytes)
  }

  /**
   * Calls `listener` with each batch of regions whose resolved timestamps have advanced. Returns a function that
   * unregisters the listener. By the time the listener is called, the store's observers have been notified of all
   * changes at or below these timestamps. The listener is called synchronously and must not throw.
   */
  onAdvance(listener: (regions: readonly ResolvedRegion[]) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** The latest resolved timestamp of each region that this store leads, to be sent to the region's followers. */
  *states(): Generator<ResolvedRegion> {
    for (const { latest } of this.#tracked.values()) if (latest !== undefined) yield latest
  }

  /**
   * The regions that this store leads where locks may hold back the resolved timestamp, with those locks' start
   * timestamps. `startTimestamps` is `undefined` while the locks are unknown: either the lock scan is still running, or
   * the locks exceed `maxLockBytes`.
   */
  *lockedRegions(): Generator<{
    readonly region: Region
    readonly startTimestamps: ReadonlySet<Timestamp> | undefined
  }> {
    for (const { region, locks } of this.#tracked.values()) {
      if (!locks.isComplete) yield { region, startTimestamps: undefined }
      else if (locks.count > 0) yield { region, startTimestamps: locks.startTimestamps() }
    }
  }

  /** Number of regions that this store leads. */
  get leaderCount(): number {
    return this.#tracked.size
  }

  /** Memory used by the locks of all regions. */
  get lockBytes(): number {
    return this.#quota.usedBytes
  }

  /**
   * The last resolved timestamp of a region that this store leads; `undefined` when its current term and key range have
   * none yet.
   */
  resolvedTsOf(regionId: RegionId): Timestamp | undefined {
    return this.#tracked.get(regionId)?.latest?.resolvedTs
  }

  /**
   * Advances the resolved timestamps of the given regions, or by default of all regions that this store leads. Calls
   * may overlap. Resolves once every region has been processed, whether or not its timestamp advanced. Rejects with
   * PD's error if no timestamp can be fetched.
   */
  async advance(regionIds: Iterable<RegionId> = this.#tracked.keys()): Promise<void> {
    const { placementDriver, leaders, writes } = this.#deps
    const timestamp = await placementDriver.timestamps(1)
    if (this.#isClosed) return

    const candidates: Candidate[] = []
    // Update max_ts and look up the in-flight writes without yielding, so that any write that starts later gets a
    // higher timestamp.
    writes.updateMaxTs(timestamp)
    for (const id of regionIds) {
      const tracked = this.#tracked.get(id)
      if (tracked === undefined) continue
      if (tracked.locks.isInvalidated) this.#scheduleScan(tracked)
      const minLockTs = writes.minLockTs(tracked.region)
      const maxResolvedTs = minLockTs === undefined || minLockTs > timestamp ? timestamp : minLockTs
      candidates.push({ tracked, version: tracked.region.epoch.version, maxResolvedTs })
    }

    await this.#waitForScans()
    await leaders.awaitApplied()

    const unconfirmed: { readonly candidate: Candidate; readonly view: LeaderView }[] = []
    const advanced: ResolvedRegion[] = []
    for (const candidate of candidates) {
      const view = this.#validLeaderView(candidate)
      if (view === undefined) continue
      if (view.isLeadershipConfirmed) this.#resolve(candidate, view, advanced)
      else unconfirmed.push({ candidate, view })
    }
    this.#notify(advanced)
    if (unconfirmed.length === 0) return

    const confirmed = await leaders.confirm(unconfirmed.map(({ view }) => view))
    const advancedAfterConfirmation: ResolvedRegion[] = []
    for (const { candidate } of unconfirmed) {
      const view = confirmed.has(candidate.tracked.region.id) ? this.#validLeaderView(candidate) : undefined
      if (view !== undefined) this.#resolve(candidate, view, advancedAfterConfirmation)
    }
    this.#notify(advancedAfterConfirmation)
  }

  onBecomeLeader(region: Region, term: Term): void {
    this.onLoseLeadership(region)
    const tracked: LeaderRegion = { region, term, locks: new LockTracker(this.#quota), latest: undefined }
    this.#tracked.set(region.id, tracked)
    this.#scheduleScan(tracked)
  }

  onLoseLeadership({ id }: Region): void {
    const tracked = this.#tracked.get(id)
    if (tracked === undefined) return
    this.#tracked.delete(id)
    this.#scanQueue.delete(tracked)
    tracked.locks.close()
  }

  onRegionChange(change: RegionChange): void {
    this.safeTimestamps.onRegionChange(change)
    const { type, region } = change
    const tracked = this.#tracked.get(region.id)
    if (tracked === undefined) return
    if (tracked.region.epoch.version !== region.epoch.version) tracked.latest = undefined
    tracked.region = region
    // After a split, `retainRange` is enough only if the lock scan has finished. A running scan would keep adding
    // locks on keys that the region no longer owns, and those locks would never be removed.
    if (type === 'split' && tracked.locks.isComplete) tracked.locks.retainRange(region)
    // A merge needs a rescan, because the source region's leader may have been on another store, in which case this
    // store has not tracked the source region's locks.
    else if (type === 'split' || type === 'merge') this.#scheduleScan(tracked)
  }

  onWrite({ id }: Region, { changes }: AppliedWrite): void {
    const tracked = this.#tracked.get(id)
    if (tracked !== undefined && !tracked.locks.onWrite(changes)) this.#scheduleScan(tracked)
  }

  /** Must be called when locks in `[start, end)` were deleted directly from the engine, bypassing the observers. */
  onLocksDestroyed(start: Uint8Array, end: Uint8Array): void {
    for (const tracked of this.#tracked.values()) {
      const { startKey, endKey } = tracked.region
      const isAfter = end.length > 0 && compareBytes(end, startKey) <= 0
      const isBefore = endKey.length > 0 && compareBytes(endKey, start) <= 0
      if (!isAfter && !isBefore) this.#scheduleScan(tracked)
    }
  }

  close(): void {
    this.#isClosed = true
    this.#scanQueue.clear()
    this.#listeners.clear()
  }

  /**
   * Returns the leader view if the region's term and epoch version are unchanged since `advance` started, and its locks
   * have been scanned.
   */
  #validLeaderView({ tracked, version }: Candidate): LeaderView | undefined {
    const { region, term, locks } = tracked
    if (this.#isClosed || this.#tracked.get(region.id) !== tracked || !locks.isComplete) return undefined
    const view = this.#deps.leaders.view(region.id)
    return view?.term === term && view.region.epoch.version === version ? view : undefined
  }

  #resolve({ tracked, maxResolvedTs }: Candidate, view: LeaderView, advanced: ResolvedRegion[]): void {
    const { region, term, appliedIndex } = view
    const { minStartTs } = tracked.locks
    const resolvedTs = minStartTs === undefined || minStartTs > maxResolvedTs ? maxResolvedTs : minStartTs
    // Never move backward. A transaction with an older start timestamp may have locked a key since the previous
    // resolved timestamp was computed, but that resolved timestamp remains valid.
    if (tracked.latest !== undefined && tracked.latest.resolvedTs >= resolvedTs) return
    tracked.latest = { region, term, resolvedTs, appliedIndex }
    this.safeTimestamps.update(region, { appliedIndex, safeTs: resolvedTs })
    advanced.push(tracked.latest)
  }

  #notify(regions: readonly ResolvedRegion[]): void {
    if (regions.length > 0) for (const listener of this.#listeners) listener(regions)
  }

  /** Queues a scan of the region's locks. */
  #scheduleScan(tracked: LeaderRegion): void {
    if (this.#isClosed) return
    tracked.locks.close()
    tracked.locks = new LockTracker(this.#quota)
    this.#scanQueue.add(tracked)
    this.#scanning ??= this.#runScans()
  }

  async #waitForScans(): Promise<void> {
    const scanning = this.#scanning
    if (scanning === undefined) return
    await new Promise<void>((resolve) => {
      const timer = this.#deps.clock.after(maxScanWaitMs, resolve)
      void scanning.then(() => {
        timer.cancel()
        resolve()
      })
    })
  }

  async #runScans(): Promise<void> {
    // Do not scan synchronously within the store's callback.
    await Promise.resolve()
    let scannedCount = 0
    for (const tracked of this.#scanQueue) {
      this.#scanQueue.delete(tracked)
      const { locks } = tracked
      try {
        const snapshot = this.#deps.leaders.snapshot(tracked.region.id)
        if (snapshot === undefined) locks.invalidate()
        else await this.#scanRegion(locks, snapshot)
      } catch (error) {
        // The region's resolved timestamp stops advancing until a later `advance` rescans the region. Errors after
        // `close` are not reported, because the engine may be closed in the middle of a scan during shutdown.
        locks.invalidate()
        if (!this.#isClosed) this.#deps.onError(error as Error, tracked.region.id)
      }
      if (++scannedCount % regionsPerYield === 0) await yieldToEventLoop(this.#deps.clock)
    }
    // Clear this synchronously after finding the queue empty, so that the next `#scheduleScan` starts a new run.
    this.#scanning = undefined
  }

  async #scanRegion(locks: LockTracker, snapshot: KvSnapshot): Promise<void> {
    const cursor = snapshot.iterate('lock')
    try {
      await cursor.seekToFirst()
      for (let count = 1; cursor.valid; count++) {
        const startTs = dataLockStartTs(cursor.value)
        if (startTs !== undefined && !locks.addScanned(cursor.key, startTs)) return
        if (count % locksPerYield === 0) await yieldToEventLoop(this.#deps.clock)
        const moved = cursor.next()
        if (isPromise(moved)) await moved
      }
      locks.finishScan()
    } finally {
      cursor.close()
      snapshot.release()
    }
  }
}
