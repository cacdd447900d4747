import type { RegionRange } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { SchedulingError } from '../scheduling-error.ts'
import type { PlacementRule, RuleGroup } from './placement-rule.ts'
import { RangeIndex } from './range-index.ts'

function ruleCoverageError(reason: string): SchedulingError {
  return new SchedulingError('PD_RULE_COVERAGE', `build rule list failed, ${reason}`)
}

/** Placement rules and their groups. Immutable: a change creates a new set. */
export interface RuleSet {
  /** Keyed by the JSON encoding of `[groupId, id]`. */
  readonly rules: ReadonlyMap<string, PlacementRule>
  /** Explicitly configured groups, by id. All others have index 0 and override nothing. */
  readonly groups: ReadonlyMap<string, RuleGroup>
}

export function ruleKey(groupId: string, id: string): string {
  return JSON.stringify([groupId, id])
}

export function groupOf({ groups }: RuleSet, id: string): RuleGroup {
  return groups.get(id) ?? { id, index: 0, override: false }
}

/** The groups that are configured or have rules, in the order in which they apply. */
export function sortedGroups(set: RuleSet): RuleGroup[] {
  const ids = new Set([...set.groups.keys(), ...[...set.rules.values()].map(({ groupId }) => groupId)])
  return [...ids]
    .map((id) => groupOf(set, id))
    .sort((left, right) => left.index - right.index || compareStrings(left.id, right.id))
}

/** All rules in the order in which they apply. */
export function sortedRules(set: RuleSet): PlacementRule[] {
  const groupOrder = new Map(sortedGroups(set).map(({ id }, position) => [id, position]))
  return [...set.rules.values()].sort(
    (left, right) =>
      groupOrder.get(left.groupId)! - groupOrder.get(right.groupId)! ||
      left.index - right.index ||
      compareStrings(left.id, right.id),
  )
}

/** Maps key ranges to the placement rules that apply to them. */
export class RuleIndex {
  readonly #all: RangeIndex<PlacementRule>
  readonly #applied: RangeIndex<PlacementRule>

  /** @throws PD_RULE_COVERAGE */
  constructor(set: RuleSet) {
    this.#all = new RangeIndex(sortedRules(set).map((item) => ({ range: item, item })))
    const { segments } = this.#all
    if (segments.length === 0) throw ruleCoverageError('no rule left')
    const applied = segments.flatMap(({ startKey, items }, index) => {
      const range: RegionRange = { startKey, endKey: segments[index + 1]?.startKey ?? new Uint8Array(0) }
      const rules = appliedRules(items, set)
      checkRules(rules, range)
      return rules.map((item) => ({ range, item }))
    })
    if (segments[0]!.startKey.length > 0) {
      throw ruleCoverageError(`no rule for range {, ${toHex(segments[0]!.startKey)}}`)
    }
    this.#applied = new RangeIndex(applied)
  }

  /** All rules for a key, including overridden ones. */
  at(key: Uint8Array): readonly PlacementRule[] {
    return this.#all.at(key)
  }

  /** The rules that apply to a region. `undefined` if the region crosses a rule boundary and must be split there. */
  forRegion(region: RegionRange): readonly PlacementRule[] | undefined {
    return this.#applied.covering(region)
  }

  /**
   * Number of peers that a region should have.
   * @param role if given, only peers with this role are counted
   */
  peerCount(region: RegionRange, role?: 'voter' | 'learner'): number {
    const rules = this.forRegion(region) ?? []
    const matches = (rule: PlacementRule) => role === undefined || (rule.role === 'learner') === (role === 'learner')
    return rules.filter(matches).reduce((sum, { count }) => sum + count, 0)
  }

  /** The rule boundaries within a range. Regions are split there, and are not merged across them. */
  boundaries(range: RegionRange): Uint8Array[] {
    return this.#all.boundaries(range)
  }
}

/** Returns the rules of one segment, excluding overridden rules (pd v6.1.0, server/schedule/placement/rule.go). */
function appliedRules(rules: readonly PlacementRule[], set: RuleSet): PlacementRule[] {
  let applied: PlacementRule[] = []
  let groupRules: PlacementRule[] = []
  for (const [index, rule] of rules.entries()) {
    const isFirstInGroup = index === 0 || rules[index - 1]!.groupId !== rule.groupId
    if (isFirstInGroup) {
      applied = groupOf(set, rule.groupId).override ? [] : [...applied, ...groupRules]
      groupRules = []
    }
    if (rule.override) groupRules = []
    groupRules.push(rule)
  }
  return [...applied, ...groupRules]
}

function checkRules(rules: readonly PlacementRule[], { startKey, endKey }: RegionRange): void {
  const reject = (reason: string): never => {
    throw ruleCoverageError(`${reason} for range {${toHex(startKey)}, ${toHex(endKey)}}`)
  }
  if (rules.length === 0) reject('no rule')
  const countOf = (role: PlacementRule['role']) =>
    rules.reduce((sum, rule) => (rule.role === role ? sum + rule.count : sum), 0)
  if (countOf('leader') > 1) reject('multiple leader replicas')
  if (countOf('leader') + countOf('voter') < 1) reject('needs at least one leader or voter')
}

function compareStrings(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0
}
