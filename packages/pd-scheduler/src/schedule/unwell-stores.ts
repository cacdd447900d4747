import type { StoreId } from '@stratakv/core'
import { InvalidSchedulerError } from '../errors.ts'
import type { ClusterScheduler, SchedulerSettings, SchedulerTurn, SchedulerVerdict } from './cluster-scheduler.ts'
import type { ClusterView, StoreView } from './cluster-view.ts'
import type { KeyRange } from './key-ranges.ts'
import { evictLeaders, maxEvictionsRunning } from './leader-eviction.ts'
import { StoreSteadiness } from './store-steadiness.ts'

/** Defines when a store is unhealthy and when it has recovered. */
export interface StoreTrouble {
  /** PD's operator description for the transfers. */
  readonly reason: string
  /** The stores that should lose their leaders now. */
  ill(stores: readonly StoreView[]): readonly StoreView[]
  /** True if the store has fully recovered. Between unhealthy and recovered, a store keeps its previous state. */
  isWell(store: StoreView): boolean
  /** E.g. `store 2 is slow`. */
  describe(id: StoreId): string
  /** The status message when no store is affected. */
  readonly none: string
}

/**
 * A store that fails a second time within minutes must stay healthy for this long. The time doubles with each further
 * failure.
 */
const steadiness = { forgivenCount: 1, waitMs: 300_000, maxWaitMs: 3_600_000 }

/** Stores report every 10 s. */
const lookMs = 1000

const field = 'evict-stores'
const everyKey: KeyRange = { start: new Uint8Array(0), end: new Uint8Array(0) }

/**
 * Creates a scheduler that evicts all leaders from unhealthy stores until they recover. The evicted stores are
 * persisted, so that a new PD leader does not move the leaders back too soon.
 * @throws InvalidSchedulerError
 */
export function evictFromUnwellStores(
  name: string,
  settings: SchedulerSettings,
  trouble: StoreTrouble,
): ClusterScheduler {
  const saved = settings[field] ?? []
  if (!Array.isArray(saved) || !saved.every(Number.isSafeInteger))
    throw new InvalidSchedulerError(name, `${field} should be a list of stores`)
  return new UnwellStoreEviction(name, saved, trouble)
}

class UnwellStoreEviction implements ClusterScheduler {
  readonly name: string
  readonly kind = 'leader'
  readonly maxRunning = maxEvictionsRunning
  readonly #trouble: StoreTrouble
  readonly #steadiness = new StoreSteadiness(steadiness)
  #evicted: readonly StoreId[]

  constructor(name: string, evicted: readonly StoreId[], trouble: StoreTrouble) {
    this.name = name
    this.#evicted = evicted
    this.#trouble = trouble
  }

  get settings(): SchedulerSettings {
    return { [field]: this.#evicted }
  }

  get pausedStores(): readonly StoreId[] {
    return this.#evicted
  }

  plan(view: ClusterView, turn: SchedulerTurn): SchedulerVerdict {
    const before = this.#evicted
    this.#evicted = this.#look(view, turn)
    const hasChanged = before.join() !== this.#evicted.join()
    const change = hasChanged ? { settings: this.settings } : {}
    if (this.#evicted.length === 0) return { plans: [], held: this.#trouble.none, nextMs: lookMs, ...change }
    const stores = this.#evicted.map((id) => ({ id, ranges: [everyKey] }))
    const verdict = evictLeaders(view, stores, this.#trouble.reason, turn)
    const why = this.#evicted.map((id) => this.#trouble.describe(id)).join(', ')
    return { ...verdict, ...change, ...(verdict.held !== undefined && { held: `${why}: ${verdict.held}` }) }
  }

  /** The stores that must have no leaders from now on. */
  #look({ stores }: ClusterView, { now }: SchedulerTurn): readonly StoreId[] {
    const ill = new Set(this.#trouble.ill(stores).map(({ id }) => id))
    const evicted = stores.filter((store) => {
      const wasEvicted = this.#evicted.includes(store.id)
      // After PD starts, keep the store's previous state until its first heartbeat.
      if (!store.hasReported) return wasEvicted
      const isWell = wasEvicted ? this.#trouble.isWell(store) : !ill.has(store.id)
      this.#steadiness.note(store.id, isWell, now)
      return wasEvicted ? !this.#steadiness.isSteady(store.id, now) : ill.has(store.id)
    })
    this.#steadiness.keepOnly(new Set(stores.map(({ id }) => id)))
    return evicted.map(({ id }) => id)
  }
}
