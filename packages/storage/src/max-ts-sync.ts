import type {
  Clock,
  Instant,
  PlacementDriver,
  Region,
  RegionChange,
  RegionId,
  RegionObserver,
  Term,
  Timer,
  Timestamp,
} from '@stratakv/core'
import type { ConcurrencyManager } from './concurrency-manager.ts'

export interface MaxTsSyncDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  readonly concurrency: ConcurrencyManager
  /** Called with each new timestamp before the regions waiting for it are marked as synced. Must not throw. */
  readonly onTimestamp?: (timestamp: Timestamp) => void
  /** See `StorageDeps.resignLeadership`. */
  readonly resignLeadership?: ((regionIds: ReadonlySet<RegionId>) => void) | undefined
}

/** Retry interval: about the time PD needs to elect a new leader. */
const retryIntervalMs = 500
/** Longer than an election in PD, during which no other store could get a timestamp either. */
const resignAfterMs = 10_000
/** Below the request timeout of client-rust. */
const maxWaitMs = 1000

/**
 * Raises `max_ts` above all earlier reads of a region when this store becomes its leader. Those reads were served by
 * another store, or by this one before a restart. Their timestamps were allocated by PD earlier, so a newly allocated
 * timestamp is above them all (TiKV `worker/pd.rs`, UpdateMaxTimestamp). The region counts as "synced" once that
 * timestamp has arrived.
 */
export class MaxTsSync implements RegionObserver {
  readonly #deps: MaxTsSyncDeps
  /** The regions that this store leads, each with the term in which it was elected. */
  readonly #leaderTerms = new Map<RegionId, Term>()
  /** Regions that are not synced yet. The object identifies the call of `#startSync` that added the region. */
  readonly #pending = new Map<RegionId, object>()
  /** The regions that need PD, including all pending ones, each with the time to ask another store to take over. */
  readonly #resignAt = new Map<RegionId, Instant>()
  /** Newly split regions that have not had a leader yet, and whose parent is synced and led by this store. */
  readonly #splitChildren = new Set<RegionId>()
  /** The most recent attempt to fetch a timestamp. One attempt covers all pending regions. */
  #attempt: Promise<void> = Promise.resolve()
  #isAttemptScheduled = false
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: MaxTsSyncDeps) {
    this.#deps = deps
  }

  onBecomeLeader({ id }: Region, term: Term, isFirstLeader: boolean): void {
    this.#leaderTerms.set(id, term)
    // All earlier reads of a newly split region were served by its parent, so `max_ts` already covers them.
    if (this.#splitChildren.delete(id) && isFirstLeader) this.#deps.concurrency.setMaxTsSynced(id, true)
    else this.#startSync(id)
  }

  onLoseLeadership({ id }: Region): void {
    this.#leaderTerms.delete(id)
    this.#pending.delete(id)
    this.#resignAt.delete(id)
    // This also clears the split children of other regions. That is harmless: they then sync by fetching a timestamp
    // from PD.
    this.#splitChildren.clear()
    this.#deps.concurrency.setMaxTsSynced(id, false)
  }

  onRegionChange(change: RegionChange): void {
    const { id } = change.region
    // Another store may have served reads of the region that was merged into this one.
    if (change.type === 'merge' && this.#leaderTerms.has(id)) this.#startSync(id)
    if (change.type === 'split' && this.syncedTerm(id) !== undefined) {
      for (const created of change.created) this.#splitChildren.add(created.id)
    }
  }

  /** The term in which this store leads the region; `undefined` when it does not, or when the region is not synced yet. */
  syncedTerm(id: RegionId): Term | undefined {
    return this.#pending.has(id) ? undefined : this.#leaderTerms.get(id)
  }

  /** Like {@link syncedTerm}, after waiting up to a second for the timestamp that the region needs. */
  async awaitSyncedTerm(id: RegionId): Promise<Term | undefined> {
    if (!this.#pending.has(id)) return this.syncedTerm(id)
    await new Promise<void>((resolve) => {
      const timer = this.#deps.clock.after(maxWaitMs, resolve)
      void this.#attempt.then(() => {
        timer.cancel()
        resolve()
      })
    })
    return this.syncedTerm(id)
  }

  /**
   * Waits for the current TSO request, which covers every region that this store has become leader of so far. Resolves
   * even if the request fails; it is then retried in the background.
   */
  awaitSyncAttempt(): Promise<void> {
    return this.#attempt
  }

  /** Polls PD on behalf of a region that has rejected a write for lack of it, and resigns if PD stays unreachable. */
  resignUnlessPdResponds(id: RegionId): void {
    if (this.#isClosed || !this.#leaderTerms.has(id) || this.#resignAt.has(id)) return
    this.#scheduleAttempt(id)
  }

  close(): void {
    this.#isClosed = true
    this.#pending.clear()
    this.#resignAt.clear()
    this.#timer?.cancel()
  }

  #startSync(id: RegionId): void {
    if (this.#isClosed) return
    this.#deps.concurrency.setMaxTsSynced(id, false)
    this.#pending.set(id, {})
    this.#scheduleAttempt(id)
  }

  #scheduleAttempt(id: RegionId): void {
    this.#resignAt.set(id, this.#deps.clock.now() + resignAfterMs)
    if (this.#isAttemptScheduled) return
    this.#isAttemptScheduled = true
    // A store often becomes leader of many regions at the same time. One timestamp covers them all.
    this.#attempt = Promise.resolve().then(() => {
      this.#isAttemptScheduled = false
      return this.#sync()
    })
  }

  async #sync(): Promise<void> {
    if (this.#resignAt.size === 0) return
    const requested = [...this.#pending]
    const { placementDriver, concurrency, clock, onTimestamp } = this.#deps
    try {
      const timestamp = await placementDriver.timestamps(1)
      concurrency.timestamps.recordIssued(timestamp)
      onTimestamp?.(timestamp)
    } catch {
      // Not reported here: other components call PD more often and report its failures.
      if (this.#resignAt.size === 0) return
      this.#timer?.cancel()
      this.#timer = clock.after(retryIntervalMs, () => void this.#sync())
      this.#resignOverdue()
      return
    }
    for (const [id, token] of requested) {
      // This store may have lost the leadership, and even won it again, during the request. In that case the timestamp
      // may be below reads that another leader served in between.
      if (this.#pending.get(id) !== token) continue
      this.#pending.delete(id)
      concurrency.setMaxTsSynced(id, true)
    }
    for (const id of this.#resignAt.keys()) if (!this.#pending.has(id)) this.#resignAt.delete(id)
  }

  /** PD cannot move the leaders of a store that is cut off from it, so the store must give them up by itself. */
  #resignOverdue(): void {
    const now = this.#deps.clock.now()
    const overdue = [...this.#resignAt].flatMap(([id, resignAt]) => (resignAt <= now ? [id] : []))
    for (const id of overdue) this.#resignAt.set(id, now + resignAfterMs)
    if (overdue.length > 0) this.#deps.resignLeadership?.(new Set(overdue))
  }
}
