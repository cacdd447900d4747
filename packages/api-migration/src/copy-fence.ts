import { v2 } from '@stratakv/api-v2'
import type { Kv, KvContext, PlacementDriver, RegionId, Term, Timestamp } from '@stratakv/core'
import type { RawRequestHandler } from '@stratakv/storage'
import { StaleCopyError } from './errors.ts'

export interface CopyFenceDeps {
  readonly kv: Kv
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  /** Stores keys and values without encoding them. */
  readonly rawUnencoded: RawRequestHandler
  /** Resolves when the writes currently in flight on this store have finished. */
  readonly awaitWritesInFlight: () => Promise<void>
}

/**
 * The term and epoch version for which a fence is valid. After either changes, another store may have raised the fence.
 */
interface Leadership {
  readonly term: Term
  readonly version: number
}

const rawVersions = v2().rawVersions!

/**
 * Returns the raw handler through which stores write the API V2 copies of API V1 keys.
 *
 * A copy sent by a former leader of the source region may still be in flight when the new leader verifies the key, and
 * would then restore an old value. To prevent this, each destination region has a fence timestamp below which copies
 * are rejected. The new source leader raises the fence by sending a `batchDelete` first.
 */
export function createFencedCopyHandler({
  kv,
  placementDriver,
  rawUnencoded,
  awaitWritesInFlight,
}: CopyFenceDeps): RawRequestHandler {
  const fences = new Map<RegionId, Leadership & { readonly timestamp: Timestamp }>()
  const leadershipOf = async (context: KvContext): Promise<Leadership> => {
    const snapshot = await kv.snapshot(context)
    snapshot.release()
    return { term: snapshot.term, version: snapshot.region.epoch.version }
  }
  const raiseFence = async (regionId: RegionId, leadership: Leadership) => {
    const timestamp = await placementDriver.timestamps(1)
    if (timestamp > (fences.get(regionId)?.timestamp ?? 0n)) fences.set(regionId, { ...leadership, timestamp })
  }
  return {
    async batchDelete(request) {
      await raiseFence(request.context.kv.regionId, await leadershipOf(request.context.kv))
      await awaitWritesInFlight()
      return rawUnencoded.batchDelete(request)
    },
    async batchPut(request) {
      const { context, pairs } = request
      const { regionId } = context.kv
      const { term, version } = await leadershipOf(context.kv)
      const currentFence = fences.get(regionId)
      if (currentFence?.term !== term || currentFence.version !== version) await raiseFence(regionId, { term, version })
      const fence = fences.get(regionId)!.timestamp
      if (pairs.some(({ key }) => rawVersions.splitVersionKey(key).timestamp < fence))
        throw new StaleCopyError(regionId)
      return rawUnencoded.batchPut({ ...request, context: { ...context, kv: { ...context.kv, term } } })
    },
    get: (request) => rawUnencoded.get(request),
    batchGet: (request) => rawUnencoded.batchGet(request),
    getKeyTtl: (request) => rawUnencoded.getKeyTtl(request),
    scan: (request) => rawUnencoded.scan(request),
    batchScan: (request) => rawUnencoded.batchScan(request),
    checksum: (request) => rawUnencoded.checksum(request),
    put: (request) => rawUnencoded.put(request),
    delete: (request) => rawUnencoded.delete(request),
    deleteRange: (request) => rawUnencoded.deleteRange(request),
    compareAndSwap: (request) => rawUnencoded.compareAndSwap(request),
  }
}
