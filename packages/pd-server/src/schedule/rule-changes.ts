import type { PlacementRule, RuleGroup, RuleSet } from '@stratakv/pd-scheduler'
import { ruleKey } from '@stratakv/pd-scheduler/internal'

/** A placement rule group with all its rules (PD's `GroupBundle`). Tools read and replace it as a whole. */
export interface RuleBundle {
  readonly group: RuleGroup
  readonly rules: readonly PlacementRule[]
}

/** Returns a copy of the set with `rules` added. They replace existing rules with the same group and id. */
export function withRules(set: RuleSet, rules: readonly PlacementRule[]): RuleSet {
  return {
    ...set,
    rules: new Map([...set.rules, ...rules.map((rule) => [ruleKey(rule.groupId, rule.id), rule] as const)]),
  }
}

export function withoutRules(set: RuleSet, isRemoved: (rule: PlacementRule) => boolean): RuleSet {
  return { ...set, rules: new Map([...set.rules].filter(([, rule]) => !isRemoved(rule))) }
}

/** Returns a copy of the set with the group's configuration replaced. The group's rules are kept. */
export function withGroup(set: RuleSet, group: RuleGroup): RuleSet {
  const groups = new Map(set.groups)
  if (group.index === 0 && !group.override) groups.delete(group.id)
  else groups.set(group.id, group)
  return { ...set, groups }
}

/** Resets a group to its default configuration, keeping its rules. */
export function withoutGroup(set: RuleSet, id: string): RuleSet {
  return withGroup(set, { id, index: 0, override: false })
}

/** Returns a copy of the set without the selected groups and their rules. */
export function withoutBundles(set: RuleSet, isRemoved: (groupId: string) => boolean): RuleSet {
  const groups = new Map([...set.groups].filter(([id]) => !isRemoved(id)))
  return { ...withoutRules(set, ({ groupId }) => isRemoved(groupId)), groups }
}

/**
 * Returns a copy of the set in which each bundle replaces its group's configuration and rules. Other groups are kept.
 */
export function withBundles(set: RuleSet, bundles: readonly RuleBundle[]): RuleSet {
  const ids = new Set(bundles.map(({ group }) => group.id))
  return bundles.reduce(
    (result, { group, rules }) => withRules(withGroup(result, group), rules),
    withoutBundles(set, (id) => ids.has(id)),
  )
}
