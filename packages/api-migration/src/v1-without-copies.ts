import { chain, type KeyRange, type Kv, type MaybePromise, type Region, type RegionId } from '@stratakv/core'
import type { RawPair, RawRequestHandler, RawScanRequest, RequestContext } from '@stratakv/storage'
import { ReservedKeyError, UnsupportedColumnFamilyError } from './errors.ts'
import { intersection, isEmpty, subtract } from './key-range-set.ts'
import { migrationTargetRange, v1KeyKindOf } from './v1-key.ts'

export interface V1WithoutCopiesDeps {
  readonly v1: RawRequestHandler
  readonly kv: Kv
  /** Returns this store's local metadata of a region, which may be stale. */
  readonly regionById: (id: RegionId) => Region | undefined
}

/**
 * Creates the handler for API V1 raw requests during the migration, when the API V2 copies are stored among the API V1
 * keys. Clients can neither see nor modify the copies. They also cannot write data that could not be migrated: keys
 * with a prefix reserved for API V2 or TiDB, and column families other than `default`.
 */
export function createV1WithoutCopiesHandler({ v1, kv, regionById }: V1WithoutCopiesDeps): RawRequestHandler {
  /**
   * Calls `serve` with the subranges of `range` that are within the region and contain no copies. If the region cannot
   * contain copies, which is true of nearly all regions, calls `serveNormally` instead.
   */
  const forSubranges = <T>(
    { kv: context }: RequestContext,
    range: KeyRange,
    serveNormally: () => MaybePromise<T>,
    serve: (subranges: readonly KeyRange[]) => MaybePromise<T>,
  ): MaybePromise<T> => {
    const localRegion = regionById(context.regionId)
    // If this store's view of the region is stale, `serveNormally` fails with a region error.
    if (localRegion === undefined || !mayContainCopies(localRegion)) return serveNormally()
    return chain(kv.snapshot(context), (snapshot) => {
      const { startKey: start, endKey: end } = snapshot.region
      snapshot.release()
      const rangeInRegion = intersection(range, { start, end })
      return serve(isEmpty(rangeInRegion) ? [] : subtract(rangeInRegion, migrationTargetRange))
    })
  }

  const scan = (request: RawScanRequest): MaybePromise<readonly RawPair[]> => {
    const { startKey, endKey, reverse = false, limit, context } = request
    const range = reverse ? { start: endKey, end: startKey } : { start: startKey, end: endKey }
    return forSubranges(
      context,
      range,
      () => v1.scan(request),
      async (subranges) => {
        const found: RawPair[] = []
        for (const { start, end } of reverse ? subranges.toReversed() : subranges) {
          const bounds = reverse ? { startKey: end, endKey: start } : { startKey: start, endKey: end }
          found.push(...(await v1.scan({ ...request, ...bounds, limit: limit - found.length })))
          if (found.length >= limit) break
        }
        return found
      },
    )
  }

  return {
    get: (request) => v1.get(request),
    batchGet: (request) => v1.batchGet(request),
    getKeyTtl: (request) => v1.getKeyTtl(request),
    scan,

    async put(request) {
      checkWritable([request.key], request.cf)
      return v1.put(request)
    },
    async batchPut(request) {
      checkWritable(
        request.pairs.map(({ key }) => key),
        request.cf,
      )
      return v1.batchPut(request)
    },
    async delete(request) {
      checkWritable([request.key], request.cf)
      return v1.delete(request)
    },
    async batchDelete(request) {
      checkWritable(request.keys, request.cf)
      return v1.batchDelete(request)
    },
    async compareAndSwap(request) {
      checkWritable([request.key], request.cf)
      return v1.compareAndSwap(request)
    },

    async batchScan(request) {
      const { ranges, reverse = false, eachLimit: limit, ...rest } = request
      const localRegion = regionById(request.context.kv.regionId)
      if (localRegion === undefined || !mayContainCopies(localRegion)) return v1.batchScan(request)
      const found: RawPair[] = []
      for (const [index, { start, end }] of ranges.entries()) {
        // A range without an end key extends to the start of the next range.
        const endKey = end.length === 0 ? (ranges[index + 1]?.start ?? end) : end
        found.push(...(await scan({ ...rest, reverse, limit, startKey: start, endKey })))
      }
      return found
    },

    async deleteRange(request) {
      checkWritable([], request.cf)
      const { context, startKey: start, endKey: end } = request
      await forSubranges<void>(
        context,
        { start, end },
        () => v1.deleteRange(request),
        async (subranges) => {
          for (const subrange of subranges)
            await v1.deleteRange({ ...request, startKey: subrange.start, endKey: subrange.end })
        },
      )
    },

    checksum({ context, ranges }) {
      const region = regionById(context.kv.regionId)
      if (region === undefined || !mayContainCopies(region)) return v1.checksum({ context, ranges })
      return v1.checksum({ context, ranges: ranges.flatMap((range) => subtract(range, migrationTargetRange)) })
    },
  }
}

function mayContainCopies({ startKey: start, endKey: end }: Region): boolean {
  return !isEmpty(intersection({ start, end }, migrationTargetRange))
}

/** @throws ReservedKeyError, UnsupportedColumnFamilyError */
function checkWritable(keys: readonly Uint8Array[], columnFamily = ''): void {
  if (columnFamily !== '' && columnFamily !== 'default') throw new UnsupportedColumnFamilyError(columnFamily)
  const reserved = keys.find((key) => v1KeyKindOf(key) !== 'raw')
  if (reserved !== undefined) throw new ReservedKeyError(reserved)
}
