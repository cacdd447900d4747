import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { maxRecoveryMs } from '../../src/chaos/epoch.ts'
import { Operator, type OperatorDeps } from '../../src/chaos/operator.ts'
import type { PdRegion } from '../../src/strata-cluster.ts'

const machines = [{ storeIds: [1, 2] }, { storeIds: [3, 4] }, { storeIds: [5, 6] }]

function regionWith(id: number, { hasLearner }: { hasLearner: boolean }): PdRegion {
  const voters = [1, 3, 5].map((store_id) => ({ role_name: 'Voter', store_id }))
  const learners = hasLearner ? [{ role_name: 'Learner', store_id: 2 }] : []
  return { id, start_key: '', end_key: '', leader: { store_id: 1 }, peers: [...voters, ...learners] }
}

/** Runs `waitForReplication` until its deadline, against a PD that lists `regionsAt(number of the poll)`. */
async function waitForReplication(regionsAt: (pollNumber: number) => PdRegion[]): Promise<string> {
  const clock = simulatedClock()
  let pollCount = 0
  const cluster = {
    machines,
    request: async () => ({ members: machines, count: machines.flatMap(({ storeIds }) => storeIds).length }),
    regions: async () => regionsAt(pollCount++),
    storeIdsOf: async ({ storeIds }: (typeof machines)[number]) => storeIds,
  }
  const nodes = machines.map((machine) => ({ machine, storeCount: machine.storeIds.length }))
  const operator = new Operator({ cluster, nodes, clock } as unknown as OperatorDeps)
  const outcome = operator.waitForReplication().then(() => 'replicated', String)
  await clock.advance(3 * maxRecoveryMs)
  return outcome
}

it('regions count as replicated although one of them is moving at every poll', async () => {
  const outcome = await waitForReplication((pollNumber) => [
    regionWith(1, { hasLearner: pollNumber % 2 === 0 }),
    regionWith(2, { hasLearner: pollNumber % 2 === 1 }),
  ])

  expect(outcome).toBe('replicated')
})

it('a region that keeps its learner fails the wait, and is named instead of one that is only moving', async () => {
  const outcome = await waitForReplication((pollNumber) => [
    regionWith(1, { hasLearner: pollNumber > 0 }),
    regionWith(2, { hasLearner: true }),
  ])

  expect(outcome).toContain('the replicas did not catch up')
  expect(outcome).toContain('{"id":2,')
})

it('a region whose voter falls behind during the wait fails it', async () => {
  const outcome = await waitForReplication((pollNumber) => [
    { ...regionWith(1, { hasLearner: false }), pending_peers: pollNumber > 0 ? [{ store_id: 5 }] : [] },
    regionWith(2, { hasLearner: pollNumber === 0 }),
  ])

  expect(outcome).toContain('{"id":1,')
})
