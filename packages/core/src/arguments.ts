import { columnFamilies } from './column-family.ts'
import { StrataError } from './errors.ts'

/** An argument or option has the wrong type, is out of range or is unknown. The call had no effect. */
export class InvalidArgumentError extends StrataError {
  readonly code = 'CORE_INVALID_ARGUMENT'
  /** Path of the invalid value, e.g. `key`, `options.timeoutMs` or `batch[2].value`. */
  readonly argument: string

  constructor(argument: string, reason: string) {
    super(`${argument} ${reason}`)
    this.argument = argument
  }
}

/** Why a value failed a {@link Check}. */
export interface Violation {
  /** Path inside the value, e.g. `[2].key`; empty for the value itself. */
  readonly path: string
  /** Completes a sentence whose subject is the argument, e.g. `must be a boolean, got 1`. */
  readonly reason: string
}

/** Validates a value at run time. Returns `undefined` if it is valid. */
export type Check = (value: unknown) => Violation | undefined

/** One check per property of `T`, so that the compiler reports any property without a check. */
export type Shape<T> = { readonly [K in keyof T & string]: Check }

/**
 * Validates an argument of a public function. Call it before changing any state.
 * @throws InvalidArgumentError
 */
export function checkArgument(name: string, value: unknown, check: Check): void {
  const violation = check(value)
  if (violation !== undefined) throw new InvalidArgumentError(name + violation.path, violation.reason)
}

/** Like `{ ...defaults, ...given }`, except that an option set to `undefined` keeps its default. */
export function withDefaults<T extends object>(defaults: T, given: NoInfer<Partial<T>> = {}): T {
  return { ...defaults, ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)) }
}

/** Equivalent to `checkArgument(name, value, is.bytes)`, for per-key hot paths: it is small enough for V8 to inline. */
export function checkBytes(name: string, value: unknown): void {
  if (!(value instanceof Uint8Array)) checkArgument(name, value, bytes)
}

/**
 * Returns the built-in type tag, such as `Object` or `Uint8Array`. Unlike `instanceof`, this works for objects from
 * another realm, such as a Jest sandbox.
 */
const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1)

/**
 * Formats a value for an error message. Omits long strings and the contents of objects, because they may be user data
 * or secrets.
 */
function describe(value: unknown): string {
  if (typeof value === 'string') return value.length <= 24 ? JSON.stringify(value) : 'a string'
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value === 'function') return 'a function'
  return typeof value === 'object' && value !== null ? `an instance of ${tagOf(value)}` : String(value)
}

const mismatch = (expected: string, value: unknown): Violation => ({
  path: '',
  reason: `must be ${expected}, got ${describe(value)}`,
})

const prependPath = (segment: string, { path, reason }: Violation): Violation => ({ path: segment + path, reason })

/** All checks built by this function share one call site, which V8 cannot inline. The most frequent checks avoid it. */
function satisfying(expected: string, test: (value: unknown) => boolean): Check {
  return (value) => (test(value) ? undefined : mismatch(expected, value))
}

function integer(min: number, max = Number.MAX_SAFE_INTEGER): Check {
  const expected = max === Number.MAX_SAFE_INTEGER ? `an integer >= ${min}` : `an integer from ${min} to ${max}`
  return (value) =>
    Number.isInteger(value) && (value as number) >= min && (value as number) <= max
      ? undefined
      : mismatch(expected, value)
}

function number(min: number, max = Number.POSITIVE_INFINITY): Check {
  const expected = max === Number.POSITIVE_INFINITY ? `a number >= ${min}` : `a number from ${min} to ${max}`
  return (value) => (typeof value === 'number' && value >= min && value <= max ? undefined : mismatch(expected, value))
}

function oneOf(...allowed: readonly unknown[]): Check {
  const expected = `one of ${allowed.map(describe).join(', ')}`
  return (value) => (allowed.includes(value) ? undefined : mismatch(expected, value))
}

function optional(check: Check): Check {
  return (value) => (value === undefined ? undefined : check(value))
}

function arrayOf(check: Check): Check {
  return (value) => {
    if (!Array.isArray(value)) return mismatch('an array', value)
    for (let index = 0; index < value.length; index++) {
      const violation = check(value[index])
      if (violation !== undefined) return prependPath(`[${index}]`, violation)
    }
    return undefined
  }
}

function having<T = Record<string, unknown>>(shape: NoInfer<Shape<T>>): Check {
  const checks = Object.entries<Check>(shape).map(([name, check]) => ({ name, check }))
  return (value) => {
    if (typeof value !== 'object' || value === null) return mismatch('an object', value)
    for (const { name, check } of checks) {
      const violation = check((value as Record<string, unknown>)[name])
      if (violation !== undefined) return prependPath(`.${name}`, violation)
    }
    return undefined
  }
}

function object<T>(shape: NoInfer<Shape<T>>): Check {
  const checkProperties = having<T>(shape)
  return (value) => {
    // Without this check, an array, a buffer, a Map or a Promise would be accepted as an options object with no
    // options set.
    if (tagOf(value) !== 'Object') return mismatch('an object', value)
    for (const name in value as object) {
      if (Object.hasOwn(shape, name)) continue
      return { path: `.${name}`, reason: `is not a known property; use one of: ${Object.keys(shape).join(', ')}` }
    }
    return checkProperties(value)
  }
}

function options<T>(shape: NoInfer<Shape<T>>): Check {
  const checks = Object.entries<Check>(shape).map(([name, check]) => [name, optional(check)])
  return optional(object<T>(Object.fromEntries(checks)))
}

const anyObject: Check = (value) =>
  typeof value === 'object' && value !== null ? undefined : mismatch('an object', value)

function variant<Tag extends string>(tag: string, shapes: Record<Tag, Record<string, Check>>): Check {
  const entries = Object.entries<Record<string, Check>>(shapes)
  const checks = new Map<unknown, Check>(entries.map(([name, shape]) => [name, having(shape)]))
  const tagCheck = having({ [tag]: oneOf(...checks.keys()) })
  return (value) => (checks.get((value as Record<string, unknown> | undefined)?.[tag]) ?? tagCheck)(value)
}

function keyOf<T extends string>(members: Record<T, true>): Check {
  return oneOf(...Object.keys(members))
}

function anyOf(first: Check, ...others: readonly Check[]): Check {
  return (value) => (others.some((check) => check(value) === undefined) ? undefined : first(value))
}

function implementing(name: string, ...methods: readonly string[]): Check {
  const expected = `an implementation of ${name} (with ${methods.join(', ')})`
  return (value) => {
    for (const method of methods) {
      if (typeof (value as Record<string, unknown> | undefined)?.[method] !== 'function')
        return mismatch(expected, value)
    }
    return undefined
  }
}

const bytes: Check = (value) =>
  value instanceof Uint8Array || (ArrayBuffer.isView(value) && tagOf(value) === 'Uint8Array')
    ? undefined
    : mismatch('a Uint8Array', value)

/** Checks for {@link checkArgument}. Build composite checks once, at module level. */
export const is = {
  /** A value for which `test` returns true. `expected` completes "must be ...". */
  satisfying,
  /** A safe integer in `[min, max]`. */
  integer,
  /** A number in `[min, max]`. `Infinity` is accepted if `max` is omitted. `NaN` is never accepted. */
  number,
  /** One of the given primitive values. */
  oneOf,
  /** `undefined`, or a value that passes `check`. */
  optional,
  /** An array whose elements all pass `check`. */
  arrayOf,
  /**
   * An object with the properties of the shape. Extra properties are allowed, as in a dependencies object that several
   * components share.
   */
  having,
  /** An object with the properties of the shape and no others. */
  object,
  /** Like `object`, but the object and each of its properties may be `undefined`. */
  options,
  /** A discriminated union: the property `tag` selects one of the shapes. */
  variant,
  /**
   * Like `oneOf`, for a union of string literals, given as the keys of `members`. Omitting a member of the union is a
   * compile error.
   */
  keyOf,
  /** A value that passes at least one check. If all fail, reports the first check's violation. */
  anyOf,
  /** An object with the given methods of the interface `name`. */
  implementing,
  /** A `Uint8Array` or `Buffer`. */
  bytes,
  byteArrays: arrayOf(bytes),
  /** Any value of type `number`, for functions that check the range themselves. */
  numeric: satisfying('a number', (value) => typeof value === 'number'),
  /** Any number except `NaN`. */
  anyNumber: satisfying('a number', (value) => typeof value === 'number' && !Number.isNaN(value)),
  /** A number from 0 to `Infinity`. */
  nonNegative: number(0),
  /** A non-negative safe integer, such as an ID or an offset. */
  unsigned: integer(0),
  bigint: satisfying('a bigint', (value) => typeof value === 'bigint'),
  array: satisfying('an array', Array.isArray),
  iterable: satisfying('an iterable', (value) => typeof value === 'object' && Symbol.iterator in Object(value)),
  anyObject,
  boolean: (value: unknown) => (typeof value === 'boolean' ? undefined : mismatch('a boolean', value)),
  string: (value: unknown) => (typeof value === 'string' ? undefined : mismatch('a string', value)),
  nonEmptyString: satisfying('a non-empty string', (value) => typeof value === 'string' && value !== ''),
  function: (value: unknown) => (typeof value === 'function' ? undefined : mismatch('a function', value)),
  /** A `bigint` that fits in 64 unsigned bits, such as a timestamp. */
  uint64: (value: unknown) =>
    typeof value === 'bigint' && value >= 0n && value <= 0xffff_ffff_ffff_ffffn
      ? undefined
      : mismatch('a bigint from 0 to 2^64 - 1', value),
  abortSignal: satisfying('an AbortSignal', (value) => value instanceof AbortSignal),
  /** An object with any properties, but not an array, a Map or a Promise. */
  record: satisfying('an object', (value) => tagOf(value) === 'Object'),
  /** Like `record`, but not an instance of a class, whose methods are lost when it is spread. */
  plainObject: satisfying(
    'a plain object, not an instance of a class',
    (value) =>
      tagOf(value) === 'Object' && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null,
  ),
  rpc: implementing('Rpc', 'unary', 'stream'),
  telemetry: implementing('Telemetry', 'counter', 'histogram', 'span'),
  placementDriver: implementing('PlacementDriver', 'regionByKey', 'store'),
  columnFamily: oneOf(...columnFamilies),
  clock: implementing('Clock', 'now', 'unixMs', 'after'),
  random: implementing('Random', 'uint32'),
  checksum: implementing('Checksum', 'crc32'),
  fileSystem: implementing('FileSystem', 'open', 'list'),
  kvEngine: implementing('KvEngine', 'write', 'snapshot'),
  raftLogEngine: implementing('RaftLogEngine', 'write', 'entries'),
} as const
