import { type PdHttpClient, PdHttpStatusError, type PdStore } from '@stratakv/client/pd-http'
import { type Clock, type Logger, StrataError } from '@stratakv/core'
import { abortableSleep } from '@stratakv/core/internal'

const pollIntervalMs = 500

export interface MachinePdDeps {
  readonly http: PdHttpClient
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** The supervisor's requests to PD. Each is retried until it succeeds, or rejects when the signal aborts. */
export class MachinePd {
  readonly #deps: MachinePdDeps

  constructor(deps: MachinePdDeps) {
    this.#deps = deps
  }

  /** Makes PD keep the replicas of a region on different hosts. A stricter isolation level is kept. */
  isolateHosts(): Promise<void> {
    const { http, logger, signal } = this.#deps
    return this.#retry('set the isolation level', async () => {
      const config = await http.get<Record<'location-labels' | 'isolation-level', string>>('/config/replicate', signal)
      const labels = config['location-labels'].split(',').filter(Boolean)
      if (!labels.includes('host')) labels.push('host')
      const level = labels.indexOf(config['isolation-level'])
      if (level >= 0 && level <= labels.indexOf('host')) return
      const changed = { 'location-labels': labels.join(','), 'isolation-level': 'host' }
      await http.change('POST', '/config/replicate', changed, signal)
      logger.info('PD now places the replicas of a region on different hosts', changed)
    })
  }

  /** Resolves when PD has moved the store's replicas to other stores and has removed it. */
  async remove(storeId: number): Promise<void> {
    const { http, clock, signal } = this.#deps
    const isRemoved = async () => {
      const state = await this.#stateOf(storeId)
      if (state === 'Tombstone' || state === undefined) return true
      if (state !== 'Offline') await http.change('DELETE', `/store/${storeId}`, undefined, signal)
      return false
    }
    while (!(await this.#retry(`remove store ${storeId}`, isRemoved)))
      await abortableSleep(clock, pollIntervalMs, signal)
  }

  /** Takes back a removal, unless it has finished. */
  cancelRemoval(storeId: number): Promise<void> {
    const { http, signal } = this.#deps
    return this.#retry(`cancel the removal of store ${storeId}`, async () => {
      if ((await this.#stateOf(storeId)) === 'Offline')
        await http.change('POST', `/store/${storeId}/state?state=Up`, undefined, signal)
    })
  }

  /** `undefined` if PD does not know the store. */
  async #stateOf(storeId: number): Promise<string | undefined> {
    try {
      return (await this.#deps.http.get<PdStore>(`/store/${storeId}`, this.#deps.signal)).store.state_name
    } catch (error) {
      if (error instanceof PdHttpStatusError && error.status === 404) return undefined
      throw error
    }
  }

  async #retry<T>(action: string, request: () => Promise<T>): Promise<T> {
    const { clock, logger, signal } = this.#deps
    for (let attempt = 1; ; attempt++) {
      try {
        return await request()
      } catch (error) {
        if (signal.aborted || !(error instanceof StrataError)) throw error
        if (attempt % 60 === 4) logger.warn(`cannot ${action}; retrying`, { error: error.message })
      }
      await abortableSleep(clock, pollIntervalMs, signal)
    }
  }
}
