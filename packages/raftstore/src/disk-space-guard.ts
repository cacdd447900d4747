import { GiB, type Modify } from '@stratakv/core'

export interface DiskSpaceGuardOptions {
  /**
   * `storage.reserve-space`. Below this much free space, writes that add data are rejected, so that the store can still
   * finish transactions, delete and compact. 0 disables the check. If this is a function, it is called for each write,
   * so the reserve can change at run time.
   */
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

/**
 * Decides which writes are still accepted when the disk is almost full. It does no I/O; its owner reports the free
 * space periodically. The guard counts the bytes written between reports, because a fast disk can fill the reserve
 * within a second.
 *
 * Writes that add data (puts to CF default or lock: raw values, prewrites) are rejected, and so are one-phase commits
 * of values. Writes that finish transactions or free space (commit and rollback records, deletes and their
 * prewrites, range deletes) are allowed.
 */
export class DiskSpaceGuard {
  readonly #getReserveBytes: () => number
  readonly #writeAmplification: number
  #availableBytes = Number.POSITIVE_INFINITY

  constructor(options: DiskSpaceGuardOptions) {
    const { reserveBytes } = options
    this.#getReserveBytes = typeof reserveBytes === 'function' ? reserveBytes : () => reserveBytes
    this.#writeAmplification = options.writeAmplification ?? 3
  }

  /** Subtracts a write that is about to be issued from the estimated free space. */
  recordWrite(sizeBytes: number): void {
    this.#availableBytes -= sizeBytes * this.#writeAmplification
  }

  /** Updates the free space. `availableBytes` is what the file system reports as available to this process. */
  report(availableBytes: number): void {
    this.#availableBytes = availableBytes
  }

  get isLow(): boolean {
    // Check for a reserve of 0 (disabled) explicitly, because `#availableBytes` is an estimate that can be negative
    // between two reports.
    const reserveBytes = this.#getReserveBytes()
    return reserveBytes > 0 && this.#availableBytes < reserveBytes
  }

  /**
   * True if there is enough free space to acknowledge writes before they reach the engine; see
   * `RaftStoreDeps.canAckEarly`. Also true before the first report.
   */
  get hasDiskHeadroom(): boolean {
    return this.#availableBytes >= minHeadroomBytes
  }

  /**
   * Returns the reason to reject these changes, or `undefined` if they are allowed.
   * @param addsData see `KvContext.addsData`
   */
  rejectionReason(changes: readonly Modify[], addsData?: boolean): string | undefined {
    if (!this.isLow) return undefined
    const putsData = changes.some(
      (change) => change.type === 'put' && (change.cf === 'default' || change.cf === 'lock'),
    )
    if (!(addsData ?? putsData)) return undefined
    return `only ${this.#availableBytes} bytes are free, below storage.reserve-space (${this.#getReserveBytes()}): free disk space, or delete data and run stratakv gc`
  }
}
