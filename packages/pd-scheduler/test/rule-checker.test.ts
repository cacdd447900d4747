import { describe, expect, it } from 'vitest'
import type { OperatorPlan } from '../src/operator-plan.ts'
import { RuleIndex } from '../src/placement/rule-set.ts'
import type { RegionState } from '../src/regions/region-state.ts'
import { checkRules } from '../src/rule-checker.ts'
import { wholeRange } from './sample-regions.ts'
import { rule, ruleIndex, ruleSet } from './sample-rules.ts'
import { placed, type SampleView, sampleStore, sampleView } from './sample-view.ts'

/** `reason: voters / learners`. */
function format(plan: OperatorPlan | undefined): string {
  if (plan === undefined) return 'nothing'
  const learners = plan.learners?.length ? ` / ${plan.learners.join(' ')}` : ''
  return `${plan.desc}: ${plan.voters.join(' ')}${learners}`
}

const planned = (state: RegionState, view: SampleView) => checkRules(state, view.rules.forRegion(state.region)!, view)

/** Checks a region with these peers: see `peersOf`. Returns the plan's reason and the placement that it aims at. */
const check = (view: SampleView, peers: string, fields: Parameters<typeof placed>[4] = {}) =>
  format(planned(placed(view, 10, wholeRange, peers, fields), view))

describe('rule checker', () => {
  it('plans nothing for a region that satisfies its rules', () => {
    expect(check(sampleView(4), '1 2 3')).toBe('nothing')
  })

  it('adds a missing peer on the emptiest store', () => {
    const view = sampleView(4)
    placed(view, 9, ['a', 'b'], '3', { version: 9, sizeMiB: 50 })
    expect(format(planned(placed(view, 10, ['b', ''], '1 2', { version: 9 }), view))).toBe('add-rule-peer: 1 2 4')
    expect(check(sampleView(2), '1 2'), 'without a third store').toBe('nothing')
    expect(check(sampleView(4, { enableMakeUpReplica: false }), '1 2')).toBe('nothing')
  })

  it('skips stores that cannot accept a peer', () => {
    const unfit = [
      { state: 'Offline' },
      { state: 'Down' },
      { state: 'Disconnected' },
      { isBusy: true },
      { snapshotCount: 65 },
      { availableBytes: 2 ** 30 },
    ] as const
    for (const fields of unfit) {
      const view = sampleView(3)
      view.table.set(3, sampleStore(3, fields))
      expect(check(view, '1 2'), JSON.stringify(fields)).toBe('nothing')
    }
  })

  it('replaces a peer on a down store, but not one that is only unresponsive', () => {
    const view = sampleView(4)
    expect(check(view, '1 2 3', { down: [3] }), 'only the peer is down').toBe('nothing')
    view.table.set(3, sampleStore(3, { state: 'Down' }))
    expect(check(view, '1 2 3'), 'only the store is down').toBe('nothing')
    expect(check(view, '1 2 3', { down: [3], confVer: 2 })).toBe('replace-rule-down-peer: 1 2 4')
    expect(check(view, '1 2 3 4', { down: [3], confVer: 3 })).toBe('remove-orphan-peer: 1 2 4')
  })

  it('moves peers, including the leader, off an offline store', () => {
    const view = sampleView(4)
    view.table.set(1, sampleStore(1, { state: 'Offline' }))
    const plan = planned(placed(view, 10, wholeRange, '1 2 3'), view)
    expect(format(plan)).toBe('replace-rule-offline-leader-peer: 2 3 4')
    expect(plan?.leaderCandidateIds).toEqual([2, 3])
    expect(check(view, '1 2 3 4', { confVer: 2 })).toBe('remove-orphan-peer: 2 3 4')
    view.table.delete(4)
    expect(check(view, '1 2 3', { confVer: 3 }), 'without a store to move to').toBe('nothing')
  })

  it('removes extra peers, least healthy first, without losing the quorum', () => {
    const view = sampleView(5)
    expect(check(view, '1 2 3 4', { pending: [2] })).toBe('remove-orphan-peer: 1 3 4')
    expect(check(view, '1 2 3 4', { down: [2, 3], confVer: 2 })).toBe('remove-orphan-peer: 1 2 4')
    expect(check(sampleView(5, { enableRemoveExtraReplica: false }), '1 2 3 4', { confVer: 3 })).toBe('nothing')
  })

  it('promotes or removes leftover learners', () => {
    const view = sampleView(5)
    expect(check(view, '1 2 3L')).toBe('fix-peer-role: 1 2 3')
    expect(check(view, '1 2 3L', { pending: [3] })).toBe('nothing')
    expect(check(view, '1 2 3 4L')).toBe('remove-orphan-peer: 1 2 3')
    view.table.set(3, sampleStore(3, { state: 'Offline' }))
    expect(check(view, '1 2 3 4L', { confVer: 2 })).toBe('fix-peer-role: 1 2 4')
    expect(check(view, '1 2 4 3L', { confVer: 3 })).toBe('remove-orphan-peer: 1 2 4')
  })

  it('isolates replicas, and waits for a store that is only busy', () => {
    /** Stores 1 and 2 are in zone a, 3 in b, 4 and 5 in c. */
    const zoned = () => {
      const view = sampleView(0, { locationLabels: ['zone', 'host'] })
      for (const [id, zone] of ['a', 'a', 'b', 'c', 'c'].entries()) {
        const labels = [
          { key: 'zone', value: zone },
          { key: 'host', value: `h${id}` },
        ]
        view.table.set(id + 1, sampleStore(id + 1, { labels }))
      }
      return view
    }
    expect(check(zoned(), '1 2 3')).toMatch(/^move-to-better-location: ([12]) 3 [45]$/)
    expect(check(zoned(), '1 3')).toBe('add-rule-peer: 1 3 4')
    expect(check(zoned(), '1 3 4')).toBe('nothing')
    const view = zoned()
    for (const id of [4, 5]) view.table.set(id, { ...view.table.get(id)!, isBusy: true })
    expect(check(view, '1 3')).toBe('nothing')
  })

  describe('with several rules', () => {
    /** Stores 1 and 2 are in zone a, 3 and 4 in b, 5 and 6 in c; 7 is a TiFlash node. */
    const zoned = (...rules: readonly string[]) => {
      const view = sampleView(0)
      for (const [index, zone] of ['a', 'a', 'b', 'b', 'c', 'c'].entries())
        view.table.set(index + 1, sampleStore(index + 1, { labels: [{ key: 'zone', value: zone }] }))
      view.table.set(7, sampleStore(7, { labels: [{ key: 'engine', value: 'tiflash' }] }))
      view.rules = ruleIndex(...rules)
      return view
    }

    it('adds the peers of each rule where they belong', () => {
      const view = zoned('voter 2 zone=a', 'voter 1 zone=b', 'learner 1 engine=tiflash')
      expect(check(view, '1')).toBe('add-rule-peer: 1 3')
      expect(check(view, '1 3', { confVer: 2 })).toBe('add-rule-peer: 1 3 2')
      expect(check(view, '1 2 3', { confVer: 3 })).toBe('add-rule-peer: 1 2 3 / 7')
      expect(check(view, '1 2 3 7L', { confVer: 4 })).toBe('nothing')
      expect(check(view, '1 2 3 5 7L', { confVer: 5 })).toBe('remove-orphan-peer: 1 2 3 / 7')
    })

    it('uses no TiFlash node for a rule that does not name it', () => {
      const view = zoned('voter 3')
      for (const id of [2, 3, 4, 5, 6]) view.table.delete(id)
      expect(check(view, '1')).toBe('nothing')
    })

    it('fixes roles, including by leader transfer', () => {
      const learner = zoned('voter 2', 'learner 1 zone=c')
      expect(check(learner, '1 3 5')).toBe('fix-demote-voter: 1 3 / 5')
      expect(check(learner, '5 1 3', { confVer: 2 })).toBe('fix-demote-voter: 1 3 / 5')
      const leader = zoned('leader 1 zone=b', 'voter 2 zone=a')
      const plan = planned(placed(leader, 10, wholeRange, '1 2 3'), leader)
      expect(plan).toMatchObject({ desc: 'fix-leader-role', leader: 3 })
      expect(check(leader, '1 2 3', { leader: 3, confVer: 2 })).toBe('nothing')
      const follower = zoned('voter 2 zone=a', 'follower 1 zone=c')
      const away = planned(placed(follower, 10, wholeRange, '5 1 2'), follower)
      expect(away).toMatchObject({ desc: 'fix-follower-role', leader: 1 })
    })

    it('delays a role change until the peer has caught up', () => {
      const view = zoned('leader 1 zone=b', 'voter 2 zone=a')
      expect(check(view, '1 2 3', { pending: [3] })).toBe('nothing')
    })

    it('assigns peers so that all rules are satisfied', () => {
      // Store 1 is the only one for the second rule, and has a peer that could count for the first one.
      const view = zoned('voter 2', 'voter 1 zone=a')
      view.table.delete(2)
      expect(check(view, '1 3 5')).toBe('nothing')
      expect(check(view, '1 3', { confVer: 2 })).toMatch(/^add-rule-peer: 1 3 [456]$/)
    })

    it('removes what an interrupted move within a location has left, although the rule wants more peers', () => {
      const view = zoned('voter 3')
      view.rules = new RuleIndex(ruleSet([rule('voter 5', { location_labels: ['zone'], isolation_level: 'zone' })]))
      expect(check(view, '1 2L 3 5')).toBe('remove-colocated-peer: 1 3 5')
      expect(check(view, '1 2 3 5', { confVer: 2 })).toBe('nothing')
      view.table.set(2, { ...view.table.get(2)!, state: 'Offline' })
      expect(check(view, '1 2 3 5', { confVer: 3 })).toBe('remove-colocated-peer: 1 3 5')
      expect(check(view, '1L 2 3 5', { confVer: 4 })).toBe('fix-peer-role: 2 3 5 1')
    })

    it('keeps two peers out of one location if the isolation level forbids it', () => {
      const view = zoned('voter 3')
      const isolated = { location_labels: ['zone'], isolation_level: 'zone' }
      view.rules = new RuleIndex(ruleSet([rule('voter 4', isolated)]))
      expect(check(view, '1 3 5')).toBe('nothing')
      view.rules = new RuleIndex(ruleSet([rule('voter 4', { location_labels: ['zone'] })]))
      expect(check(view, '1 3 5', { confVer: 2 })).toMatch(/^add-rule-peer: 1 3 5 [246]$/)
    })
  })
})
