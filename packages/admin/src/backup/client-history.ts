import { keyspacePrefix, keyspaceRange, migrationStateName, parseMigrationState, rangeModeOf } from '@stratakv/api-v2'
import { CallRejectedError, ChangesExpiredError, ChangesUnavailableError, type TikvClient } from '@stratakv/client'
import {
  type ClusterRecords,
  compareBytes,
  concatBytes,
  type KeyRange,
  maxTimestamp,
  type PlacementDriver,
  type Timestamp,
} from '@stratakv/core'
import { readRangeDeletions, readRemovedStores } from '@stratakv/storage'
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

const noRecords: ClusterRecords = { read: async () => [], replace: async () => false }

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
    // A store writes its record before it registers, and PD records a removal before it deletes the tombstone. So the
    // stores are read first.
    const stores = await placementDriver.stores({ includeTombstones: true })
    const { recorded, removed } = await this.#readDeletions(scope, since)
    for (const id of new Set([...stores.map((store) => store.id), ...removed.keys(), ...recorded.keys()])) {
      const removal = removed.get(id)
      if (removal !== undefined && removal.removedTs <= since) continue
      const startTimestamp = (removal ?? stores.find((store) => store.id === id))?.startTimestamp ?? 0
      const record = recorded.get(id)
      if (record !== undefined && record.startTimestamp >= startTimestamp && record.sinceTs <= since) continue
      throw new ChangesNotCapturedError(
        'unrecorded-store',
        `store ${id} cannot account for all data since ${since}: it ran an older version, or there was an unsafe recovery or a rebuild of PD. Take a new full backup once all stores are upgraded or removed`,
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
    const records = this.#deps.records ?? noRecords
    const [recorded, removed] = await Promise.all([readRangeDeletions(records), readRemovedStores(records)])
    const range = this.#withKeyspacePrefix(scope)
    for (const [storeId, { deletions }] of recorded) {
      const removal = removed.get(storeId)
      if (removal !== undefined && removal.removedTs <= ts) continue
      const deletion = deletions.find((each) => each.beforeTs > ts && overlap(each, range))
      if (deletion === undefined) continue
      throw new RangeDeletedError(storeId, deletion, ts, removal === undefined && deletion.beforeTs === maxTimestamp)
    }
    return { recorded, removed }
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
