import { UnknownRegionError } from '../errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { PlacementRule } from '../schedule/placement/placement-rule.ts'
import {
  type RuleBundle,
  withBundles,
  withGroup,
  withoutBundles,
  withoutGroup,
  withoutRules,
  withRules,
} from '../schedule/placement/rule-changes.ts'
import { Fields, groupJson, readGroup, readRule, ruleJson } from '../schedule/placement/rule-format.ts'
import { groupOf, type RuleSet, ruleKey, sortedGroups, sortedRules } from '../schedule/placement/rule-set.ts'
import { hexKey, idParameter, nameParameter } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseJsonBody } from './json-body.ts'
import type { Json } from './json-format.ts'
import { withRuleStatus } from './rule-errors.ts'

/** Routes for `pd-ctl config placement-rules` (pd v6.1.0, server/api/rule.go). */
export function ruleRoutes(pd: EmbeddedPlacementDriver): Route[] {
  const { rules } = pd
  const get = (path: string, handle: (call: RouteRequest) => unknown): Route => ({
    method: 'GET',
    path,
    handle: (call) => whileEnabled(pd, () => handle(call) as Json),
  })
  const change = (
    method: 'POST' | 'DELETE',
    path: string,
    edit: (call: RouteRequest) => (current: RuleSet) => RuleSet,
    done: string,
  ): Route => ({
    method,
    path,
    handle: (call) =>
      whileEnabled(pd, async () => {
        await rules.change(edit(call))
        return done
      }),
  })
  return [
    get('/config/rules', () => sortedRules(rules.set).map(ruleJson)),
    change('POST', '/config/rules', putRules, 'Update rules successfully.'),
    change('POST', '/config/rules/batch', changeRules, 'Batch operations successfully.'),
    get('/config/rules/group/{group}', (call) => rulesOf(rules.set, nameParameter(call, 'group'))),
    get('/config/rules/region/{id}', (call) => {
      const id = idParameter(call)
      const state = pd.regions.byId(id)
      if (state === undefined) throw new HttpError(404, new UnknownRegionError(id).message)
      return orNull((rules.index.of(state.region) ?? []).map(ruleJson))
    }),
    get('/config/rules/key/{key}', (call) => rules.index.at(hexKey(call.parameter('key'))).map(ruleJson)),
    get('/config/rule/{group}/{id}', (call) => {
      const [group, id] = [nameParameter(call, 'group'), nameParameter(call, 'id')]
      const rule = rules.set.rules.get(ruleKey(group, id))
      if (rule === undefined) throw new HttpError(404, `rule ${id} of group ${group} not found`)
      return ruleJson(rule)
    }),
    change('POST', '/config/rule', putRule, 'Update rule successfully.'),
    change('DELETE', '/config/rule/{group}/{id}', deleteRule, 'Delete rule successfully.'),
    get('/config/rule_group/{id}', (call) => {
      const id = nameParameter(call, 'id')
      const group = sortedGroups(rules.set).find((each) => each.id === id)
      if (group === undefined) throw new HttpError(404, `rule group ${id} not found`)
      return groupJson(group)
    }),
    get('/config/rule_groups', () => sortedGroups(rules.set).map(groupJson)),
    change('POST', '/config/rule_group', putGroup, 'Update rule group successfully.'),
    change('DELETE', '/config/rule_group/{id}', resetGroup, 'Delete rule group successfully.'),
    get('/config/placement-rule', () => sortedGroups(rules.set).map(({ id }) => bundleJson(rules.set, id))),
    change('POST', '/config/placement-rule', putBundles, 'Update rules and groups successfully.'),
    get('/config/placement-rule/{group}', (call) => bundleJson(rules.set, nameParameter(call, 'group'))),
    change('POST', '/config/placement-rule/{group}', putBundle, 'Update group and rules successfully.'),
    change('DELETE', '/config/placement-rule/{group}', deleteBundles, 'Delete group and rules successfully.'),
  ]
}

function whileEnabled<T>(pd: EmbeddedPlacementDriver, handle: () => T | Promise<T>): Promise<T> {
  if (!pd.placement.enablePlacementRules) throw new HttpError(412, 'placement rules feature is disabled')
  return withRuleStatus(handle)
}

/** Returns `null` for an empty list, because PD serializes a nil slice here. */
function orNull<T>(list: readonly T[]): readonly T[] | null {
  return list.length === 0 ? null : list
}

function rulesOf(set: RuleSet, group: string) {
  return orNull(
    sortedRules(set)
      .filter(({ groupId }) => groupId === group)
      .map(ruleJson),
  )
}

/** A group with its rules. An unknown group has no rules. */
function bundleJson(set: RuleSet, id: string) {
  const { index, override } = groupOf(set, id)
  return { group_id: id, group_index: index, group_override: override, rules: rulesOf(set, id) }
}

function putRule({ body }: RouteRequest) {
  const rule = readRule(parseJsonBody(body))
  return (set: RuleSet) => withRules(set, [rule])
}

function putRules({ body }: RouteRequest) {
  const rules = listIn(body).map((each) => readRule(each))
  return (set: RuleSet) => withRules(set, rules)
}

function deleteRule(call: RouteRequest) {
  const [group, id] = [nameParameter(call, 'group'), nameParameter(call, 'id')]
  return (set: RuleSet) => withoutRules(set, (rule) => rule.groupId === group && rule.id === id)
}

/** Adds and deletes rules in one change. `delete_by_id_prefix` deletes all rules of the group whose ids begin with `id`. */
function changeRules({ body }: RouteRequest) {
  const edits = listIn(body).map((each): ((set: RuleSet) => RuleSet) => {
    const fields = new Fields(each)
    const action = fields.string('action')
    if (action === 'add') {
      const rule = readRule(each)
      return (set) => withRules(set, [rule])
    }
    if (action !== 'del') throw new HttpError(400, `action must be add or del, got "${action}"`)
    const [group, id] = [fields.string('group_id'), fields.string('id')]
    const matches = fields.flag('delete_by_id_prefix')
      ? (rule: PlacementRule) => rule.id.startsWith(id)
      : (rule: PlacementRule) => rule.id === id
    return (set) => withoutRules(set, (rule) => rule.groupId === group && matches(rule))
  })
  return (set: RuleSet) => edits.reduce((before, edit) => edit(before), set)
}

function putGroup({ body }: RouteRequest) {
  const group = readGroup(parseJsonBody(body))
  return (set: RuleSet) => withGroup(set, group)
}

function resetGroup(call: RouteRequest) {
  const id = nameParameter(call, 'id')
  return (set: RuleSet) => withoutGroup(set, id)
}

/** Replaces all groups and their rules; with `partial`, only those of the request. */
function putBundles({ body, query }: RouteRequest) {
  const bundles = listIn(body).map((each) => bundleIn(each))
  return (set: RuleSet) => withBundles(query.has('partial') ? set : withoutBundles(set, () => true), bundles)
}

function putBundle(call: RouteRequest) {
  const id = nameParameter(call, 'group')
  const bundle = bundleIn(parseJsonBody(call.body), id)
  if (bundle.group.id !== id) {
    throw new HttpError(400, `group id ${bundle.group.id} does not match request URI ${id}`)
  }
  return (set: RuleSet) => withBundles(set, [bundle])
}

/** Deletes a group with its rules; with `regexp`, all groups whose ids match the expression. */
function deleteBundles(call: RouteRequest) {
  const id = nameParameter(call, 'group')
  const pattern = call.query.has('regexp') ? patternOf(id) : undefined
  return (set: RuleSet) => withoutBundles(set, (group) => pattern?.test(group) ?? group === id)
}

function bundleIn(json: unknown, defaultId = ''): RuleBundle {
  const fields = new Fields(json)
  const id = fields.string('group_id') || defaultId
  return {
    group: { id, index: fields.integer('group_index'), override: fields.flag('group_override') },
    rules: fields.list('rules').map((rule) => readRule(rule, id)),
  }
}

function listIn(body: string): readonly unknown[] {
  const value = parseJsonBody(body)
  if (!Array.isArray(value)) throw new HttpError(400, 'the request body must be a JSON array')
  return value
}

function patternOf(text: string): RegExp {
  try {
    return new RegExp(text)
  } catch {
    throw new HttpError(400, `"${text}" is not a valid regular expression`)
  }
}
