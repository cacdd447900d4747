import type { ApiVersion, KvContext, MaybePromise, Region } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { encodeKey } from '@stratakv/mvcc'
import { regionToMessage } from '@stratakv/proto'
import * as errorpb from '@stratakv/proto/errorpb'
import { type SplitRegionRequest, SplitRegionResponse } from '@stratakv/proto/kvrpcpb'
import { createCommandRunner, type ErrorReporter, type ErrorResponses } from './error-mapping.ts'
import { requestContext } from './request-context.ts'

/**
 * Splits a region at `keys`, which may be in any order. Keys use the same encoding as region boundaries, so
 * transactional keys must be encoded. Resolves to the new regions in key order. @throws RegionError
 */
export type SplitRegion = (context: KvContext, keys: readonly Uint8Array[]) => Promise<readonly Region[]>

const errorResponses: ErrorResponses<SplitRegionResponse> = {
  region: (regionError) => SplitRegionResponse.create({ regionError }),
  // Other errors are also reported as region errors, because TiKV 6.1 clients check only `region_error`.
  command: (error) =>
    SplitRegionResponse.create({
      regionError: errorpb.Error.create({ message: errorMessage(error) }),
    }),
}

/**
 * Handles tikvpb.Tikv/SplitRegion. The request contains unencoded user keys, which are transactional unless `is_raw_kv`
 * is set.
 */
export function splitRegionCommand(
  splitRegion: SplitRegion,
  apiVersion: Pick<ApiVersion, 'encodeRawKey'>,
  reportError: ErrorReporter,
) {
  const runCommand = createCommandRunner(reportError)
  return (request: SplitRegionRequest): MaybePromise<SplitRegionResponse> =>
    runCommand(errorResponses, async () => {
      const { splitKey, splitKeys, isRawKv } = request
      const keys = splitKeys.length > 0 ? splitKeys : [splitKey]
      const { kv } = requestContext(request.context)
      const regions = await splitRegion(kv, keys.map(isRawKv ? apiVersion.encodeRawKey : encodeKey))
      const regionMessages = regions.map(regionToMessage)
      // Older clients support only two-way splits and read `left` and `right`.
      const [left, right] = regionMessages.length === 2 ? regionMessages : []
      return SplitRegionResponse.create({ left, right, regions: regionMessages })
    })
}
