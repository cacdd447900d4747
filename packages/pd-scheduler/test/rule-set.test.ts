import { describe, expect, it } from 'vitest'
import { RuleIndex } from '../src/placement/rule-set.ts'
import { key, wholeRange } from './sample-regions.ts'
import { rule, ruleSet } from './sample-rules.ts'

const all = { startKey: key(wholeRange[0]), endKey: key(wholeRange[1]) }
const group = (id: string, { index = 0, override = false }) => ({ id, index, override })
const inGroup = (groupId: string, id: string, fields = {}) => rule('voter 1', { group_id: groupId, id, ...fields })

describe('rule set', () => {
  it('applies rules in the order of groups, indexes and ids', () => {
    const rules = [inGroup('b', '1'), inGroup('a', '2'), inGroup('a', '1', { index: 5 }), inGroup('c', '1')]
    const index = new RuleIndex(ruleSet(rules, [group('c', { index: -1 }), group('a', { index: 2 })]))
    expect(index.forRegion(all)?.map(({ groupId, id }) => groupId + id)).toEqual(['c1', 'b1', 'a2', 'a1'])
  })

  it('omits overridden rules', () => {
    const rules = [
      inGroup('a', '1'),
      inGroup('b', '1'),
      inGroup('c', '1'),
      inGroup('c', '2', { override: true }),
      inGroup('c', '3'),
    ]
    const format = (groups: Parameters<typeof ruleSet>[1]) =>
      new RuleIndex(ruleSet(rules, groups)).forRegion(all)?.map(({ groupId, id }) => groupId + id)
    expect(format([])).toEqual(['a1', 'b1', 'c2', 'c3'])
    expect(format([group('b', { override: true })])).toEqual(['b1', 'c2', 'c3'])
    expect(format([group('c', { override: true })])).toEqual(['c2', 'c3'])
  })

  it('overrides only within the range of the overriding rule', () => {
    // From `b` to `c`, in hex.
    const part = { start_key: '62', end_key: '63', override: true }
    const index = new RuleIndex(ruleSet([inGroup('a', '1'), inGroup('a', '2', part)]))
    const ids = (start: string, end: string) =>
      index.forRegion({ startKey: key(start), endKey: key(end) })?.map(({ id }) => id)
    expect(ids('', 'b')).toEqual(['1'])
    expect(ids('b', 'c')).toEqual(['2'])
    expect(ids('c', '')).toEqual(['1'])
    expect(ids('a', 'bb'), 'a region across a boundary').toBe(undefined)
    expect(index.boundaries(all)).toEqual([key('b'), key('c')])
  })

  it('rejects rules that leave keys without a leader', () => {
    const rejected = [
      ruleSet([]),
      ruleSet([inGroup('a', '1', { start_key: '61' })]),
      ruleSet([inGroup('a', '1', { end_key: '61' })]),
      ruleSet([rule('learner 1'), rule('follower 2')]),
      ruleSet([rule('leader 1'), rule('leader 1', { id: 'other' })]),
    ]
    for (const set of rejected)
      expect(() => new RuleIndex(set)).toThrow(expect.objectContaining({ code: 'PD_RULE_COVERAGE' }))
  })
})
