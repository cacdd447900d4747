import type { Region, SplitIds } from '@stratakv/core'
import type { RegionLookup } from '@stratakv/pd-scheduler'
import { StaleRegionError } from '@stratakv/pd-scheduler/internal'
import { invalidCountError, unknownRegionError } from './errors.ts'
import type { IdAllocator } from './id-allocator.ts'
import { PdRequestError } from './pd-request-error.ts'
import type { Coordinator } from './schedule/coordinator.ts'

export interface SplitIdsDeps {
  readonly regions: RegionLookup
  readonly ids: IdAllocator
  readonly coordinator: Coordinator
  readonly unsafeRecovery: { readonly isRunning: boolean }
}

/** Maximum number of new regions in one AskBatchSplit request. */
const maxSplitCount = 10_000

/** See `EmbeddedPlacementDriver.askSplit`. */
export async function allocateSplitIds(deps: SplitIdsDeps, region: Region, count: number): Promise<SplitIds[]> {
  const { regions, ids, coordinator, unsafeRecovery } = deps
  if (unsafeRecovery.isRunning) throw new PdRequestError('PD_UNSAFE_RECOVERY', 'unsafe recovery is running')
  if (!Number.isInteger(count) || count < 1 || count > maxSplitCount)
    throw invalidCountError('split', count, maxSplitCount)

  const cached = regions.byKey(region.startKey)?.region
  if (cached === undefined) throw unknownRegionError(region.id)
  if (region.epoch.version < cached.epoch.version || region.epoch.confVer < cached.epoch.confVer)
    throw new StaleRegionError(region.id, region.epoch, cached.id, cached.epoch, 'the split request has an older epoch')

  const idsPerRegion = 1 + region.peers.length
  const firstId = await ids.allocate(count * idsPerRegion)
  const splitIds = Array.from({ length: count }, (_, index): SplitIds => {
    const regionId = firstId + index * idsPerRegion
    return { regionId, peerIds: region.peers.map((_, peerIndex) => regionId + 1 + peerIndex) }
  })
  coordinator.onSplitRequested([region.id, ...splitIds.map(({ regionId }) => regionId)])
  return splitIds
}
