import { emptyBytes, equalBytes, type Region, type RegionWithLeader, randomBelow, type StoreId } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { pick } from '../pick.ts'
import type { Feature, FeatureContext } from './feature.ts'

/** Creates a feature that adds PD operators at random, as an administrator would. PD rejects invalid operators. */
function createSchedulingFeature(
  name: string,
  probability: number,
  addOperator: (context: FeatureContext, regions: readonly RegionWithLeader[]) => void,
): Feature {
  return {
    name,
    kind: 'setup',
    probability,
    create(random) {
      const ticksPerOperator = pick(random, [2, 6])
      return {
        tick(context) {
          const regions = context.cluster.pdLeaderMachine?.current?.regions.scan(emptyBytes, emptyBytes, 0) ?? []
          if (regions.length > 0 && randomBelow(random, ticksPerOperator) === 0) addOperator(context, regions)
        },
      }
    },
  }
}

function splitRegion(pd: EmbeddedPlacementDriver, key: Uint8Array): boolean {
  const region = pd.regions.byKey(key)?.region
  // An operator that splits at an existing boundary would only block the region until it times out.
  return region !== undefined && !equalBytes(region.startKey, key) && pd.coordinator.split(region.id, 'use-keys', [key])
}

function votersOf({ peers }: Region): StoreId[] {
  return peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter').map(({ storeId }) => storeId)
}

export const schedulingFeatures: readonly Feature[] = [
  {
    name: 'presplit',
    kind: 'setup',
    probability: 0.4,
    create: (random) => ({
      async prepare({ cluster: { pd, clock }, splitKeys }) {
        for (const key of splitKeys().filter(() => randomBelow(random, 3) > 0)) {
          splitRegion(pd, key)
          await clock.advance(100)
        }
      },
    }),
  },
  {
    // Merges many regions concurrently, then splits them at other keys before all stores have applied the merges. An
    // idle period follows.
    name: 'region-churn',
    kind: 'setup',
    probability: 0.1,
    requires: ['presplit'],
    create(random) {
      let [mergeAt, splitAt] = [0, Number.POSITIVE_INFINITY]
      return {
        tick({ cluster, count, splitKeys }) {
          const pd = cluster.pdLeaderMachine?.current
          const now = cluster.clock.now()
          if (pd === undefined) return
          if (now >= splitAt) {
            splitAt = Number.POSITIVE_INFINITY
            for (const key of splitKeys().filter(() => randomBelow(random, 3) > 0))
              if (splitRegion(pd, key)) count('split')
          } else if (now >= mergeAt) {
            splitAt = now + randomBelow(random, 1000)
            mergeAt = splitAt + 500 + randomBelow(random, 3000)
            const ids = pd.regions.scan(emptyBytes, emptyBytes, 0).map(({ region }) => region.id)
            for (const [at, id] of ids.entries()) {
              const target = ids[at + pick(random, [-1, 1])]
              if (target !== undefined && pd.coordinator.merge(target, id)) count('merge')
            }
          }
        },
      }
    },
  },
  createSchedulingFeature('leader-transfers', 0.4, ({ cluster, random, count }, regions) => {
    const { region } = pick(random, regions)
    const voters = votersOf(region)
    if (cluster.pd.coordinator.relocate(region.id, 'sim', voters, pick(random, voters))) count('leader transfer')
  }),
  {
    ...createSchedulingFeature('replica-moves', 0.25, ({ cluster, random, count }, regions) => {
      const stores = cluster.machines.map(({ storeId }) => storeId).filter((id) => id !== undefined)
      while (stores.length > cluster.pd.placement.maxReplicas) stores.splice(randomBelow(random, stores.length), 1)
      if (cluster.pd.coordinator.relocate(pick(random, regions).region.id, 'sim', stores)) count('replica move')
    }),
    requires: ['spare-stores'],
  },
  createSchedulingFeature('splits', 0.2, ({ cluster: { pd }, random, count, splitKeys }) => {
    if (splitRegion(pd, pick(random, splitKeys()))) count('split')
  }),
  {
    ...createSchedulingFeature('merges', 0.35, ({ cluster, random, count }, regions) => {
      const at = randomBelow(random, regions.length)
      const target = regions[at + pick(random, [-1, 1])]
      if (target !== undefined && cluster.pd.coordinator.merge(regions[at]!.region.id, target.region.id)) count('merge')
    }),
    requires: ['splits'],
  },
]
