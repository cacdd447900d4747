import { drainLabelKey, formatStoreDrain, parseStoreDrain, type StoreDrain } from '@stratakv/cluster-records'
import { checkArgument, is } from '@stratakv/core/internal'
import { type PdHttpClient, PdHttpStatusError, validPdHttp } from './pd-http.ts'
import type { PdStore } from './pd-responses.ts'

/** The methods of a {@link PdHttpClient} that a drain needs. */
export type PdRequests = Pick<PdHttpClient, 'get' | 'change'>

const validStore = is.having({ store: is.having({ id: is.integer(1) }) })

const schedulerName = 'evict-leader-scheduler'

/** Returns a store's active drain, if any. */
export function getStoreDrain(pdStore: PdStore): StoreDrain | undefined {
  checkArgument('pdStore', pdStore, validStore)
  return parseStoreDrain(pdStore.store.labels ?? [])
}

/**
 * Starts and ends drains. PD's `evict-leader-scheduler` evicts leaders indefinitely, so the store also gets a label
 * that tells the store to remove itself from the scheduler later (see `DrainWatcher`). The scheduler config and the
 * label are both stored in PD, so the drain ends even if the process that requested it has exited.
 */
export class StoreDrainClient {
  readonly #pd: PdRequests

  constructor(pd: PdRequests) {
    checkArgument('pd', pd, validPdHttp)
    this.#pd = pd
  }

  /** True if the store's leaders are evicted, by a drain or manually. */
  async isEvicted(storeId: number): Promise<boolean> {
    checkArgument('storeId', storeId, is.integer(1))
    try {
      const settings = await this.#pd.get<{ readonly 'store-id-ranges'?: Readonly<Record<string, unknown>> } | null>(
        `/scheduler-config/${schedulerName}/list`,
      )
      return settings?.['store-id-ranges']?.[storeId] !== undefined
    } catch (error) {
      // PD returns 404 if no store is being evicted, because the scheduler does not exist then.
      if (error instanceof PdHttpStatusError && error.status === 404) return false
      throw error
    }
  }

  /**
   * Starts draining a store.
   * @param unixSeconds the current time
   */
  async begin(pdStore: PdStore, timeoutSeconds: number, unixSeconds: number): Promise<void> {
    checkArgument('pdStore', pdStore, validStore)
    checkArgument('timeoutSeconds', timeoutSeconds, is.integer(0))
    checkArgument('unixSeconds', unixSeconds, is.integer(0))
    const { store } = pdStore
    // Set the label before adding the scheduler, so that a crash between the two requests leaves a harmless label
    // instead of a permanent eviction.
    const drain = { startTimestamp: store.start_timestamp ?? 0, timeoutSeconds, requestedAtSeconds: unixSeconds }
    await this.#setLabel(store.id, formatStoreDrain(drain))
    // With `until-restart`, StrataKV's PD ends the eviction itself when the store restarts, even if the store ignores
    // the label. Upstream PD ignores `until-restart`.
    await this.#pd.change('POST', '/schedulers', { name: schedulerName, store_id: store.id, 'until-restart': true })
  }

  /**
   * Ends the drain, so that PD can schedule leaders to the store again. Does nothing for a store that is not drained.
   */
  async end(storeId: number, signal?: AbortSignal): Promise<void> {
    checkArgument('storeId', storeId, is.integer(1))
    try {
      await this.#pd.change('DELETE', `/schedulers/${schedulerName}-${storeId}`, undefined, signal)
    } catch (error) {
      if (!(error instanceof PdHttpStatusError && error.status === 404)) throw error
    }
    // An empty value removes a label.
    await this.#setLabel(storeId, '', signal)
  }

  #setLabel(storeId: number, value: string, signal?: AbortSignal): Promise<void> {
    return this.#pd.change('POST', `/store/${storeId}/label`, { [drainLabelKey]: value }, signal)
  }
}
