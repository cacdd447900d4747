import type { PlacementRule, RuleGroup, RuleRole } from '../src/placement/placement-rule.ts'
import { readRule } from '../src/placement/rule-format.ts'
import { RuleIndex, type RuleSet, ruleKey } from '../src/placement/rule-set.ts'

/**
 * A rule from text like `voter 2 zone=a disk!=hdd`: role, count, and conditions for the labels of stores.
 * @param fields other fields, in PD's JSON
 */
export function rule(text: string, fields: Readonly<Record<string, unknown>> = {}): PlacementRule {
  const [role, count, ...conditions] = text.split(' ')
  const constraints = conditions.map((condition) => {
    const [, key, op, value] = /^(\w+)(!?=)(\w+)$/.exec(condition)!
    return { key, op: op === '=' ? 'in' : 'notIn', values: [value] }
  })
  return readRule({
    group_id: 'g',
    id: text,
    role: role as RuleRole,
    count: Number(count),
    label_constraints: constraints,
    ...fields,
  })
}

export function ruleSet(rules: readonly PlacementRule[], groups: readonly RuleGroup[] = []): RuleSet {
  return {
    rules: new Map(rules.map((each) => [ruleKey(each.groupId, each.id), each])),
    groups: new Map(groups.map((group) => [group.id, group])),
  }
}

export function ruleIndex(...texts: readonly string[]): RuleIndex {
  return new RuleIndex(ruleSet(texts.map((text) => rule(text))))
}
