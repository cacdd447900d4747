import { getStoreDrain, StoreDrainClient } from '@stratakv/client/internal/pd-http'
import type { PdHttpClient, PdRegion, PdRegions, PdStore, PdStores } from '@stratakv/client/pd-http'
import { type Clock, sleep } from '@stratakv/core'
import { CommandError } from '../command-error.ts'
import { regionsAtRisk, regionsWithLaggingPeer } from './quorum-check.ts'

function unknownStoreError(idOrAddress: string, stores: readonly PdStore[]): CommandError {
  const known = stores.map(({ store }) => `${store.id} (${store.address})`).join(', ')
  return new CommandError('STRATAKV_UNKNOWN_STORE', `store ${idOrAddress} not found. Known stores: ${known || 'none'}`)
}

export interface StoreDrainerDeps {
  readonly pd: PdHttpClient
  readonly clock: Clock
  /** Called several times per second with a description of what the command is waiting for. */
  readonly onProgress: (text: string) => void
}

const pollIntervalMs = 250
/**
 * Minimum number of other running stores. With fewer, a region with three replicas loses quorum when the drained store
 * stops.
 */
const minOtherStores = 2

// A PD that has just started or become the leader lists every store as up, and no leaders or lagging peers.
const isRunning = ({ store, status }: PdStore) => store.state_name === 'Up' && status.last_heartbeat_ts !== undefined
const isReported = ({ leader }: PdRegion) => Boolean(leader?.store_id)
const unreportedReason = 'some of its regions have not reported to PD yet'

/** Evicts the leaders from a store before it is stopped, and waits for it to recover. */
export class StoreDrainer {
  readonly #deps: StoreDrainerDeps
  readonly #drainClient: StoreDrainClient

  constructor(deps: StoreDrainerDeps) {
    this.#deps = deps
    this.#drainClient = new StoreDrainClient(deps.pd)
  }

  /**
   * @param idOrAddress the store's ID or address
   * @throws STRATAKV_UNKNOWN_STORE, and any `PdHttpClient` error
   */
  async findStore(idOrAddress: string): Promise<PdStore> {
    const stores = await this.#listStores()
    const found = stores.find(({ store }) => String(store.id) === idOrAddress || store.address === idOrAddress)
    if (found === undefined) throw unknownStoreError(idOrAddress, stores)
    return found
  }

  /**
   * Starts evicting the store's leaders. Returns `already-evicted` if the store has an `evict-leader-scheduler` entry
   * that was not created by a drain. That entry is left unchanged and does not expire.
   * @throws STRATAKV_UNDRAINABLE_STORE, and any `PdHttpClient` error
   */
  async begin(target: PdStore, durationSeconds: number): Promise<'drained' | 'already-evicted'> {
    const { id, state_name } = target.store
    if (state_name !== 'Up')
      throw new CommandError(
        'STRATAKV_UNDRAINABLE_STORE',
        `store ${id} is ${state_name}: only a running store can be drained`,
      )
    const otherCount = (await this.#listStores()).filter(
      ({ store }) => store.id !== id && store.state_name === 'Up',
    ).length
    if (otherCount < minOtherStores) {
      const others = otherCount === 0 ? 'no other store is' : 'only one other store is'
      throw new CommandError(
        'STRATAKV_UNDRAINABLE_STORE',
        `${others} running: regions would lose quorum without store ${id}. Start more stores first`,
      )
    }
    if (getStoreDrain(target) === undefined && (await this.#drainClient.isEvicted(id))) return 'already-evicted'
    await this.#drainClient.begin(target, durationSeconds, Math.floor(this.#deps.clock.unixMs() / 1000))
    return 'drained'
  }

  /** Ends the drain. Returns false if the store had no active drain. */
  async end({ store }: PdStore): Promise<boolean> {
    if (getStoreDrain(await this.#getStore(store.id)) === undefined) return false
    await this.#drainClient.end(store.id)
    return true
  }

  /**
   * Resolves when the store has no leaders and every region has a quorum without it.
   * @throws STRATAKV_DRAIN_WAIT after `timeoutMs`, or if the drain has ended in the meantime
   */
  async awaitStoppable({ store: { id, start_timestamp } }: PdStore, timeoutMs: number): Promise<void> {
    await this.#pollUntil(`store ${id} cannot be stopped yet`, timeoutMs, async () => {
      const { store, status } = await this.#getStore(id)
      if (store.start_timestamp !== start_timestamp)
        throw new CommandError('STRATAKV_DRAIN_WAIT', `store ${id} restarted in the meantime, which ended the drain`)
      if (status.leader_count) return `${pluralize(status.leader_count, 'leader')} left`
      // Another drained store may be stopped at any moment, so it does not count toward a quorum.
      const upStores = (await this.#listStores())
        .filter((each) => isRunning(each) && getStoreDrain(each) === undefined)
        .map(({ store }) => store.id)
      const regions = await this.#listRegionsOnStore(id)
      if (!regions.every(isReported)) return unreportedReason
      const atRisk = regionsAtRisk(regions, id, new Set(upStores))
      return atRisk.length === 0
        ? undefined
        : `${pluralize(atRisk.length, 'region')} would lose quorum without the store, including region ${atRisk[0]!.id}`
    })
  }

  /**
   * Resolves when the store has restarted since the drain began, is up, and its replicas have caught up. Ends the drain
   * if the restarted store has not done so itself.
   * @throws STRATAKV_DRAIN_WAIT after `timeoutMs`
   */
  async awaitRecovered({ store: { id } }: PdStore, timeoutMs: number): Promise<void> {
    await this.#pollUntil(`store ${id} has not recovered`, timeoutMs, async () => {
      const storeInfo = await this.#getStore(id)
      const drain = getStoreDrain(storeInfo)
      if (drain !== undefined) {
        if (drain.startTimestamp === (storeInfo.store.start_timestamp ?? 0)) return 'it has not restarted yet'
        // A StrataKV store ends its own drain after a restart. A TiKV store does not, so end it here.
        await this.#drainClient.end(id)
      }
      if (storeInfo.store.state_name !== 'Up') return `it is ${storeInfo.store.state_name}`
      if (!isRunning(storeInfo)) return 'it has sent no heartbeat yet'
      const regions = await this.#listRegionsOnStore(id)
      if (!regions.every(isReported)) return unreportedReason
      const laggingRegions = regionsWithLaggingPeer(regions, id)
      return laggingRegions.length === 0
        ? undefined
        : `${pluralize(laggingRegions.length, 'replica')} still catching up`
    })
  }

  async #listStores(): Promise<readonly PdStore[]> {
    return (await this.#deps.pd.get<PdStores>('/stores')).stores ?? []
  }

  #getStore(id: number): Promise<PdStore> {
    return this.#deps.pd.get<PdStore>(`/store/${id}`)
  }

  async #listRegionsOnStore(id: number) {
    return (await this.#deps.pd.get<PdRegions>(`/regions/store/${id}`)).regions ?? []
  }

  /**
   * Polls `check` until it returns `undefined`. Any other result is the reason to keep waiting. Failed requests are
   * retried, because a PD leader election may be in progress.
   */
  async #pollUntil(description: string, timeoutMs: number, check: () => Promise<string | undefined>): Promise<void> {
    const { clock, onProgress } = this.#deps
    const startedAt = clock.now()
    for (;;) {
      const checkedAt = clock.now()
      const reason = await check().catch((error) => {
        if (error instanceof CommandError && error.code === 'STRATAKV_DRAIN_WAIT') throw error
        return String(error instanceof Error ? error.message : error)
      })
      if (reason === undefined) return
      const now = clock.now()
      if (now - startedAt >= timeoutMs) throw new CommandError('STRATAKV_DRAIN_WAIT', `${description}: ${reason}`)
      onProgress(`${description}: ${reason}`)
      // Listing the regions of a large store is expensive, so poll less often when the check is slow.
      await sleep(clock, Math.max(pollIntervalMs, 4 * (now - checkedAt)))
    }
  }
}

function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
