import type { Clock, ClusterId, PlacementDriver, Rpc, StoreId, StoreMeta, Timer } from '@stratakv/core'
import { performHandshake } from './store-connection.ts'

/** The dependencies of a {@link StoreProber}. The caller owns all of them. */
export interface StoreProberDeps {
  readonly clock: Clock
  readonly rpc: Rpc
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
}

/**
 * Checks periodically which other stores this one can reach at their advertised addresses. Raft's traffic does not show
 * that: hibernated regions send nothing, and neither do two followers to each other.
 */
export class StoreProber {
  readonly #deps: StoreProberDeps
  readonly #self: { readonly clusterId: ClusterId; readonly storeId: StoreId }
  readonly #intervalMs: number
  readonly #results = new Map<StoreId, boolean>()
  #timer: Timer | undefined
  #isClosed = false

  /** @param intervalMs the pause before each round */
  constructor(
    deps: StoreProberDeps,
    self: { readonly clusterId: ClusterId; readonly storeId: StoreId },
    intervalMs: number,
  ) {
    this.#deps = deps
    this.#self = self
    this.#intervalMs = intervalMs
    this.#schedule()
  }

  /** Whether each other store responded to its latest probe. */
  get results(): Readonly<Record<number, boolean>> {
    return Object.fromEntries(this.#results)
  }

  /** Does not wait for the probes in flight. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    if (this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#intervalMs, () => void this.#probeAll().then(() => this.#schedule()))
  }

  async #probeAll(): Promise<void> {
    // The heartbeats report a PD that is unreachable.
    const stores = await this.#deps.placementDriver.stores({ includeTombstones: false }).catch(() => [])
    const others = stores.filter(({ id }) => id !== this.#self.storeId)
    for (const id of this.#results.keys()) if (!others.some((store) => store.id === id)) this.#results.delete(id)

    // The first attempt may find a connection that had broken earlier.
    await Promise.all(
      others.map(async (store) =>
        this.#results.set(store.id, (await this.#probe(store)) || (await this.#probe(store))),
      ),
    )
  }

  async #probe({ id, address }: StoreMeta): Promise<boolean> {
    if (this.#isClosed) return false
    const { clusterId, storeId } = this.#self
    return performHandshake(this.#deps.rpc, address, { clusterId, from: storeId, to: id }).then(
      () => true,
      () => false,
    )
  }
}
