import {
  type AppliedWrite,
  ByteQuota,
  type Clock,
  checkArgument,
  checkBytes,
  compareBytes,
  is,
  isPromise,
  type KvSnapshot,
  type LogIndex,
  type PlacementDriver,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  sleep,
  type Term,
  type Timestamp,
} from '@stratakv/core'
import { type LeaderView, type RegionLeaders, regionLeadersCheck } from './region-leaders.ts'
import { changeStartTs, RegionLocks } from './region-locks.ts'
import { SafeTimestamps } from './safe-timestamps.ts'
import { type WritesInFlight, writesInFlightCheck } from './writes-in-flight.ts'

export interface ResolvedTimestampsDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  readonly leaders: RegionLeaders
  readonly writes: WritesInFlight
  /** The engine could not read the locks of a region. */
  readonly onError: (error: Error, regionId: RegionId) => void
}

export interface ResolvedTimestampsOptions {
  /** Memory for the locks of all regions. A region whose locks do not fit stands still, and is scanned again with each step until they do. */
  readonly maxLockBytes: number
}

/** A region that is led on this store, and the timestamp up to which no change of its data can come any more. */
export interface ResolvedRegion {
  readonly region: Region
  readonly term: Term
  readonly resolvedTs: Timestamp
  /** All changes at or below `resolvedTs` stand in the region's log at or before this entry, and the observers have heard of them. */
  readonly appliedIndex: LogIndex
}

interface LedRegion {
  region: Region
  readonly term: Term
  locks: RegionLocks
  /** Holds for the region's present version. */
  latest: ResolvedRegion | undefined
}

/** A region whose timestamp is about to move. */
interface Candidate {
  readonly led: LedRegion
  readonly version: number
  /** No write that chooses its own timestamp, and was under way when the step began, commits at or below this one. */
  readonly bound: Timestamp
}

/** Number of locks that a scan reads before it lets others run. */
const scanPauseCount = 1024

const resolvedTimestampsDepsCheck = is.object<ResolvedTimestampsDeps>({
  clock: is.clock,
  placementDriver: is.implementing('PlacementDriver', 'timestamps'),
  leaders: regionLeadersCheck,
  writes: writesInFlightCheck,
  onError: is.function,
})
const resolvedTimestampsOptionsCheck = is.object<ResolvedTimestampsOptions>({ maxLockBytes: is.nonNegative })

/**
 * For each region that is led on this store, the timestamp up to which no change can come any more: its resolved timestamp (TiKV
 * components/resolved_ts). The data at or below it will look the same for ever.
 *
 * `advance` moves the timestamps forward. It takes a new timestamp from the placement driver. Then it makes sure that this store still leads the
 * region, and that the engine has every write that was answered before. A transaction that commits later gets a later timestamp, unless it
 * has its locks already. So the resolved timestamp is the new one, or the start of the oldest transaction that has locked a key for a change.
 *
 * A timestamp holds for one key range, so it is monotonic only within one term and epoch version of a region. A merge can bring older locks.
 */
export class ResolvedTimestamps implements RegionObserver {
  readonly #deps: ResolvedTimestampsDeps
  readonly #quota: ByteQuota
  readonly #led = new Map<RegionId, LedRegion>()
  /** For all replicas of this store. A follower learns its timestamps by messages. */
  readonly safe = new SafeTimestamps()
  readonly #listeners = new Set<(regions: readonly ResolvedRegion[]) => void>()
  readonly #toScan = new Set<LedRegion>()
  #scanning: Promise<void> | undefined
  #isClosed = false

  constructor(deps: ResolvedTimestampsDeps, options: ResolvedTimestampsOptions) {
    checkArgument('deps', deps, resolvedTimestampsDepsCheck)
    checkArgument('options', options, resolvedTimestampsOptionsCheck)
    const { maxLockBytes } = options
    this.#deps = deps
    this.#quota = new ByteQuota(maxLockBytes)
  }

  /**
   * Calls `listener` with all regions whose timestamps have moved together. Returns a function that ends this. Before the call, the observers of
   * the store have heard of all changes at or below the timestamps. The call is synchronous, and must not throw.
   */
  onAdvance(listener: (regions: readonly ResolvedRegion[]) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** The current state of each region that is led here, to be sent to its followers. */
  *states(): Generator<ResolvedRegion> {
    for (const { latest } of this.#led.values()) if (latest !== undefined) yield latest
  }

  /**
   * The regions led here whose timestamps locks may hold back, with the start timestamps of those locks. `startTimestamps` is `undefined` while
   * the locks are unknown: they are being scanned, or exceed `maxLockBytes`.
   */
  *lockedRegions(): Generator<{
    readonly region: Region
    readonly startTimestamps: ReadonlySet<Timestamp> | undefined
  }> {
    for (const { region, locks } of this.#led.values()) {
      if (!locks.isComplete) yield { region, startTimestamps: undefined }
      else if (locks.count > 0) yield { region, startTimestamps: locks.startTimestamps() }
    }
  }

  /** Number of regions that are led here. */
  get ledCount(): number {
    return this.#led.size
  }

  /** Memory that the locks of all regions take. */
  get lockBytes(): number {
    return this.#quota.usedBytes
  }

  /** The last resolved timestamp of a region that is led here; `undefined` when its current term and key range have none yet. */
  of(regionId: RegionId): Timestamp | undefined {
    checkArgument('regionId', regionId, is.unsigned)
    return this.#led.get(regionId)?.latest?.resolvedTs
  }

  /**
   * Moves the timestamps of these regions forward, or those of all regions that are led here. Calls may overlap. Resolves when every region was
   * tried. Rejects with the error of the placement driver when that gives no timestamp.
   */
  async advance(regionIds: Iterable<RegionId> = this.#led.keys()): Promise<void> {
    checkArgument('regionIds', regionIds, is.iterable)
    const { placementDriver, leaders, writes } = this.#deps
    const timestamp = await placementDriver.timestamps(1)
    if (this.#isClosed) return
    const candidates: Candidate[] = []
    // This and the search for writes under way are one synchronous step. A write that begins later gets a timestamp above.
    writes.raise(timestamp)
    for (const id of regionIds) {
      const led = this.#led.get(id)
      if (led === undefined) continue
      if (led.locks.isForgotten) this.#scan(led)
      const lowest = writes.lowest(led.region)
      const bound = lowest === undefined || lowest > timestamp ? timestamp : lowest
      candidates.push({ led, version: led.region.epoch.version, bound })
    }
    await this.#scanning
    await leaders.awaitApplied()
    const unsure: { readonly candidate: Candidate; readonly view: LeaderView }[] = []
    const moved: ResolvedRegion[] = []
    for (const candidate of candidates) {
      const view = this.#viewOf(candidate)
      if (view === undefined) continue
      if (view.isSure) this.#resolve(candidate, view, moved)
      else unsure.push({ candidate, view })
    }
    this.#tell(moved)
    if (unsure.length === 0) return
    const confirmed = await leaders.confirm(unsure.map(({ view }) => view))
    const movedLater: ResolvedRegion[] = []
    for (const { candidate } of unsure) {
      const view = confirmed.has(candidate.led.region.id) ? this.#viewOf(candidate) : undefined
      if (view !== undefined) this.#resolve(candidate, view, movedLater)
    }
    this.#tell(movedLater)
  }

  onBeginLeading(region: Region, term: Term): void {
    this.onEndLeading(region)
    const led: LedRegion = { region, term, locks: new RegionLocks(this.#quota), latest: undefined }
    this.#led.set(region.id, led)
    this.#scan(led)
  }

  onEndLeading({ id }: Region): void {
    const led = this.#led.get(id)
    if (led === undefined) return
    this.#led.delete(id)
    this.#toScan.delete(led)
    led.locks.close()
  }

  onRegionChange(change: RegionChange): void {
    this.safe.onRegionChange(change)
    const { type, region } = change
    const led = this.#led.get(region.id)
    if (led === undefined) return
    if (led.region.epoch.version !== region.epoch.version) led.latest = undefined
    led.region = region
    // A scan that runs during a split would still find locks of the keys that the region has given away, and nobody would remove them.
    if (type === 'split' && led.locks.isComplete) led.locks.keepWithin(region)
    // After a merge: the source may have been led on another store, which alone knows its locks.
    else if (type === 'split' || type === 'merge') this.#scan(led)
  }

  onWrite({ id }: Region, { changes }: AppliedWrite): void {
    const led = this.#led.get(id)
    if (led !== undefined && !led.locks.wrote(changes)) this.#scan(led)
  }

  /** To be called when locks in `[start, end)` were deleted from the engine directly, so that the observers have not heard of it. */
  locksDestroyed(start: Uint8Array, end: Uint8Array): void {
    checkBytes('start', start)
    checkBytes('end', end)
    for (const led of this.#led.values()) {
      const { startKey, endKey } = led.region
      const isBehind = end.length > 0 && compareBytes(end, startKey) <= 0
      const isBefore = endKey.length > 0 && compareBytes(endKey, start) <= 0
      if (!isBehind && !isBefore) this.#scan(led)
    }
  }

  close(): void {
    this.#isClosed = true
    this.#toScan.clear()
    this.#listeners.clear()
  }

  /** The view of the region's leader, if the region is still as it was when the step began and its locks are known. */
  #viewOf({ led, version }: Candidate): LeaderView | undefined {
    const { region, term, locks } = led
    if (this.#isClosed || this.#led.get(region.id) !== led || !locks.isComplete) return undefined
    const view = this.#deps.leaders.view(region.id)
    return view?.term === term && view.region.epoch.version === version ? view : undefined
  }

  #resolve({ led, bound }: Candidate, view: LeaderView, moved: ResolvedRegion[]): void {
    const { region, term, appliedIndex } = view
    const { lowest } = led.locks
    const resolvedTs = lowest === undefined || lowest > bound ? bound : lowest
    // A transaction that began earlier may have locked a key since. What was known before is still true.
    if (led.latest !== undefined && led.latest.resolvedTs >= resolvedTs) return
    led.latest = { region, term, resolvedTs, appliedIndex }
    this.safe.heard(region, { appliedIndex, safeTs: resolvedTs })
    moved.push(led.latest)
  }

  #tell(regions: readonly ResolvedRegion[]): void {
    if (regions.length > 0) for (const listener of this.#listeners) listener(regions)
  }

  /** Searches the region's data for locks, after the regions that wait for this already. */
  #scan(led: LedRegion): void {
    if (this.#isClosed) return
    led.locks.close()
    led.locks = new RegionLocks(this.#quota)
    this.#toScan.add(led)
    this.#scanning ??= this.#runScans()
  }

  async #runScans(): Promise<void> {
    // Not within the call of the store that has begun the scan.
    await Promise.resolve()
    for (const led of this.#toScan) {
      this.#toScan.delete(led)
      const { locks } = led
      try {
        const snapshot = this.#deps.leaders.snapshot(led.region.id)
        if (snapshot === undefined) locks.forget()
        else await this.#scanRegion(locks, snapshot)
      } catch (error) {
        // The region stands still until a later step has scanned it. When a store closes, its engine may end in the middle of a scan.
        locks.forget()
        if (!this.#isClosed) this.#deps.onError(error as Error, led.region.id)
      }
    }
    // In the same step as the last look at the regions to scan, so that the next one starts a new run.
    this.#scanning = undefined
  }

  async #scanRegion(locks: RegionLocks, snapshot: KvSnapshot): Promise<void> {
    const cursor = snapshot.iterate('lock')
    try {
      await cursor.seekToFirst()
      for (let count = 1; cursor.valid; count++) {
        const startTs = changeStartTs(cursor.value)
        if (startTs !== undefined && !locks.scanned(cursor.key, startTs)) return
        if (count % scanPauseCount === 0) await sleep(this.#deps.clock, 0)
        const moved = cursor.next()
        if (isPromise(moved)) await moved
      }
      locks.scanEnded()
    } finally {
      cursor.close()
      snapshot.release()
    }
  }
}
