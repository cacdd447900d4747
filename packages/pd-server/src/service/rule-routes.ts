import type { PlacementRule, RuleSet } from '@stratakv/pd-scheduler'
import {
  goField,
  groupJson,
  groupOf,
  jsonObject,
  parseRuleJson,
  readGroup,
  readRule,
  ruleJson,
  ruleKey,
  sortedGroups,
  sortedRules,
} from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import { unknownRegionError } from '../errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import {
  type RuleBundle,
  withBundles,
  withGroup,
  withoutBundles,
  withoutGroup,
  withoutRules,
  withRules,
} from '../schedule/rule-changes.ts'
import { idParameter, nameParameter, parseHexKey } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseJsonBody, validate } from './json-body.ts'
import { type Json, orNull } from './json-format.ts'
import { withRuleHttpErrors } from './rule-errors.ts'

/** Routes for `pd-ctl config placement-rules` (pd v6.1.0, server/api/rule.go). */
export function ruleRoutes(pd: EmbeddedPlacementDriver): Route[] {
  const { rules } = pd
  const get = (path: string, handle: (request: RouteRequest) => unknown): Route => ({
    method: 'GET',
    path,
    handle: (request) => withRulesEnabled(pd, () => handle(request) as Json),
  })
  const change = (
    method: 'POST' | 'DELETE',
    path: string,
    edit: (request: RouteRequest) => (current: RuleSet) => RuleSet,
    successMessage: string,
  ): Route => ({
    method,
    path,
    handle: (request) =>
      withRulesEnabled(pd, async () => {
        await rules.change(edit(request))
        return successMessage
      }),
  })

  return [
    get('/config/rules', () => sortedRules(rules.set).map(ruleJson)),
    change('POST', '/config/rules', putRules, 'Update rules successfully.'),
    change('POST', '/config/rules/batch', batchRules, 'Batch operations successfully.'),
    get('/config/rules/group/:group', (request) => groupRulesJson(rules.set, nameParameter(request, 'group'))),
    get('/config/rules/region/:id', (request) => {
      const id = idParameter(request)
      const state = pd.regions.byId(id)
      if (state === undefined) throw new HttpError(404, unknownRegionError(id).message)
      return orNull((rules.index.forRegion(state.region) ?? []).map(ruleJson))
    }),
    get('/config/rules/key/:key', (request) => rules.index.at(parseHexKey(request.parameter('key'))).map(ruleJson)),
    get('/config/rule/:group/:id', (request) => {
      const [group, id] = [nameParameter(request, 'group'), nameParameter(request, 'id')]
      const rule = rules.set.rules.get(ruleKey(group, id))
      if (rule === undefined) throw new HttpError(404, `rule ${id} of group ${group} not found`)
      return ruleJson(rule)
    }),
    change('POST', '/config/rule', putRule, 'Update rule successfully.'),
    change('DELETE', '/config/rule/:group/:id', deleteRule, 'Delete rule successfully.'),
    get('/config/rule_group/:id', (request) => {
      const id = nameParameter(request, 'id')
      const group = sortedGroups(rules.set).find((each) => each.id === id)
      if (group === undefined) throw new HttpError(404, `rule group ${id} not found`)
      return groupJson(group)
    }),
    get('/config/rule_groups', () => sortedGroups(rules.set).map(groupJson)),
    change('POST', '/config/rule_group', putGroup, 'Update rule group successfully.'),
    change('DELETE', '/config/rule_group/:id', resetGroup, 'Delete rule group successfully.'),
    get('/config/placement-rule', () => sortedGroups(rules.set).map(({ id }) => bundleJson(rules.set, id))),
    change('POST', '/config/placement-rule', putBundles, 'Update rules and groups successfully.'),
    get('/config/placement-rule/:group', (request) => bundleJson(rules.set, nameParameter(request, 'group'))),
    change('POST', '/config/placement-rule/:group', putBundle, 'Update group and rules successfully.'),
    change('DELETE', '/config/placement-rule/:group', deleteBundles, 'Delete group and rules successfully.'),
  ]
}

function withRulesEnabled<T>(pd: EmbeddedPlacementDriver, handle: () => T | Promise<T>): Promise<T> {
  if (!pd.placement.enablePlacementRules) throw new HttpError(412, 'placement rules feature is disabled')
  return withRuleHttpErrors(handle)
}

function groupRulesJson(set: RuleSet, group: string) {
  return orNull(
    sortedRules(set)
      .filter(({ groupId }) => groupId === group)
      .map(ruleJson),
  )
}

/** A group with its rules. An unknown group has no rules. */
function bundleJson(set: RuleSet, id: string) {
  const { index, override } = groupOf(set, id)
  return { group_id: id, group_index: index, group_override: override, rules: groupRulesJson(set, id) }
}

function putRule({ body }: RouteRequest) {
  const rule = readRule(parseJsonBody(body))
  return (set: RuleSet) => withRules(set, [rule])
}

function putRules({ body }: RouteRequest) {
  const rules = parseJsonArrayBody(body).map((each) => readRule(each))
  return (set: RuleSet) => withRules(set, rules)
}

function deleteRule(request: RouteRequest) {
  const [group, id] = [nameParameter(request, 'group'), nameParameter(request, 'id')]
  return (set: RuleSet) => withoutRules(set, (rule) => rule.groupId === group && rule.id === id)
}

const batchEntrySchema = jsonObject({
  action: goField.string,
  group_id: goField.string,
  id: goField.string,
  delete_by_id_prefix: goField.boolean,
})

/** Adds and deletes rules atomically. `delete_by_id_prefix` deletes the group's rules whose ids begin with `id`. */
function batchRules({ body }: RouteRequest) {
  const edits = parseJsonArrayBody(body).map((each): ((set: RuleSet) => RuleSet) => {
    const { action, group_id: group, id, delete_by_id_prefix: isPrefix } = parseRuleJson(batchEntrySchema, each)
    if (action === 'add') {
      const rule = readRule(each)
      return (set) => withRules(set, [rule])
    }
    if (action !== 'del') throw new HttpError(400, `action must be add or del, got "${action}"`)
    const matches = (rule: PlacementRule) => (isPrefix ? rule.id.startsWith(id) : rule.id === id)
    return (set) => withoutRules(set, (rule) => rule.groupId === group && matches(rule))
  })
  return (set: RuleSet) => edits.reduce((current, edit) => edit(current), set)
}

function putGroup({ body }: RouteRequest) {
  const group = readGroup(parseJsonBody(body))
  return (set: RuleSet) => withGroup(set, group)
}

function resetGroup(request: RouteRequest) {
  const id = nameParameter(request, 'id')
  return (set: RuleSet) => withoutGroup(set, id)
}

/** Replaces all groups and their rules. With the `partial` query parameter, replaces only the groups in the request. */
function putBundles({ body, query }: RouteRequest) {
  const bundles = parseJsonArrayBody(body).map((each) => parseBundle(each))
  return (set: RuleSet) => withBundles(query.has('partial') ? set : withoutBundles(set, () => true), bundles)
}

function putBundle(request: RouteRequest) {
  const id = nameParameter(request, 'group')
  const bundle = parseBundle(parseJsonBody(request.body), id)
  if (bundle.group.id !== id) {
    throw new HttpError(400, `group id ${bundle.group.id} does not match request URI ${id}`)
  }
  return (set: RuleSet) => withBundles(set, [bundle])
}

/**
 * Deletes a group and its rules. With the `regexp` query parameter, the group id is a regular expression, and all
 * matching groups are deleted.
 */
function deleteBundles(request: RouteRequest) {
  const id = nameParameter(request, 'group')
  const pattern = request.query.has('regexp') ? compileRegExp(id) : undefined
  return (set: RuleSet) => withoutBundles(set, (group) => pattern?.test(group) ?? group === id)
}

const bundleSchema = jsonObject({
  group_id: goField.string,
  group_index: goField.integer,
  group_override: goField.boolean,
  rules: goField.list(v.unknown()),
})

function parseBundle(json: unknown, defaultId = ''): RuleBundle {
  const {
    group_id: requestedId,
    group_index: index,
    group_override: override,
    rules,
  } = parseRuleJson(bundleSchema, json)
  const id = requestedId || defaultId
  return { group: { id, index, override }, rules: rules.map((rule) => readRule(rule, id)) }
}

function parseJsonArrayBody(body: string): readonly unknown[] {
  return validate(v.array(v.unknown(), 'the request body must be a JSON array'), parseJsonBody(body))
}

function compileRegExp(text: string): RegExp {
  try {
    return new RegExp(text)
  } catch {
    throw new HttpError(400, `"${text}" is not a valid regular expression`)
  }
}
