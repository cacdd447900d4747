import {
  type ColumnFamily,
  chain,
  compareBytes,
  type EngineIterator,
  type EngineSnapshot,
  emptyBytes,
  type IterateOptions,
  isPromise,
  type KeyRange,
  type KvSnapshot,
  keyInRange,
  type LogIndex,
  type MaybePromise,
  type MemoryLocks,
  type MemoryLockTable,
  noMemoryLocks,
  type PackedEntries,
  type Region,
  type Term,
  type Timestamp,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import {
  type CachingSnapshot,
  type DeletedRangeMode,
  type EngineEntry,
  getNewestVersion,
  seekNewestVersion,
  timestampBytes,
} from '@stratakv/mvcc'
import { applyStateKey, dataEndKey, dataKey, originKey } from './keys.ts'
import { decodeApplyState } from './state-records.ts'
import type { KeySample } from './worker/key-sampler.ts'

/** Read flow of a snapshot: the number of keys found, and the bytes of those keys and their values. */
interface ReadFlow {
  bytes: number
  keys: number
  /** Set if this read was sampled for load-based splitting. */
  readonly sample: KeySample | undefined
}

/** An engine snapshot restricted to one region. Its keys are origin keys, without the data prefix. */
export class RegionSnapshot implements KvSnapshot, Required<CachingSnapshot> {
  readonly region: Region
  readonly term: Term
  readonly #engineSnapshot: CachingSnapshot
  readonly #locks: MemoryLockTable | undefined
  readonly #readFlow: ReadFlow
  readonly #onRead: ((bytes: number, keys: number) => void) | undefined

  /** @param onRead called with the read flow when the snapshot is released */
  constructor(
    engineSnapshot: EngineSnapshot,
    region: Region,
    term: Term,
    locks?: MemoryLockTable,
    onRead?: (bytes: number, keys: number) => void,
    sample?: KeySample,
  ) {
    this.#readFlow = { bytes: 0, keys: 0, sample }
    this.#engineSnapshot = engineSnapshot
    this.region = region
    this.term = term
    this.#locks = locks
    this.#onRead = onRead
  }

  get locks(): MemoryLocks {
    return this.#locks?.forRegion(this.region, this.term) ?? noMemoryLocks()
  }

  #contains(key: Uint8Array): boolean {
    return keyInRange(key, this.region.startKey, this.region.endKey)
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    if (!this.#contains(key)) return undefined
    const value = this.#engineSnapshot.get(cf, dataKey(key))
    return isPromise(value) ? value.then((found) => this.#countRead(key, found)) : this.#countRead(key, value)
  }

  #countRead(key: Uint8Array, value: Uint8Array | undefined): Uint8Array | undefined {
    this.#readFlow.sample?.touch(key)
    if (value === undefined) return undefined
    this.#readFlow.keys++
    this.#readFlow.bytes += key.length + value.length
    return value
  }

  getNewestVersion(cf: ColumnFamily, key: Uint8Array): MaybePromise<EngineEntry | undefined> {
    const { endKey } = this.region
    // An end key can lie among the versions of a key only if it is longer than that key.
    const mayBeCut =
      endKey.length > key.length - timestampBytes && hasCommonPrefix(endKey, key, key.length - timestampBytes)
    if (mayBeCut || !this.#contains(key)) return seekNewestVersion(this, cf, key)
    return chain(getNewestVersion(this.#engineSnapshot, cf, dataKey(key)), (entry) => {
      if (entry === undefined) return undefined
      const found = originKey(entry.key)
      this.#countRead(found, entry.value)
      return { key: found, value: entry.value }
    })
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    const keysInRegion = keys.filter((key) => this.#contains(key))
    const values = this.#engineSnapshot.getMany(cf, keysInRegion.map(dataKey))
    return chain(values, (found) => {
      for (const [index, key] of keysInRegion.entries()) this.#countRead(key, found[index])
      if (keysInRegion.length === keys.length) return found
      let next = 0
      return keys.map((key) => (this.#contains(key) ? found[next++] : undefined))
    })
  }

  /** The applied index of the snapshot: it contains all writes up to this index, and no later ones. */
  appliedIndex(): MaybePromise<LogIndex> {
    const key = applyStateKey(this.region.id)
    return chain(this.#engineSnapshot.get('raft', key), (record) => {
      assert(record !== undefined, 'a readable region must have an apply state')
      return decodeApplyState(key, record).applied.index
    })
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    const lower = maxStartKey(options.lowerBound ?? emptyBytes, this.region.startKey)
    const upper = minEndKey(options.upperBound ?? emptyBytes, this.region.endKey)
    // Spread syntax would create a new hidden class for each call.
    const bounded = Object.assign({ lowerBound: lower, upperBound: upper }, options)
    bounded.lowerBound = dataKey(lower)
    bounded.upperBound = dataEndKey(upper)
    const inner = this.#engineSnapshot.iterate(cf, bounded)
    return new DataIterator(inner, this.#readFlow)
  }

  findDeletedRange(
    mode: DeletedRangeMode,
    bounds: KeyRange,
    readTs: Timestamp,
    isReverse: boolean,
  ): KeyRange | undefined {
    const within = this.#toDataRange(bounds)
    if (compareBytes(within.start, within.end) >= 0) return undefined
    const found = this.#engineSnapshot.findDeletedRange?.(mode, within, readTs, isReverse)
    return (
      found && {
        start: originKey(maxStartKey(found.start, within.start)),
        end: originKey(minEndKey(found.end, within.end)),
      }
    )
  }

  addDeletedRange(mode: DeletedRangeMode, range: KeyRange, readTs: Timestamp): void {
    this.#engineSnapshot.addDeletedRange?.(mode, this.#toDataRange(range), readTs)
  }

  /** Returns the data keys of the part of a range that is in the region. */
  #toDataRange({ start, end }: KeyRange): KeyRange {
    const { startKey, endKey } = this.region
    return { start: dataKey(maxStartKey(start, startKey)), end: dataEndKey(minEndKey(end, endKey)) }
  }

  release(): void {
    const { bytes, keys } = this.#readFlow
    if (keys > 0) this.#onRead?.(bytes, keys)
    this.#readFlow.bytes = 0
    this.#readFlow.keys = 0
    this.#engineSnapshot.release()
  }
}

function hasCommonPrefix(left: Uint8Array, right: Uint8Array, length: number): boolean {
  for (let at = length - 1; at >= 0; at--) if (left[at] !== right[at]) return false
  return true
}

function maxStartKey(left: Uint8Array, right: Uint8Array): Uint8Array {
  return compareBytes(left, right) >= 0 ? left : right
}

/** Returns the smaller of two exclusive end keys. An empty key means unbounded. */
function minEndKey(left: Uint8Array, right: Uint8Array): Uint8Array {
  if (left.length === 0) return right
  if (right.length === 0) return left
  return compareBytes(left, right) <= 0 ? left : right
}

/** Translates between the origin keys of its caller and the data keys of the engine's iterator. */
class DataIterator implements EngineIterator {
  readonly #inner: EngineIterator
  readonly #readFlow: ReadFlow
  /** The current key, once it has been accessed. Each key and value is added to the read flow only once. */
  #key: Uint8Array | undefined
  #isValueCounted = false
  #peeked: PackedEntries | undefined

  constructor(inner: EngineIterator, readFlow: ReadFlow) {
    this.#inner = inner
    this.#readFlow = readFlow
  }

  #beforeMove(): EngineIterator {
    this.#key = undefined
    this.#isValueCounted = false
    return this.#inner
  }

  get valid(): boolean {
    return this.#inner.valid
  }

  get hasSkippedVersions(): boolean {
    return this.#inner.hasSkippedVersions === true
  }

  get key(): Uint8Array {
    const { key } = this.#inner
    if (this.#key !== undefined) return this.#key
    this.#key = originKey(key)
    this.#readFlow.sample?.touch(this.#key)
    this.#readFlow.keys++
    this.#readFlow.bytes += this.#key.length
    return this.#key
  }

  get value(): Uint8Array {
    const { value } = this.#inner
    if (!this.#isValueCounted) {
      this.#isValueCounted = true
      this.#readFlow.bytes += value.length
    }
    return value
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    return this.#beforeMove().seek(dataKey(key))
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    return this.#beforeMove().seekForPrev(dataKey(key))
  }

  seekToFirst(): MaybePromise<boolean> {
    return this.#beforeMove().seekToFirst()
  }

  seekToLast(): MaybePromise<boolean> {
    return this.#beforeMove().seekToLast()
  }

  next(): MaybePromise<boolean> {
    return this.#beforeMove().next()
  }

  prev(): MaybePromise<boolean> {
    return this.#beforeMove().prev()
  }

  peek(): PackedEntries | undefined {
    this.#peeked = this.#inner.peek?.()
    if (this.#peeked === undefined) return undefined
    this.#countPeeked(0, 1)
    const { buffer, offsets, start, end, keyPrefixBytes, isReverse } = this.#peeked
    return { buffer, offsets, start, end, keyPrefixBytes: keyPrefixBytes + 1, isReverse }
  }

  skip(count: number): void {
    if (count === 0) return
    this.#beforeMove().skip!(count)
    this.#countPeeked(1, count + 1)
  }

  /** Adds some of the peeked entries to the read flow, without their prefixes. The last of them is the current entry. */
  #countPeeked(from: number, to: number): void {
    if (this.#isValueCounted) return
    const { offsets, start, keyPrefixBytes } = this.#peeked!
    const count = to - from
    // Accessing the key counts it, and samples it for load-based splitting.
    const keyBytes = this.key.length
    this.#isValueCounted = true
    this.#readFlow.keys += count - 1
    this.#readFlow.bytes +=
      offsets[2 * (start + to)]! - offsets[2 * (start + from)]! - count * (keyPrefixBytes + 1) - keyBytes
  }

  close(): void {
    this.#inner.close()
  }
}
