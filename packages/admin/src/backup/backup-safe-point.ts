import type { Clock, Instant, Timestamp } from '@stratakv/core'
import type { Cluster } from './cluster.ts'
import { snapshotBelowSafePointError } from './errors.ts'

/** A follower's safe point advances when it is renewed, so this is how much a follower delays GC. */
const maxRenewalIntervalMs = 60_000

export interface BackupSafePointDeps {
  readonly clock: Clock
  readonly cluster: Pick<Cluster, 'updateServiceSafePoint'>
}

export function serviceIdOf(backupId: string): string {
  return `stratakv-backup-${backupId}`
}

/** The service GC safe point of one backup. It outlives the process by its TTL, so that the backup can resume. */
export class BackupSafePoint {
  readonly #deps: BackupSafePointDeps
  readonly #serviceId: string
  readonly #ttlSeconds: number
  #renewedAt: Instant = Number.NEGATIVE_INFINITY

  constructor(deps: BackupSafePointDeps, backupId: string, ttlSeconds: number) {
    this.#deps = deps
    this.#serviceId = serviceIdOf(backupId)
    this.#ttlSeconds = ttlSeconds
  }

  /** Keeps the snapshot at `ts` and all later changes. @throws BACKUP_SNAPSHOT_LOST if GC has passed `ts` */
  async hold(ts: Timestamp, ttlSeconds = this.#ttlSeconds): Promise<void> {
    const now = this.#deps.clock.now()
    const minSafePoint = await this.#deps.cluster.updateServiceSafePoint(this.#serviceId, ts, ttlSeconds)
    if (minSafePoint > ts) throw snapshotBelowSafePointError(ts, minSafePoint)
    this.#renewedAt = now
  }

  /** At most a third of the TTL, so that a delayed renewal does not let the safe point expire. */
  get renewalIntervalMs(): number {
    return Math.min((this.#ttlSeconds * 1000) / 3, maxRenewalIntervalMs)
  }

  /** Like `hold`, once per renewal interval. */
  async renewIfDue(ts: Timestamp): Promise<void> {
    if (this.#deps.clock.now() - this.#renewedAt >= this.renewalIntervalMs) await this.hold(ts)
  }

  /** Never fails, because the safe point expires anyway. */
  async release(ts: Timestamp): Promise<void> {
    await this.#deps.cluster.updateServiceSafePoint(this.#serviceId, ts, 0).catch(() => {})
  }
}
