import { checkArgument, GiB, is, type Modify } from '@stratakv/core'

export interface DiskSpaceGateOptions {
  /**
   * `storage.reserve-space`: with fewer free bytes new data is refused, so that the store can still end transactions, delete and compact.
   * 0 switches the gate off. A function is called for each write, so that the reserve can change.
   */
  readonly reserveBytes: number | (() => number)
  /**
   * Number of times that written data stands on the disk at first. Default 3: in the Raft log, in the engine's own log and in a table. The first
   * two are given back later.
   */
  readonly copyCount?: number
}

/** A disk that writes 1 GiB/s fills this much between two reports of the free space, which come once a second. */
const minRoomBytes = GiB(1)

const diskSpaceGateOptionsCheck = is.object<DiskSpaceGateOptions>({
  reserveBytes: is.anyOf(is.nonNegative, is.function),
  copyCount: is.optional(is.nonNegative),
})
export const diskSpaceGateCheck = is.implementing('DiskSpaceGate', 'wrote', 'report')

/**
 * Decides which writes a nearly full disk still takes. It does no I/O: its owner reports the free space from time to time. The gate counts
 * what is written between two reports, because a fast disk fills the reserve within a second.
 *
 * Writes that bring new data (a put to CF default or lock: raw values, prewrites) are refused, and so are one-phase commits of values.
 * Writes that end transactions or free space (commit and rollback records, deletes, range deletes) pass.
 */
export class DiskSpaceGate {
  readonly #reserve: () => number
  readonly #copyCount: number
  #availableBytes = Number.POSITIVE_INFINITY

  constructor(options: DiskSpaceGateOptions) {
    checkArgument('options', options, diskSpaceGateOptionsCheck)
    const { reserveBytes } = options
    this.#reserve = typeof reserveBytes === 'function' ? reserveBytes : () => reserveBytes
    this.#copyCount = options.copyCount ?? 3
  }

  /** Counts a write that is about to go to the disk. */
  wrote(sizeBytes: number): void {
    checkArgument('sizeBytes', sizeBytes, is.anyNumber)
    this.#availableBytes -= sizeBytes * this.#copyCount
  }

  /** `availableBytes`: what the file system reports as free for this process. */
  report(availableBytes: number): void {
    checkArgument('availableBytes', availableBytes, is.anyNumber)
    this.#availableBytes = availableBytes
  }

  get isLow(): boolean {
    // The count of free bytes is an estimate that can fall below 0 between two reports.
    const reserveBytes = this.#reserve()
    return reserveBytes > 0 && this.#availableBytes < reserveBytes
  }

  /**
   * True when there is room for writes that are answered before the engine has them. See `RaftStoreDeps.mayAnswerEarly`. Also true before
   * the first report.
   */
  get isRoomy(): boolean {
    return this.#availableBytes >= minRoomBytes
  }

  /** Why these changes are refused; `undefined` when they pass. @param addsData see `KvContext.addsData` */
  refusal(changes: readonly Modify[], addsData = false): string | undefined {
    checkArgument('changes', changes, is.array)
    if (!this.isLow) return undefined
    const bringsData = changes.some(
      (change) => change.type === 'put' && (change.cf === 'default' || change.cf === 'lock'),
    )
    if (!bringsData && !addsData) return undefined
    return `${this.#availableBytes} bytes are free, fewer than storage.reserve-space (${this.#reserve()}): free space on the disk, or delete data`
  }
}
