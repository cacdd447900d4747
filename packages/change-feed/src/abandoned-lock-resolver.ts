import {
  type Clock,
  type Logger,
  maxTimestamp,
  type PlacementDriver,
  type Region,
  type RegionId,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import type { ResolvedTimestamps } from './resolved-timestamps.ts'

/** The dependencies of an {@link AbandonedLockResolver}. The caller owns them. */
export interface AbandonedLockResolverDeps {
  readonly clock: Clock
  readonly logger: Pick<Logger, 'warn'>
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  readonly timestamps: Pick<ResolvedTimestamps, 'lockedRegions'>
  /** Resolves the region's locks with a start timestamp up to `maxTs`, unless their transactions are alive. */
  resolveLocks(region: Region, maxTs: Timestamp, signal: AbortSignal): Promise<unknown>
}

/**
 * Two poll intervals plus the default `resolved-ts.advance-ts-interval` must stay below 10 s, because
 * docs/guides/changes.md promises that a CDC stream resumes within the lock TTL plus 10 s.
 */
const pollIntervalMs = 2000
/**
 * Maximum number of regions resolved concurrently, so that one unreachable primary lock does not delay the other
 * regions.
 */
const concurrency = 16

/**
 * Resolves the locks that crashed clients leave in the regions that this store leads. Otherwise such a lock holds back
 * the resolved timestamp until its key is read. CDC subscribers cannot resolve the lock themselves, because it may be
 * in another keyspace.
 *
 * A transaction's status is checked only after two consecutive polls have seen its locks, so short transactions cause
 * no extra RPCs.
 */
export class AbandonedLockResolver {
  readonly #deps: AbandonedLockResolverDeps
  readonly #abort = new AbortController()
  /** The start timestamps of the locks that the previous poll saw. */
  #lastSeenStartTimestamps = new Map<RegionId, ReadonlySet<Timestamp>>()
  readonly #queue = new Map<RegionId, { readonly region: Region; readonly maxTs: Timestamp }>()
  readonly #inFlight = new Set<RegionId>()
  /** Regions whose failure has already been logged. An entry is removed when its region has no locks left. */
  readonly #failing = new Set<RegionId>()
  #timer: Timer

  /** Starts polling at once. */
  constructor(deps: AbandonedLockResolverDeps) {
    this.#deps = deps
    this.#timer = deps.clock.after(pollIntervalMs, () => this.#poll())
  }

  /** Stops polling and aborts the requests in flight. Idempotent. */
  close(): void {
    this.#timer.cancel()
    this.#queue.clear()
    this.#abort.abort()
  }

  #poll(): void {
    const previous = this.#lastSeenStartTimestamps
    this.#lastSeenStartTimestamps = new Map()
    // `startTimestamps` is undefined if the region has too many locks to track. It may then hold a lock of any
    // transaction, so `maxTimestamp` is used to cover them all.
    for (const { region, startTimestamps = new Set([maxTimestamp]) } of this.#deps.timestamps.lockedRegions()) {
      this.#lastSeenStartTimestamps.set(region.id, startTimestamps)
      let maxTs = -1n
      for (const startTs of previous.get(region.id) ?? []) {
        if (startTs > maxTs && startTimestamps.has(startTs)) maxTs = startTs
      }
      if (maxTs >= 0n && !this.#inFlight.has(region.id)) this.#queue.set(region.id, { region, maxTs })
    }
    for (const id of this.#failing) if (!this.#lastSeenStartTimestamps.has(id)) this.#failing.delete(id)
    this.#timer = this.#deps.clock.after(pollIntervalMs, () => this.#poll())
    this.#dispatch()
  }

  #dispatch(): void {
    for (const [id, { region, maxTs }] of this.#queue) {
      if (this.#inFlight.size >= concurrency) return
      this.#queue.delete(id)
      this.#inFlight.add(id)
      void this.#resolve(region, maxTs).then(() => {
        this.#inFlight.delete(id)
        this.#dispatch()
      })
    }
  }

  async #resolve(region: Region, maxTs: Timestamp): Promise<void> {
    const { placementDriver, resolveLocks, logger } = this.#deps
    const { signal } = this.#abort
    try {
      // A lock scan raises the store's max_ts, so it must not use a timestamp in the future.
      const now = await placementDriver.timestamps(1)
      await resolveLocks(region, maxTs < now ? maxTs : now, signal)
    } catch (error) {
      if (signal.aborted || this.#failing.has(region.id)) return
      this.#failing.add(region.id)
      logger.warn('cannot resolve the locks that hold back the resolved timestamp; retrying', {
        regionId: region.id,
        error: String(error),
      })
    }
  }
}
