import type { Clock, MethodBinding, RegionId } from '@stratakv/core'
import { pdMethods } from '@stratakv/proto'
import {
  ErrorType,
  GetOperatorResponse,
  OperatorStatus,
  ScatterRegionResponse,
  SplitAndScatterRegionsResponse,
  SplitRegionsResponse,
} from '@stratakv/proto/pdpb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindCall, HeaderError } from './pd-call.ts'
import { percentage, scatterWithRetries, splitRegionsAt } from './region-splits.ts'

const statuses = {
  running: OperatorStatus.RUNNING,
  success: OperatorStatus.SUCCESS,
  timeout: OperatorStatus.TIMEOUT,
  cancelled: OperatorStatus.CANCEL,
  replaced: OperatorStatus.REPLACE,
} as const

/** RPCs that create operators and query their status. */
export function operatorBindings(pd: EmbeddedPlacementDriver, clock: Clock): MethodBinding[] {
  return [
    bindCall(pd, pdMethods.getOperator, GetOperatorResponse, 'bootstrapped', ({ regionId }) => {
      const record = pd.coordinator.record(regionId)
      if (record === undefined) throw new HeaderError(ErrorType.REGION_NOT_FOUND, 'Not Found')
      return {
        regionId,
        desc: new TextEncoder().encode(record.desc),
        kind: new TextEncoder().encode(record.kind),
        status: statuses[record.status],
      }
    }),
    bindCall(pd, pdMethods.scatterRegion, ScatterRegionResponse, 'bootstrapped', async (request) => {
      const ids = request.regionsId.length > 0 ? request.regionsId : [request.regionId]
      for (const id of ids) checkRegionExists(pd, id)
      const failed = await scatterWithRetries(pd, clock, ids, request)
      return { finishedPercentage: percentage(ids.length - failed.length, ids.length), failedRegionsId: failed }
    }),
    bindCall(pd, pdMethods.splitRegions, SplitRegionsResponse, 'bootstrapped', async ({ splitKeys }) => {
      const { ids, finishedPercentage } = await splitRegionsAt(pd, clock, splitKeys)
      return { regionsId: ids, finishedPercentage }
    }),
    bindCall(
      pd,
      pdMethods.splitAndScatterRegions,
      SplitAndScatterRegionsResponse,
      'bootstrapped',
      async ({ splitKeys, group, retryLimit }) => {
        const { ids, finishedPercentage } = await splitRegionsAt(pd, clock, splitKeys)
        const failed = await scatterWithRetries(pd, clock, ids, { group, retryLimit })
        return {
          regionsId: ids,
          splitFinishedPercentage: finishedPercentage,
          scatterFinishedPercentage: percentage(ids.length - failed.length, ids.length),
        }
      },
    ),
  ]
}

/** @throws HeaderError */
function checkRegionExists(pd: EmbeddedPlacementDriver, id: RegionId): void {
  if (pd.regions.byId(id) !== undefined) return
  throw new HeaderError(ErrorType.REGION_NOT_FOUND, `region ${id} not found`)
}
