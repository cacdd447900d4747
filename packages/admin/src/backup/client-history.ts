import { apiVersionNamed } from '@stratakv/api-v2'
import { CallRejectedError, ChangesExpiredError, ChangesUnavailableError } from '@stratakv/client'
import {
  type BackupMarks,
  backupMarkRecords,
  generationRecords,
  rangeDeletionRecords,
  removedStoreRecords,
} from '@stratakv/cluster-records'
import {
  type ApiVersionName,
  type ClusterRecords,
  type KeyRange,
  maxTimestamp,
  type PlacementDriver,
  type StoreMeta,
  type Timestamp,
} from '@stratakv/core'
import type { BackupMark, ClusterHistory, HistoryBatch, LoggedChange, MarkTime } from './cluster.ts'
import {
  changesNotCapturedError,
  historyForkedError,
  rangeDeletedError,
  snapshotBelowSafePointError,
} from './errors.ts'
import { clip } from './key-ranges.ts'
import { type Clients, KeyRoute } from './key-router.ts'
import { isDataError } from './missing-keyspaces.ts'

export interface ClientHistoryDeps {
  readonly apiVersion: ApiVersionName
  readonly clients: Clients
  readonly placementDriver: PlacementDriver
  /** `undefined` if a custom PD has none. */
  readonly records: ClusterRecords | undefined
  /** See `StoreGeneration`. */
  advanceGeneration(store: StoreMeta): Promise<unknown>
  disconnectCount(): number
  clockOffsetMs(): Promise<number>
}

/** Enough for a reader of a followed backup, whose mark is a few checkpoints old by the time that it is checked. */
const maxMarkCount = 64
const noRecords: ClusterRecords = { read: async () => [], replace: async () => false }

/** A {@link ClusterHistory} made of the change feed and of records in PD. */
export class ClientHistory implements ClusterHistory {
  readonly #deps: ClientHistoryDeps
  readonly #records: ClusterRecords
  /** The last mark that this object has made for each backup. It vouches for those that came before it. */
  readonly #lastMarks = new Map<string, Timestamp>()

  constructor(deps: ClientHistoryDeps) {
    this.#deps = deps
    this.#records = deps.records ?? noRecords
  }

  get disconnectCount(): number {
    return this.#deps.disconnectCount()
  }

  async isTikv(): Promise<boolean> {
    const { records } = this.#deps
    return records !== undefined && (await records.read(rangeDeletionRecords.prefix)).length === 0
  }

  /** Merges one feed per range. Only the feeds that lag most are read, so each holds back at most one batch. */
  async *changes(ranges: readonly KeyRange[], from: Timestamp, signal: AbortSignal): AsyncGenerator<HistoryBatch> {
    const feeds = ranges.map((range) => ({
      batches: this.#changesIn(range, from, signal),
      checkpoint: from,
      held: [] as readonly LoggedChange[],
    }))
    for (let checkpoint = from; ;) {
      const lagging = feeds.filter((feed) => feed.checkpoint === checkpoint)
      await Promise.all(
        lagging.map(async (feed) => {
          const batch: HistoryBatch = (await feed.batches.next()).value
          feed.held = batch.changes
          feed.checkpoint = batch.checkpoint
        }),
      )
      checkpoint = maxTimestamp
      for (const feed of feeds) if (feed.checkpoint < checkpoint) checkpoint = feed.checkpoint
      const changes = feeds.flatMap(({ held }) => held.filter(({ timestamp }) => timestamp <= checkpoint))
      for (const feed of feeds) feed.held = feed.held.filter(({ timestamp }) => timestamp > checkpoint)
      yield { changes, checkpoint }
    }
  }

  async *#changesIn(range: KeyRange, from: Timestamp, signal: AbortSignal): AsyncGenerator<HistoryBatch> {
    const route = new KeyRoute(this.#deps.clients, this.#deps.apiVersion, range.start)
    const options = { kind: route.mode, from, signal, lowLatency: false, checkpointIntervalMs: 0 }
    try {
      for await (const batch of route.client.changes({ ...route.clientRange(range), ...options }).batches()) {
        const changes = batch.changes.map(({ key, value, timestamp, expiresAtUnixSeconds: expiresAt }) => {
          return { key: route.backupKey(key), value, timestamp, expiresAt }
        })
        yield { changes, checkpoint: batch.checkpoint }
      }
    } catch (cause) {
      if (cause instanceof ChangesExpiredError) throw snapshotBelowSafePointError(cause.from, cause.safePoint)
      if (!(cause instanceof ChangesUnavailableError || cause instanceof CallRejectedError)) throw cause
      const hint = 'A full backup with --txn or --no-consistent needs no change feed'
      throw changesNotCapturedError(`${cause.message}. ${hint}`, { cause })
    }
  }

  async isLocked(ranges: readonly KeyRange[], ts: Timestamp): Promise<boolean> {
    for (const range of ranges) {
      const route = new KeyRoute(this.#deps.clients, this.#deps.apiVersion, range.start)
      if (route.mode === 'raw') continue
      const resolving = route.client.resolveLocksBefore(ts, route.clientRange(range))
      if (await resolving.then(({ aliveCount }) => aliveCount > 0, isDataError)) return true
    }
    return false
  }

  async mark(previous: BackupMark): Promise<MarkTime> {
    const { placementDriver, records, advanceGeneration } = this.#deps
    const clockOffsetMs = await this.#deps.clockOffsetMs()
    const offsets = { clockOffsetMs, maxClockOffsetMs: Math.max(clockOffsetMs, previous.maxClockOffsetMs) }
    if (records === undefined) return { ...offsets, markTs: 0n }
    if (previous.markTs === 0n) await this.#removeExpiredMarks()
    // A store may be down, but then the backup has read nothing from it since it last saw its connection break.
    await Promise.allSettled((await placementDriver.stores({ includeTombstones: false })).map(advanceGeneration))
    for (;;) {
      const markTs = await placementDriver.timestamps(1)
      const { checkpoints, revision } = await this.#readMark(previous)
      const marks = { checkpoints: [...checkpoints, markTs].slice(-maxMarkCount) }
      if (!(await backupMarkRecords.of(previous.id).replace(records, revision, marks))) continue
      this.#lastMarks.set(previous.id, markTs)
      return { ...offsets, markTs }
    }
  }

  async checkMark(mark: BackupMark): Promise<void> {
    await this.#readMark(mark)
  }

  /** A later mark is no substitute: copies of a backup share its ID, so one from before a rollback may have made it. */
  async #readMark({ id, markTs }: BackupMark): Promise<BackupMarks & { readonly revision: number }> {
    const record = backupMarkRecords.of(id)
    const stored = await record.readRaw(this.#records)
    const checkpoints = stored === undefined ? [] : record.decode(stored.text).checkpoints
    const isKnown = markTs === 0n || checkpoints.some((each) => each === markTs || each === this.#lastMarks.get(id))
    if (!isKnown) throw historyForkedError('PD has no record of the last checkpoint')
    return { checkpoints, revision: stored?.revision ?? 0 }
  }

  /** A backup cannot be continued once GC has passed it, so it needs its mark no longer. */
  async #removeExpiredMarks(): Promise<void> {
    const safePoint = await this.#deps.placementDriver.gcSafePoint()
    // A malformed mark stays, because it may not have expired. It must not keep other backups from starting.
    for (const record of await this.#records.read(backupMarkRecords.prefix))
      if (backupMarkRecords.tryDecode(record.text)?.checkpoints.every((markTs) => markTs < safePoint))
        await this.#records.replace(record.name, record.revision, undefined)
  }

  async checkSnapshot(ranges: readonly KeyRange[], ts: Timestamp): Promise<void> {
    await this.#readStoreRecords(ranges, ts)
  }

  async checkChanges(ranges: readonly KeyRange[], since: Timestamp): Promise<void> {
    const { placementDriver } = this.#deps
    // A store writes its record before it registers, and PD records a removal before it deletes the tombstone. So the
    // stores are read first.
    const stores = await placementDriver.stores({ includeTombstones: true })
    const { recorded, removed } = await this.#readStoreRecords(ranges, since)
    for (const id of new Set([...stores.map((store) => store.id), ...removed.keys(), ...recorded.keys()])) {
      const removal = removed.get(id)
      if (removal !== undefined && removal.removedTs <= since) continue
      const startTimestamp = (removal ?? stores.find((store) => store.id === id))?.startTimestamp ?? 0
      const record = recorded.get(id)
      if (record !== undefined && record.startTimestamp >= startTimestamp && record.sinceTs <= since) continue
      throw changesNotCapturedError(
        `store ${id} cannot account for all data since ${since}: there was an unsafe recovery or a rebuild of PD. Take a new full backup once all stores are running or removed`,
      )
    }
  }

  /** @throws BACKUP_RANGE_DELETED, BACKUP_HISTORY_FORKED */
  async #readStoreRecords(ranges: readonly KeyRange[], ts: Timestamp) {
    const { clients, apiVersion } = this.#deps
    const records = this.#records
    const [recorded, removed, generations] = await Promise.all([
      rangeDeletionRecords.readAll(records),
      removedStoreRecords.readAll(records),
      generationRecords.readAll(records),
    ])
    for (const [storeId, { rolledBackTs }] of generations)
      if (rolledBackTs > ts) throw historyForkedError(`store ${storeId} was started from an earlier copy`)
    // With API V1, only the deletions of transactional keys are recorded.
    const stored = ranges.flatMap((range) => {
      const route = new KeyRoute(clients, apiVersion, range.start)
      return route.mode === 'raw' && !apiVersionNamed(apiVersion).rawVersions ? [] : [route.clientRange(range)]
    })
    for (const [storeId, { deletions }] of recorded) {
      const removal = removed.get(storeId)
      if (removal !== undefined && removal.removedTs <= ts) continue
      const deletion = deletions.find((each) => each.beforeTs > ts && clip(stored, each).length > 0)
      if (deletion === undefined) continue
      throw rangeDeletedError(storeId, deletion, ts, removal === undefined && deletion.beforeTs === maxTimestamp)
    }
    return { recorded, removed }
  }
}
