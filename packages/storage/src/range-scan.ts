import type { RangeScan } from '@stratakv/core'
import {
  chain,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
  MiB,
  ServerIsBusyError,
  type Timestamp,
} from '@stratakv/core'
import type { ByteQuota } from '@stratakv/core/internal'
import { batchGet, MvccError, openScanner, type ReadView, type ScanEntry, type Scanner } from '@stratakv/mvcc'
import { responseTooLargeError } from './errors.ts'
import type { ReadContext } from './request.ts'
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

/** A protobuf message is limited to 512 MiB. */
const maxChargedBytes = MiB(480)
/** Smaller reads are never rejected, so that large ones cannot starve them. */
const smallReadBytes = MiB(1)

type Pairs = Awaited<ReturnType<RangeScan['next']>>

export class SnapshotRangeScan implements RangeScan {
  readonly #snapshot: KvSnapshot
  readonly #view: ReadView
  readonly #slice: TimeSlice
  readonly #quota: ByteQuota
  readonly #order: 'ascending' | 'descending'
  /** The ranges that have not been opened, the next one last. */
  readonly #ranges: EncodedRange[]
  #scanner: Scanner | undefined
  #conflict: MvccError | undefined
  #chargedBytes = 0

  constructor(
    deps: { snapshot: KvSnapshot; view: ReadView; slice: TimeSlice; quota: ByteQuota },
    ranges: readonly EncodedRange[],
    reverse: boolean,
  ) {
    this.#snapshot = deps.snapshot
    this.#view = deps.view
    this.#slice = deps.slice
    this.#quota = deps.quota
    this.#order = reverse ? 'descending' : 'ascending'
    this.#ranges = reverse ? [...ranges] : ranges.toReversed()
  }

  async next(limit: number): Promise<Pairs> {
    for (;;) {
      if (this.#conflict !== undefined) throw this.#conflict
      if (this.#scanner === undefined && this.#ranges.length === 0) return []
      if (this.#slice.isExhausted()) await this.#slice.pause()
      const isAtPoint = this.#scanner === undefined && isPoint(this.#ranges.at(-1)!.raw)
      const entries = await (isAtPoint ? this.#readPoints(limit) : this.#readRange(limit))
      const conflictAt = entries.findIndex((entry) => entry.error !== undefined)
      if (conflictAt >= 0) this.#conflict = entries.splice(conflictAt)[0]!.error
      if (entries.length > 0) return entries as Pairs
    }
  }

  pause(): MaybePromise<void> {
    if (this.#slice.isExhausted()) return this.#slice.pause()
  }

  charge(bytes: number): void {
    const quota = this.#quota
    const total = this.#chargedBytes + bytes
    if (total > maxChargedBytes) throw responseTooLargeError(maxChargedBytes)
    // The client cannot ask for less than a region, which may be larger than the quota. One read at a time may exceed it.
    const mayExceed = total <= smallReadBytes || quota.usedBytes - this.#chargedBytes < quota.limitBytes / 2
    if (bytes < 0) quota.release(-bytes)
    else if (mayExceed) quota.acquire(bytes)
    else if (!quota.tryAcquire(bytes))
      throw new ServerIsBusyError(`the memory quota for read results (${quota.limitBytes} bytes) is exhausted`)
    this.#chargedBytes = total
  }

  close(): void {
    this.#scanner?.close()
    this.#slice.release()
    this.charge(-this.#chargedBytes)
  }

  #readRange(limit: number): MaybePromise<ScanEntry[]> {
    if (this.#scanner === undefined) {
      const { start, end } = this.#ranges.pop()!
      // Many ranges come from lookups in an index, and have a few keys each.
      const expectedCount = this.#ranges.length > 0 ? Math.min(limit, 4) : limit
      const options = { lowerBound: start, upperBound: end, order: this.#order, expectedCount }
      this.#scanner = openScanner(this.#snapshot, Object.assign(options, this.#view))
    }
    return chain(this.#scanner.scan({ limit }), (entries) => {
      if (entries.length === limit) return entries
      this.#scanner?.close()
      this.#scanner = undefined
      return entries
    })
  }

  #readPoints(limit: number): MaybePromise<ScanEntry[]> {
    const points: EncodedRange[] = []
    while (points.length < limit && this.#ranges.length > 0 && isPoint(this.#ranges.at(-1)!.raw))
      points.push(this.#ranges.pop()!)
    const keys = points.map(({ start }) => start)
    return chain(batchGet(this.#snapshot, keys, this.#view), (outcomes) =>
      outcomes.flatMap((outcome, index): ScanEntry[] => {
        const key = points[index]!.raw.start
        if (outcome === undefined) return []
        return [outcome instanceof MvccError ? { key, error: outcome } : { key, value: outcome }]
      }),
    )
  }
}

function isPoint({ start, end }: KeyRange): boolean {
  const { length } = start
  return length > 0 && end.length === length + 1 && end[length] === 0 && start.every((byte, at) => byte === end[at])
}
