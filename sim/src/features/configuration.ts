import { below, type SeededRandom } from '@stratakv/core'
import type { Config } from '@stratakv/server'
import { drawLimits, tinyConfig } from '../limits.ts'
import { pick } from '../pick.ts'
import type { Feature } from './feature.ts'

function configuration(name: string, chance: number, config: (random: SeededRandom) => Partial<Config>): Feature {
  return { name, kind: 'setup', chance, create: (random) => ({ cluster: { config: config(random) } }) }
}

export const configurationFeatures: readonly Feature[] = [
  configuration('api-v2', 0.3, () => ({ 'storage.api-version': 2, 'storage.enable-ttl': true })),
  configuration('hibernation', 0.5, () => ({ 'raftstore.hibernate-regions': true })),
  // A replica that was away then needs a snapshot.
  configuration('short-logs', 0.5, () => ({ 'raftstore.raft-log-gc-count-limit': 30 })),
  configuration('io-pool', 0.6, (random) => ({ 'raftstore.store-io-pool-size': pick(random, [0, 2]) })),
  configuration('tikv-flow-control', 0.5, () => ({ 'storage.flow-control.policy': 'tikv-6.1' })),
  configuration('persisted-locks', 0.4, (random) => ({
    'pessimistic-txn.in-memory': false,
    'pessimistic-txn.pipelined': below(random, 2) === 0,
  })),
  {
    name: 'spare-stores',
    kind: 'setup',
    chance: 0.3,
    create: (random) => ({ cluster: { storeCount: 4 + below(random, 2) } }),
  },
  { name: 'clock-drift', kind: 'setup', chance: 0.5, create: () => ({ cluster: { driftMax: 0.02 } }) },
  {
    name: 'tiny-limits',
    kind: 'setup',
    chance: 1,
    create(random) {
      // Only some at a time, because a tiny limit can keep the one behind it from ever being reached.
      const draw = (name: string, values: readonly number[]) => {
        const own = random.fork(name)
        return below(own, 3) === 0 ? pick(own, values) : undefined
      }
      const drawn = Object.entries(tinyConfig).map(([key, values]) => [key, draw(key, values)])
      const config = Object.fromEntries(drawn.filter(([, value]) => value !== undefined))
      return { cluster: { config, limits: drawLimits(draw) } }
    },
  },
]
