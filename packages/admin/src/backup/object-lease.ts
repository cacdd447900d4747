import { hostname } from 'node:os'
import { type Clock, FileLockedError, type Instant, type Random, sleep, type Timer } from '@stratakv/core'

/** An object that supports compare-and-swap. */
export interface LeaseObject {
  readonly path: string
  read(): Promise<{ readonly text: string; readonly etag: string } | undefined>
  /** Writes if the ETag is `etag`, or for `undefined` if there is no object. Returns the new ETag if it wrote. */
  replace(etag: string | undefined, text: string): Promise<string | undefined>
  remove(): Promise<void>
}

/** A lease that has not been renewed for this long may be taken over. */
const leaseMs = 10_000
const renewIntervalMs = leaseMs / 4

/**
 * A lock in an object store, which cannot tell when the holder dies. The holder keeps rewriting the object, and another
 * process takes over after it has seen no change for the duration of a lease. Clocks need not agree.
 */
export class ObjectLease {
  readonly #clock: Clock
  readonly #object: LeaseObject
  /** The start of the object's text: the holder for people, and a token that is unique to this lease. */
  readonly #owner: string
  /** The ETag that the next write expects, or `undefined` if it expects no object. */
  #etag: string | undefined
  /** Part of the object's text, so that every write changes the ETag. */
  #renewalCount = 0
  /** When the last confirmed write started. Nobody can take over until `leaseMs` after it. */
  #renewedAt: Instant = Number.NEGATIVE_INFINITY
  /** The write in flight. There is at most one, because each needs the ETag of the previous one. */
  #renewal: Promise<void> | undefined
  #timer: Timer | undefined
  #isReleased = false

  private constructor(deps: { clock: Clock; random: Random }, object: LeaseObject, etag: string | undefined) {
    this.#clock = deps.clock
    this.#object = object
    this.#owner = `process ${process.pid} on ${hostname()}\n${deps.random.uint32()}-${deps.random.uint32()}\n`
    this.#etag = etag
  }

  /** @throws FileLockedError if the holder is alive */
  static async acquire(deps: { clock: Clock; random: Random }, object: LeaseObject): Promise<ObjectLease> {
    const first = await object.read()
    let current = first
    for (let waitedMs = 0; current !== undefined && waitedMs < leaseMs; waitedMs += renewIntervalMs) {
      await sleep(deps.clock, renewIntervalMs)
      current = await object.read()
      if (current !== undefined && current.etag !== first?.etag) throw lockedError(object, current.text)
    }
    const lease = new ObjectLease(deps, object, current?.etag)
    await lease.#renew()
    lease.#scheduleRenewal()
    return lease
  }

  /** Resolves if the lease lasts for at least half of its duration. @throws FileLockedError if it was taken over */
  async confirm(): Promise<void> {
    while (this.#clock.now() - this.#renewedAt > leaseMs / 2) await this.#renew()
  }

  /** Never fails, because the lease expires anyway. */
  async release(): Promise<void> {
    this.#isReleased = true
    this.#timer?.cancel()
    try {
      await this.#renewal
      await this.confirm()
      await this.#object.remove()
    } catch {}
  }

  #scheduleRenewal(): void {
    if (this.#isReleased) return
    this.#timer = this.#clock.after(renewIntervalMs, async () => {
      // `confirm` reports a failure to the next write.
      await this.#renew().catch(() => {})
      this.#scheduleRenewal()
    })
  }

  #renew(): Promise<void> {
    this.#renewal ??= this.#write().finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #write(): Promise<void> {
    const startedAt = this.#clock.now()
    const etag = await this.#object.replace(this.#etag, `${this.#owner}${++this.#renewalCount}\n`)
    if (etag !== undefined) {
      this.#etag = etag
      this.#renewedAt = startedAt
      return
    }
    // An earlier write of this lease may have succeeded although its response was lost.
    const current = await this.#object.read()
    if (!current?.text.startsWith(this.#owner) || current.etag === this.#etag)
      throw lockedError(this.#object, current?.text)
    this.#etag = current.etag
  }
}

function lockedError({ path }: LeaseObject, text: string | undefined): FileLockedError {
  return new FileLockedError(path, text?.split('\n')[0])
}
