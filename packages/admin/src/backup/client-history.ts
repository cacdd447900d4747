import { keyspacePrefix, keyspaceRange, migrationStateName, parseMigrationState, rangeModeOf } from '@stratakv/api-v2'
import { CallRejectedError, ChangesExpiredError, ChangesUnavailableError, type TikvClient } from '@stratakv/client'
import {
  type ClusterRecords,
  compareBytes,
  concatBytes,
  type KeyRange,
  type PlacementDriver,
  type Timestamp,
} from '@stratakv/core'
import { readRangeDeletions } from '@stratakv/storage'
import type { ClusterHistory, HistoryBatch, HistoryScope, LoggedChange } from './cluster.ts'
import { ChangesNotCapturedError, RangeDeletedError, SnapshotBelowSafePointError } from './errors.ts'

export interface ClientHistoryDeps {
  readonly client: TikvClient
  readonly placementDriver: PlacementDriver
  /** `undefined` if a custom PD has none. */
  readonly records: ClusterRecords | undefined
  /** The client's keyspace; `undefined` for API V1. */
  readonly keyspaceId: number | undefined
  /** If false, changes have no expiry times. */
  readonly withExpiry: boolean
}

/** A {@link ClusterHistory} made of the change feed and of the stores' records in PD. */
export class ClientHistory implements ClusterHistory {
  readonly #deps: ClientHistoryDeps

  constructor(deps: ClientHistoryDeps) {
    this.#deps = deps
  }

  async *changes({ mode, range }: HistoryScope, from: Timestamp, signal: AbortSignal): AsyncGenerator<HistoryBatch> {
    const options = { ...range, kind: mode, from, signal, lowLatency: false, checkpointIntervalMs: 0 }
    try {
      for await (const { changes, checkpoint } of this.#deps.client.changes(options).batches())
        yield { changes: this.#deps.withExpiry ? changes : changes.map(withoutExpiry), checkpoint }
    } catch (cause) {
      if (cause instanceof ChangesExpiredError) throw new SnapshotBelowSafePointError(cause.from, cause.safePoint)
      if (!(cause instanceof ChangesUnavailableError || cause instanceof CallRejectedError)) throw cause
      const hint = mode === 'raw' ? '. A full backup with --no-consistent needs no change feed' : ''
      throw new ChangesNotCapturedError('no-change-feed', `${cause.message}${hint}`, { cause })
    }
  }

  async checkSnapshot(scope: HistoryScope, ts: Timestamp): Promise<void> {
    await this.#readDeletions(scope, ts)
  }

  async checkChanges(scope: HistoryScope, since: Timestamp): Promise<void> {
    const { placementDriver, keyspaceId } = this.#deps
    // A store writes its record before it registers, so the stores are read first.
    const stores = await placementDriver.stores({ includeTombstones: false })
    const recorded = await this.#readDeletions(scope, since)
    for (const { id, startTimestamp } of stores) {
      const record = recorded?.get(id)
      if (record !== undefined && record.startTimestamp >= startTimestamp && record.sinceTs <= since) continue
      throw new ChangesNotCapturedError(
        'unrecorded-store',
        `store ${id} cannot account for all data since ${since}: it ran an older version, or there was an unsafe recovery or a rebuild of PD. Take a new full backup once all stores are upgraded`,
      )
    }
    if (keyspaceId !== undefined || rangeModeOf(scope.range) === 'tidb') return
    const [migration] = (await this.#deps.records?.read(migrationStateName)) ?? []
    if (migration === undefined || !['committed', 'finished'].includes(parseMigrationState(migration.text).phase))
      return
    throw new ChangesNotCapturedError(
      'api-migration',
      'the cluster has migrated to API V2, so applications write to keyspaces. Take a new full backup with --keyspace',
    )
  }

  /** @throws RangeDeletedError */
  async #readDeletions(scope: HistoryScope, ts: Timestamp) {
    const recorded = this.#deps.records && (await readRangeDeletions(this.#deps.records))
    const range = this.#withKeyspacePrefix(scope)
    for (const [storeId, { deletions }] of recorded ?? []) {
      const deletion = deletions.find((each) => each.beforeTs > ts && overlap(each, range))
      if (deletion !== undefined) throw new RangeDeletedError(storeId, deletion, ts)
    }
    return recorded
  }

  #withKeyspacePrefix({ mode, range }: HistoryScope): KeyRange {
    const { keyspaceId } = this.#deps
    if (keyspaceId === undefined) return range
    const prefix = keyspacePrefix(mode, keyspaceId)
    const end = range.end.length === 0 ? keyspaceRange(mode, keyspaceId).end : concatBytes(prefix, range.end)
    return { start: concatBytes(prefix, range.start), end }
  }
}

function withoutExpiry(change: LoggedChange): LoggedChange {
  return { ...change, expiresAtUnixSeconds: 0 }
}

function overlap(left: KeyRange, right: KeyRange): boolean {
  const isBefore = (start: Uint8Array, end: Uint8Array) => end.length === 0 || compareBytes(start, end) < 0
  return isBefore(left.start, right.end) && isBefore(right.start, left.end)
}
