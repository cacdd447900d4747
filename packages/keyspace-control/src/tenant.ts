import type { TenantId } from '@stratakv/api-v2'
import { fetchKeyspaceSize, type PdHttpClient, PdHttpStatusError } from '@stratakv/client/pd-http'
import { keyspaceLimitKeys } from '@stratakv/cluster-records'
import type { Clock, Instant, Logger } from '@stratakv/core'
import { WriteRateLimiter } from '@stratakv/flow-control'
import { Share } from './fair-scheduler.ts'

export interface TenantDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly pdHttp: PdHttpClient
}

interface KeyspaceResponse {
  readonly name: string
  readonly state: string
  readonly config?: Readonly<Record<string, string>>
}

/** A request refreshes the settings in the background if they are this old. */
const refreshAfterMs = 1000
/** It waits for that if they are this old, but not for longer than `maxRefreshWaitMs`, and not while PD is failing. */
const maxAgeMs = 2000
const maxRefreshWaitMs = 1000
const sizeRefreshAfterMs = 5000
/** How far PD's sizes may lag: a split check, and then a region heartbeat. */
const sizeLagMs = 90_000
/** A request that would wait longer for the tenant's bandwidth is rejected. */
const maxThrottleWaitMs = 1000

/**
 * - `idle`: the last refresh, if any, has succeeded. A request that finds old settings leads to `refreshing`.
 * - `refreshing`: one refresh is in flight. Leads to `idle` or `failed`.
 * - `failed`: like `idle`, but PD is failing, so no request waits for the next refresh.
 */
type RefreshState = 'idle' | 'refreshing' | 'failed'

/** A keyspace, or TiDB's data, as one store sees it. It asks PD only while requests arrive. */
export class Tenant {
  readonly share = new Share()
  readonly readLimiter: WriteRateLimiter
  readonly writeLimiter: WriteRateLimiter
  readonly totals = { requestCount: 0, readBytes: 0, writtenBytes: 0, throttledCount: 0 }
  /** The ID in parentheses while PD has no record of the keyspace. */
  name: string
  /** The error for its requests, unless the keyspace is enabled. */
  disabledReason: string | undefined
  quotaBytes = Number.POSITIVE_INFINITY
  /** The size that PD last reported. */
  reportedBytes = 0
  readonly #deps: TenantDeps
  readonly #owner: TenantId
  /** When the last refresh started, whatever its outcome. */
  #refreshedAt: Instant = Number.NEGATIVE_INFINITY
  #refreshState: RefreshState = 'idle'
  /** Set while requests must wait for the refresh in flight. */
  #blocking: Promise<void> | undefined
  #addedBytes = 0
  /** The recent reports of PD, each minus `#addedBytes` at that time. Oldest first. */
  #baselines: { readonly at: Instant; readonly bytes: number }[] = []
  /** The maximum of `#baselines`, or 0 before the first report. */
  #highestBaseline = 0

  constructor(deps: TenantDeps, owner: TenantId) {
    this.#deps = deps
    this.#owner = owner
    this.name = owner === 'tidb' ? '(TiDB)' : `(${owner})`
    this.readLimiter = new WriteRateLimiter(deps, { maxWaitMs: maxThrottleWaitMs })
    this.writeLimiter = new WriteRateLimiter(deps, { maxWaitMs: maxThrottleWaitMs })
  }

  /** PD's size plus what this store has added since PD's figure may have been measured. */
  get estimatedBytes(): number {
    return this.#highestBaseline + this.#addedBytes
  }

  get refreshedAt(): Instant {
    return this.#refreshedAt
  }

  onAdded(bytes: number): void {
    this.#addedBytes += bytes
  }

  /** Returns a promise if the settings are too old to be used. It never rejects, and PD cannot delay it for long. */
  refresh(now: Instant): Promise<void> | undefined {
    const ageMs = now - this.#refreshedAt
    if (ageMs < refreshAfterMs || this.#refreshState === 'refreshing') return this.#blocking

    const isPdFailing = this.#refreshState === 'failed'
    this.#refreshedAt = now
    this.#refreshState = 'refreshing'
    const { clock, logger } = this.#deps
    const done = this.#load(now).then(
      () => {
        this.#refreshState = 'idle'
      },
      (error) => {
        this.#refreshState = 'failed'
        logger.debug('failed to read a keyspace from PD', { keyspace: this.name, error: String(error) })
      },
    )

    if (ageMs < maxAgeMs || isPdFailing || this.#owner === 'tidb') return undefined
    this.#blocking = new Promise((resolve) => {
      const end = () => {
        timer.cancel()
        this.#blocking = undefined
        resolve()
      }
      const timer = clock.after(maxRefreshWaitMs, end)
      void done.then(end)
    })
    return this.#blocking
  }

  async #load(now: Instant): Promise<void> {
    await this.#loadSettings()
    if (now - (this.#baselines.at(-1)?.at ?? Number.NEGATIVE_INFINITY) < sizeRefreshAfterMs) return
    const addedBytes = this.#addedBytes
    this.reportedBytes = await fetchKeyspaceSize(this.#deps.pdHttp, this.#owner)
    const recent = this.#baselines.filter(({ at }) => now - at < sizeLagMs)
    this.#baselines = [...recent, { at: now, bytes: this.reportedBytes - addedBytes }]
    this.#highestBaseline = Math.max(...this.#baselines.map(({ bytes }) => bytes))
  }

  async #loadSettings(): Promise<void> {
    if (this.#owner === 'tidb') return
    const found = await this.#deps.pdHttp
      .callV2<KeyspaceResponse>('GET', `/keyspaces/id/${this.#owner}`)
      .catch((error) => {
        // Keys may have a prefix for which nobody has created a keyspace.
        if (error instanceof PdHttpStatusError) return undefined
        throw error
      })
    if (found === undefined) return
    this.name = found.name
    const state = found.state === 'TOMBSTONE' ? 'deleted' : found.state.toLowerCase()
    this.disabledReason = state === 'enabled' ? undefined : `keyspace ${found.name} is ${state}`
    this.quotaBytes = this.#limit(found, keyspaceLimitKeys.sizeBytes)
    for (const [limiter, key] of [
      [this.readLimiter, keyspaceLimitKeys.readBytesPerSecond],
      [this.writeLimiter, keyspaceLimitKeys.writeBytesPerSecond],
    ] as const) {
      const rate = this.#limit(found, key)
      if (rate !== limiter.bytesPerSecond) limiter.bytesPerSecond = rate
    }
  }

  /** StrataKV's PD accepts only valid limits. */
  #limit({ name, config = {} }: KeyspaceResponse, key: string): number {
    const text = config[key]
    if (text !== undefined && Number(text) >= 1) return Number(text)
    if (text !== undefined)
      this.#deps.logger.warn('a limit of a keyspace is not a number of bytes', { keyspace: name, key })
    return Number.POSITIVE_INFINITY
  }
}
