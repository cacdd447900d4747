import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { CheckerController } from '../src/checker-controller.ts'
import { buildSteps } from '../src/operator-plan.ts'
import { RuleIndex } from '../src/placement/rule-set.ts'
import { RegionPatrol } from '../src/region-patrol.ts'
import { key, wholeRange } from './sample-regions.ts'
import { rule, ruleSet } from './sample-rules.ts'
import { placed, type SampleView, sampleStore, sampleView } from './sample-view.ts'

const checkers = new CheckerController(simulatedClock())
const mayMerge = true

/** `checker: reason`. */
function found(view: SampleView, state: ReturnType<typeof placed>): string {
  const finding = checkers.check(state, view, mayMerge)
  return finding === undefined ? 'nothing' : `${finding.checker}: ${finding.plans[0]?.desc}`
}

/** Other rules apply from the key `m` on. */
const rulesWithBoundary = new RuleIndex(ruleSet([rule('voter 3'), rule('learner 1', { start_key: '6d' })]))

function withLabel(view: SampleView, key: string, value: string): SampleView {
  view.labels = { forRegion: () => new Map([[key, value]]), boundaries: () => [] }
  return view
}

describe('region checkers', () => {
  it('leave a joint configuration first, even where scheduling is denied', () => {
    const view = withLabel(sampleView(5), 'schedule', 'deny')
    expect(found(view, placed(view, 10, wholeRange, '1 2- 3 4+'))).toBe('joint-state: leave-joint-state')
    expect(found(view, placed(view, 10, wholeRange, '1 2', { confVer: 2 }))).toBe('nothing')
  })

  it('leave a joint configuration even if only a store that is being removed can take over the leader', () => {
    const view = sampleView(2)
    view.table.set(2, sampleStore(2, { state: 'Offline' }))
    const [plan] = checkers.check(placed(view, 10, wholeRange, '1- 2+'), view, mayMerge)!.plans
    const useJointConsensus = true
    expect(buildSteps(plan!, [], useJointConsensus)).toMatchObject([
      { type: 'transfer-leader', to: 2 },
      { type: 'leave-joint' },
    ])
  })

  it('split a region at rule boundaries before checking its peers', () => {
    const view = sampleView(5)
    view.rules = rulesWithBoundary
    const state = placed(view, 10, wholeRange, '1 2')
    expect(found(view, state)).toBe('split: rule-split-region')
    expect(checkers.check(state, view, mayMerge)?.plans[0]?.finalStep).toMatchObject({ keys: [key('m')] })
    expect(found(view, placed(view, 11, ['', 'm'], '1 2', { version: 2 }))).toBe('rule: add-rule-peer')
  })

  it('merge small adjacent regions, but not across a boundary or against a label', () => {
    const neighbors = (view: SampleView) => {
      placed(view, 11, ['m', ''], '1 2 3')
      return placed(view, 10, ['', 'm'], '1 2 3')
    }
    const plain = sampleView(3)
    expect(found(plain, neighbors(plain))).toBe('merge: merge-region')
    const labeled = withLabel(sampleView(3), 'merge_option', 'deny')
    expect(found(labeled, neighbors(labeled))).toBe('nothing')
    const withBoundary = sampleView(3)
    withBoundary.rules = new RuleIndex(
      ruleSet([rule('voter 3', { end_key: '6d' }), rule('voter 3', { id: 'b', start_key: '6d' })]),
    )
    expect(found(withBoundary, neighbors(withBoundary))).toBe('nothing')
  })

  it('merge regions that lack replicas only if the cluster has no other store', () => {
    const onFirstStore = (view: SampleView) => {
      placed(view, 11, ['m', ''], '1')
      return found(view, placed(view, 10, ['', 'm'], '1'))
    }
    expect(onFirstStore(sampleView(1))).toBe('merge: merge-region')
    const view = sampleView(2)
    view.table.set(2, { ...view.table.get(2)!, state: 'Down' })
    expect(onFirstStore(view)).toBe('nothing')
  })
})

describe('region patrol', () => {
  it('starts a pass every 5 s, or immediately if the last one found work or the rules have changed', async () => {
    const view = sampleView(3)
    for (const [id, start, end] of [
      [1, '', 'b'],
      [2, 'b', 'c'],
      [3, 'c', ''],
    ] as const)
      placed(view, id, [start, end], '1 2 3')
    const clock = simulatedClock()
    const patrol = new RegionPatrol(clock)
    const round = () => patrol.next(view.reported).map(({ region }) => region.id)
    expect(round()).toEqual([1, 2, 3])
    expect(round(), 'right after a pass').toEqual([])
    await clock.advance(5000)
    expect(round(), 'five seconds later').toEqual([1, 2, 3])

    patrol.onOperatorNeeded()
    expect(round(), 'after a pass that found work').toEqual([1, 2, 3])
    expect(round(), 'after a pass that found none').toEqual([])

    // A changed rule makes the patrol continue at the rule's first key.
    patrol.seek(key('b'))
    expect(round()).toEqual([2, 3])
  })
})
