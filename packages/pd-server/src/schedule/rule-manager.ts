import { type Clock, compareBytes } from '@stratakv/core'
import type { PdConfig, PlacementRule, RuleSet } from '@stratakv/pd-scheduler'
import {
  defaultRule,
  groupJson,
  invalidPlacementRuleError,
  matchesLabelConstraints,
  RuleIndex,
  readGroup,
  readRule,
  ruleJson,
  ruleKey,
} from '@stratakv/pd-scheduler/internal'
import { pdLimitError } from '../errors.ts'
import type { Metadata, MetadataChange } from '../metadata.ts'
import { encodeJson, metadataKeys, type PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'
import type { StoreRecord } from '../stores.ts'
import { checkMemcomparable } from './encoded-key.ts'
import type { PersistOptions } from './persist-options.ts'

export interface RuleManagerDeps {
  readonly clock: Clock
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly queue: SerialQueue
  readonly settings: PersistOptions
  /** Returns all stores except tombstones. */
  stores(): readonly StoreRecord[]
}

/** The persisted marker for a removed default rule. */
interface RemovedRule {
  readonly isRemoved: true
}

/** The rules in effect: the persisted rules, plus the default rule as derived from PD's config options. */
interface EffectiveRules {
  readonly config: PdConfig
  readonly set: RuleSet
  readonly index: RuleIndex
}

/** Maximum number of rules per cluster. */
const maxRules = 10_000

const defaultKey = ruleKey('pd', 'default')

/**
 * Manages and persists the cluster's placement rules.
 *
 * The rule `pd/default` exists from the start. Its count, location labels and isolation level mirror the options
 * `max-replicas`, `location-labels` and `isolation-level`: changing either side changes the other. With the role
 * `leader`, its count is always 1.
 */
export class RuleManager {
  readonly #deps: RuleManagerDeps
  /**
   * The persisted rules. The default rule is included only if a user has changed one of its fields that does not mirror
   * an option.
   */
  #persisted: RuleSet
  #isDefaultRemoved: boolean
  #effective: EffectiveRules | undefined
  #onChange: (startKey: Uint8Array) => void = () => {}

  /** @throws PD_METADATA_VALUE, PD_RULE_COVERAGE if the persisted rules are invalid */
  constructor(deps: RuleManagerDeps) {
    const { values } = deps
    this.#deps = deps
    const rules = values.decodeAll(metadataKeys.placementRulePrefix, decodeRule)
    const groups = values.decodeAll(metadataKeys.ruleGroupPrefix, (json: object) => readGroup(json))
    this.#isDefaultRemoved = rules.includes(undefined)
    this.#persisted = {
      rules: new Map(rules.filter((rule) => rule !== undefined).map((rule) => [ruleKey(rule.groupId, rule.id), rule])),
      groups: new Map(groups.map((group) => [group.id, group])),
    }
    this.#refresh()
  }

  /** Sets the function that is called after a rule change that may affect regions from `startKey` onward. @internal */
  watch(onChange: (startKey: Uint8Array) => void): void {
    this.#onChange = onChange
  }

  /** False if a user has removed the default rule. The options that the rule mirrors then have no effect. */
  get hasDefault(): boolean {
    return !this.#isDefaultRemoved
  }

  /** All rules and groups. */
  get set(): RuleSet {
    return this.#refresh().set
  }

  /** The rules that apply to each key. While `enable-placement-rules` is off, this is the default rule alone. */
  get index(): RuleIndex {
    return this.#refresh().index
  }

  /**
   * Changes rules and groups atomically. Resolves when the change is durable.
   * @param edit derives the new set from the current one. It may be called twice.
   * @throws PD_INVALID_PLACEMENT_RULE, PD_RULE_COVERAGE, InvalidPdConfigError, PD_LIMIT
   */
  async change(edit: (effective: RuleSet) => RuleSet): Promise<void> {
    const { settings, queue } = this.#deps
    const requested = edit(this.set)
    this.#check(requested)
    const rule = requested.rules.get(defaultKey)
    // Persist the options before the rules. After a crash between the two writes, the default rule is still consistent
    // with the options, because the rule is derived from them.
    if (rule !== undefined && !isJsonEqual(mirroredFields(rule), mirroredFields(defaultRule(settings.current)))) {
      const { count: maxReplicas, locationLabels, isolationLevel } = rule
      await settings.change({ maxReplicas, locationLabels, isolationLevel })
    }
    return queue.run(() => this.#save(edit(this.set)))
  }

  async #save(requested: RuleSet): Promise<void> {
    this.#check(requested)
    const before = this.set
    const rules = new Map(
      [...requested.rules].map(([key, rule]) => [key, this.#withVersion(rule, before.rules.get(key))]),
    )
    const keys = new Set([...before.rules.keys(), ...rules.keys()])
    const changed = [...keys].filter((key) => before.rules.get(key) !== rules.get(key))
    const isDefaultRemoved = !rules.has(defaultKey)

    const changes = changed.map((key): MetadataChange => {
      const rule = rules.get(key)
      const removed: RemovedRule | undefined = key === defaultKey ? { isRemoved: true } : undefined
      const value = rule === undefined ? removed : ruleJson(rule)
      const { groupId, id } = (rule ?? before.rules.get(key))!
      return { key: metadataKeys.placementRule(groupId, id), value: value && encodeJson(value) }
    })
    for (const id of new Set([...before.groups.keys(), ...requested.groups.keys()])) {
      const group = requested.groups.get(id)
      if (isJsonEqual(group, before.groups.get(id))) continue
      changes.push({ key: metadataKeys.ruleGroup(id), value: group && encodeJson(groupJson(group)) })
    }
    if (changes.length > 0) await this.#deps.metadata.commit(changes)

    this.#persisted = { rules, groups: requested.groups }
    this.#isDefaultRemoved = isDefaultRemoved
    this.#effective = undefined
    this.#onChange(minStartKey(changed.flatMap((key) => [before.rules.get(key), rules.get(key)])))
  }

  /**
   * Returns `old` if `rule` does not differ from it. Otherwise returns `rule` with its version and creation time set.
   */
  #withVersion(rule: PlacementRule, old: PlacementRule | undefined): PlacementRule {
    if (old === undefined) return { ...rule, version: 0, createdAt: Math.floor(this.#deps.clock.unixMs() / 1000) }
    const { version, createdAt } = old
    return isJsonEqual(ruleJson({ ...rule, version, createdAt }), ruleJson(old))
      ? old
      : { ...rule, version: version + 1, createdAt }
  }

  #check(requested: RuleSet): void {
    if (requested.rules.size > maxRules) throw pdLimitError('placement rules', maxRules, requested.rules.size)
    const before = this.set
    for (const [key, rule] of requested.rules) if (before.rules.get(key) !== rule) this.#checkRule(rule)
    new RuleIndex(requested)
  }

  #checkRule(rule: PlacementRule): void {
    const { keyType } = this.#deps.settings.current
    for (const [name, key] of [['start', rule.startKey] as const, ['end', rule.endKey] as const]) {
      const problem = keyType === 'raw' || key.length === 0 ? undefined : checkMemcomparable(key)
      if (problem !== undefined)
        throw invalidPlacementRuleError(`${name} key should be encoded in ${keyType} mode: ${problem}`)
    }
    const stores = this.#deps.stores()
    if (stores.length > 0 && !stores.some(({ meta }) => matchesLabelConstraints(rule, meta.labels))) {
      throw invalidPlacementRuleError(`rule '${rule.id}' from rule group '${rule.groupId}' can not match any store`)
    }
  }

  /** Rebuilds the set and its index if the rules or the options have changed. */
  #refresh(): EffectiveRules {
    const config = this.#deps.settings.current
    if (this.#effective?.config !== config) {
      const defaults = defaultRule(config)
      const rules = new Map(this.#persisted.rules)
      const rule = { ...(rules.get(defaultKey) ?? defaults), ...mirroredFields(defaults) }
      // The options can change independently of the rules, even across a restart. Such a change must never make the
      // rules invalid, so a default rule with the role `leader` keeps a count of 1 regardless of `max-replicas`.
      if (!this.#isDefaultRemoved) rules.set(defaultKey, rule.role === 'leader' ? { ...rule, count: 1 } : rule)
      const set = { rules, groups: this.#persisted.groups }
      const defaultOnly = { rules: new Map([[defaultKey, defaults]]), groups: new Map() }
      this.#effective = { config, set, index: new RuleIndex(config.enablePlacementRules ? set : defaultOnly) }
    }
    return this.#effective
  }
}

/** Returns `undefined` for the marker of a removed default rule. @throws PD_INVALID_PLACEMENT_RULE, PD_INVALID_HEX_KEY */
export function decodeRule(json: object | RemovedRule): PlacementRule | undefined {
  return 'isRemoved' in json ? undefined : readRule(json)
}

/** The fields of the default rule that mirror the options. */
function mirroredFields({ count, locationLabels, isolationLevel }: PlacementRule) {
  return { count, locationLabels, isolationLevel }
}

/**
 * Returns the lowest start key of the changed rules. If no rule has changed (only groups have), returns the empty key.
 */
function minStartKey(rules: readonly (PlacementRule | undefined)[]): Uint8Array {
  const [first] = rules.flatMap((rule) => (rule === undefined ? [] : [rule.startKey])).sort(compareBytes)
  return first ?? new Uint8Array(0)
}

function isJsonEqual(left: unknown, right: unknown): boolean {
  return JSON.stringify(left) === JSON.stringify(right)
}
