import { type Clock, StrataError, sleep } from '@stratakv/core'
import { drainOf, type PdHttp, type PdRegions, type PdStore, type PdStores, StoreDrains } from '@stratakv/server'
import { regionsAtRisk, regionsBehind } from './stop-risk.ts'

/** The cluster has no such store. */
export class UnknownStoreError extends StrataError {
  readonly code = 'STRATAKV_UNKNOWN_STORE'
  constructor(named: string, stores: readonly PdStore[]) {
    const known = stores.map(({ store }) => `${store.id} (${store.address})`).join(', ')
    super(`there is no store ${named}. The cluster has ${known || 'none'}`)
  }
}

/** The store cannot be drained as things are. Nothing was changed. */
export class UndrainableStoreError extends StrataError {
  readonly code = 'STRATAKV_UNDRAINABLE_STORE'
}

/** What was waited for has not come. */
export class DrainWaitError extends StrataError {
  readonly code = 'STRATAKV_DRAIN_WAIT'
}

export interface StoreDrainerDeps {
  readonly pd: PdHttp
  readonly clock: Clock
  /** Gets a sentence on what is being waited for, several times a second. */
  readonly onProgress: (text: string) => void
}

const lookMs = 250
/** Fewer stores cannot hold a majority of three replicas while one is stopped. */
const minOtherStores = 2

/** Takes leaders off a store before it is stopped, and sees it come back. */
export class StoreDrainer {
  readonly #deps: StoreDrainerDeps
  readonly #drains: StoreDrains

  constructor(deps: StoreDrainerDeps) {
    this.#deps = deps
    this.#drains = new StoreDrains(deps.pd)
  }

  /** @param named id or address of the store. @throws UnknownStoreError, and what `PdHttp` throws */
  async find(named: string): Promise<PdStore> {
    const stores = await this.#stores()
    const found = stores.find(({ store }) => String(store.id) === named || store.address === named)
    if (found === undefined) throw new UnknownStoreError(named, stores)
    return found
  }

  /**
   * Lets the store have no more leaders, and has those that it has moved away. Returns `by-others` when somebody else keeps leaders off the
   * store already. That stays as it is, and does not end by itself.
   * @throws UndrainableStoreError, and what `PdHttp` throws
   */
  async begin(target: PdStore, seconds: number): Promise<'drained' | 'by-others'> {
    const { id, state_name } = target.store
    if (state_name !== 'Up')
      throw new UndrainableStoreError(`store ${id} is ${state_name}: only a running store can be drained`)
    const otherCount = (await this.#stores()).filter(({ store }) => store.id !== id && store.state_name === 'Up').length
    if (otherCount < minOtherStores) {
      const others = otherCount === 0 ? 'no other store is' : 'only one other store is'
      throw new UndrainableStoreError(
        `${others} running: without store ${id} the regions would have no majority of their replicas. Start more stores first`,
      )
    }
    if (drainOf(target) === undefined && (await this.#drains.isEvicted(id))) return 'by-others'
    await this.#drains.begin(target, seconds, Math.floor(this.#deps.clock.unixMs() / 1000))
    return 'drained'
  }

  /** Lets the store have leaders again. Returns false when it was not drained. */
  async end({ store }: PdStore): Promise<boolean> {
    if (drainOf(await this.#store(store.id)) === undefined) return false
    await this.#drains.end(store.id)
    return true
  }

  /**
   * Resolves when the store leads no region, and every region has a majority without it.
   * @throws DrainWaitError after `timeoutMs`, and when the drain has ended meanwhile
   */
  async awaitStoppable({ store: { id, start_timestamp } }: PdStore, timeoutMs: number): Promise<void> {
    await this.#until(`store ${id} cannot be stopped yet`, timeoutMs, async () => {
      const { store, status } = await this.#store(id)
      if (store.start_timestamp !== start_timestamp)
        throw new DrainWaitError(`store ${id} was restarted meanwhile, so it is not drained any more`)
      if (status.leader_count) return `${counted(status.leader_count, 'leader')} left`
      const upStores = (await this.#stores())
        .filter(({ store }) => store.state_name === 'Up')
        .map(({ store }) => store.id)
      const atRisk = regionsAtRisk(await this.#regionsOn(id), id, new Set(upStores))
      return atRisk.length === 0
        ? undefined
        : `${counted(atRisk.length, 'region')} would have no majority without the store, such as region ${atRisk[0]!.id}`
    })
  }

  /**
   * Resolves when the store has been restarted since its drain, runs, and has what it missed. Its drain is over then.
   * @throws DrainWaitError after `timeoutMs`
   */
  async awaitBack({ store: { id } }: PdStore, timeoutMs: number): Promise<void> {
    await this.#until(`store ${id} is not back yet`, timeoutMs, async () => {
      const found = await this.#store(id)
      const drain = drainOf(found)
      if (drain !== undefined) {
        if (drain.startTimestamp === (found.store.start_timestamp ?? 0)) return 'it was not restarted yet'
        // A StrataKV store does this itself. TiKV does not know of drains.
        await this.#drains.end(id)
      }
      if (found.store.state_name !== 'Up') return `it is ${found.store.state_name}`
      const behind = regionsBehind(await this.#regionsOn(id), id)
      return behind.length === 0
        ? undefined
        : `${counted(behind.length, 'replica')} still ${behind.length === 1 ? 'lacks' : 'lack'} data`
    })
  }

  async #stores(): Promise<readonly PdStore[]> {
    return (await this.#deps.pd.get<PdStores>('/stores')).stores ?? []
  }

  #store(id: number): Promise<PdStore> {
    return this.#deps.pd.get<PdStore>(`/store/${id}`)
  }

  async #regionsOn(id: number) {
    return (await this.#deps.pd.get<PdRegions>(`/regions/store/${id}`)).regions ?? []
  }

  /** Repeats `look` until it finds nothing that is in the way. An answer that fails is passed over: the placement driver may change its leader. */
  async #until(what: string, timeoutMs: number, look: () => Promise<string | undefined>): Promise<void> {
    const { clock, onProgress } = this.#deps
    const startedAt = clock.now()
    for (;;) {
      const askedAt = clock.now()
      const reason = await look().catch((error) => {
        if (error instanceof DrainWaitError) throw error
        return String(error instanceof Error ? error.message : error)
      })
      if (reason === undefined) return
      const now = clock.now()
      if (now - startedAt >= timeoutMs) throw new DrainWaitError(`${what}: ${reason}`)
      onProgress(`${what}: ${reason}`)
      // The regions of a large store are a large answer, so the next question comes later then.
      await sleep(clock, Math.max(lookMs, 4 * (now - askedAt)))
    }
  }
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
