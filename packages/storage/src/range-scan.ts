import {
  chain,
  copyPairs,
  isPromise,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
  MiB,
  type PairBatch,
  packPairs,
  type RangeScan,
  type Timestamp,
} from '@stratakv/core'
import { type ByteQuota, checkArgument, is } from '@stratakv/core/internal'
import { batchGet, MvccError, openScanner, type ReadView, type Scanner } from '@stratakv/mvcc'
import { responseTooLargeError } from './errors.ts'
import type { ReadContext } from './request.ts'
import { maxEncodableBytes, QuotaExhaustedError, tryGrow } from './response-budget.ts'
import type { TimeSlice } from './time-slice.ts'

/** A transactional read of several key ranges of one region, from one snapshot. */
export interface RangeScanRequest {
  readonly context: ReadContext
  readonly version: Timestamp
  /** Raw keys, end exclusive; an empty bound is that of the region. A range of the form `[key, key + 0x00)` is a point read. */
  readonly ranges: readonly KeyRange[]
  /** Reads the last range first, and each range in descending order. */
  readonly reverse: boolean
}

/** A range as the client sent it, and its encoded bounds. */
export interface EncodedRange extends KeyRange {
  readonly raw: KeyRange
}

/** Smaller reads are never rejected, so that large ones cannot starve them. */
const smallReadBytes = MiB(1)

type Pairs = ReturnType<typeof copyPairs>

const limitCheck = is.number(1)
const emptyBatch = packPairs([])

export class SnapshotRangeScan implements RangeScan {
  readonly #snapshot: KvSnapshot
  readonly #view: ReadView
  readonly #slice: TimeSlice
  readonly #quota: ByteQuota
  readonly #fillCache: boolean
  readonly #order: 'ascending' | 'descending'
  /** The ranges that have not been opened, the next one last. */
  readonly #ranges: EncodedRange[]
  #scanner: Scanner | undefined
  /** The scanner stays open until the next call, because its last batch is in use. */
  #isScannerDone = false
  #mayHaveNewerData = false
  #conflict: MvccError | undefined
  #chargedBytes = 0
  /** Of the current range. */
  #pairCount = 0

  constructor(
    deps: { snapshot: KvSnapshot; view: ReadView; slice: TimeSlice; quota: ByteQuota; fillCache: boolean },
    ranges: readonly EncodedRange[],
    reverse: boolean,
  ) {
    this.#snapshot = deps.snapshot
    this.#view = deps.view
    this.#slice = deps.slice
    this.#quota = deps.quota
    this.#fillCache = deps.fillCache
    this.#order = reverse ? 'descending' : 'ascending'
    this.#ranges = reverse ? [...ranges] : ranges.toReversed()
  }

  get mayHaveNewerData(): boolean {
    return this.#mayHaveNewerData
  }

  appliedIndex(): MaybePromise<number | undefined> {
    return this.#snapshot.appliedIndex?.()
  }

  async next(limit: number): Promise<Pairs> {
    return copyPairs(await this.nextBatch(limit))
  }

  async nextBatch(limit: number): Promise<PairBatch> {
    checkArgument('limit', limit, limitCheck)
    for (;;) {
      if (this.#conflict !== undefined) throw this.#conflict
      if (this.#isScannerDone) this.#closeScanner()
      if (this.#scanner === undefined && this.#ranges.length === 0) return emptyBatch
      if (this.#slice.isExhausted()) await this.#slice.pause()
      const isAtPoint = this.#scanner === undefined && isPoint(this.#ranges.at(-1)!.raw)
      const read = isAtPoint ? this.#readPoints(limit) : this.#readRange(limit)
      const batch = isPromise(read) ? await read : read
      if (batch.count > 0) return batch
    }
  }

  pause(): MaybePromise<void> {
    if (this.#slice.isExhausted()) return this.#slice.pause()
  }

  suspend(): void {
    this.#slice.release()
  }

  charge(bytes: number): void {
    const quota = this.#quota
    const total = this.#chargedBytes + bytes
    if (total > maxEncodableBytes) throw responseTooLargeError(maxEncodableBytes)
    if (bytes < 0) quota.release(-bytes)
    else if (total <= smallReadBytes) quota.acquire(bytes)
    else if (!tryGrow(quota, this.#chargedBytes, bytes)) throw new QuotaExhaustedError(quota)
    this.#chargedBytes = total
  }

  close(): void {
    this.#ranges.length = 0
    this.#slice.release()
    this.charge(-this.#chargedBytes)
    this.#closeScanner()
  }

  #closeScanner(): void {
    this.#scanner?.close()
    this.#scanner = undefined
    this.#isScannerDone = false
    this.#pairCount = 0
  }

  #readRange(limit: number): MaybePromise<PairBatch> {
    if (this.#scanner === undefined) {
      const { start, end } = this.#ranges.pop()!
      // Many ranges come from lookups in an index, and have a few keys each.
      const expectedCount = this.#ranges.length > 0 ? Math.min(limit, 4) : limit
      const options = {
        lowerBound: start,
        upperBound: end,
        order: this.#order,
        expectedCount,
        fillCache: this.#fillCache,
      }
      this.#scanner = openScanner(this.#snapshot, Object.assign(options, this.#view))
    }
    const scanner = this.#scanner
    // A read that has come far is likely to go on.
    return chain(scanner.read(limit, this.#pairCount >> 2), (batch) => {
      this.#pairCount += batch.count
      this.#conflict = batch.locked
      this.#isScannerDone = batch.isLast
      this.#mayHaveNewerData ||= scanner.mayHaveNewerData
      return batch
    })
  }

  #readPoints(limit: number): MaybePromise<PairBatch> {
    const points: EncodedRange[] = []
    while (points.length < limit && this.#ranges.length > 0 && isPoint(this.#ranges.at(-1)!.raw))
      points.push(this.#ranges.pop()!)
    const keys = points.map(({ start }) => start)
    // A point read seeks past the newer versions without seeing them.
    this.#mayHaveNewerData = true
    return chain(batchGet(this.#snapshot, keys, this.#view), (outcomes) => {
      const pairs: Pairs = []
      for (const [index, value] of outcomes.entries()) {
        if (value instanceof MvccError) {
          this.#conflict = value
          break
        }
        if (value !== undefined) pairs.push({ key: points[index]!.raw.start, value })
      }
      return packPairs(pairs)
    })
  }
}

function isPoint({ start, end }: KeyRange): boolean {
  const { length } = start
  return length > 0 && end.length === length + 1 && end[length] === 0 && start.every((byte, at) => byte === end[at])
}
