import type { PlacementDriver, StoreId } from '@stratakv/core'
import { type CallScope, retryPdRequest } from './call-scope.ts'
import { RouteUnknownError } from './errors.ts'

/** A cached store, shared by all regions that have a peer on it. */
export interface StoreEntry {
  readonly id: StoreId
  /** `host:port`. Undefined until it is looked up, and again after `invalidate`. */
  address: string | undefined
  /** True from a failed connection or health check until the next successful health check. */
  isUnreachable: boolean
  /** How often forwarding to this store has failed. */
  proxyFailureCount: number
}

/** Caches store addresses. Bounded by the number of stores seen during the client's lifetime. */
export class StoreCache {
  readonly #placementDriver: PlacementDriver
  readonly #entries = new Map<StoreId, StoreEntry>()
  readonly #loads = new Map<StoreId, Promise<string | undefined>>()

  constructor(placementDriver: PlacementDriver) {
    this.#placementDriver = placementDriver
  }

  entry(id: StoreId): StoreEntry {
    let entry = this.#entries.get(id)
    if (entry === undefined) {
      entry = { id, address: undefined, isUnreachable: false, proxyFailureCount: 0 }
      this.#entries.set(id, entry)
    }
    return entry
  }

  /** Clears the address, because the store may have moved. It is looked up again before the next use. */
  invalidate(entry: StoreEntry): void {
    entry.address = undefined
  }

  /**
   * Fetches the address from PD. Concurrent callers share one request. Resolves to `undefined` if the store is unknown
   * or a tombstone.
   * @throws BackoffExhaustedError, CallAbortedError
   */
  load(scope: CallScope, entry: StoreEntry): Promise<string | undefined> {
    const wrapError = (cause: unknown) => new RouteUnknownError(`address of store ${entry.id}`, { cause })
    return retryPdRequest(scope, () => this.fetch(entry), wrapError)
  }

  /** Like `load`, without retries. @throws the errors of PD */
  fetch(entry: StoreEntry): Promise<string | undefined> {
    const pendingLoad = this.#loads.get(entry.id)
    if (pendingLoad !== undefined) return pendingLoad
    const load = this.#placementDriver
      .store(entry.id)
      .then((store) => {
        entry.address = store === undefined || store.state === 'tombstone' ? undefined : store.address
        return entry.address
      })
      .finally(() => this.#loads.delete(entry.id))
    this.#loads.set(entry.id, load)
    return load
  }
}
