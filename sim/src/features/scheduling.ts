import { below, emptyBytes, type Region, type RegionWithLeader, type StoreId } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { Feature, FeatureContext } from './feature.ts'

/** A feature that requests operators from PD, as an administrator does. PD rejects the impossible ones. */
function scheduling(
  name: string,
  chance: number,
  request: (context: FeatureContext, regions: readonly RegionWithLeader[]) => void,
): Feature {
  return {
    name,
    kind: 'setup',
    chance,
    create(random) {
      const ticksPerRequest = pick(random, [1, 2, 6])
      return {
        tick(context) {
          const regions = context.cluster.leadingPd?.current?.regions.scan(emptyBytes, emptyBytes, 0) ?? []
          if (regions.length > 0 && below(random, ticksPerRequest) === 0) request(context, regions)
        },
      }
    },
  }
}

function votersOf({ peers }: Region): StoreId[] {
  return peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter').map(({ storeId }) => storeId)
}

export const schedulingFeatures: readonly Feature[] = [
  {
    name: 'presplit',
    kind: 'setup',
    chance: 0.4,
    create: (random) => ({
      async prepare({ cluster: { pd, clock }, splitKeys }) {
        for (const key of splitKeys().filter(() => below(random, 3) > 0)) {
          const region = pd.regions.byKey(key)?.region
          if (region !== undefined) pd.scheduler.split(region.id, 'use-keys', [key])
          await clock.advance(100)
        }
      },
    }),
  },
  scheduling('leader-transfers', 0.4, ({ cluster, random, count }, regions) => {
    const { region } = pick(random, regions)
    const voters = votersOf(region)
    if (cluster.pd.scheduler.place(region.id, 'sim', voters, pick(random, voters))) count('leader transfer')
  }),
  {
    ...scheduling('replica-moves', 0.25, ({ cluster, random, count }, regions) => {
      const stores = cluster.machines.map(({ storeId }) => storeId).filter((id) => id !== undefined)
      while (stores.length > cluster.pd.placement.maxReplicas) stores.splice(below(random, stores.length), 1)
      if (cluster.pd.scheduler.place(pick(random, regions).region.id, 'sim', stores)) count('replica move')
    }),
    requires: ['spare-stores'],
  },
  scheduling('splits', 0.5, ({ cluster: { pd }, random, count, splitKeys }) => {
    const key = pick(random, splitKeys())
    const region = pd.regions.byKey(key)?.region
    if (region !== undefined && pd.scheduler.split(region.id, 'use-keys', [key])) count('split')
  }),
  {
    ...scheduling('merges', 0.6, ({ cluster, random, count }, regions) => {
      const at = below(random, regions.length)
      const target = regions[at + pick(random, [-1, 1])]
      if (target !== undefined && cluster.pd.scheduler.merge(regions[at]!.region.id, target.region.id)) count('merge')
    }),
    requires: ['splits'],
  },
]
