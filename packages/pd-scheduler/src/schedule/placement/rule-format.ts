import { compareBytes, fromHex, type RegionRange, StrataError, toHex } from '@stratakv/core'
import type { LabelConstraint, PlacementRule, RuleGroup, RuleRole } from './placement-rule.ts'

/** A placement rule or its group is invalid. Nothing was changed. */
export class InvalidPlacementRuleError extends StrataError {
  readonly code = 'PD_INVALID_PLACEMENT_RULE'
  readonly reason: string
  constructor(reason: string) {
    super(`invalid rule content, ${reason}`)
    this.reason = reason
  }
}

/** A key in a request is not hex. */
export class InvalidHexKeyError extends StrataError {
  readonly code = 'PD_INVALID_HEX_KEY'
  readonly text: string
  constructor(text: string) {
    super(`decode string ${text} error`)
    this.text = text
  }
}

/**
 * A placement rule in PD's JSON format, used by the API and on disk. Empty fields are omitted, as with Go's `omitempty`
 * (pd v6.1.0, server/schedule/placement/rule.go).
 */
export interface RuleJson {
  readonly group_id: string
  readonly id: string
  readonly index?: number
  readonly override?: boolean
  /** Lower-case hex. */
  readonly start_key: string
  readonly end_key: string
  readonly role: string
  readonly count: number
  readonly label_constraints?: readonly { readonly key?: string; readonly op?: string; readonly values?: string[] }[]
  readonly location_labels?: readonly string[]
  readonly isolation_level?: string
  readonly version?: number
  readonly create_timestamp?: number
}

export interface RuleGroupJson {
  readonly id: string
  readonly index?: number
  readonly override?: boolean
}

export function ruleJson(rule: PlacementRule): RuleJson {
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

export function groupJson({ id, index, override }: RuleGroup): RuleGroupJson {
  return { id, ...(index !== 0 && { index }), ...(override && { override }) }
}

export function rangeJson({ startKey, endKey }: RegionRange): { readonly start_key: string; readonly end_key: string } {
  return { start_key: toHex(startKey).toLowerCase(), end_key: toHex(endKey).toLowerCase() }
}

const roles: readonly string[] = ['leader', 'voter', 'follower', 'learner'] satisfies RuleRole[]
const operators: readonly string[] = ['in', 'notIn', 'exists', 'notExists'] satisfies LabelConstraint['op'][]

/**
 * Parses a rule, with PD's validation and error messages.
 * @param expectedGroupId the group that the rule must belong to; also the default if the rule specifies no group
 * @throws InvalidPlacementRuleError, InvalidHexKeyError
 */
export function readRule(json: unknown, expectedGroupId = ''): PlacementRule {
  const fields = new JsonFieldReader(json)
  const range = readRange(fields.string('start_key'), fields.string('end_key'))
  if (range === undefined) throw new InvalidPlacementRuleError('endKey should be greater than startKey')
  const reject = (reason: string): never => {
    throw new InvalidPlacementRuleError(reason)
  }
  const [requestedGroupId, id, role, count] = [
    fields.string('group_id'),
    fields.string('id'),
    fields.string('role'),
    fields.integer('count'),
  ]
  if (expectedGroupId !== '' && requestedGroupId !== '' && requestedGroupId !== expectedGroupId)
    reject(`rule group ${requestedGroupId} does not match group ID ${expectedGroupId}`)
  const groupId = requestedGroupId || expectedGroupId
  if (groupId === '') reject('group ID should not be empty')
  if (id === '') reject('ID should not be empty')
  if (!roles.includes(role)) reject(`invalid role ${role}`)
  if (count <= 0) reject(`invalid count ${count}`)
  if (role === 'leader' && count > 1) reject(`define multiple leaders by count ${count}`)
  const constraints = fields.list('label_constraints').map((constraint): LabelConstraint => {
    const constraintFields = new JsonFieldReader(constraint)
    const op = constraintFields.string('op')
    if (!operators.includes(op)) reject(`invalid op ${op}`)
    return {
      key: constraintFields.string('key'),
      op: op as LabelConstraint['op'],
      values: constraintFields.strings('values'),
    }
  })
  return {
    groupId,
    id,
    index: fields.integer('index'),
    override: fields.boolean('override'),
    ...range,
    role: role as RuleRole,
    count,
    constraints,
    locationLabels: fields.strings('location_labels'),
    isolationLevel: fields.string('isolation_level'),
    version: fields.integer('version'),
    createdAt: fields.integer('create_timestamp'),
  }
}

/** @throws InvalidPlacementRuleError */
export function readGroup(json: unknown): RuleGroup {
  const fields = new JsonFieldReader(json)
  return { id: fields.string('id'), index: fields.integer('index'), override: fields.boolean('override') }
}

/** Parses two hex keys. Returns `undefined` if the end is not greater than the start. @throws InvalidHexKeyError */
export function readRange(start: string, end: string): RegionRange | undefined {
  const [startKey, endKey] = [readHex(start), readHex(end)]
  return endKey.length > 0 && compareBytes(endKey, startKey) <= 0 ? undefined : { startKey, endKey }
}

function readHex(text: string): Uint8Array {
  try {
    return fromHex(text)
  } catch {
    throw new InvalidHexKeyError(text)
  }
}

/** Reads typed fields from a JSON object. A missing field has its zero value, as in Go. */
export class JsonFieldReader {
  readonly #fields: Readonly<Record<string, unknown>>

  /** @throws InvalidPlacementRuleError if `json` is not an object */
  constructor(json: unknown) {
    if (typeof json !== 'object' || json === null || Array.isArray(json))
      throw new InvalidPlacementRuleError('an object is expected')
    this.#fields = json as Readonly<Record<string, unknown>>
  }

  string(name: string): string {
    return this.#read(name, '', 'a string', (value) => typeof value === 'string')
  }

  integer(name: string): number {
    return this.#read(name, 0, 'an integer', Number.isSafeInteger)
  }

  boolean(name: string): boolean {
    return this.#read(name, false, 'true or false', (value) => typeof value === 'boolean')
  }

  list(name: string): readonly unknown[] {
    return this.#read(name, [], 'a list', Array.isArray)
  }

  strings(name: string): readonly string[] {
    const isStrings = (value: unknown) => Array.isArray(value) && value.every((each) => typeof each === 'string')
    return this.#read(name, [], 'a list of strings', isStrings)
  }

  #read<T>(name: string, zeroValue: T, expected: string, isValid: (value: unknown) => boolean): T {
    const value = this.#fields[name] ?? zeroValue
    if (!isValid(value)) throw new InvalidPlacementRuleError(`${name} should be ${expected}`)
    return value as T
  }
}
