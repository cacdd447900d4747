import type { Instant, KeyRange, StoreId } from '@stratakv/core'
import * as v from 'valibot'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { jsonInteger } from './json-validation.ts'
import { evictLeaders, maxConcurrentEvictions } from './leader-eviction.ts'
import type { ScheduleContext, ScheduleResult, SchedulerInstance, SchedulerSettings } from './scheduler.ts'
import { parseSetting } from './scheduler-settings.ts'
import { StoreStability } from './store-stability.ts'

/** Defines when a store is unhealthy and when it has recovered. */
export interface EvictionPolicy {
  /** The `desc` of the operators that transfer the leaders. */
  readonly desc: string
  /** Selects the stores whose leaders should be evicted now. */
  selectUnhealthy(stores: readonly StoreView[]): readonly StoreView[]
  /**
   * True if the store has fully recovered. A store that is neither selected as unhealthy nor fully recovered keeps its
   * previous eviction state.
   */
  isHealthy(store: StoreView): boolean
  /** The time over which a recovered store's share of the leaders grows back. Default: at once. */
  readonly rampUpMs?: number
  /** Describes the store's problem, such as `store 2 is slow`. */
  describe(id: StoreId): string
  /** The status message when no store is affected. */
  readonly idleMessage: string
}

/**
 * Flap damping. A store that fails a second time within minutes must stay healthy for `waitMs` before it gets leaders
 * again. The wait doubles with each further failure.
 */
const stabilityOptions = { toleratedFlaps: 1, waitMs: 300_000, maxWaitMs: 3_600_000 }

/** Interval between runs. Stores report a change of their health at once. */
const pollIntervalMs = 500

const evictStoresField = 'evict-stores'
const allKeys: KeyRange = { start: new Uint8Array(0), end: new Uint8Array(0) }

/**
 * Creates a scheduler that evicts all leaders from unhealthy stores until they recover. The list of evicted stores is
 * persisted, so that a new PD leader does not move the leaders back too soon.
 * @throws InvalidSchedulerError
 */
export function createUnhealthyStoreEvictor(
  name: string,
  settings: SchedulerSettings,
  policy: EvictionPolicy,
): SchedulerInstance {
  const message = `${evictStoresField} should be a list of stores`
  const saved = parseSetting(name, v.nullish(v.array(jsonInteger(message), message), []), settings[evictStoresField])
  return new UnhealthyStoreEvictor(name, saved, policy)
}

class UnhealthyStoreEvictor implements SchedulerInstance {
  readonly name: string
  readonly kind = 'leader'
  readonly maxRunning = maxConcurrentEvictions
  readonly #policy: EvictionPolicy
  readonly #stability = new StoreStability(stabilityOptions)
  #evicted: readonly StoreId[]
  readonly #releasedAt = new Map<StoreId, Instant>()

  constructor(name: string, evicted: readonly StoreId[], policy: EvictionPolicy) {
    this.name = name
    this.#evicted = evicted
    this.#policy = policy
  }

  get settings(): SchedulerSettings {
    return { [evictStoresField]: this.#evicted }
  }

  get pausedStores(): readonly StoreId[] {
    return this.#evicted
  }

  /** For grant-leader, which pauses its own stores and so cannot go by that. */
  get avoidedStores(): readonly StoreId[] {
    return this.#evicted
  }

  leaderWeightFactor(id: StoreId, now: Instant): number {
    const { rampUpMs } = this.#policy
    const releasedAt = this.#releasedAt.get(id)
    return rampUpMs === undefined || releasedAt === undefined ? 1 : Math.min(1, (now - releasedAt) / rampUpMs)
  }

  plan(view: ClusterView, context: ScheduleContext): ScheduleResult {
    const selected = this.#selectStores(view, context)
    const hasChanged = selected.join() !== this.#evicted.join()
    for (const id of this.#evicted) if (!selected.includes(id)) this.#releasedAt.set(id, context.now)
    if (hasChanged) this.#evicted = selected

    const change = hasChanged ? { settings: this.settings } : {}
    if (this.#evicted.length === 0)
      return { plans: [], explanation: this.#policy.idleMessage, nextRunMs: pollIntervalMs, ...change }
    const stores = this.#evicted.map((id) => ({ id, ranges: [allKeys] }))
    const result = evictLeaders(view, stores, this.#policy.desc, context)
    const cause = this.#evicted.map((id) => this.#policy.describe(id)).join(', ')
    return {
      ...result,
      ...change,
      ...(result.explanation !== undefined && { explanation: `${cause}: ${result.explanation}` }),
    }
  }

  /** Returns the stores that are to be evicted or to remain evicted. */
  #selectStores({ stores }: ClusterView, { now }: ScheduleContext): readonly StoreId[] {
    const unhealthyIds = new Set(this.#policy.selectUnhealthy(stores).map(({ id }) => id))
    const evicted = stores.filter((store) => {
      const wasEvicted = this.#evicted.includes(store.id)
      // After PD starts, keep the store's previous state until its first heartbeat.
      if (!store.hasReported) return wasEvicted
      const isHealthy = wasEvicted ? this.#policy.isHealthy(store) : !unhealthyIds.has(store.id)
      this.#stability.observe(store.id, isHealthy, now)
      return wasEvicted ? !this.#stability.isStable(store.id, now) : unhealthyIds.has(store.id)
    })
    this.#stability.retain(new Set(stores.map(({ id }) => id)))

    // A store that is only waiting out its flaps is better than one that is unhealthy now.
    const hasTarget = stores.some(
      (store) =>
        store.state === 'Up' &&
        !evicted.includes(store) &&
        !store.isLeaderRejected &&
        (!store.isLeaderTransferPaused || this.#evicted.includes(store.id)),
    )
    return evicted
      .filter((store) => hasTarget || !store.hasReported || !this.#policy.isHealthy(store))
      .map(({ id }) => id)
  }
}
