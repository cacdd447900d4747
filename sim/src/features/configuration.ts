import { randomBelow, type SeededRandom } from '@stratakv/core'
import type { ConfigInput } from '@stratakv/server'
import { randomizeLimits, tinyConfig, tinyRaftLogOptions } from '../limits.ts'
import { pick } from '../pick.ts'
import type { Feature } from './feature.ts'

function createConfigFeature(
  name: string,
  probability: number,
  config: (random: SeededRandom) => ConfigInput,
): Feature {
  return { name, kind: 'setup', probability, create: (random) => ({ cluster: { config: config(random) } }) }
}

export const configurationFeatures: readonly Feature[] = [
  createConfigFeature('api-v2', 0.3, () => ({ 'storage.api-version': 2, 'storage.enable-ttl': true })),
  createConfigFeature('hibernation', 0.5, () => ({ 'raftstore.hibernate-regions': true })),
  // With a short Raft log, a replica that was down needs a snapshot to catch up.
  createConfigFeature('short-logs', 0.5, () => ({ 'raftstore.raft-log-gc-count-limit': 30 })),
  createConfigFeature('io-pool', 0.6, (random) => ({ 'raftstore.store-io-pool-size': pick(random, [0, 2]) })),
  createConfigFeature('tikv-flow-control', 0.5, () => ({ 'storage.flow-control.policy': 'tikv-6.1' })),
  createConfigFeature('persisted-locks', 0.4, (random) => ({
    'pessimistic-txn.in-memory': false,
    'pessimistic-txn.pipelined': randomBelow(random, 2) === 0,
  })),
  {
    name: 'spare-stores',
    kind: 'setup',
    probability: 0.3,
    create: (random) => ({ cluster: { storeCount: 4 + randomBelow(random, 2) } }),
  },
  // Simulates a busy event loop: messages accumulate between Raft poll rounds, and other work runs in between.
  {
    name: 'deferred-polls',
    kind: 'setup',
    probability: 0.5,
    create: (random) => ({ cluster: { maxPollDelayMs: pick(random, [0, 3, 10]) } }),
  },
  createConfigFeature('size-splits', 0.1, () => ({
    'raftstore.region-split-check-diff': 1024,
    'coprocessor.region-max-keys': 150,
    'coprocessor.region-split-keys': 100,
  })),
  // Leases allow for clock rates that differ by a factor of 1.1.
  { name: 'clock-drift', kind: 'setup', probability: 0.5, create: () => ({ cluster: { maxDrift: 0.047 } }) },
  // Below the lease and the election timeout, so that only the vote holds keep elections out of a lease.
  createConfigFeature('fast-failover', 0.6, (random) => ({
    'raftstore.store-failure-timeout': pick(random, [200, 400, 800]),
  })),
  { name: 'mixed-settings', kind: 'setup', probability: 0.3, create: () => ({ cluster: { hasMixedTimeouts: true } }) },
  {
    name: 'tiny-limits',
    kind: 'setup',
    probability: 1,
    create(random) {
      // Lower only some of the limits per seed, because one very low limit can prevent another limit from ever being
      // reached.
      const drawValue = (name: string, values: readonly number[]) => {
        const forkedRandom = random.fork(name)
        return randomBelow(forkedRandom, 3) === 0 ? pick(forkedRandom, values) : undefined
      }
      const drawAll = (table: Record<string, readonly number[]>) => {
        const drawn = Object.entries(table).map(([key, values]) => [key, drawValue(key, values)])
        return Object.fromEntries(drawn.filter(([, value]) => value !== undefined))
      }
      return {
        cluster: {
          tinyConfig: drawAll(tinyConfig),
          raftLog: drawAll(tinyRaftLogOptions),
          limits: randomizeLimits(drawValue),
        },
      }
    },
  },
  {
    // The record cache is large enough for all keys that a run writes, so almost no read reaches a slow disk unless
    // the cache is disabled.
    name: 'no-record-cache',
    kind: 'setup',
    probability: 0.3,
    create: () => ({ cluster: { limits: { 'server/src/config/memory-budgets.ts#maxRecordCacheBudgetBytes': 0 } } }),
  },
]
