import { GiB, type Modify } from '@stratakv/core'

/**
 * What a store's disk still has room for (disk_usage.DiskUsage).
 * - `normal`: every write.
 * - `almost-full`: no new data. The store is using its reserve.
 * - `already-full`: no deletions either, until GC has removed the earlier ones.
 */
export type DiskUsage = 'normal' | 'almost-full' | 'already-full'

/**
 * What a write does to the disk space.
 * - `data` adds data.
 * - `deletion` takes space now, and lets GC free more later. Pessimistic locks count as deletions, which may need them.
 * - `cleanup` finishes a transaction or frees space: commits, rollbacks, GC and range deletions.
 */
export type WriteKind = 'data' | 'deletion' | 'cleanup'

/** @param addsData see `KvContext.addsData` */
export function writeKindOf(changes: readonly Modify[], addsData: boolean | undefined): WriteKind {
  if (addsData !== undefined) return addsData ? 'data' : 'deletion'
  return changes.some(({ type, cf }) => type === 'put' && (cf === 'default' || cf === 'lock')) ? 'data' : 'cleanup'
}

/** True if a store with this usage accepts writes of this kind. */
export function hasRoomFor(usage: DiskUsage, kind: WriteKind): boolean {
  return usage === 'normal' || kind === 'cleanup' || (usage === 'almost-full' && kind === 'deletion')
}

export interface DiskSpaceGuardOptions {
  /** `storage.reserve-space`. 0 disables the guard. A function is called for each write, so the value can change. */
  readonly reserveBytes: number | (() => number)
  /**
   * Number of copies of a write that initially occupy the disk. Default: 3, for the Raft log, the engine's WAL and an
   * SST file. The first two are reclaimed later.
   */
  readonly writeAmplification?: number
}

/**
 * Minimum free space for `hasDiskHeadroom`: the amount that a 1 GiB/s disk can write between two free-space reports,
 * which arrive once a second.
 */
const minHeadroomBytes = GiB(1)
/** The last part of the reserve is left to Raft's own records and to PD, without which reads fail too. */
const untouchableFraction = 1 / 128

/**
 * Decides what a store still writes when its disk is nearly full. It does no I/O: `DiskMonitor` reports the free space,
 * and the guard subtracts the writes since the last report, because a fast disk can fill the reserve within a second.
 *
 * The store keeps free the space that the engine needs for flushes and compactions, plus the reserve. Below that, it
 * spends the reserve only on getting space back:
 *
 * | Reserve used   | The store                                                                      |
 * | -------------- | ------------------------------------------------------------------------------ |
 * | up to 1/2      | accepts deletions, and pauses them whenever their extra copies need reclaiming |
 * | up to 3/4      | accepts only cleanup, which GC needs to free what the deletions have released  |
 * | more than that | accepts no entries from leaders                                                |
 *
 * If another program has taken a part of the reserve, these are fractions of what it has left.
 */
export class DiskSpaceGuard {
  readonly #getReserveBytes: () => number
  readonly #writeAmplification: number
  #availableBytes = Number.POSITIVE_INFINITY
  #engineBytes = 0
  /** The free space before the store first wrote into its reserve. */
  #baselineBytes = 0
  /** `#engineBytes` at that time. */
  #baselineEngineBytes = 0
  /** Upper bound on the space that has been written since then. */
  #writtenBytes = 0
  /** The part of `#writtenBytes` since the start of the last reclaim that has finished. */
  #unreclaimedBytes = 0
  #reclaim: (() => Promise<void>) | undefined
  #isReclaiming = false
  /** True if a reclaim has failed to end `already-full`, so that another would only delay the commits behind it. */
  #isExhausted = false
  #waiters: (() => void)[] = []

  constructor(options: DiskSpaceGuardOptions) {
    const { reserveBytes } = options
    this.#getReserveBytes = typeof reserveBytes === 'function' ? reserveBytes : () => reserveBytes
    this.#writeAmplification = options.writeAmplification ?? 3
  }

  /** Sets the function that frees the extra copies of recent writes, and then reports. It must not reject. */
  setReclaimer(reclaim: () => Promise<void>): void {
    this.#reclaim = reclaim
  }

  /** Subtracts a write that is about to be issued from the estimated free space. */
  recordWrite(sizeBytes: number): void {
    const bytes = sizeBytes * this.#writeAmplification
    if (this.isLow) {
      if (this.#writtenBytes === 0) {
        this.#baselineBytes = this.#availableBytes
        this.#baselineEngineBytes = this.#engineBytes
      }
      this.#writtenBytes += bytes
      this.#unreclaimedBytes += bytes
    }
    this.#availableBytes -= bytes
    if (this.#needsReclaim) this.#startReclaim()
  }

  /**
   * @param availableBytes what the file system reports as available to this process
   * @param engineBytes the free space that the engine may need for its flushes and compactions
   */
  report(availableBytes: number, engineBytes = 0): void {
    this.#availableBytes = availableBytes
    this.#engineBytes = engineBytes
    const isRestored = availableBytes - engineBytes >= this.#baselineBytes - this.#baselineEngineBytes
    if (!this.isLow || isRestored) this.renewReserve()
    if (this.usage !== 'already-full') this.#isExhausted = false
    if (!this.#needsReclaim && !this.#needsLastReclaim) this.#wakeWaiters()
  }

  /** Makes the space that is free now the reserve to spend. Call it when GC is about to run, and when it has. */
  renewReserve(): void {
    this.#writtenBytes = 0
    this.#unreclaimedBytes = 0
    this.#isExhausted = false
  }

  /** The free space below which the store accepts no new data. 0 if the guard is disabled. */
  get thresholdBytes(): number {
    const reserveBytes = this.#getReserveBytes()
    return reserveBytes === 0 ? 0 : reserveBytes + this.#engineBytes
  }

  /** The estimated free space. It can be negative between two reports. */
  get availableBytes(): number {
    return this.#availableBytes
  }

  /** True unless `usage` is `normal`. */
  get isLow(): boolean {
    const { thresholdBytes } = this
    return thresholdBytes > 0 && this.#availableBytes < thresholdBytes
  }

  get usage(): DiskUsage {
    if (!this.isLow) return 'normal'
    return this.#hasUsed(1 / 2) || this.#hasOutgrownCompaction ? 'already-full' : 'almost-full'
  }

  /** False if the store must drop the entries that leaders send it. */
  get acceptsEntries(): boolean {
    return !this.isLow || !this.#hasUsed(3 / 4)
  }

  /**
   * True if there is enough free space to acknowledge writes before they reach the engine. If the engine write failed
   * after that, the region could not be read on this store until a restart. Also true before the first report.
   */
  get hasDiskHeadroom(): boolean {
    return this.#availableBytes >= minHeadroomBytes
  }

  /** True if a write of this kind must first wait for `reclaim`. */
  mustReclaimBefore(kind: WriteKind): boolean {
    return kind !== 'data' && (this.#needsReclaim || (kind === 'deletion' && this.#needsLastReclaim))
  }

  /** Resolves when a reclaim has finished, or is no longer needed. Never rejects. */
  reclaim(): Promise<void> {
    this.#startReclaim()
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  /** Returns the reason to reject a write that this store is about to propose, or `undefined` if it is allowed. */
  rejectionReason(kind: WriteKind, sizeBytes: number): string | undefined {
    if (!this.isLow) return undefined
    const free = `only ${Math.max(0, this.#availableBytes)} bytes are free`
    if (kind === 'data') {
      const engine = this.#engineBytes === 0 ? '' : ` plus ${this.#engineBytes} for flushes and compactions`
      return `${free}, below storage.reserve-space (${this.#getReserveBytes()})${engine}: free disk space, or delete data and run stratakv gc`
    }
    if (!hasRoomFor(this.usage, kind))
      return `${free}, too few for more deletions until the earlier ones have been garbage collected: run stratakv gc`
    if (sizeBytes * this.#writeAmplification > this.#availableBytes - this.#untouchableBytes)
      return `${free}, too few for a write of ${sizeBytes} bytes: free disk space, or delete fewer keys at a time`
    return undefined
  }

  get #untouchableBytes(): number {
    return untouchableFraction * this.#getReserveBytes()
  }

  /** The space that the store's own writes have taken from the reserve. Both terms are upper bounds of it. */
  get #usedBytes(): number {
    return Math.max(0, Math.min(this.#writtenBytes, this.#baselineBytes - this.#availableBytes))
  }

  /** The reserve, or less if another program has taken a part of it. */
  get #spendableBytes(): number {
    return Math.min(this.#getReserveBytes(), this.#availableBytes + this.#usedBytes)
  }

  #hasUsed(fraction: number): boolean {
    return this.#availableBytes < this.#untouchableBytes || this.#usedBytes > fraction * this.#spendableBytes
  }

  /**
   * What deletions add to the engine's files takes space twice, because compacting it needs room for a copy. So it may
   * take a third of the reserve. The last third is for the markers that have not been flushed yet.
   */
  get #hasOutgrownCompaction(): boolean {
    return Math.min(this.#writtenBytes, this.#engineBytes - this.#baselineEngineBytes) > this.#spendableBytes / 3
  }

  get #needsReclaim(): boolean {
    if (this.#unreclaimedBytes === 0 || this.#reclaim === undefined) return false
    return Math.min(this.#unreclaimedBytes, this.#usedBytes) > this.#spendableBytes / 4
  }

  /** Deletions must not be rejected for space that only the extra copies of earlier ones take. */
  get #needsLastReclaim(): boolean {
    if (this.#unreclaimedBytes === 0 || this.#reclaim === undefined) return false
    return !this.#isExhausted && this.usage === 'already-full'
  }

  #startReclaim(): void {
    if (this.#isReclaiming) return
    this.#isReclaiming = true
    const reclaimedBytes = this.#unreclaimedBytes
    const wasFull = this.usage === 'already-full'
    void this.#reclaim!().then(() => {
      this.#isReclaiming = false
      this.#isExhausted = wasFull && this.usage === 'already-full'
      this.#unreclaimedBytes = Math.max(0, this.#unreclaimedBytes - reclaimedBytes)
      this.#wakeWaiters()
    })
  }

  #wakeWaiters(): void {
    for (const resolve of this.#waiters.splice(0)) resolve()
  }
}
