import type { StoreId } from '@stratakv/core'
import { InvalidSchedulerError } from '../errors.ts'
import type { ClusterScheduler, SchedulerSettings, SchedulerTurn, SchedulerVerdict } from './cluster-scheduler.ts'
import type { ClusterView, StoreView } from './cluster-view.ts'
import type { KeyRange } from './key-ranges.ts'
import { evictLeaders, maxEvictionsRunning } from './leader-eviction.ts'
import { StoreSteadiness } from './store-steadiness.ts'

/** What is wrong with a store, and when that is over. */
export interface StoreTrouble {
  /** PD's name for the reason of the transfers. */
  readonly reason: string
  /** The stores that should lose their leaders now. */
  ill(stores: readonly StoreView[]): readonly StoreView[]
  /** True when nothing is left of the trouble. Between ill and well, a store stays as it was. */
  isWell(store: StoreView): boolean
  /** E.g. `store 2 is slow`. */
  describe(id: StoreId): string
  /** When no store has the trouble. */
  readonly none: string
}

/** A store that has the trouble a second time within minutes has to be well for this long. The time doubles with each further one. */
const steadiness = { forgivenCount: 1, waitMs: 300_000, maxWaitMs: 3_600_000 }

/** Stores report every 10 s. */
const lookMs = 1000

const field = 'evict-stores'
const everyKey: KeyRange = { start: new Uint8Array(0), end: new Uint8Array(0) }

/**
 * Watches the stores and moves all leaders off those in trouble, until they are well again. Which stores these are is saved, so that a new
 * leader of the placement driver does not send the leaders back too soon.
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
      // After a start of the placement driver nothing is known about the store yet, so it stays as it was.
      if (!store.hasReported) return wasEvicted
      const isWell = wasEvicted ? this.#trouble.isWell(store) : !ill.has(store.id)
      this.#steadiness.note(store.id, isWell, now)
      return wasEvicted ? !this.#steadiness.isSteady(store.id, now) : ill.has(store.id)
    })
    this.#steadiness.keepOnly(new Set(stores.map(({ id }) => id)))
    return evicted.map(({ id }) => id)
  }
}
