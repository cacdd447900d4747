import type { Clock, ClusterId, PlacementDriver, Rpc, StoreId, StoreMeta, Timer } from '@stratakv/core'
import { performHandshake } from './store-connection.ts'

/** The dependencies of a {@link StoreProber}. The caller owns all of them. */
export interface StoreProberDeps {
  readonly clock: Clock
  readonly rpc: Rpc
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
}

/**
 * Makes a request fill several packets, because a path with a wrong MTU drops only full ones. Stores of all versions
 * ignore the header. HPACK neither indexes a value of this size nor shortens this character.
 */
const padding = { 'stratakv-padding': '~'.repeat(8192) }
/** TCP's minimum retransmission timeout on Linux. */
const retransmissionMs = 200
const recentProbeCount = 8
/** Packet loss is measured no more often than this, because it takes several requests between each pair of stores. */
const minLossIntervalMs = 5000

/**
 * Checks periodically which other stores this one can reach at their advertised addresses. Raft's traffic does not show
 * that: hibernated regions send nothing, and neither do two followers to each other.
 */
export class StoreProber {
  readonly #deps: StoreProberDeps
  readonly #self: { readonly clusterId: ClusterId; readonly storeId: StoreId }
  readonly #intervalMs: number
  readonly #requestCount: number
  readonly #results = new Map<StoreId, boolean>()
  /** For each recent probe that measured packet loss, the durations of its requests. That of a failed request is `Infinity`. */
  readonly #durationsMs = new Map<StoreId, readonly (readonly number[])[]>()
  #lossMeasuredAt = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #isClosed = false

  /**
   * @param intervalMs the pause before each round
   * @param requestCount the number of consecutive requests in a probe. More of them reveal a lower rate of packet loss.
   * At most one round in 5 s measures that. In the others, a probe is one request.
   */
  constructor(
    deps: StoreProberDeps,
    self: { readonly clusterId: ClusterId; readonly storeId: StoreId },
    intervalMs: number,
    requestCount = 1,
  ) {
    this.#deps = deps
    this.#self = self
    this.#intervalMs = intervalMs
    this.#requestCount = requestCount
    this.#schedule()
  }

  /** Whether each other store responded to its latest probe. */
  get results(): Readonly<Record<number, boolean>> {
    return Object.fromEntries(this.#results)
  }

  /** The stores for which most recent probes had a request that failed or took 200 ms longer than the fastest one. */
  get slowStores(): StoreId[] {
    return [...this.#durationsMs].flatMap(([id, probes]) => {
      const limitMs = Math.min(...probes.flat()) + retransmissionMs
      const slowCount = probes.filter((durationsMs) => Math.max(...durationsMs) >= limitMs).length
      return slowCount > recentProbeCount / 2 ? [id] : []
    })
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
    for (const known of [this.#results, this.#durationsMs])
      for (const id of known.keys()) if (!others.some((store) => store.id === id)) known.delete(id)

    const now = this.#deps.clock.now()
    const measuresLoss = now - this.#lossMeasuredAt >= minLossIntervalMs
    if (measuresLoss) this.#lossMeasuredAt = now
    await Promise.all(others.map((store) => this.#probe(store, measuresLoss)))
  }

  async #probe(store: StoreMeta, measuresLoss: boolean): Promise<void> {
    const durationsMs = [await this.#timeRequest(store, padding)]
    // The first attempt may find a connection that had broken earlier.
    if (!Number.isFinite(durationsMs[0])) durationsMs.push(await this.#timeRequest(store, padding))
    const isReached = durationsMs.some(Number.isFinite)
    this.#results.set(store.id, isReached)
    if (!isReached || !measuresLoss) return

    while (durationsMs.length < this.#requestCount && durationsMs.every(Number.isFinite))
      durationsMs.push(await this.#timeRequest(store))
    this.#durationsMs.set(store.id, [...(this.#durationsMs.get(store.id) ?? []), durationsMs].slice(-recentProbeCount))
  }

  /** Resolves to `Infinity` if the request fails. */
  async #timeRequest({ id, address }: StoreMeta, metadata?: typeof padding): Promise<number> {
    if (this.#isClosed) return Number.POSITIVE_INFINITY
    const { clock, rpc } = this.#deps
    const { clusterId, storeId } = this.#self
    const startedAt = clock.now()
    return performHandshake(rpc, address, { clusterId, from: storeId, to: id }, metadata).then(
      () => clock.now() - startedAt,
      () => Number.POSITIVE_INFINITY,
    )
  }
}
