import { emptyBytes } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { Feature } from './feature.ts'

/** Adds a placement rule that gives each region a permanent learner in addition to one to three voters. */
export const learnersFeature: Feature = {
  name: 'learners',
  kind: 'setup',
  probability: 0.15,
  create(random) {
    const maxReplicas = pick(random, [1, 1, 2, 3])
    return {
      cluster: { storeCount: maxReplicas + 2, placement: { maxReplicas } },
      async prepare({ cluster: { pd, clock } }) {
        const added = pd.rules.change(({ rules, groups }) => {
          const [voters] = rules.values()
          const rule = { ...voters!, id: 'learner', role: 'learner', count: 1 } as const
          return { groups, rules: new Map(rules).set(JSON.stringify([rule.groupId, rule.id]), rule) }
        })
        await clock.settle(added, 10_000)
        const isPlaced = () =>
          pd.regions
            .scan(emptyBytes, emptyBytes, 0)
            .every(({ region }) => region.peers.some(({ role }) => role === 'learner'))
        for (let waitedMs = 0; !isPlaced(); waitedMs += 100) {
          if (waitedMs > 60_000) throw new Error('PD did not add the learners that a placement rule requires')
          await clock.advance(100)
        }
      },
    }
  },
}
