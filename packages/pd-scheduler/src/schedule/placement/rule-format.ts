import { compareBytes, fromHex, StrataError, toHex } from '@stratakv/core'
import type { LabelConstraint, PlacementRule, RuleGroup, RuleRole } from './placement-rule.ts'
import type { KeyRange } from './range-index.ts'

/** A placement rule or its group is invalid. Nothing was changed. */
export class InvalidPlacementRuleError extends StrataError {
  readonly code = 'PD_INVALID_PLACEMENT_RULE'
  readonly violated: string
  constructor(violated: string) {
    super(`invalid rule content, ${violated}`)
    this.violated = violated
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

export function rangeJson({ startKey, endKey }: KeyRange): { readonly start_key: string; readonly end_key: string } {
  return { start_key: toHex(startKey).toLowerCase(), end_key: toHex(endKey).toLowerCase() }
}

const roles: readonly string[] = ['leader', 'voter', 'follower', 'learner'] satisfies RuleRole[]
const operators: readonly string[] = ['in', 'notIn', 'exists', 'notExists'] satisfies LabelConstraint['op'][]

/**
 * Parses a rule, with PD's validation and error messages.
 * @param inGroup the group that the rule must belong to; also the default if it names none
 * @throws InvalidPlacementRuleError, InvalidHexKeyError
 */
export function readRule(json: unknown, inGroup = ''): PlacementRule {
  const fields = new Fields(json)
  const range = readRange(fields.text('start_key'), fields.text('end_key'))
  if (range === undefined) throw new InvalidPlacementRuleError('endKey should be greater than startKey')
  const refuse = (violated: string): never => {
    throw new InvalidPlacementRuleError(violated)
  }
  const [named, id, role, count] = [
    fields.text('group_id'),
    fields.text('id'),
    fields.text('role'),
    fields.whole('count'),
  ]
  if (inGroup !== '' && named !== '' && named !== inGroup)
    refuse(`rule group ${named} does not match group ID ${inGroup}`)
  const groupId = named || inGroup
  if (groupId === '') refuse('group ID should not be empty')
  if (id === '') refuse('ID should not be empty')
  if (!roles.includes(role)) refuse(`invalid role ${role}`)
  if (count <= 0) refuse(`invalid count ${count}`)
  if (role === 'leader' && count > 1) refuse(`define multiple leaders by count ${count}`)
  const constraints = fields.list('label_constraints').map((constraint): LabelConstraint => {
    const given = new Fields(constraint)
    const op = given.text('op')
    if (!operators.includes(op)) refuse(`invalid op ${op}`)
    return { key: given.text('key'), op: op as LabelConstraint['op'], values: given.texts('values') }
  })
  return {
    groupId,
    id,
    index: fields.whole('index'),
    override: fields.flag('override'),
    ...range,
    role: role as RuleRole,
    count,
    constraints,
    locationLabels: fields.texts('location_labels'),
    isolationLevel: fields.text('isolation_level'),
    version: fields.whole('version'),
    createdAt: fields.whole('create_timestamp'),
  }
}

/** @throws InvalidPlacementRuleError */
export function readGroup(json: unknown): RuleGroup {
  const fields = new Fields(json)
  return { id: fields.text('id'), index: fields.whole('index'), override: fields.flag('override') }
}

/** Parses two hex keys. Returns `undefined` if the end is not greater than the start. @throws InvalidHexKeyError */
export function readRange(start: string, end: string): KeyRange | undefined {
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

/** The fields of a JSON object. An absent field has its zero value, as in Go. */
export class Fields {
  readonly #fields: Readonly<Record<string, unknown>>

  /** @throws InvalidPlacementRuleError if `json` is not an object */
  constructor(json: unknown) {
    if (typeof json !== 'object' || json === null || Array.isArray(json))
      throw new InvalidPlacementRuleError('an object is expected')
    this.#fields = json as Readonly<Record<string, unknown>>
  }

  text(name: string): string {
    return this.#read(name, '', 'a string', (value) => typeof value === 'string')
  }

  whole(name: string): number {
    return this.#read(name, 0, 'an integer', Number.isSafeInteger)
  }

  flag(name: string): boolean {
    return this.#read(name, false, 'true or false', (value) => typeof value === 'boolean')
  }

  list(name: string): readonly unknown[] {
    return this.#read(name, [], 'a list', Array.isArray)
  }

  texts(name: string): readonly string[] {
    const isTexts = (value: unknown) => Array.isArray(value) && value.every((each) => typeof each === 'string')
    return this.#read(name, [], 'a list of strings', isTexts)
  }

  #read<T>(name: string, empty: T, takes: string, allows: (value: unknown) => boolean): T {
    const value = this.#fields[name] ?? empty
    if (!allows(value)) throw new InvalidPlacementRuleError(`${name} should be ${takes}`)
    return value as T
  }
}
