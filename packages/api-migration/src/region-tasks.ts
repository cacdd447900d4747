import { compareBytes, type KeyChange, type KeyRange, type Kv, type Region } from '@stratakv/core'
import { findBlockers, isTxnValue } from './blockers.ts'
import { intersection, isEmpty, subtract } from './key-range-set.ts'
import { readPage } from './region-scan.ts'
import { migrationTargetRange, v1KeyKindOf } from './v1-key.ts'

export interface RegionTasksDeps {
  readonly kv: Kv
  /** Splits a region that this store leads. */
  readonly split: (region: Region, keys: readonly Uint8Array[]) => Promise<unknown>
}

/** The one-time, per-region steps of a migration. All are idempotent. */
export class RegionTasks {
  readonly #deps: RegionTasksDeps

  constructor(deps: RegionTasksDeps) {
    this.#deps = deps
  }

  /**
   * Splits the region at the start and end of `migrationTargetRange`. A region that crossed either would have a
   * boundary key that API V2 clients cannot decode. Returns false if no split was needed.
   */
  async splitAtTargetRange(region: Region): Promise<boolean> {
    const { startKey, endKey } = region
    const boundaries = [migrationTargetRange.start, migrationTargetRange.end].filter(
      (key) => compareBytes(startKey, key) < 0 && (endKey.length === 0 || compareBytes(key, endKey) < 0),
    )
    if (boundaries.length === 0) return false
    // The resulting regions are processed separately later.
    await this.#deps.split(region, boundaries)
    return true
  }

  /** See {@link findBlockers}. `range` must be within the region. */
  async findBlockers({ id, epoch }: Region, range: KeyRange): ReturnType<typeof findBlockers> {
    const snapshot = await this.#deps.kv.snapshot({ regionId: id, epoch })
    return findBlockers(snapshot, range).finally(() => snapshot.release())
  }

  /** Deletes the API V2 copies in the region. Resolves to the region's whole range. */
  async removeCopies({ id, epoch, startKey, endKey }: Region): Promise<KeyRange> {
    const regionRange = { start: startKey, end: endKey }
    const copiesRange = intersection(regionRange, migrationTargetRange)
    if (!isEmpty(copiesRange)) {
      await this.#deps.kv.write({ regionId: id, epoch }, [{ type: 'delete-range', cf: 'default', ...copiesRange }])
    }
    return regionRange
  }

  /**
   * Deletes one page of API V1 raw keys from the start of `range`, which must be within the region. Resolves to the
   * range that was processed.
   */
  async removeV1Keys({ id, epoch }: Region, range: KeyRange): Promise<KeyRange> {
    const { kv } = this.#deps
    const [v1Range] = subtract(range, migrationTargetRange)
    if (v1Range === undefined) return range
    if (compareBytes(v1Range.start, range.start) > 0) return { start: range.start, end: v1Range.start }
    const snapshot = await kv.snapshot({ regionId: id, epoch })
    try {
      const page = await readPage(snapshot, v1Range, true)
      const changes: KeyChange[] = []
      // Keys are deleted individually, because transactional values may be interleaved with them.
      for (const { key } of page.pairs) {
        if (v1KeyKindOf(key) !== 'raw' || (await isTxnValue(snapshot, key))) continue
        changes.push({ type: 'delete', cf: 'default', key })
      }
      if (changes.length > 0) await kv.write({ regionId: id, epoch }, changes)
      return { start: v1Range.start, end: page.end }
    } finally {
      snapshot.release()
    }
  }
}
