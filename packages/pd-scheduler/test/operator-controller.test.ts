import { noTelemetry } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { noInfluence } from '../src/cluster-view.ts'
import { Operator } from '../src/operator.ts'
import { OperatorController } from '../src/operator-controller.ts'
import { buildSteps, type OperatorPlan, storesNeedingPeers } from '../src/operator-plan.ts'
import { StoreLimits } from '../src/store-limit.ts'
import { wholeRange } from './sample-regions.ts'
import { placed, type SampleView, sampleView } from './sample-view.ts'

const allStoresUp = () => true

/**
 * `start(peers, voters)` starts an operator that takes region 10 from `peers` to `voters`. `report(now, peers)` is a
 * heartbeat of that region.
 */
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
    expect(operator.status).toBe('success')
    expect(operators.runningCount).toBe(0)
    expect(operators.countOf('admin')).toBe(0)

    // The record of a finished operator is kept for ten minutes.
    expect(operators.record(10, 4)).toMatchObject({ status: 'success', desc: 'test', stepIndex: 2 })
    expect(operators.record(10, 700_000)).toBe(undefined)
  })

  it('cancels an operator on an unexpected conf change or an impossible step', () => {
    // In both, conf_ver has risen from 1 by more than the operator's finished steps account for.
    for (const { peers, voters, reportedPeers, confVer } of [
      { peers: '1 2 3', voters: [1, 2, 4], reportedPeers: '1 2 3', confVer: 3 },
      { peers: '1 2', voters: [1, 2, 3], reportedPeers: '1 2 3L 4L', confVer: 4 },
    ]) {
      const { operators, start, report } = sample()
      const operator = start(peers, voters)
      report(1, reportedPeers, { confVer })
      expect(operator.status).toBe('cancelled')
      expect(operators.record(10, 1)?.failureReason).toMatch(/conf_ver changed unexpectedly/)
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
    const [resendMs, timeoutMs] = [2000, 10_000]
    const resentAt = (now: number) => operators.poll(now, allStoresUp).map(({ step }) => step.type)
    operator.nextCommand(0)

    expect(resentAt(resendMs - 1)).toEqual([])
    expect(resentAt(resendMs)).toEqual(['transfer-leader'])
    expect(resentAt(2 * resendMs - 1)).toEqual([])
    expect(resentAt(2 * resendMs)).toEqual(['transfer-leader'])
    expect(resentAt(timeoutMs)).toEqual([])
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

    // The new peer has been added.
    report(1, '1 2 3 4L', { confVer: 2 })
    expect(operators.influence.forStore(4)).toEqual(noInfluence)

    // The leader has been transferred. Only the removal from store 1 remains.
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
    expect(source.status).toBe('success')
    expect(target.status).toBe('success')
  })

  it('cancels a merge if a store of its regions is unavailable', () => {
    const { operators, source, target } = merging()

    operators.poll(1, (id) => id !== 3)

    expect(source.failureReason).toBe('store 3 is unavailable')
    expect(target.status).toBe('cancelled')
  })

  it("cancels a merge if a store of the target is unavailable while the source's peers still move", () => {
    const { operators, source, target } = merging('1 2 3 4')
    expect(source.step?.type).not.toBe('merge-into')

    operators.poll(1, (id) => id !== 3)

    expect(target.failureReason).toBe('store 3 is unavailable')
    expect(source.status).toBe('cancelled')
  })

  it('cancels a merge if the target changes, or another region replaces the source', () => {
    const changed = merging()
    changed.operators.onHeartbeat(placed(changed.view, 11, ['b', ''], '1 2 3', { version: 2 }), 1)
    expect(changed.source.status).toBe('cancelled')
    expect(changed.target.status).toBe('cancelled')

    const replaced = merging()
    const otherRegionId = 12
    replaced.operators.onRegionRemoved(10, otherRegionId, 1)
    expect(replaced.source.status).toBe('cancelled')
    expect(replaced.target.status).toBe('cancelled')
  })
})

/** The two running operators that merge region 10, the source, into region 11. */
function merging(sourceStores = '1 2 3') {
  const view: SampleView = sampleView(4)
  const operators = new OperatorController(noTelemetry())
  const left = placed(view, 10, ['', 'b'], sourceStores)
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
  const [largeMiB, smallMiB, emptyMiB] = [96, 10, 1]

  it('admit one large replica, five small ones, or any number of empty ones at a time', () => {
    const perMinute = 15
    const intervalMs = 60_000 / perMinute
    const limits = new StoreLimits(() => perMinute)
    /** Adds as many peers to store 1 as the limit admits, but at most 100. */
    const burst = (sizeMiB: number, now: number) => {
      let count = 0
      while (count < 100 && limits.isAvailable(1, 'add-peer', sizeMiB, now)) {
        limits.take(1, 'add-peer', sizeMiB, now)
        count++
      }
      return count
    }

    expect(burst(largeMiB, 0)).toBe(1)
    expect(limits.isAvailable(1, 'remove-peer', largeMiB, 0), 'removals have their own limit').toBe(true)
    expect(limits.isAvailable(2, 'add-peer', largeMiB, 0), 'so has each store').toBe(true)
    expect(limits.isAvailable(1, 'add-peer', largeMiB, intervalMs - 1)).toBe(false)
    expect(burst(largeMiB, intervalMs)).toBe(1)
    expect(burst(smallMiB, 60_000)).toBe(5)
    expect(burst(emptyMiB, 60_000)).toBe(100)
  })

  it('allow a burst of one second at rates above one per second', () => {
    const perSecond = 2
    const limits = new StoreLimits((_, flow) => (flow === 'add-peer' ? 60 * perSecond : 0))
    for (let count = 0; count < perSecond; count++) {
      expect(limits.isAvailable(1, 'add-peer', largeMiB, 0)).toBe(true)
      limits.take(1, 'add-peer', largeMiB, 0)
    }
    expect(limits.isAvailable(1, 'add-peer', largeMiB, 0)).toBe(false)
    expect(limits.isAvailable(1, 'add-peer', largeMiB, 1000 / perSecond)).toBe(true)
  })
})
