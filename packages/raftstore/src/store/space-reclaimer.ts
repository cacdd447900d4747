import {
  type Clock,
  type ColumnFamily,
  columnFamilies,
  compareBytes,
  emptyBytes,
  type Instant,
  type KeyRange,
  type KvEngine,
  MiB,
  type RegionId,
  type Timer,
} from '@stratakv/core'

export interface SpaceReclaimerDeps {
  readonly engine: KvEngine
  readonly clock: Clock
  readonly onError: (error: Error) => void
}

/** When ranges with many tombstones are compacted. (TiKV components/raftstore/src/store/worker/compact.rs.) */
export interface CompactionOptions {
  /** `raftstore.region-compact-check-interval`. 0 disables the checks. */
  readonly checkIntervalMs: number
  /** `raftstore.region-compact-min-tombstones`. Fewer are enough if they free a few MiB. */
  readonly minTombstones: number
  /** `raftstore.region-compact-tombstones-percent`: the minimum share of tombstones among the keys of a range. */
  readonly tombstonesPercent: number
  /** `raftstore.lock-cf-compact-interval`: minimum time between two compactions of a whole column family. */
  readonly fullIntervalMs: number
}

/** Keys that were deleted from one column family, in a range of engine keys. */
export interface DeletedKeys extends KeyRange {
  readonly cf: ColumnFamily
  readonly keyCount: number
}

interface Candidate extends DeletedKeys {
  readonly firstDeletedAt: Instant
  readonly lastDeletedAt: Instant
}

const minReclaimableBytes = MiB(4)
/** While deletes continue in a range, its compaction is postponed for at most this many checks. */
const maxPostponedChecks = 6
/** A burst of deletes, such as a GC round, has ended after this time without another delete in its range. */
const burstGapMs = 1000
/** Minimum time between two compactions of a region on a nearly full disk, however many keys are deleted. */
const lowSpaceCooldownMs = 60_000
/** Stands for the number of keys in a range if the engine cannot estimate it. */
const unknownKeyCount = 1e9

/** Estimates how many keys a range deletion is going to delete. */
export function estimateDeletion(engine: KvEngine, cf: ColumnFamily, { start, end }: KeyRange): DeletedKeys {
  return { cf, start, end, keyCount: 1 + (engine.approximateKeyCount?.(cf, start, end) ?? unknownKeyCount) }
}

/**
 * Compacts ranges with many tombstones. An LSM tree compacts only as new data arrives, so without this, deleted data
 * would keep its disk space and slow down scans indefinitely.
 *
 * Deletes are counted per region, in memory. The engine's statistics for whole column families cover what that misses:
 * deletes from before a restart, and the `lock` column family, in which every transaction leaves tombstones.
 */
export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDeps
  readonly #options: CompactionOptions
  /** By region and column family. An entry stays until its range is compacted. */
  readonly #candidates = new Map<string, Candidate>()
  /** By candidate or column family. */
  readonly #cooldownUntil = new Map<string, Instant>()
  #timer: Timer | undefined
  /** Set while a range with many tombstones waits for the end of its burst. */
  #burstTimer: Timer | undefined
  #isClosed = false

  constructor(deps: SpaceReclaimerDeps, options: CompactionOptions) {
    this.#deps = deps
    this.#options = options
  }

  start(): void {
    const { engine, clock, onError } = this.#deps
    if (this.#isClosed || this.#options.checkIntervalMs === 0 || !engine.stats || !engine.approximateKeyCount) return
    this.#timer = clock.after(this.#options.checkIntervalMs, () => {
      void this.#check()
        .catch((error) => this.#isClosed || onError(error))
        .then(() => this.start())
    })
  }

  /** Does not wait for a running compaction. Closing the engine cancels it. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#burstTimer?.cancel()
  }

  recordDeletes(regionId: RegionId, deleted: DeletedKeys): void {
    const { engine, clock } = this.#deps
    if (engine.compactRange === undefined) return
    const id = `${regionId} ${deleted.cf}`
    const now = clock.now()
    const earlier = this.#candidates.get(id) ?? { ...deleted, keyCount: 0, firstDeletedAt: now }
    this.#candidates.set(id, {
      cf: deleted.cf,
      start: compareBytes(earlier.start, deleted.start) < 0 ? earlier.start : deleted.start,
      end: compareBytes(earlier.end, deleted.end) > 0 ? earlier.end : deleted.end,
      keyCount: earlier.keyCount + deleted.keyCount,
      firstDeletedAt: earlier.firstDeletedAt,
      lastDeletedAt: now,
    })
    if (this.#burstTimer === undefined && this.#isBurst(id)) this.#awaitBurstEnd()
  }

  /**
   * Makes a region's range a candidate for `reclaimAll`. Compacting a deletion marker together with the version that it
   * hides shrinks it to a few bytes, because their keys are nearly equal.
   */
  recordWrites(regionId: RegionId, range: KeyRange): void {
    for (const cf of ['write', 'lock', 'default'] as const) this.recordDeletes(regionId, { ...range, cf, keyCount: 0 })
  }

  /** True if the range may be compacted without waiting for a check. That happens at most once in several checks. */
  #isBurst(id: string): boolean {
    const keyCount = this.#candidates.get(id)?.keyCount ?? 0
    return keyCount >= Math.max(1, this.#options.minTombstones) && !this.#isCoolingDown(`burst ${id}`)
  }

  #awaitBurstEnd(): void {
    if (this.#isClosed || this.#timer === undefined) return
    this.#burstTimer = this.#deps.clock.after(burstGapMs, async () => {
      await this.#compactEndedBursts().catch((error) => this.#isClosed || this.#deps.onError(error))
      this.#burstTimer = undefined
      if ([...this.#candidates.keys()].some((id) => this.#isBurst(id))) this.#awaitBurstEnd()
    })
  }

  async #compactEndedBursts(): Promise<void> {
    const { engine, clock } = this.#deps
    const { checkIntervalMs, tombstonesPercent } = this.#options
    for (const id of [...this.#candidates.keys()]) {
      if (this.#isClosed || engine.flowControlFactors?.rangeDeletionCount) return
      const candidate = this.#candidates.get(id)
      if (candidate === undefined || !this.#isBurst(id) || clock.now() - candidate.lastDeletedAt < burstGapMs) continue
      this.#cooldownUntil.set(`burst ${id}`, clock.now() + maxPostponedChecks * checkIntervalMs)
      const { cf, start, end, keyCount } = candidate
      if (100 * keyCount >= tombstonesPercent * engine.approximateKeyCount!(cf, start, end))
        await this.#compact(id, candidate)
    }
  }

  /** For a nearly full disk: compacts the range with the most deleted keys, however few they are. */
  async reclaim(): Promise<void> {
    const [best] = [...this.#candidates]
      .filter(([id, { keyCount }]) => keyCount > 0 && !this.#isCoolingDown(id))
      .sort(([, left], [, right]) => right.keyCount - left.keyCount)
    if (best === undefined) return
    this.#cooldownUntil.set(best[0], this.#deps.clock.now() + lowSpaceCooldownMs)
    await this.#compact(...best)
  }

  /** Compacts all ranges with deleted keys, those with the most first, and one at a time to need little free space. */
  async reclaimAll(shouldStop = () => false): Promise<void> {
    for (const [id] of [...this.#candidates].sort(([, left], [, right]) => right.keyCount - left.keyCount)) {
      if (this.#isClosed || shouldStop()) return
      const candidate = this.#candidates.get(id)
      if (candidate !== undefined) await this.#compact(id, candidate)
    }
  }

  async #check(): Promise<void> {
    const { engine, clock } = this.#deps
    const { checkIntervalMs, minTombstones, tombstonesPercent, fullIntervalMs } = this.#options
    const stats = engine.stats!().columnFamilies
    const meanBytes = new Map<ColumnFamily, number>()
    for (const cf of columnFamilies) {
      const { memtableBytes, entryCount, tombstoneCount } = stats[cf]
      const fileBytes = await engine.approximateSizeBytes(cf, emptyBytes, emptyBytes)
      meanBytes.set(cf, (fileBytes + memtableBytes) / Math.max(1000, entryCount - tombstoneCount))
    }

    const isWorthwhile = (cf: ColumnFamily, tombstoneCount: number, countKeys: () => number) =>
      (tombstoneCount >= minTombstones || tombstoneCount * meanBytes.get(cf)! >= minReclaimableBytes) &&
      100 * tombstoneCount >= tombstonesPercent * countKeys()

    const busy = new Set<ColumnFamily>()
    for (const id of [...this.#candidates.keys()]) {
      const candidate = this.#candidates.get(id)
      if (this.#isClosed || engine.flowControlFactors?.rangeDeletionCount) return
      if (candidate === undefined) continue
      const { cf, start, end, keyCount, firstDeletedAt, lastDeletedAt } = candidate
      if (!isWorthwhile(cf, keyCount, () => engine.approximateKeyCount!(cf, start, end))) continue
      busy.add(cf)
      const now = clock.now()
      if (now - lastDeletedAt >= checkIntervalMs / 2 || now - firstDeletedAt >= maxPostponedChecks * checkIntervalMs)
        await this.#compact(id, candidate)
    }

    for (const cf of columnFamilies) {
      const { tombstoneCount, entryCount } = stats[cf]
      if (this.#isClosed || busy.has(cf) || this.#isCoolingDown(cf)) continue
      if (!isWorthwhile(cf, tombstoneCount, () => entryCount)) continue
      this.#cooldownUntil.set(cf, clock.now() + fullIntervalMs)
      await engine.compactRange?.(cf, emptyBytes, emptyBytes)
    }
  }

  #isCoolingDown(id: string): boolean {
    if (this.#deps.clock.now() < (this.#cooldownUntil.get(id) ?? 0)) return true
    this.#cooldownUntil.delete(id)
    return false
  }

  async #compact(id: string, { cf, start, end }: Candidate): Promise<void> {
    this.#candidates.delete(id)
    await this.#deps.engine.compactRange?.(cf, start, end)
  }
}
