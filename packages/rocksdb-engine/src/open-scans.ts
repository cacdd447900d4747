import { type Clock, MiB, type Timer } from '@stratakv/core'
import { type ScanRequest, Slab } from '@stratakv/core/internal'
import { needsFillingIterator, type ScanState } from './database.ts'

const minLongScanCount = 32
/** A scan that has not been read for between one and two of these intervals loses its native iterator. */
const stallCheckIntervalMs = 1000
const maxSpareSlabCount = 4
const maxSpareSlabBytes = MiB(1)

interface OpenScan extends ScanState {
  wasRead: boolean
  fillsCache: boolean
}

/**
 * The native iterators and buffers of the long scans in progress, by the iterator that a caller holds.
 *
 * A native iterator pins memtables and SST files that flushes and compactions have replaced, so it is closed when its
 * reader stalls. Every request names its range, so the next one opens another.
 */
export class OpenScans {
  readonly #clock: Clock
  readonly #scans = new Map<object, OpenScan>()
  readonly #spareSlabs: Slab[] = []
  readonly #onIteratorClosed: () => void
  #timer: Timer | undefined

  constructor(clock: Clock, onIteratorClosed: () => void) {
    this.#clock = clock
    this.#onIteratorClosed = onIteratorClosed
  }

  /** Returns the state with which to read the next batch of `owner`, or `undefined` if that batch is small. */
  stateFor(owner: object, request: ScanRequest): ScanState | undefined {
    let scan = this.#scans.size === 0 ? undefined : this.#scans.get(owner)
    if (scan === undefined) {
      if (request.maxCount < minLongScanCount) return undefined
      const slab = request.reusesBuffer ? (this.#spareSlabs.pop() ?? new Slab()) : undefined
      scan = { iterator: undefined, slab, wasRead: true, fillsCache: false }
      this.#scans.set(owner, scan)
    }
    const fillsCache = needsFillingIterator(request)
    if (!request.isContinuation || (fillsCache && !scan.fillsCache)) this.#closeIterator(scan)
    if (scan.iterator === undefined) scan.fillsCache = fillsCache
    scan.wasRead = true
    this.#timer ??= this.#clock.after(stallCheckIntervalMs, () => this.#closeStalled())
    return scan
  }

  /** Idempotent. */
  release(owner: object): void {
    const scan = this.#scans.size === 0 ? undefined : this.#scans.get(owner)
    if (scan === undefined) return
    this.#scans.delete(owner)
    this.#closeIterator(scan)
    const { slab } = scan
    if (slab !== undefined && slab.bytes.length <= maxSpareSlabBytes && this.#spareSlabs.length < maxSpareSlabCount)
      this.#spareSlabs.push(slab)
  }

  close(): void {
    for (const owner of this.#scans.keys()) this.release(owner)
    this.#timer?.cancel()
  }

  #closeStalled(): void {
    this.#timer = undefined
    for (const scan of this.#scans.values()) {
      if (!scan.wasRead) this.#closeIterator(scan)
      scan.wasRead = false
      if (scan.iterator !== undefined)
        this.#timer ??= this.#clock.after(stallCheckIntervalMs, () => this.#closeStalled())
    }
  }

  #closeIterator(scan: OpenScan): void {
    if (scan.iterator === undefined) return
    scan.iterator.return()
    scan.iterator = undefined
    this.#onIteratorClosed()
  }
}
