import type { Clock, Instant, Logger, StoreId, Timer } from '@stratakv/core'
import { checkArgument, is, loggerCheck } from '@stratakv/core/internal'
import type { PdHttpClient } from './pd-http.ts'
import type { PdStore } from './pd-responses.ts'
import { getStoreDrain, StoreDrainClient } from './store-drain-client.ts'

/** Dependencies of {@link DrainWatcher}. */
export interface DrainWatcherDeps {
  readonly clock: Clock
  readonly pd: PdHttpClient
  readonly logger: Logger
}

/** The store that a {@link DrainWatcher} runs on. */
export interface DrainWatcherOptions {
  readonly storeId: StoreId
  /** The store's start time in Unix seconds, as registered in PD. */
  readonly startTimestamp: number
}

const pollIntervalMs = 10_000
/**
 * Delay before retrying a failed poll. It is short, so that a brief PD outage does not delay the return of leaders to a
 * restarted store.
 */
const retryDelayMs = 1000

/**
 * Ends this store's drain (leader eviction before a restart) once the store has restarted or the drain has timed out.
 * The store must do this itself: the CLI command that requested the drain may have exited, and PD keeps evicting
 * leaders until the drain is ended.
 */
export class DrainWatcher {
  readonly #deps: DrainWatcherDeps
  readonly #options: DrainWatcherOptions
  readonly #closing = new AbortController()
  /**
   * The value of the store label that marks the current drain, and when this store first saw it. The timeout is
   * measured from that local time, so it does not depend on other machines' clocks.
   */
  #observedDrain: { readonly text: string; readonly at: Instant } | undefined
  #timer: Timer | undefined

  constructor(deps: DrainWatcherDeps, options: DrainWatcherOptions) {
    checkArgument('deps', deps, is.having({ clock: is.clock, logger: loggerCheck, pd: is.anyObject }))
    checkArgument('options', options, is.having({ storeId: is.unsigned, startTimestamp: is.unsigned }))
    this.#deps = deps
    this.#options = options
    void this.#poll()
  }

  /** Does not wait for in-flight PD requests. */
  close(): void {
    this.#closing.abort()
    this.#timer?.cancel()
  }

  async #poll(): Promise<void> {
    const isSuccess = await this.#endDrainIfDue().then(
      () => true,
      (error) => {
        this.#deps.logger.debug('failed to read the drain state of this store from PD', {
          error: String(error),
        })
        return false
      },
    )
    if (this.#closing.signal.aborted) return
    this.#timer = this.#deps.clock.after(isSuccess ? pollIntervalMs : retryDelayMs, () => void this.#poll())
  }

  async #endDrainIfDue(): Promise<void> {
    const { clock, pd, logger } = this.#deps
    const { storeId, startTimestamp } = this.#options
    const { signal } = this.#closing
    const drain = getStoreDrain(await pd.get<PdStore>(`/store/${storeId}`, signal))
    if (drain === undefined) return
    const now = clock.now()
    if (this.#observedDrain?.text !== drain.labelValue) this.#observedDrain = { text: drain.labelValue, at: now }
    const isRestarted = drain.startTimestamp !== startTimestamp
    if (!isRestarted && now - this.#observedDrain.at < drain.timeoutSeconds * 1000) return
    await new StoreDrainClient(pd).end(storeId, signal)
    const reason = isRestarted ? 'the store has restarted' : 'the store did not restart in time'
    logger.info(`drain ended, accepting leaders again: ${reason}`)
  }
}
