import type { ApiVersion, KvContext, MaybePromise, Region } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { regionToMessage } from '@stratakv/proto'
import * as errorpb from '@stratakv/proto/errorpb'
import { type SplitRegionRequest, SplitRegionResponse } from '@stratakv/proto/kvrpcpb'
import { createCommandRunner, type ErrorResponses, type ReportInternalError } from './error-mapping.ts'
import { requestContext } from './request-context.ts'

/**
 * Splits a region at `keys`, which may be in any order. Keys are in the form of region boundaries: encoded for
 * transactional keys. Resolves to the new regions by ascending key. @throws RegionError
 */
export type SplitRegion = (context: KvContext, keys: readonly Uint8Array[]) => Promise<readonly Region[]>

const failures: ErrorResponses<SplitRegionResponse> = {
  region: (regionError) => SplitRegionResponse.create({ regionError }),
  // Clients of 6.1 look for errors only in this field.
  command: (error) =>
    SplitRegionResponse.create({
      regionError: errorpb.Error.create({ message: error instanceof Error ? error.message : String(error) }),
    }),
}

/**
 * Handles tikvpb.Tikv/SplitRegion. The request contains unencoded user keys, which are transactional unless `is_raw_kv`
 * is set.
 */
export function splitRegionCommand(
  splitRegion: SplitRegion,
  apiVersion: Pick<ApiVersion, 'encodeRawKey'>,
  report: ReportInternalError,
) {
  const runCommand = createCommandRunner(report)
  return (request: SplitRegionRequest): MaybePromise<SplitRegionResponse> =>
    runCommand(failures, async () => {
      const { splitKey, splitKeys, isRawKv } = request
      const given = splitKeys.length > 0 ? splitKeys : [splitKey]
      const { kv } = requestContext(request.context)
      const regions = await splitRegion(kv, given.map(isRawKv ? apiVersion.encodeRawKey : encodeKey))
      const pieces = regions.map(regionToMessage)
      // Old clients know only splits into two regions and read these two fields.
      const [left, right] = pieces.length === 2 ? pieces : []
      return SplitRegionResponse.create({ left, right, regions: pieces })
    })
}
