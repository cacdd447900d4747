import { randomBelow } from '@stratakv/core'
import { changeDataMethods, tikvMethods } from '@stratakv/proto'
import { pick } from '../pick.ts'
import type { Host } from '../world/network.ts'
import type { Feature } from './feature.ts'

const maxDuplicateDelayMs = 3500

/** Features that delay and duplicate individual RPCs throughout a run, in addition to the nemesis's faults. */
export const delayFeatures: readonly Feature[] = [
  {
    name: 'delayed-streams',
    kind: 'setup',
    probability: 0.3,
    requires: ['changes', 'region-churn', 'slow-commits'],
    create(random) {
      const delays = new Map<`${Host}>${Host}`, number>()
      return {
        prepare({ cluster }) {
          cluster.network.rpcFaults.streamDelayMs = (path, from, to) => {
            if (path !== changeDataMethods.eventFeed.path) return 0
            if (!delays.has(`${from}>${to}`))
              delays.set(`${from}>${to}`, pick(random, [0, randomBelow(random, 500), randomBelow(random, 2500)]))
            return delays.get(`${from}>${to}`)!
          }
        },
        tick() {
          if (randomBelow(random, 15) === 0) delays.clear()
        },
        finish({ cluster }) {
          cluster.network.rpcFaults.streamDelayMs = undefined
        },
      }
    },
  },
  {
    // Delays commit requests, so locks remain for seconds even though their transaction may already be committed.
    name: 'slow-commits',
    kind: 'setup',
    probability: 0.2,
    create: (random) => ({
      prepare({ cluster, count }) {
        const oneIn = pick(random, [6, 20])
        cluster.network.rpcFaults.requestDelayMs = (path) => {
          if (path !== tikvMethods.kvCommit.path || randomBelow(random, oneIn) > 0) return 0
          count('slow commit')
          return randomBelow(random, 3000)
        }
      },
      finish({ cluster }) {
        cluster.network.rpcFaults.requestDelayMs = undefined
      },
    }),
  },
  {
    name: 'late-requests',
    kind: 'setup',
    probability: 0.25,
    create: (random) => ({
      prepare({ cluster, count }) {
        const oneIn = pick(random, [10, 40])
        cluster.network.rpcFaults.duplicateDelaysMs = (path) => {
          // Plain raw writes are excluded: as in TiKV, nothing prevents a delayed duplicate from overwriting a newer
          // value.
          if (!/^\/(tikvpb.Tikv\/(Kv|RawCompareAndSwap)|pdpb)/.test(path) || randomBelow(random, oneIn) > 0)
            return undefined
          count('late request')
          return Array.from({ length: 1 + randomBelow(random, 2) }, () =>
            randomBelow(random, pick(random, [5, 300, maxDuplicateDelayMs])),
          )
        }
      },
      async finish({ cluster }) {
        cluster.network.rpcFaults.duplicateDelaysMs = undefined
        // Drain the delayed duplicates, so that none arrives during the final checks.
        await cluster.clock.advance(maxDuplicateDelayMs)
      },
    }),
  },
]
