import { checkArgument, GiB, is, type Modify } from '@stratakv/core'

export interface DiskSpaceGateOptions {
  /**
   * `storage.reserve-space`: below this much free space new data is rejected, so that the store can still finish
   * transactions, delete and compact. 0 disables the gate. A function is called for each write, so the reserve can
   * change at run time.
   */
  readonly reserveBytes: number | (() => number)
  /**
   * How many copies of a write initially occupy the disk. Default: 3, for the Raft log, the engine's WAL and an SST
   * file. The first two are reclaimed later.
   */
  readonly copyCount?: number
}

/** A disk that writes 1 GiB/s fills this much between two free-space reports, which arrive once a second. */
const minHeadroomBytes = GiB(1)

const diskSpaceGateOptionsCheck = is.object<DiskSpaceGateOptions>({
  reserveBytes: is.anyOf(is.nonNegative, is.function),
  copyCount: is.optional(is.nonNegative),
})
export const diskSpaceGateCheck = is.implementing('DiskSpaceGate', 'recordWrite', 'report')

/**
 * Decides which writes a nearly full disk still accepts. It does no I/O: its owner reports the free space periodically.
 * The gate counts the bytes written between reports, because a fast disk can fill the reserve within a second.
 *
 * Writes that add data (puts to CF default or lock: raw values, prewrites) are rejected, and so are one-phase commits
 * of values. Writes that finish transactions or free space (commit and rollback records, deletes, range deletes) pass.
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
  recordWrite(sizeBytes: number): void {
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
   * True if there is enough free space to acknowledge writes before they reach the engine; see
   * `RaftStoreDeps.canAckEarly`. Also true before the first report.
   */
  get hasDiskHeadroom(): boolean {
    return this.#availableBytes >= minHeadroomBytes
  }

  /** The reason to reject these changes; `undefined` if they pass. @param addsData see `KvContext.addsData` */
  rejectionReason(changes: readonly Modify[], addsData = false): string | undefined {
    checkArgument('changes', changes, is.array)
    if (!this.isLow) return undefined
    const putsData = changes.some(
      (change) => change.type === 'put' && (change.cf === 'default' || change.cf === 'lock'),
    )
    if (!putsData && !addsData) return undefined
    return `only ${this.#availableBytes} bytes are free, below storage.reserve-space (${this.#reserve()}): free disk space or delete data`
  }
}
