import type { Instant, TreeDebt } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'

/** What was done up to the moment at which compaction took files away from level 0. */
interface Mark {
  readonly busyMs: number
  readonly chargedBytes: number
  readonly drainedBytes: number
}

/** Estimates cover whole compactions of level 0, at least these two and for this time. */
const minMarkCount = 3
const minWindowMs = 30_000
const maxWindowMs = 300_000
/** A shorter time says nothing. */
const minBusyMs = 5_000
/** What compaction gets done is taken to be at least this share of what clients wrote. */
const minTakenShare = 0.7
/** A compaction counts as late when the speed until now is this much lower than before. */
const overdueFactor = 2

/**
 * Measures what one LSM tree can take. Its unit of debt is a file at level 0: the work that is left at all levels counts as if it were files
 * there. So the debt grows evenly while clients write, and falls while compaction works, although the number of files itself goes up and down
 * in large steps.
 */
export class TreeLoad {
  /** Files at level 0. */
  level0Files = 0
  /** The work that is left, in files at level 0. */
  debtFiles = 0
  /** Most files that there were at level 0 before compaction last took some away. */
  lastPeakFiles = 0
  readonly #busyFromFiles: number
  /** Most files at level 0 since compaction last took some away. */
  #peakFiles = 0
  /** Bytes that clients write until there is one more file at level 0. 0 until that is known. */
  #bytesPerFile = 0
  #bytesSinceFile = 0
  /** False until the first file has arrived. Nobody knows how much of that one was written earlier. */
  #hasSeenFile = false
  /** Bytes that compaction has to write for each file that arrives at level 0. 0 until that is known. */
  #workPerFile = 0
  /** Files at level 0 that are not in the estimate of pending bytes yet. Engines count them when there are enough for a compaction. */
  #uncountedFiles = 0
  #pendingBytes: number | undefined
  #allPendingBytes = 0
  #forgivenBytes = 0
  #at: Instant | undefined
  /** Time in which compaction had enough to do. */
  #busyMs = 0
  /** What clients wrote in that time. */
  #chargedBytes = 0
  /** What compaction got done in that time, in bytes that clients have written. */
  #drainedBytes = 0
  /** Oldest first. */
  readonly #marks: Mark[] = [{ busyMs: 0, chargedBytes: 0, drainedBytes: 0 }]

  /** With less debt than `busyFromFiles`, compaction may be idle, so what it does then says nothing about what it can do. */
  constructor(busyFromFiles: number) {
    this.#busyFromFiles = busyFromFiles
  }

  /** Files at level 0, and the part of the next one that is in the memtable. So the number does not jump when a file arrives. */
  get filledFiles(): number {
    return this.level0Files + (this.#bytesPerFile === 0 ? 0 : Math.min(1, this.#bytesSinceFile / this.#bytesPerFile))
  }

  /** `isLimited`: clients want to write more than they may, so every pause of compaction counts. */
  observe(
    { now, chargedBytes, isDeletingRange }: Pick<FlowObservation, 'now' | 'chargedBytes' | 'isDeletingRange'>,
    { level0Files, pendingCompactionBytes }: TreeDebt,
    isLimited: boolean,
  ): void {
    const pendingBytes = this.#withoutDeletedRanges(pendingCompactionBytes, isDeletingRange)
    const [filesBefore, debtBefore, pendingBefore] = [this.level0Files, this.debtFiles, this.#pendingBytes]
    const ms = now - (this.#at ?? now)
    this.#at = now
    this.level0Files = level0Files
    this.#pendingBytes = pendingBytes
    this.#bytesSinceFile += chargedBytes
    const arrived = level0Files - filesBefore
    if (arrived < 0) this.#uncountedFiles = 0
    else if (arrived > 0 && pendingBefore !== undefined) this.#fileArrived(arrived, pendingBytes - pendingBefore)
    this.debtFiles = this.#debtOf(pendingBytes)
    const isBusy = isLimited || debtBefore >= this.#busyFromFiles
    if (pendingBefore !== undefined && isBusy && this.#bytesPerFile > 0) {
      this.#busyMs += ms
      this.#chargedBytes += chargedBytes
      this.#drainedBytes += chargedBytes - (this.debtFiles - debtBefore) * this.#bytesPerFile
    }
    if (arrived >= 0) {
      this.#peakFiles = Math.max(this.#peakFiles, level0Files)
      return
    }
    this.#mark()
    this.lastPeakFiles = this.#peakFiles
    this.#peakFiles = level0Files
  }

  /**
   * What compaction gets done in a second, in bytes that clients have written. `undefined` until that is known.
   *
   * A long compaction shows its result only when it ends. So this is measured from one end to another. If the present one takes longer than
   * those before, that lowers the estimate.
   */
  get drainedBytesPerSecond(): number | undefined {
    const [first, last] = [this.#marks[0]!, this.#marks.at(-1)!]
    if (last.busyMs - first.busyMs < minBusyMs) return undefined
    return Math.min(speedBetween(first, last), overdueFactor * speedBetween(first, this.#now))
  }

  /**
   * Pending bytes, less what the removal of a range has added: that is no reason to slow clients down. TiKV forgives it too, see
   * `src/storage/txn/flow_controller.rs`.
   */
  #withoutDeletedRanges(pendingBytes: number, isDeletingRange: boolean): number {
    if (isDeletingRange) this.#forgivenBytes += Math.max(0, pendingBytes - this.#allPendingBytes)
    this.#forgivenBytes = Math.min(this.#forgivenBytes, pendingBytes)
    this.#allPendingBytes = pendingBytes
    return pendingBytes - this.#forgivenBytes
  }

  #debtOf(pendingBytes: number): number {
    if (this.#workPerFile === 0) return this.filledFiles
    return this.filledFiles - this.level0Files + this.#uncountedFiles + pendingBytes / this.#workPerFile
  }

  #fileArrived(count: number, addedBytes: number): void {
    if (this.#hasSeenFile) this.#bytesPerFile = blend(this.#bytesPerFile, this.#bytesSinceFile / count)
    this.#hasSeenFile = true
    this.#bytesSinceFile = 0
    this.#uncountedFiles += count
    if (addedBytes <= this.#workPerFile / 4) return
    this.#workPerFile = blend(this.#workPerFile, addedBytes / this.#uncountedFiles)
    this.#uncountedFiles = 0
  }

  get #now(): Mark {
    return { busyMs: this.#busyMs, chargedBytes: this.#chargedBytes, drainedBytes: this.#drainedBytes }
  }

  #mark(): void {
    const last = this.#now
    this.#marks.push(last)
    const isLongEnoughWithoutFirst = () => {
      const windowMs = last.busyMs - this.#marks[1]!.busyMs
      return windowMs >= maxWindowMs || (windowMs >= minWindowMs && this.#marks.length > minMarkCount)
    }
    while (this.#marks.length > 2 && isLongEnoughWithoutFirst()) this.#marks.shift()
  }
}

function speedBetween(from: Mark, to: Mark): number {
  const chargedBytes = to.chargedBytes - from.chargedBytes
  const drainedBytes = to.drainedBytes - from.drainedBytes
  // The engine has taken all that was charged. If the debt has grown by as much, most of that is work that deeper levels can put off.
  return (Math.max(chargedBytes * minTakenShare, drainedBytes) / (to.busyMs - from.busyMs)) * 1000
}

/** Moves a known value towards a new one. */
function blend(known: number, found: number): number {
  return known === 0 ? found : known * 0.7 + found * 0.3
}
