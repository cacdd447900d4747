import { compareBytes, type RegionRange } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import * as v from 'valibot'
import { goField, jsonObject, parseOrThrow } from '../json-validation.ts'
import { SchedulingError } from '../scheduling-error.ts'
import type { LabelConstraint, PlacementRule, RuleGroup } from './placement-rule.ts'

export function invalidPlacementRuleError(reason: string): SchedulingError {
  return new SchedulingError('PD_INVALID_PLACEMENT_RULE', `invalid rule content, ${reason}`)
}

/**
 * A placement rule in PD's JSON format, used by the API and on disk. Empty fields are omitted, as with Go's `omitempty`
 * (pd v6.1.0, server/schedule/placement/rule.go).
 */
export function ruleJson(rule: PlacementRule) {
  const { index, override, constraints, locationLabels, isolationLevel, version, createdAt } = rule
  return {
    group_id: rule.groupId,
    id: rule.id,
    ...(index !== 0 && { index }),
    ...(override && { override }),
    ...rangeJson(rule),
    role: rule.role,
    count: rule.count,
    ...(constraints.length > 0 && { label_constraints: constraints.map(constraintJson) }),
    ...(locationLabels.length > 0 && { location_labels: locationLabels }),
    ...(isolationLevel !== '' && { isolation_level: isolationLevel }),
    ...(version !== 0 && { version }),
    ...(createdAt !== 0 && { create_timestamp: createdAt }),
  }
}

function constraintJson({ key, op, values }: LabelConstraint) {
  return { key, op, ...(values.length > 0 && { values: [...values] }) }
}

export function groupJson({ id, index, override }: RuleGroup) {
  return { id, ...(index !== 0 && { index }), ...(override && { override }) }
}

export function rangeJson({ startKey, endKey }: RegionRange): { readonly start_key: string; readonly end_key: string } {
  return { start_key: toHex(startKey).toLowerCase(), end_key: toHex(endKey).toLowerCase() }
}

const choice = <const T extends string>(choices: readonly T[]) =>
  v.pipe(
    goField.string,
    v.picklist(choices, ({ input }) => `invalid {field} ${input}`),
  )

const constraintSchema = jsonObject({
  key: goField.string,
  op: choice(['in', 'notIn', 'exists', 'notExists']),
  values: goField.strings,
})
const groupSchema = jsonObject({ id: goField.string, index: goField.integer, override: goField.boolean })
/** These fields are checked first, as in PD. */
const ruleScopeSchema = jsonObject({ start_key: goField.string, end_key: goField.string, group_id: goField.string })
const ruleSchema = v.pipe(
  jsonObject({
    id: v.pipe(goField.string, v.nonEmpty('ID should not be empty')),
    index: goField.integer,
    override: goField.boolean,
    role: choice(['leader', 'voter', 'follower', 'learner']),
    count: v.pipe(
      goField.integer,
      v.minValue(1, ({ input }) => `invalid count ${input}`),
    ),
    label_constraints: goField.list(constraintSchema),
    location_labels: goField.strings,
    isolation_level: goField.string,
    version: goField.integer,
    create_timestamp: goField.integer,
  }),
  v.check(
    ({ role, count }) => role !== 'leader' || count === 1,
    ({ input }) => `define multiple leaders by count ${input.count}`,
  ),
)

/** Validates part of a placement rule request. @throws PD_INVALID_PLACEMENT_RULE */
export function parseRuleJson<Schema extends v.GenericSchema>(schema: Schema, json: unknown): v.InferOutput<Schema> {
  return parseOrThrow(schema, json, (reason) => invalidPlacementRuleError(reason))
}

/**
 * Parses a rule, with PD's validation and error messages.
 * @param expectedGroupId the group that the rule must belong to; also the default if the rule specifies no group
 * @throws PD_INVALID_PLACEMENT_RULE, PD_INVALID_HEX_KEY
 */
export function readRule(json: unknown, expectedGroupId = ''): PlacementRule {
  const scope = parseRuleJson(ruleScopeSchema, json)
  const range = parseHexRange(scope.start_key, scope.end_key)
  if (range === undefined) throw invalidPlacementRuleError('endKey should be greater than startKey')
  const groupId = scope.group_id || expectedGroupId
  if (groupId === '') throw invalidPlacementRuleError('group ID should not be empty')
  if (expectedGroupId !== '' && groupId !== expectedGroupId)
    throw invalidPlacementRuleError(`rule group ${groupId} does not match group ID ${expectedGroupId}`)
  const {
    label_constraints: constraints,
    location_labels: locationLabels,
    isolation_level: isolationLevel,
    create_timestamp: createdAt,
    ...fields
  } = parseRuleJson(ruleSchema, json)
  return { groupId, ...fields, ...range, constraints, locationLabels, isolationLevel, createdAt }
}

/** @throws PD_INVALID_PLACEMENT_RULE */
export function readGroup(json: unknown): RuleGroup {
  return parseRuleJson(groupSchema, json)
}

/** Parses two hex keys. Returns `undefined` if the end is not greater than the start. @throws PD_INVALID_HEX_KEY */
export function parseHexRange(start: string, end: string): RegionRange | undefined {
  const [startKey, endKey] = [parseHexKey(start), parseHexKey(end)]
  return endKey.length > 0 && compareBytes(endKey, startKey) <= 0 ? undefined : { startKey, endKey }
}

function parseHexKey(text: string): Uint8Array {
  try {
    return fromHex(text)
  } catch {
    throw new SchedulingError('PD_INVALID_HEX_KEY', `decode string ${text} error`)
  }
}
