import { type TenantId, tenantOf } from '@stratakv/api-v2'
import type { Counter, Gauge, Instant, Telemetry, Timer } from '@stratakv/core'
import { Tenant, type TenantDeps } from './tenant.ts'

/** The first keyspaces with requests get a label of their own. The others share one. */
const maxLabelCount = 100
const otherLabel = '(other)'
/** Beyond this many, tenants without recent requests are forgotten. */
const maxIdleTenantCount = 1000
const idleAfterMs = 120_000
const reportDelayMs = 500

const counterHelp = {
  requestCount: ['stratakv_keyspace_requests_total', 'Reads, writes, locks and commits, by keyspace.'],
  readBytes: ['stratakv_keyspace_read_bytes_total', 'Bytes of keys and values in responses, by keyspace.'],
  writtenBytes: ['stratakv_keyspace_written_bytes_total', 'Bytes of keys and values in admitted writes, by keyspace.'],
  throttledCount: [
    'stratakv_keyspace_rejections_total',
    'Requests rejected for the state, quota, bandwidth or share of their keyspace.',
  ],
} as const
type Total = keyof Tenant['totals']
const totalNames = Object.keys(counterHelp) as Total[]

/** One entry in the response of `GET /keyspaces`. The counts are those of this store since it started. */
interface KeyspaceReport {
  readonly name: string
  readonly requests: number
  readonly read_bytes: number
  readonly written_bytes: number
  readonly rejections: number
  /** In the whole cluster, as of the last request to this store. */
  readonly size_bytes: number
}

/** The tenants that have sent requests to a store, and their metrics. */
export class Tenants {
  readonly #deps: TenantDeps
  readonly #byOwner = new Map<TenantId, Tenant>()
  readonly #counters: Readonly<Record<Total, Counter>>
  readonly #sizeGauge: Gauge
  readonly #byLabel = new Map<string, Tenant['totals'] & { sizeBytes: number }>()
  #reportTimer: Timer | undefined
  #isClosed = false

  constructor(deps: TenantDeps & { readonly telemetry: Telemetry }) {
    this.#deps = deps
    const labels = ['keyspace']
    const counter = (total: Total) =>
      deps.telemetry.counter({ name: counterHelp[total][0], help: counterHelp[total][1], labels })
    this.#counters = Object.fromEntries(totalNames.map((total) => [total, counter(total)])) as Record<Total, Counter>
    this.#sizeGauge = deps.telemetry.gauge({
      name: 'stratakv_keyspace_size_bytes',
      help: 'Approximate size of one replica of a keyspace in the whole cluster, as of its last request to this store.',
      labels,
    })
  }

  /** Returns `undefined` for a key that is neither in a keyspace nor TiDB's. */
  of(key: Uint8Array | undefined, now: Instant): Tenant | undefined {
    const owner = key && tenantOf(key)
    if (owner === undefined) return undefined
    let tenant = this.#byOwner.get(owner)
    if (tenant === undefined) {
      if (this.#byOwner.size >= maxIdleTenantCount) this.#forgetIdle(now)
      tenant = new Tenant(this.#deps, owner)
      this.#byOwner.set(owner, tenant)
    }
    return tenant
  }

  /** A region begins in its keyspace. One with TiDB's keys may begin before them, outside all keyspaces. */
  nameAt(regionStart: Uint8Array): string | undefined {
    return (this.#byOwner.get(tenantOf(regionStart) ?? 'tidb') ?? this.#byOwner.get('tidb'))?.name
  }

  /** Call it after changing a tenant's totals. They reach the metrics in batches. */
  onCounted(): void {
    if (!this.#isClosed) this.#reportTimer ??= this.#deps.clock.after(reportDelayMs, () => this.#flush())
  }

  report(): KeyspaceReport[] {
    this.#flush()
    return [...this.#byLabel].map(([name, totals]) => ({
      name,
      requests: totals.requestCount,
      read_bytes: totals.readBytes,
      written_bytes: totals.writtenBytes,
      rejections: totals.throttledCount,
      size_bytes: totals.sizeBytes,
    }))
  }

  close(): void {
    this.#isClosed = true
    this.#reportTimer?.cancel()
    // This releases the requests that wait.
    for (const { readLimiter, writeLimiter } of this.#byOwner.values())
      readLimiter.bytesPerSecond = writeLimiter.bytesPerSecond = Number.POSITIVE_INFINITY
  }

  #flush(): void {
    this.#reportTimer?.cancel()
    this.#reportTimer = undefined
    for (const { name, totals, reportedBytes } of this.#byOwner.values()) {
      if (totalNames.every((total) => totals[total] === 0)) continue
      const label = this.#byLabel.has(name) || this.#byLabel.size < maxLabelCount ? name : otherLabel
      const sums = this.#byLabel.get(label) ?? {
        requestCount: 0,
        readBytes: 0,
        writtenBytes: 0,
        throttledCount: 0,
        sizeBytes: 0,
      }
      this.#byLabel.set(label, sums)
      for (const total of totalNames) {
        this.#counters[total].add(totals[total], label)
        sums[total] += totals[total]
        totals[total] = 0
      }
      if (label === otherLabel) continue
      sums.sizeBytes = reportedBytes
      this.#sizeGauge.set(reportedBytes, label)
    }
  }

  #forgetIdle(now: Instant): void {
    for (const [owner, { refreshedAt }] of this.#byOwner)
      if (now - refreshedAt > idleAfterMs) this.#byOwner.delete(owner)
  }
}
