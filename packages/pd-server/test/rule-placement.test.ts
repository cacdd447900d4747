// @module-tag slow
import { type Peer, type Random, randomBelow, type StoreLabel } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { rule } from '../../pd-scheduler/test/sample-rules.ts'
import { withoutRules, withRules } from '../src/schedule/rule-changes.ts'
import { key, sampleDriver } from './sample-driver.ts'
import { SimulatedStores } from './simulated-stores.ts'

const zones = ['a', 'b', 'c']
const storesPerZone = 3
/** Stores 1 to 9 are in three zones. Store 10 takes only learners. */
const labelsOf = (id: number): StoreLabel[] =>
  id > 9 ? [{ key: 'engine', value: 'tiflash' }] : [{ key: 'zone', value: zones[id % 3]! }]

interface Requirement {
  readonly role: 'leader' | 'voter' | 'follower' | 'learner'
  readonly count: number
  /** Labels that the store has to have. None: any store but the one for learners. */
  readonly at?: string
}

/** Rule sets to test. Each allows a leader and leaves at least one spare store per rule. */
const scenarios: readonly (readonly Requirement[])[] = [
  [{ role: 'voter', count: 3 }],
  [{ role: 'voter', count: 5 }],
  [
    { role: 'voter', count: 2, at: 'zone=a' },
    { role: 'voter', count: 1, at: 'zone=b' },
  ],
  [
    { role: 'leader', count: 1, at: 'zone=c' },
    { role: 'voter', count: 2 },
  ],
  [
    { role: 'follower', count: 1, at: 'zone=a' },
    { role: 'voter', count: 2, at: 'zone=b' },
  ],
  [
    { role: 'voter', count: 3 },
    { role: 'learner', count: 1, at: 'engine=tiflash' },
  ],
  [
    { role: 'voter', count: 2 },
    { role: 'learner', count: 1, at: 'zone=b' },
  ],
]

function rulesFor(requirements: readonly Requirement[], group: string, range: object) {
  return requirements.map(({ role, count, at = '' }, index) =>
    rule(`${role} ${count} ${at}`.trim(), { group_id: group, id: String(index), index, ...range }),
  )
}

/** Brute-force check of all assignments of peers to requirements, independent of PD's implementation. */
function isMet(peers: readonly Peer[], leader: Peer, requirements: readonly Requirement[]): boolean {
  const [peer, ...others] = peers
  if (peer === undefined) return requirements.every(({ count }) => count === 0)
  const labels = labelsOf(peer.storeId).map((label) => `${label.key}=${label.value}`)
  return requirements.some((requirement, index) => {
    const isThere = requirement.at === undefined ? peer.storeId <= 9 : labels.includes(requirement.at)
    const leads = peer.id === leader.id
    const roles = peer.role === 'learner' ? ['learner'] : leads ? ['leader', 'voter'] : ['follower', 'voter']
    if (requirement.count === 0 || !isThere || !roles.includes(requirement.role)) return false
    const left = requirements.map((each, at) => (at === index ? { ...each, count: each.count - 1 } : each))
    return isMet(others, leader, left)
  })
}

function pick<T>(random: Random, items: readonly T[]): T {
  return items[randomBelow(random, items.length)]!
}

describe('placement by rules in simulated clusters', () => {
  it('converges to a placement that satisfies the rules of every region after any history', async () => {
    await forSeeds(15, async (_seed, random) => {
      const sample = await sampleDriver({
        seed: random.seed,
        placement: {
          maxStoreDownTimeMs: 40_000,
          addPeerPerMinute: 600,
          removePeerPerMinute: 600,
          maxMergeRegionSizeMiB: 0,
          keyType: 'raw',
          enableJointConsensus: randomBelow(random, 4) > 0,
        },
      })
      const { pd } = sample
      const manners = { maxLatencyMs: 200, maxFillMs: 1000, failureRate: pick(random, [0, 0.2]) }
      const stores = new SimulatedStores(sample, random, manners, 1)
      await stores.start(zones.length * storesPerZone, 3 + randomBelow(random, 6), 3, labelsOf)
      await stores.join(10, labelsOf(10))
      const boundary = key('k000002')
      let left = scenarios[0]!
      let right = scenarios[0]!
      for (let event = 0; event < 5; event++) {
        for (let step = randomBelow(random, 240); step > 0; step--) await stores.step()
        const dead = [...stores.stores.values()].filter(({ isAlive }) => !isAlive)
        const action = randomBelow(random, 4)
        if (action === 0 && dead.length === 0) {
          const isSafe = [...stores.regions.values()].every(
            ({ region }) => region.peers.filter(({ role }) => role === 'voter').length >= 3,
          )
          if (isSafe) stores.kill(1 + randomBelow(random, 9))
        } else if (action === 1) for (const { id } of dead) stores.revive(id)
        else {
          left = pick(random, scenarios)
          right = randomBelow(random, 2) === 0 ? left : pick(random, scenarios)
          const [end, start] = ['6b303030303032', '6b303030303032']
          await pd.rules.change((set) =>
            withRules(
              withoutRules(set, () => true),
              [...rulesFor(left, 'left', { end_key: end }), ...rulesFor(right, 'right', { start_key: start })],
            ),
          )
        }
      }
      for (const { id, isAlive } of stores.stores.values()) if (!isAlive) stores.revive(id)
      let quietSteps = 0
      for (let step = 0; quietSteps < 240; step++) {
        expect(step, JSON.stringify(pd.coordinator.operators.runningRecords().slice(0, 3))).toBeLessThan(20_000)
        await stores.step()
        quietSteps = pd.coordinator.operators.runningCount === 0 ? quietSteps + 1 : 0
      }
      for (const { region, leader } of stores.regions.values()) {
        const isLeft = region.endKey.length > 0 && Buffer.compare(region.endKey, boundary) <= 0
        const requirements = isLeft ? left : right
        const peers = region.peers.map(({ storeId, role }) => `${storeId} ${role}`)
        expect(
          isMet(region.peers, leader, requirements),
          `${peers}, led by ${leader.storeId}: ${JSON.stringify(requirements)}`,
        ).toBe(true)
      }
      const { receivedCount } = stores
      for (let step = 0; step < 240; step++) await stores.step()
      expect(stores.receivedCount).toBe(receivedCount)
      await pd.close()
    })
  })
})
