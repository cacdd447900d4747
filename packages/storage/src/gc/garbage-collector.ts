import {
  type Clock,
  type Counter,
  compareBytes,
  EpochNotMatchError,
  emptyBytes,
  KeyNotInRegionError,
  type KeyRange,
  KiB,
  type Kv,
  type KvSnapshot,
  MergingModeError,
  NotLeaderError,
  ReadIndexNotReadyError,
  type Region,
  type RegionId,
  RegionNotFoundError,
  StaleCommandError,
  type Telemetry,
} from '@stratakv/core'
import { withFinally } from '@stratakv/core/internal'
import type { GarbagePage } from '@stratakv/mvcc'
import { readSnapshot } from '../region-snapshot.ts'
import type { Storage } from '../storage.ts'
import { startTimeSlice, type TimeSlice } from '../time-slice.ts'
import type { GcStrategy } from './gc-strategy.ts'
import { type Gap, isBefore, type ScannedRanges } from './scanned-ranges.ts'

export interface GarbageCollectorDeps {
  readonly storage: Pick<Storage, 'execute'>
  readonly kv: Kv
  readonly clock: Clock
  readonly telemetry: Telemetry
  /** The regions that this store currently leads, in any order. */
  leaderRegions(): readonly Region[]
  /** A snapshot of a region that hibernates, and `undefined` for any other. Unlike one from `kv`, it does not wake the region. */
  idleSnapshot?(regionId: RegionId): KvSnapshot | undefined
}

export interface GarbageCollectorOptions {
  /** Maximum number of keys that one GC batch latches. */
  readonly batchKeyCount: number
  /**
   * Soft limit on the size of one write, which the last record may exceed. Small writes let other commands run in
   * between.
   */
  readonly maxWriteBytes: number
  /** How long the collector may run before it yields to the event loop. */
  readonly sliceMs: number
}

/** TiKV's defaults. `sliceMs` matches the time slice of reads. */
export const defaultGarbageCollectorOptions: GarbageCollectorOptions = {
  batchKeyCount: 512,
  maxWriteBytes: KiB(32),
  sliceMs: 5,
}

/**
 * Number of keys scanned per snapshot. Such a scan takes less than a millisecond, so the snapshot is too short-lived to
 * keep compaction from dropping data.
 */
const scanKeyCount = 128

/** A list of leader regions serves one batch for every so many regions in it. Listing them for each would take quadratic time. */
const regionsPerListUse = 32

/** The errors that a split, a merge or a leader change causes. */
const regionChangeErrors = [
  EpochNotMatchError,
  KeyNotInRegionError,
  MergingModeError,
  NotLeaderError,
  ReadIndexNotReadyError,
  RegionNotFoundError,
  StaleCommandError,
]

/** The result of one GC batch. */
export interface GcBatchResult {
  /** Encoded key at which the next batch starts; `undefined` if the range is finished. */
  readonly next: Uint8Array | undefined
  readonly deletedCount: number
}

/**
 * Deletes garbage from the regions that this store leads, one batch of keys at a time. The deletions go through Raft
 * like any other write.
 */
export class GarbageCollector {
  readonly #deps: GarbageCollectorDeps
  readonly #options: GarbageCollectorOptions
  readonly #signal: AbortSignal
  readonly #slice: TimeSlice
  readonly #versionCounter: Counter
  /** In key order. */
  #regions: readonly Region[] = []
  #remainingListUses = 0

  /** Aborting `signal` makes a running `collect` call reject. */
  constructor(deps: GarbageCollectorDeps, options: GarbageCollectorOptions, signal: AbortSignal) {
    this.#deps = deps
    this.#options = options
    this.#signal = signal
    this.#slice = startTimeSlice('gc', { signal }, { clock: deps.clock }, options.sliceMs)
    this.#versionCounter = deps.telemetry.counter({
      name: 'tikv_gcworker_gc_keys',
      help: 'Number of versions scanned and deleted by GC',
      labels: ['cf', 'tag'],
    })
  }

  /** True if this store leads keys that are not in `scanned`. */
  hasUnscannedKeys(scanned: ScannedRanges): boolean {
    return scanned.firstGap(this.#listRegions(), { start: emptyBytes, end: emptyBytes }) !== undefined
  }

  /**
   * Runs GC on the first batch of encoded keys in `range` that are not in `scanned`, and adds them to it. A region that
   * splits, merges or changes its leader meanwhile is skipped and not added, so that a later pass returns to it.
   */
  async collect(strategy: GcStrategy, range: KeyRange, scanned: ScannedRanges): Promise<GcBatchResult> {
    const gap = this.#firstGap(scanned, range)
    if (gap === undefined) return { next: undefined, deletedCount: 0 }
    const { region, start, end } = gap
    try {
      const { keys, next } = await this.#findGarbage(strategy, region, start, end)
      const deletedCount = await this.#deleteGarbage(strategy, region, keys)
      scanned.add({ start, end: next ?? end })
      return { next: next ?? resumeKey(end, range.end), deletedCount }
    } catch (error) {
      if (!regionChangeErrors.some((type) => error instanceof type)) throw error
      this.#remainingListUses = 0
      return { next: resumeKey(end, range.end), deletedCount: 0 }
    }
  }

  /** Only a current list can show that there is no gap. */
  #firstGap(scanned: ScannedRanges, range: KeyRange): Gap | undefined {
    const gap = this.#remainingListUses-- > 0 ? scanned.firstGap(this.#regions, range) : undefined
    const found = gap ?? scanned.firstGap(this.#listRegions(), range)
    // The next pass may be hours away.
    if (found === undefined || resumeKey(found.end, range.end) === undefined) this.#remainingListUses = 0
    return found
  }

  #listRegions(): readonly Region[] {
    this.#regions = this.#deps.leaderRegions().toSorted((left, right) => compareBytes(left.startKey, right.startKey))
    this.#remainingListUses = Math.floor(this.#regions.length / regionsPerListUse)
    return this.#regions
  }

  /** Finds the next batch of keys with garbage, and the key at which to resume the scan. */
  async #findGarbage(strategy: GcStrategy, region: Region, start: Uint8Array, end: Uint8Array): Promise<GarbagePage> {
    const keys: Uint8Array[] = []
    let next: Uint8Array | undefined = start
    while (next !== undefined && keys.length < this.#options.batchKeyCount) {
      const maxKeyCount = Math.min(scanKeyCount, this.#options.batchKeyCount - keys.length)
      const range = { start: next, end, maxKeyCount }
      const find = (snapshot: KvSnapshot) => {
        // After a split, the snapshot lacks some keys of the range, which must not count as scanned.
        if (snapshot.region.epoch.version !== region.epoch.version)
          throw new KeyNotInRegionError(start, snapshot.region)
        return strategy.find(snapshot, range)
      }

      // The deletion reads the keys again, so their snapshot need not confirm the leadership.
      const idle = this.#deps.idleSnapshot?.(region.id)
      const page: GarbagePage = await (idle === undefined
        ? readSnapshot(this.#deps, { kv: { regionId: region.id } }, find)
        : withFinally(
            () => find(idle),
            () => idle.release(),
          ))

      keys.push(...page.keys)
      next = page.next
      if (this.#slice.isExhausted()) await this.#slice.pause()
    }
    return { keys, next }
  }

  async #deleteGarbage(strategy: GcStrategy, region: Region, keys: readonly Uint8Array[]): Promise<number> {
    const { maxWriteBytes, sliceMs } = this.#options
    let deletedCount = 0
    for (let processedCount = 0; processedCount < keys.length;) {
      const command = strategy.remove({ regionId: region.id, keys: keys.slice(processedCount), maxWriteBytes, sliceMs })
      const outcome = await this.#deps.storage.execute(command, { signal: this.#signal })
      processedCount += outcome.completedCount
      deletedCount += outcome.deletedCount
      this.#versionCounter.add(outcome.foundCount, strategy.name, 'found')
      this.#versionCounter.add(outcome.deletedCount, strategy.name, 'deleted')
      if (this.#slice.isExhausted()) await this.#slice.pause()
    }
    return deletedCount
  }
}

/**
 * The key at which to resume after GC has processed all keys below `processedEnd`; `undefined` at the end of the range.
 */
function resumeKey(processedEnd: Uint8Array, end: Uint8Array): Uint8Array | undefined {
  return processedEnd.length === 0 || !isBefore(processedEnd, end) ? undefined : processedEnd
}
