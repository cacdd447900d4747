import type { PdConfig, RegionLookup } from '@stratakv/pd-scheduler'
import { countLocations, type RuleIndex } from '@stratakv/pd-scheduler/internal'
import type { StoreRecord } from '../stores.ts'

/** How many regions are fully replicated. */
export interface ReplicationProgress {
  readonly regionCount: number
  /** Regions with enough caught-up voters on stores that are not being removed. */
  readonly replicatedCount: number
  /**
   * Number of voters that a region should have: `replication.max-replicas`, or the number of isolated Up stores if
   * that is lower.
   */
  readonly voterCount: number
  /** Offline stores, with their remaining replica counts. */
  readonly draining: readonly { readonly storeId: number; readonly replicaCount: number }[]
}

const emptyKey = new Uint8Array(0)

/** Computes the replication progress by scanning every region. */
export function replicationProgress(
  regions: RegionLookup,
  stores: readonly StoreRecord[],
  rules: RuleIndex,
  config: PdConfig,
): ReplicationProgress {
  const upStores = stores.map(({ meta }) => meta).filter(({ state }) => state === 'up')
  const upStoreIds = new Set(upStores.map(({ id }) => id))
  const locationCount = countLocations(upStores, config)
  const voterCount = Math.min(config.maxReplicas, locationCount)
  const all = regions.scan(emptyKey, emptyKey, 0)
  const replicated = all.filter(({ region, pendingPeers }) => {
    const caughtUpVoters = region.peers.filter(({ role, storeId, id }) => {
      return role === 'voter' && upStoreIds.has(storeId) && !pendingPeers.some((pending) => pending.id === id)
    })
    return caughtUpVoters.length >= Math.min(rules.peerCount(region, 'voter'), locationCount)
  })
  const draining = stores
    .filter(({ meta }) => meta.state === 'offline')
    .map(({ meta }) => ({ storeId: meta.id, replicaCount: regions.regionsOnStore(meta.id).length }))
  return { regionCount: all.length, replicatedCount: replicated.length, voterCount, draining }
}
