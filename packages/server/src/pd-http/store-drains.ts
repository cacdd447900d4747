import { checkArgument, is } from '@stratakv/core'
import type { PdStore } from './pd-answers.ts'
import { type PdHttp, PdHttpRefusedError, validPdHttp } from './pd-http.ts'

/** A store that gets no leaders for a while, because it is about to be restarted. */
export interface StoreDrain {
  /** When the store was started that the drain is for, Unix seconds. The drain ends when the store has been started anew. */
  readonly startTimestamp: number
  /** The drain ends after this time even if the store is not restarted. */
  readonly seconds: number
  /** The drain as the value of a label: `START-SECONDS-ASKED`. A drain that is asked for again has another text. */
  readonly text: string
}

const validStore = is.having({ store: is.having({ id: is.integer(1) }) })

const labelName = 'stratakv-drain'
const scheduler = 'evict-leader-scheduler'

/** The drain that a store is under. */
export function drainOf(pdStore: PdStore): StoreDrain | undefined {
  checkArgument('pdStore', pdStore, validStore)
  const { store } = pdStore
  const text = store.labels?.find(({ key }) => key === labelName)?.value ?? ''
  const [, startTimestamp, seconds] = /^(\d+)-(\d+)-\d+$/.exec(text) ?? []
  return startTimestamp === undefined
    ? undefined
    : { startTimestamp: Number(startTimestamp), seconds: Number(seconds), text }
}

/**
 * Begins and ends drains. PD's scheduler `evict-leader-scheduler` takes the leaders away, and would do so for ever. So the store gets a label
 * too, by which it knows that it has to remove itself from the scheduler: see `DrainWatch`. Both are kept by the placement driver, so nothing
 * depends on the process that has asked for the drain.
 */
export class StoreDrains {
  readonly #pd: PdHttp

  constructor(pd: PdHttp) {
    checkArgument('pd', pd, validPdHttp)
    this.#pd = pd
  }

  /** True when leaders are being kept off the store, by a drain or by an operator. */
  async isEvicted(storeId: number): Promise<boolean> {
    checkArgument('storeId', storeId, is.integer(1))
    try {
      const settings = await this.#pd.get<{ readonly 'store-id-ranges'?: Readonly<Record<string, unknown>> } | null>(
        `/scheduler-config/${scheduler}/list`,
      )
      return settings?.['store-id-ranges']?.[storeId] !== undefined
    } catch (error) {
      // The scheduler is not there while it has no store.
      if (error instanceof PdHttpRefusedError && error.status === 404) return false
      throw error
    }
  }

  /** @param unixSeconds now */
  async begin(pdStore: PdStore, seconds: number, unixSeconds: number): Promise<void> {
    checkArgument('pdStore', pdStore, validStore)
    checkArgument('seconds', seconds, is.integer(0))
    checkArgument('unixSeconds', unixSeconds, is.integer(0))
    const { store } = pdStore
    // The label comes first. After a crash between the two steps there is a drain without effect, and never an eviction without an end.
    await this.#label(store.id, `${store.start_timestamp ?? 0}-${seconds}-${unixSeconds}`)
    // StrataKV's placement driver ends the eviction after a restart as well, also for stores that do not know the label. PD ignores the field.
    await this.#pd.change('POST', '/schedulers', { name: scheduler, store_id: store.id, 'until-restart': true })
  }

  /** Lets the store have leaders again. Does nothing for a store that is not drained. */
  async end(storeId: number, signal?: AbortSignal): Promise<void> {
    checkArgument('storeId', storeId, is.integer(1))
    try {
      await this.#pd.change('DELETE', `/schedulers/${scheduler}-${storeId}`, undefined, signal)
    } catch (error) {
      if (!(error instanceof PdHttpRefusedError && error.status === 404)) throw error
    }
    // An empty value removes a label.
    await this.#label(storeId, '', signal)
  }

  #label(storeId: number, value: string, signal?: AbortSignal): Promise<void> {
    return this.#pd.change('POST', `/store/${storeId}/label`, { [labelName]: value }, signal)
  }
}
