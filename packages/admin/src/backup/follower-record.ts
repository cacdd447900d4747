import { type BackupFollower, backupFollowerRecords, backupMarkRecords } from '@stratakv/cluster-records'
import type { Clock, ClusterRecords, Instant } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { connectAdmin } from '../maintenance/admin-connection.ts'
import { BackupError } from './backup-error.ts'
import { serviceIdOf } from './backup-safe-point.ts'
import { type RemoteCluster, remoteClusterCheck } from './cluster-connection.ts'
import type { Manifest } from './manifest.ts'
import { describeMissing } from './missing-keyspaces.ts'
import { formatScope } from './scope.ts'

const reportIntervalMs = 10_000
/** A follower lags if its checkpoint is older than this plus two flush intervals. */
const toleratedLagMs = 60_000

/**
 * Tells PD how far a followed backup has come, so that the health checks notice if it stops. There is one record for each
 * scope, which a new follower takes over from the one that it replaces.
 */
export class FollowerRecord {
  readonly #clock: Clock
  readonly #records: ClusterRecords | undefined
  readonly #maxLagMs: number
  #reportedAt: Instant = Number.NEGATIVE_INFINITY

  constructor(deps: { readonly clock: Clock; readonly records: ClusterRecords | undefined }, flushIntervalMs: number) {
    this.#clock = deps.clock
    this.#records = deps.records
    this.#maxLagMs = toleratedLagMs + 2 * flushIntervalMs
  }

  /** Never fails: without a report, the follower counts as lagging. */
  async report(log: Manifest, state: 'running' | 'stopped'): Promise<void> {
    const now = this.#clock.now()
    if (this.#records === undefined || (state === 'running' && now - this.#reportedAt < reportIntervalMs)) return
    this.#reportedAt = now
    const record = backupFollowerRecords.of(formatScope(log.scope))
    const follower: BackupFollower = {
      id: log.id,
      checkpoint: log.ts,
      maxLagMs: this.#maxLagMs,
      state,
      missing: describeMissing(log),
    }
    try {
      const stored = await record.readRaw(this.#records)
      const current = stored && record.tryDecode(stored.text)
      const isAnotherAhead =
        current?.state === 'running' && current.id !== log.id && (state === 'stopped' || current.checkpoint > log.ts)
      if (!isAnotherAhead) await record.replace(this.#records, stored?.revision ?? 0, follower)
    } catch {}
  }
}

/**
 * Tells a cluster that a backup will not be continued. It no longer holds back GC, and the health checks stop reporting its
 * follower. Its files are not touched.
 *
 * @param id the `id` of its summary
 * @throws InvalidArgumentError, BACKUP_MISSING if the cluster knows no such backup, or an error of the PD client
 */
export async function forgetBackup(cluster: RemoteCluster, id: string): Promise<void> {
  checkArgument('cluster', cluster, remoteClusterCheck)
  checkArgument('id', id, is.nonEmptyString)
  await using connection = connectAdmin(cluster)
  const { placementDriver } = connection
  const { records } = placementDriver
  const findRecords = async () => [
    ...(await records.read(backupFollowerRecords.prefix)).filter(
      ({ text }) => backupFollowerRecords.tryDecode(text)?.id === id,
    ),
    ...(await records.read(backupMarkRecords.prefix)).filter(({ name }) => name === backupMarkRecords.of(id).name),
  ]
  if ((await findRecords()).length === 0)
    throw new BackupError('BACKUP_MISSING', `the cluster knows no backup with the ID ${id}`)
  await placementDriver.updateServiceSafePoint(serviceIdOf(id), 0n, 0)
  for (let found = await findRecords(); found.length > 0; found = await findRecords())
    for (const { name, revision } of found) await records.replace(name, revision, undefined)
}
