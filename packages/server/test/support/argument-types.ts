import * as fc from 'fast-check'

/** A parameter type for property tests. It shares no code with the validation under test. */
export interface ArgumentType {
  /** Values that must be accepted. */
  readonly valid: fc.Arbitrary<unknown>
  /** Arbitrary values, and valid ones with one part replaced, added or removed. */
  readonly mutated: fc.Arbitrary<unknown>
  /** False for values that must be rejected. */
  allows(value: unknown): boolean
}

const cycle: Record<string, unknown> = {}
cycle.self = cycle

export const anything: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom<unknown>(undefined, null, true, false, '', 'a', '1', '\ud800', Symbol('a'), {}, [], ['a'], [97]),
  fc.constantFrom<unknown>(
    0,
    -0,
    1,
    -1,
    1.5,
    2 ** 32,
    2 ** 53 - 1,
    2 ** 53,
    Number.NaN,
    Number.POSITIVE_INFINITY,
    0n,
    -1n,
    2n ** 64n,
  ),
  fc.constantFrom<unknown>(
    () => {},
    cycle,
    new Array(2),
    { length: 1 },
    /a/,
    new Error('a'),
    Promise.resolve('a'),
    new ArrayBuffer(1),
    new DataView(new ArrayBuffer(1)),
    new Uint8Array(0),
    new AbortController(),
    AbortSignal.abort(),
  ),
  fc.anything({
    maxDepth: 1,
    withBigInt: true,
    withBoxedValues: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
    withSparseArray: true,
    withTypedArray: true,
  }),
)

export function scalar(allows: ArgumentType['allows'], ...valid: unknown[]): ArgumentType {
  return { valid: fc.constantFrom(...valid), mutated: anything, allows }
}

export const oneOf = (...values: unknown[]) => scalar((value) => values.includes(value), ...values)

export function optional(type: ArgumentType): ArgumentType {
  return {
    ...type,
    valid: fc.option(type.valid, { nil: undefined }),
    allows: (value) => value === undefined || type.allows(value),
  }
}

export function arrayOf(type: ArgumentType): ArgumentType {
  const valid = fc.array(type.valid, { maxLength: 3 })
  return {
    valid,
    mutated: fc.oneof(
      anything,
      fc.tuple(valid, type.mutated).map(([first, last]) => [...first, last]),
    ),
    allows: (value) => Array.isArray(value) && [...value].every(type.allows),
  }
}

/** An object whose properties are optional unless `required` names them. */
export function record(fields: Record<string, ArgumentType>, ...required: string[]): ArgumentType {
  const entries = Object.entries(fields)
  const valid = fc.record(Object.fromEntries(entries.map(([name, type]) => [name, type.valid])), {
    requiredKeys: required,
  })
  const change = fc.oneof(
    fc.tuple(fc.constantFrom('gte', 'limit', 'ttlSeconds', 'constructor'), anything),
    ...entries.map(([name, type]) => fc.tuple(fc.constant(name), type.mutated)),
  )
  const changed = fc.tuple(valid, change).map(([rest, [name, value]]) => ({ ...rest, [name]: value }))
  return {
    valid,
    mutated: fc.oneof(anything, { arbitrary: changed, weight: 3 }),
    allows(value) {
      if (!value || ![null, Object.prototype].includes(Object.getPrototypeOf(value))) return false
      const given = value as Record<string, unknown>
      return (
        Object.keys(given).every((name) => Object.hasOwn(fields, name)) &&
        entries.every(([name, type]) =>
          given[name] === undefined ? !required.includes(name) : type.allows(given[name]),
        )
      )
    },
  }
}

/** An argument list. Surplus arguments are allowed. */
export function parameters(...types: ArgumentType[]): ArgumentType {
  const valid = types.map((type) => type.valid)
  return {
    valid: fc.tuple(...valid),
    mutated: fc.oneof(
      fc.array(anything, { maxLength: 4 }),
      fc.tuple(...valid, anything),
      ...types.map((type, index) => ({ arbitrary: fc.tuple(...valid.with(index, type.mutated)), weight: 3 })),
    ),
    allows: (args) => Array.isArray(args) && types.every((type, index) => type.allows(args[index])),
  }
}
