import { noTelemetry } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { noInfluence } from '../src/cluster-view.ts'
import { Operator } from '../src/operator.ts'
import { OperatorController } from '../src/operator-controller.ts'
import { buildSteps, type OperatorPlan, storesNeedingPeers } from '../src/operator-plan.ts'
import { StoreLimits } from '../src/store-limit.ts'
import { wholeRange } from './sample-regions.ts'
import { placed, type SampleView, sampleView } from './sample-view.ts'

const all = () => true

function sample() {
  const view = sampleView(5)
  const operators = new OperatorController(noTelemetry())
  const start = (peers: string, voters: readonly number[], fields: Partial<OperatorPlan> = {}) => {
    const state = placed(view, 10, wholeRange, peers)
    const plan: OperatorPlan = {
      desc: 'test',
      kind: 'admin',
      state,
      voters,
      leaderCandidateIds: [1, 2, 3],
      ...fields,
    }
    const ids = storesNeedingPeers(plan).map((id) => id + 100)
    const operator = new Operator(plan, buildSteps(plan, ids, true), 0, 0)
    operators.start(operator)
    return operator
  }
  const report = (now: number, peers: string, fields: Parameters<typeof placed>[4] = {}) =>
    operators.onHeartbeat(placed(view, 10, wholeRange, peers, fields), now)
  return { view, operators, start, report }
}

describe('operator controller', () => {
  it('advances an operator step by step and returns the next command', () => {
    const { operators, start, report } = sample()
    const operator = start('1 2', [1, 2, 3])
    expect(operator.nextCommand(0)?.step).toEqual({
      type: 'change-peer',
      change: { type: 'add-learner', peer: { id: 103, storeId: 3, role: 'learner' } },
    })
    // The peer was added, but has not caught up yet.
    expect(report(1, '1 2 3L', { confVer: 2, pending: [3] })?.step?.type).toBe('add-learner')
    expect(report(2, '1 2 3L', { confVer: 2 })?.step?.type).toBe('promote-learner')
    expect(operator.nextCommand(2)).toMatchObject({ epoch: { confVer: 2, version: 1 }, targetPeer: { id: 101 } })
    report(3, '1 2 3', { confVer: 3 })
    expect([operator.status, operators.runningCount, operators.countOf('admin')]).toEqual(['success', 0, 0])
    expect(operators.record(10, 4)).toMatchObject({ status: 'success', desc: 'test', stepIndex: 2 })
    expect(operators.record(10, 700_000)).toBe(undefined)
  })

  it('cancels an operator on an unexpected conf change or an impossible step', () => {
    const cases: [peers: string, voters: number[], then: string, confVer: number, why: RegExp][] = [
      ['1 2 3', [1, 2, 4], '1 2 3', 3, /conf_ver changed unexpectedly/],
      ['1 2', [1, 2, 3], '1 2 3L 4L', 4, /conf_ver changed unexpectedly/],
    ]
    for (const [peers, voters, then, confVer, failureReason] of cases) {
      const { operators, start, report } = sample()
      const operator = start(peers, voters)
      report(1, then, { confVer })
      expect(operator.status).toBe('cancelled')
      expect(operators.record(10, 1)?.failureReason).toMatch(failureReason)
    }
    const { start, report } = sample()
    const removal = start('1 2 3', [2, 3], { leader: 2 })
    report(1, '1 2 3', { leader: 2 })
    expect(removal.step?.type).toBe('remove-peer')
    // The peer to be removed has become the leader again.
    report(2, '1 2 3', { leader: 1 })
    expect(removal.failureReason).toMatch(/is the leader/)
  })

  it('resends unfinished steps, and eventually times out', () => {
    const { operators, start } = sample()
    const operator = start('1 2 3', [1, 2, 3], { leader: 2 })
    operator.nextCommand(0)
    expect(operators.poll(1999, all)).toEqual([])
    expect(operators.poll(2000, all).map(({ step }) => step.type)).toEqual(['transfer-leader'])
    expect(operators.poll(3999, all)).toEqual([])
    expect(operators.poll(4000, all).length).toBe(1)
    expect(operators.poll(10_000, all)).toEqual([])
    expect(operator.status).toBe('timeout')
  })

  it('cancels an operator whose target store is unavailable', () => {
    const { operators, start } = sample()
    const operator = start('1 2', [1, 2, 3])
    operators.poll(1, (id) => id !== 3)
    expect(operator.failureReason).toMatch(/store 3 is unavailable/)
  })

  it('counts only unfinished steps as influence', () => {
    const { operators, start, report } = sample()
    start('1 2 3', [2, 3, 4])
    expect(operators.influence.forStore(4)).toMatchObject({ regionCount: 1, incomingPeerCount: 1 })
    expect(operators.influence.forStore(1)).toMatchObject({ regionCount: -1, leaderCount: -1 })
    expect(operators.influence.forStore(2)).toMatchObject({ leaderCount: 1 })
    report(1, '1 2 3 4L', { confVer: 2 })
    expect(operators.influence.forStore(4)).toEqual(noInfluence)
    report(2, '1 2 3 4L', { confVer: 2, leader: 2 })
    expect(operators.influence.forStore(2)).toEqual(noInfluence)
    expect(operators.influence.forStore(1)).toMatchObject({ regionCount: -1, leaderCount: 0 })
  })

  it('starts and finishes both merge operators together', () => {
    const { operators, source, target, view } = merging()
    expect(source.nextCommand(0)?.step).toMatchObject({ type: 'merge', target: { id: 11 } })
    expect(target.nextCommand(0)).toBe(undefined)
    // The source's heartbeat after PrepareMerge.
    operators.onHeartbeat(placed(view, 10, ['', 'b'], '1 2 3', { version: 2, confVer: 2 }), 1)
    expect(source.isRunning).toBe(true)
    const merged = placed(view, 11, ['', ''], '1 2 3', { version: 3 })
    operators.onRegionRemoved(10, 11, 2)
    operators.onHeartbeat(merged, 2)
    expect([source.status, target.status]).toEqual(['success', 'success'])
  })

  it('cancels a merge if the target changes, or another region replaces the source', () => {
    const first = merging()
    first.operators.onHeartbeat(placed(first.view, 11, ['b', ''], '1 2 3', { version: 2 }), 1)
    expect([first.source.status, first.target.status]).toEqual(['cancelled', 'cancelled'])
    const second = merging()
    second.operators.onRegionRemoved(10, 12, 1)
    expect([second.source.status, second.target.status]).toEqual(['cancelled', 'cancelled'])
  })
})

function merging() {
  const view: SampleView = sampleView(3)
  const operators = new OperatorController(noTelemetry())
  const left = placed(view, 10, ['', 'b'], '1 2 3')
  const right = placed(view, 11, ['b', ''], '1 2 3')
  const base = { desc: 'merge-region', kind: 'merge', voters: [1, 2, 3], leaderCandidateIds: [] } as const
  const into: OperatorPlan = { ...base, state: left, finalStep: { type: 'merge-into', target: right.region } }
  const from: OperatorPlan = {
    ...base,
    state: right,
    finalStep: { type: 'merge-from', source: left.region, from: right.region },
  }
  const source = new Operator(into, buildSteps(into, [], true), 0, 0)
  const target = new Operator(from, buildSteps(from, [], true), 0, 0)
  source.partner = target
  target.partner = source
  for (const operator of [source, target]) operators.start(operator)
  return { view, operators, source, target }
}

describe('store limits', () => {
  it('admit one large replica, five small ones, or any number of empty ones at a time', () => {
    const limits = new StoreLimits((_, flow) => (flow === 'add-peer' ? 15 : 15))
    const burst = (sizeMiB: number, now: number) => {
      let count = 0
      while (count < 100 && limits.isAvailable(1, 'add-peer', sizeMiB, now)) {
        limits.take(1, 'add-peer', sizeMiB, now)
        count++
      }
      return count
    }
    expect(burst(96, 0)).toBe(1)
    expect(limits.isAvailable(1, 'remove-peer', 96, 0)).toBe(true)
    expect(limits.isAvailable(2, 'add-peer', 96, 0)).toBe(true)
    // 15 per minute is one every 4 s.
    expect(limits.isAvailable(1, 'add-peer', 96, 3999)).toBe(false)
    expect(burst(96, 4000)).toBe(1)
    expect(burst(10, 60_000)).toBe(5)
    expect(burst(1, 60_000)).toBe(100)
  })

  it('allow a burst of one second at rates above one per second', () => {
    const limits = new StoreLimits((_, flow) => (flow === 'add-peer' ? 120 : 0))
    for (let count = 0; count < 2; count++) limits.take(1, 'add-peer', 96, 0)
    expect(limits.isAvailable(1, 'add-peer', 96, 0)).toBe(false)
    expect(limits.isAvailable(1, 'add-peer', 96, 500)).toBe(true)
  })
})
