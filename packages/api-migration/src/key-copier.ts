import { v2 } from '@stratakv/api-v2'
import type { KeyValue, RawClient } from '@stratakv/client'
import {
  type ApiVersion,
  type Checksum,
  type Clock,
  compareBytes,
  concatBytes,
  equalBytes,
  type KeyRange,
  type Kv,
  keyInRange,
  type PlacementDriver,
  type Region,
  type Timestamp,
} from '@stratakv/core'
import type { CopyTracker } from './copy-tracker.ts'
import { intersection, isEmpty } from './key-range-set.ts'
import { readPage, type StoredPair } from './region-scan.ts'
import { toV2Key, toV2Range, v1KeyKindOf } from './v1-key.ts'

export interface KeyCopierDeps {
  readonly kv: Kv
  /** The source API version: V1 or V1TTL. */
  readonly v1: ApiVersion
  readonly tracker: CopyTracker
  readonly clock: Clock
  readonly checksum: Checksum
  readonly placementDriver: Pick<PlacementDriver, 'timestamps' | 'regionsInRange'>
  /** Reads and writes copies on any store. */
  readonly client: RawClient
  /** The regions that this store leads. */
  readonly leaderRegions: () => readonly Region[]
}

/** Maximum number of dirty keys (recently written, so their copies are stale) that one batch copies. */
const dirtyBatchSize = 1000
/**
 * Page size for scanning copies. Larger than a page of source keys, because recently written keys have several versions
 * of their copy.
 */
const copiesPageSize = 2048

const targetVersion = v2()
const rawVersions = targetVersion.rawVersions!

/**
 * Copies the raw keys of this store's regions to their API V2 keys, and keeps the copies up to date.
 *
 * **Delayed copies are harmless.** Each copy is written as a new MVCC version of the API V2 key. Its timestamp is
 * allocated after this store became the region's leader and before the value is read. Timestamps are monotonic and a
 * region has one leader at a time, so the copy with the newer value always has the greater timestamp, regardless of
 * which store wrote it or which arrives last.
 */
export class KeyCopier {
  readonly #deps: KeyCopierDeps
  /** Number of keys compared with their API V2 copies. */
  comparedCount = 0
  /** Number of API V2 copies written, including tombstones. */
  copiedCount = 0

  constructor(deps: KeyCopierDeps) {
    this.#deps = deps
  }

  /** Copies one batch of keys. Resolves to false if there was nothing to do. Calls must not overlap. */
  async copyBatch(): Promise<boolean> {
    const { tracker, leaderRegions } = this.#deps
    const hasCopied = await this.#copyDirtyKeys(tracker.takeDirtyKeys(dirtyBatchSize))
    for (const region of leaderRegions()) {
      const range = tracker.nextToCompare(region)
      if (range === undefined) continue
      await this.#compare(region, range)
      return true
    }
    return hasCopied
  }

  async #copyDirtyKeys(keys: readonly Uint8Array[]): Promise<boolean> {
    if (keys.length === 0) return false
    const { kv, tracker, placementDriver, leaderRegions } = this.#deps
    let remainingKeys = keys
    try {
      const timestamp = await placementDriver.timestamps(1)
      const copies: StoredPair[] = []
      for (const { id, startKey, endKey } of leaderRegions()) {
        const regionKeys = remainingKeys.filter((key) => keyInRange(key, startKey, endKey))
        if (regionKeys.length === 0) continue
        const snapshot = await kv.snapshot({ regionId: id })
        try {
          const { region } = snapshot
          const readableKeys = regionKeys.filter((key) => keyInRange(key, region.startKey, region.endKey))
          const values = await snapshot.getMany('default', readableKeys)
          for (const [index, key] of readableKeys.entries()) {
            if (v1KeyKindOf(key) === 'raw') copies.push(this.#copyOf(key, values[index], timestamp))
          }
          remainingKeys = remainingKeys.filter((key) => !readableKeys.includes(key))
        } finally {
          snapshot.release()
        }
      }
      await this.#write(copies)
      // The remaining keys belong to regions that changed during this call. If this store still leads those regions,
      // the next call copies the keys.
      tracker.requeue(remainingKeys)
      return true
    } catch (error) {
      tracker.requeue(keys)
      throw error
    }
  }

  /**
   * Compares one page of keys at the start of `range` with their API V2 copies, and rewrites the copies that differ.
   */
  async #compare(region: Region, range: KeyRange): Promise<void> {
    const { kv, tracker, placementDriver, client } = this.#deps
    if (tracker.beginComparing(range) === 'first') {
      await this.#fenceDelayedCopies(range).catch((error) => {
        tracker.invalidate(range)
        throw error
      })
    }
    const timestamp = await placementDriver.timestamps(1)
    const snapshot = await kv.snapshot({ regionId: region.id })
    const { startKey: start, endKey: end } = snapshot.region
    const rangeInRegion = intersection(range, { start, end })
    // The range is empty if the region has shrunk. The next call uses the new range.
    const pendingRead = isEmpty(rangeInRegion) ? undefined : readPage(snapshot, rangeInRegion)
    const page = await (pendingRead ?? Promise.resolve(undefined)).finally(() => snapshot.release())
    if (page === undefined) return
    const pageRange = { start: rangeInRegion.start, end: page.end }
    const expected = new Map<string, StoredPair>()
    for (const { key, value } of page.pairs) {
      if (v1KeyKindOf(key) !== 'raw') continue
      const copy = this.#copyOf(key, value, timestamp)
      if (copy.value !== rawVersions.tombstone) expected.set(toLatin1(rawVersions.splitVersionKey(copy.key).key), copy)
    }
    const destination = toV2Range(pageRange)
    const seen = new Set<string>()
    const changes: StoredPair[] = []
    let crc64Xor = 0n
    let count = 0
    for (const { key, value } of await this.#scanCopies(destination)) {
      crc64Xor ^= this.#crcOf({ key, value })
      count++
      const { key: v2Key } = rawVersions.splitVersionKey(key)
      const latin1Key = toLatin1(v2Key)
      // Only the first version, which is the newest, matters.
      if (seen.has(latin1Key)) continue
      seen.add(latin1Key)
      const copy = expected.get(latin1Key)
      if (copy === undefined) {
        if (!equalBytes(value, rawVersions.tombstone)) {
          changes.push({ key: rawVersions.versionKey(v2Key, timestamp), value: rawVersions.tombstone })
        }
      } else if (!equalBytes(value, copy.value)) changes.push(copy)
    }
    for (const [latin1Key, copy] of expected) if (!seen.has(latin1Key)) changes.push(copy)
    if (changes.length > 0) {
      await this.#write(changes)
      for (const change of changes) crc64Xor ^= this.#crcOf(change)
      const stored = await client.checksum(destination)
      // On a mismatch, the next call compares the range again.
      if (stored.crc64Xor !== crc64Xor || stored.pairCount !== count + changes.length) return
    }
    if (tracker.endComparing(pageRange)) this.comparedCount += expected.size
  }

  /**
   * Raises the fence timestamp of every destination region, below which it rejects copies (`createFencedCopyHandler`).
   * The previous leader may have crashed with writes in flight, and a write that arrived after the comparison could
   * shadow a verified copy.
   */
  async #fenceDelayedCopies(range: KeyRange): Promise<void> {
    const { placementDriver, client } = this.#deps
    const destination = toV2Range(range)
    const regions = await placementDriver.regionsInRange(destination.start, destination.end, 0)
    const starts = regions.map(({ region }) =>
      compareBytes(region.startKey, destination.start) > 0 ? region.startKey : destination.start,
    )
    // The `batchDelete` only serves to raise the fences. The appended byte ensures that its keys match no copy, so
    // nothing is deleted.
    await client.batchDelete(starts.map((start) => concatBytes(start, Uint8Array.of(0))))
  }

  /** All stored versions of the copies in a range. */
  async #scanCopies({ start, end }: KeyRange): Promise<readonly KeyValue[]> {
    const found: KeyValue[] = []
    let from = start
    for (;;) {
      const [page = []] = await this.#deps.client.batchScan([{ start: from, end }], copiesPageSize)
      found.push(...page)
      if (page.length < copiesPageSize) return found
      from = concatBytes(page.at(-1)!.key, Uint8Array.of(0))
    }
  }

  #copyOf(key: Uint8Array, stored: Uint8Array | undefined, timestamp: Timestamp): StoredPair {
    const { v1, clock } = this.#deps
    const decoded = stored && v1.decodeRawValue(stored, Math.floor(clock.unixMs() / 1000))
    const value = decoded
      ? targetVersion.encodeRawValue(decoded.value, decoded.expiresAtUnixSeconds)
      : rawVersions.tombstone
    return { key: rawVersions.versionKey(targetVersion.encodeRawKey(toV2Key(key)), timestamp), value }
  }

  async #write(copies: readonly StoredPair[]): Promise<void> {
    if (copies.length === 0) return
    await this.#deps.client.batchPut(copies)
    this.copiedCount += copies.length
  }

  #crcOf({ key, value }: StoredPair): bigint {
    const { checksum } = this.#deps
    return checksum.crc64(value, checksum.crc64(key))
  }
}

function toLatin1(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
}
