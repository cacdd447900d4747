import {
  type RangeDeletion,
  rangeDeletionRecords,
  removedStoreRecords,
  type StoreRangeDeletions,
} from '@stratakv/cluster-records'
import {
  type Clock,
  type ClusterRecords,
  compareBytes,
  type KeyRange,
  maxTimestamp,
  type PlacementDriver,
  RegionError,
  type StoreId,
  type Timer,
  type Timestamp,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { retryLaterError } from './errors.ts'
import { StorageError } from './storage-error.ts'

/*
 * A range deletion removes versions without writing any, so neither a snapshot nor the change feed shows that it
 * happened. Each store therefore keeps a write-ahead log of its range deletions in PD, where backups and change feeds look for them.
 * `packages/admin/FORMAT.md` describes the record.
 */
/** Maximum number of deletions in a record. Beyond it, neighbors are merged into a range that covers both. */
const maxDeletionCount = 64
/** Longer keys are truncated, in the direction that widens the range. */
const maxKeyBytes = 128
/** Time between the attempts to record the end of a deletion while PD is unavailable. */
const retryIntervalMs = 1000

export interface RangeDeletionLogDeps {
  readonly clock: Clock
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'timestamps' | 'gcSafePoint' | 'isBootstrapped' | 'store'>
}

/** A store that is about to register with PD. */
export interface StartingStore {
  readonly storeId: StoreId
  /** The `StoreMeta.startTimestamp` that it will register. */
  readonly startTimestamp: number
  /** True if it has no regions and no data. */
  readonly isEmpty: boolean
}

/**
 * Creates a function that resolves to a timestamp after all recorded deletions in a range of user keys, or to 0. Each call
 * uses a read that begins after it, which concurrent calls share.
 */
export function destroyedRangeReader(records: ClusterRecords): (range: KeyRange) => Promise<Timestamp> {
  const read = async () => {
    nextRead = undefined
    const recorded = [...(await rangeDeletionRecords.readAll(records))].filter(
      ([, { deletions }]) => deletions.length > 0,
    )
    const removed = recorded.length === 0 ? undefined : await removedStoreRecords.readAll(records)
    return recorded.flatMap(([storeId, { deletions }]) => {
      const limit = removed!.get(storeId)?.removedTs ?? maxTimestamp
      return deletions.map((each) => (each.beforeTs > limit ? { ...each, beforeTs: limit } : each))
    })
  }
  let lastRead: Promise<unknown> = Promise.resolve()
  let nextRead: Promise<RangeDeletion[]> | undefined
  const startsBefore = (start: Uint8Array, end: Uint8Array) => end.length === 0 || compareBytes(start, end) < 0
  return async (range) => {
    nextRead ??= lastRead.then(read, read)
    lastRead = nextRead
    let latest = 0n
    for (const { start, end, beforeTs } of await nextRead)
      if (beforeTs > latest && startsBefore(start, range.end) && startsBefore(range.start, end)) latest = beforeTs
    return latest
  }
}

/** Records the range deletions of one store in PD. */
export class RangeDeletionLog {
  readonly #deps: RangeDeletionLogDeps
  readonly #storeId: StoreId
  /** The deletions without an end time. */
  readonly #running = new Set<RangeDeletion>()
  /** Those of `#running` that have ended, and wait for a timestamp. */
  readonly #ended = new Set<RangeDeletion>()
  #retry: Timer | undefined
  #isClosed = false
  #record: StoreRangeDeletions
  #lastSave: Promise<unknown> = Promise.resolve()
  /** The save that has not started yet. It includes all changes so far, so callers share it. */
  #nextSave: Promise<void> | undefined

  private constructor(deps: RangeDeletionLogDeps, storeId: StoreId, record: StoreRangeDeletions) {
    this.#deps = deps
    this.#storeId = storeId
    this.#record = record
  }

  /**
   * Call this before the store registers. PD then still has the start time of the store's previous process, which shows
   * whether that was a version without this log.
   *
   * This ends the deletions that the previous process left open. Their Raft entries may be uncommitted, but their
   * position in the log is fixed and the term of their leader is over. Before another leader serves a read, it commits
   * or overwrites them. So no read from now on can precede them.
   * @throws an error of PD
   */
  static async open(deps: RangeDeletionLogDeps, store: StartingStore): Promise<RangeDeletionLog> {
    const { records, placementDriver } = deps
    const stored = await rangeDeletionRecords.of(store.storeId).readRaw(records)
    // A malformed record starts over. Its new `sinceTs` tells backups that earlier deletions are unknown.
    const previous = stored && rangeDeletionRecords.tryDecode(stored.text)

    const meta = (await placementDriver.isBootstrapped()) ? await placementDriver.store(store.storeId) : undefined
    const isComplete =
      previous === undefined
        ? meta === undefined && store.isEmpty
        : previous.startTimestamp >= (meta?.startTimestamp ?? 0)

    const deletions = previous?.deletions ?? []
    const now = isComplete && deletions.length === 0 ? 0n : await placementDriver.timestamps(1)
    const log = new RangeDeletionLog(deps, store.storeId, {
      startTimestamp: Math.max(store.startTimestamp, previous?.startTimestamp ?? 0),
      sinceTs: isComplete ? (previous?.sinceTs ?? 0n) : now,
      deletions: deletions.map((each) => (each.beforeTs > now ? { ...each, beforeTs: now } : each)),
    })
    await log.#save()
    return log
  }

  /**
   * Durably records that `range` is being deleted, runs `deleteRange`, and records when it ended. The deletion stays open
   * for as long as it may take effect: after a missed deadline until the write ends, and after a failure of the store
   * until the store restarts or is removed.
   * @param range user keys; an empty end is unbounded
   * @param deleteRange must pass its argument on as `ExecuteOptions.onLateOutcome`
   * @throws RegionError if PD is unavailable, in which case nothing is deleted; or the error of `deleteRange`
   */
  async record(
    range: KeyRange,
    deleteRange: (onLateOutcome: (error?: unknown) => void) => Promise<void>,
  ): Promise<void> {
    const deletion = { ...truncate(range), beforeTs: maxTimestamp }
    this.#running.add(deletion)
    try {
      await this.#save()
    } catch (cause) {
      this.#running.delete(deletion)
      // PD may have stored it nevertheless.
      this.#scheduleRetry()
      throw retryLaterError(0, `failed to record the range deletion in PD: ${String(cause)}`)
    }
    try {
      await deleteRange((error) => void this.#end(deletion, error))
    } catch (error) {
      await this.#end(deletion, error)
      throw error
    }
    await this.#end(deletion, undefined)
  }

  /** Stops retrying. The next `open` ends the deletions that are still open in PD. */
  close(): void {
    this.#isClosed = true
    this.#retry?.cancel()
  }

  /**
   * Durably records that data may be lost in unknown ranges, as in an unsafe recovery. No chain of backups gets past this.
   * @throws an error of PD
   */
  async markIncomplete(): Promise<void> {
    const sinceTs = await this.#deps.placementDriver.timestamps(1)
    this.#record = { ...this.#record, sinceTs }
    await this.#save()
  }

  async #end(deletion: RangeDeletion, error: unknown): Promise<void> {
    if (error instanceof WriteOutcomeUnknownError && error.reason !== 'replica-gone') return
    if (error instanceof RegionError || (error instanceof StorageError && error.code === 'KV:Storage:InvalidReqRange'))
      this.#running.delete(deletion)
    else this.#ended.add(deletion)
    await this.#saveEnded()
  }

  /** Never rejects. After a failure, the deletions stay open in PD until a retry succeeds. */
  async #saveEnded(): Promise<void> {
    const { placementDriver } = this.#deps
    try {
      const ended = [...this.#ended]
      const beforeTs = await placementDriver.timestamps(1)
      // No backup can start from below the GC safe point, so older deletions no longer matter.
      const safePoint = this.#record.deletions.length >= maxDeletionCount ? await placementDriver.gcSafePoint() : 0n
      // The store's next process may own the record by now.
      if (this.#isClosed) return
      const deletions = this.#record.deletions.filter((each) => each.beforeTs > safePoint)
      for (const deletion of ended) {
        if (this.#ended.delete(deletion)) deletions.push({ ...deletion, beforeTs })
        this.#running.delete(deletion)
      }
      this.#record = { ...this.#record, deletions: mergeNeighbors(deletions) }
      await this.#save()
    } catch {
      this.#scheduleRetry()
    }
  }

  #scheduleRetry(): void {
    if (this.#isClosed) return
    this.#retry ??= this.#deps.clock.after(retryIntervalMs, () => {
      this.#retry = undefined
      void this.#saveEnded()
    })
  }

  #save(): Promise<void> {
    this.#nextSave ??= this.#lastSave.then(async () => {
      this.#nextSave = undefined
      const { records } = this.#deps
      const deletions = mergeNeighbors([...this.#record.deletions, ...this.#running])
      await rangeDeletionRecords.of(this.#storeId).write(records, { ...this.#record, deletions })
    })
    this.#lastSave = this.#nextSave.catch(() => {})
    return this.#nextSave
  }
}

function truncate({ start, end }: KeyRange): KeyRange {
  const truncatedStart = Uint8Array.from(start.subarray(0, maxKeyBytes))
  if (end.length <= maxKeyBytes) return { start: truncatedStart, end: Uint8Array.from(end) }
  const last = end.subarray(0, maxKeyBytes).findLastIndex((byte) => byte < 0xff)
  const truncatedEnd = Uint8Array.from(end.subarray(0, last + 1))
  if (last >= 0) truncatedEnd[last]!++
  return { start: truncatedStart, end: truncatedEnd }
}

/** Merges the deletions whose start keys share the longest prefix, so that different keyspaces stay apart if possible. */
function mergeNeighbors(deletions: readonly RangeDeletion[]): readonly RangeDeletion[] {
  const sorted = deletions.toSorted((left, right) => compareBytes(left.start, right.start))
  while (sorted.length > maxDeletionCount) {
    const shared = sorted.slice(1).map(({ start }, index) => sharedPrefixBytes(sorted[index]!.start, start))
    const index = shared.indexOf(Math.max(...shared))
    const [left, right] = [sorted[index]!, sorted[index + 1]!]
    const endsLater = left.end.length === 0 || (right.end.length > 0 && compareBytes(left.end, right.end) > 0)
    sorted.splice(index, 2, {
      start: left.start,
      end: endsLater ? left.end : right.end,
      beforeTs: (left.beforeTs > right.beforeTs ? left : right).beforeTs,
    })
  }
  return sorted
}

function sharedPrefixBytes(left: Uint8Array, right: Uint8Array): number {
  const index = left.findIndex((byte, at) => byte !== right[at])
  return index < 0 ? left.length : index
}
