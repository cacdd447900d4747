import { type Clock, type Instant, type PlacementDriver, physicalMs, type Timer } from '@stratakv/core'

/** PD's time may jump ahead by its TSO window of 3 s when it restarts. A smaller difference is no sign of a wrong clock. */
const maxSkewMs = 3000
const syncIntervalMs = 10_000

/**
 * A clock whose `unixMs` agrees with PD's time, for raw TTLs and for the age of timestamps. It shows the wall clock as
 * long as that is within 3 seconds of PD's time, and never goes back. (TiKV uses each store's wall clock. Setting that
 * back extends TTLs, and brings back values that had expired.)
 */
export class ClusterClock implements Clock {
  readonly #clock: Clock
  readonly #placementDriver: Pick<PlacementDriver, 'timestamps'>
  /** PD's time minus the monotonic time. */
  #originMs: number | undefined
  #lastUnixMs = 0
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: { readonly clock: Clock; readonly placementDriver: Pick<PlacementDriver, 'timestamps'> }) {
    this.#clock = deps.clock
    this.#placementDriver = deps.placementDriver
  }

  /** Reads PD's time, and again every 10 seconds until `close`. @throws any error of the first PD request */
  async start(): Promise<void> {
    await this.#sync()
    this.#scheduleSync()
  }

  now(): Instant {
    return this.#clock.now()
  }

  /** Before `start` has resolved, this is the wall clock. */
  unixMs(): number {
    const wallMs = this.#clock.unixMs()
    if (this.#originMs === undefined) return wallMs
    const pdMs = Math.floor(this.#originMs + this.#clock.now())
    this.#lastUnixMs = Math.max(this.#lastUnixMs, pdMs - maxSkewMs, Math.min(wallMs, pdMs + maxSkewMs))
    return this.#lastUnixMs
  }

  after(delayMs: number, fire: () => void): Timer {
    return this.#clock.after(delayMs, fire)
  }

  immediate(fire: () => void): void {
    if (this.#clock.immediate === undefined) this.#clock.after(0, fire)
    else this.#clock.immediate(fire)
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #sync(): Promise<void> {
    const requestedAt = this.#clock.now()
    const pdMs = physicalMs(await this.#placementDriver.timestamps(1))
    // PD read its time at some point during the request. If that was slow, the earlier estimate is the better one.
    const [lowestMs, highestMs] = [pdMs - this.#clock.now(), pdMs - requestedAt]
    this.#originMs = Math.min(highestMs, Math.max(lowestMs, this.#originMs ?? lowestMs))
  }

  #scheduleSync(): void {
    if (this.#isClosed) return
    const next = () => this.#scheduleSync()
    // Without PD, the monotonic clock keeps the time. Other components report that PD is unavailable.
    this.#timer = this.#clock.after(syncIntervalMs, () => void this.#sync().then(next, next))
  }
}
