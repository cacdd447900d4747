/** Constructors of config keys. Each takes the key's user-facing description as `doc`. @module */
import { checkArgument, is } from '@stratakv/core/internal'
import * as v from 'valibot'
import { parseAddress } from './addresses.ts'
import { ConfigValueError } from './errors.ts'
import { formatDuration, formatSize, parseDuration, parseSize } from './quantities.ts'

/** A config key: its default, its description, and how its values are parsed and formatted. */
export interface ConfigKey<T = unknown> {
  readonly default: T
  /** User-facing description. If the default differs from TiKV's, the description explains why. */
  readonly doc: string
  /** True if the value is redacted in `/config` and in errors. */
  readonly isSecret?: boolean
  /** True if the value can be changed while the node runs. */
  readonly isOnline?: boolean
  /** Parses and validates a value from the config file. @throws ConfigValueError naming `key` */
  parse(key: string, value: unknown): T
  /** Formats a value as it appears in the config file and in `/config`. */
  format(value: T): unknown
}

/** Config keys by dotted name, such as `audit-log.path`. */
export type ConfigKeys = Readonly<Record<string, ConfigKey>>

/** The validated value of each key. Sizes are in bytes, durations in milliseconds. */
export type ConfigValues<Keys extends ConfigKeys> = { readonly [Name in keyof Keys]: Keys[Name]['default'] }

/** The properties of a key that is defined by a schema. */
export interface SchemaKeyOptions<T> extends Pick<ConfigKey<T>, 'default' | 'doc' | 'isSecret'> {
  /** Describes the allowed values in errors, such as `true or false`. */
  readonly expected: string
  /** The inverse of the schema's transformation. Default: the value is unchanged. */
  readonly format?: (value: T) => unknown
}

const schemaOptionsCheck = is.object<SchemaKeyOptions<unknown>>({
  default: () => undefined,
  doc: is.string,
  isSecret: is.optional(is.boolean),
  expected: is.string,
  format: is.optional(is.function),
})
const whenEmptyCheck = is.object<{ whenEmpty: string }>({ whenEmpty: is.string })
const integerRangeCheck = is.object<{ min: number; max: number }>({ min: is.anyNumber, max: is.anyNumber })
const sizeRangeCheck = is.object<{ min: string; max?: string }>({ min: is.string, max: is.optional(is.string) })

/** A key whose values are validated and transformed by a Valibot schema. */
export function schema<T>(valueSchema: v.GenericSchema<unknown, T>, options: SchemaKeyOptions<T>): ConfigKey<T> {
  const { expected, format = (value) => value, ...properties } = options
  checkArgument('doc', properties.doc, is.nonEmptyString)
  checkArgument('options', options, schemaOptionsCheck)
  return {
    ...properties,
    format,
    parse(key, value) {
      const result = v.safeParse(valueSchema, value)
      if (!result.success) throw new ConfigValueError(key, properties.isSecret ? '...' : value, expected)
      return result.output
    },
  }
}

/** Allows a key to be changed while the node runs. Read its value on each use, or listen with `LiveConfig.onChange`. */
export function online<T>(key: ConfigKey<T>): ConfigKey<T> {
  return { ...key, isOnline: true }
}

const nonEmptyString = v.pipe(v.string(), v.nonEmpty())

/** A directory path. */
export function path(defaultValue: string, doc: string): ConfigKey<string> {
  return schema(nonEmptyString, { default: defaultValue, doc, expected: 'a directory path' })
}

/** A file path, or `""`. `whenEmpty` describes what the empty string means. */
export function optionalPath(
  defaultValue: string,
  doc: string,
  options: { readonly whenEmpty: string },
): ConfigKey<string> {
  checkArgument('options', options, whenEmptyCheck)
  const { whenEmpty } = options
  const expected = `a file path, or "" for ${whenEmpty}`
  return schema(v.string(), { default: defaultValue, doc: `${doc} "" = ${whenEmpty}.`, expected })
}

/** Connections are opened by URL, so an address must also be valid in one. This rejects hosts such as `10.0.0.1.5`. */
const addressSchema = v.pipe(
  v.string(),
  v.check((value) => parseAddress(value) !== undefined && URL.canParse(`http://${value}`)),
)

/**
 * An address, `host:port`. If `optional` is given, the value may be `""`, and `optional.whenEmpty` describes what that
 * means.
 */
export function address(
  defaultValue: string,
  doc: string,
  optional?: { readonly whenEmpty: string },
): ConfigKey<string> {
  checkArgument('optional', optional, is.optional(whenEmptyCheck))
  const expected = `an address such as "127.0.0.1:20160"${optional ? `, or "" for ${optional.whenEmpty}` : ''}`
  const allowed = optional ? v.union([v.literal(''), addressSchema]) : addressSchema
  return schema<string>(allowed, { default: defaultValue, doc, expected })
}

/** One of a fixed list of values. */
export function oneOf<T extends string | number>(defaultValue: T, choices: readonly T[], doc: string): ConfigKey<T> {
  const expected = choices.map((choice) => JSON.stringify(choice)).join(' or ')
  return schema(v.picklist(choices), { default: defaultValue, doc, expected })
}

/** A boolean. */
export function flag(defaultValue: boolean, doc: string): ConfigKey<boolean> {
  return schema(v.boolean(), { default: defaultValue, doc, expected: 'true or false' })
}

function integerSchema(min: number, max: number) {
  return v.pipe(v.number(), v.safeInteger(), v.minValue(min), v.maxValue(max))
}

/** An integer in an inclusive range. */
export function integer(
  defaultValue: number,
  range: { readonly min: number; readonly max: number },
  doc: string,
): ConfigKey<number> {
  checkArgument('range', range, integerRangeCheck)
  const { min, max } = range
  return schema(integerSchema(min, max), { default: defaultValue, doc, expected: `an integer from ${min} to ${max}` })
}

function formatRange(min: string, max: string | undefined): string {
  return `at least ${min}${max === undefined ? '' : ` and at most ${max}`}`
}

/** A size: `"8MiB"` in the file, a number of bytes in `Config`. */
export function size(
  defaultText: string,
  range: { readonly min: string; readonly max?: string },
  doc: string,
): ConfigKey<number> {
  checkArgument('range', range, sizeRangeCheck)
  const { min, max } = range
  const bytes = v.pipe(
    v.unknown(),
    v.transform((value) => (typeof value === 'string' ? parseSize(value) : value)),
    integerSchema(parseSize(min)!, max === undefined ? Number.MAX_SAFE_INTEGER : parseSize(max)!),
  )
  const expected = `a size such as "${defaultText}", ${formatRange(min, max)}`
  return schema(bytes, { default: parseSize(defaultText)!, doc, expected, format: formatSize })
}

/** A duration: `"10s"` in the file, a number of milliseconds in `Config`. */
export function duration(defaultText: string, min: string, doc: string, max?: string): ConfigKey<number> {
  const milliseconds = v.pipe(
    v.string(),
    v.transform((text): unknown => parseDuration(text)),
    v.number(),
    v.minValue(parseDuration(min)!),
    v.maxValue(max === undefined ? Number.POSITIVE_INFINITY : parseDuration(max)!),
  )
  const expected = `a duration such as "${defaultText}", ${formatRange(min, max)}`
  return schema(milliseconds, { default: parseDuration(defaultText)!, doc, expected, format: formatDuration })
}

/** Makes a numeric key accept `"auto"`, which becomes its default. */
export function orAuto(key: ConfigKey<number>): ConfigKey<number | 'auto'> {
  return {
    default: 'auto',
    doc: key.doc,
    parse: (name, value) => (value === 'auto' ? value : key.parse(name, value)),
    format: (value) => (typeof value === 'number' ? key.format(value) : value),
  }
}

/**
 * Like {@link duration}, but also accepts an integer number of milliseconds, as TiKV does for some keys that used to be
 * numeric.
 */
export function durationOrMs(defaultText: string, min: string, doc: string): ConfigKey<number> {
  const inner = duration(defaultText, min, doc)
  return { ...inner, parse: (key, value) => inner.parse(key, Number.isSafeInteger(value) ? `${value}ms` : value) }
}

function list(item: v.GenericSchema<string>, doc: string, expected: string): ConfigKey<readonly string[]> {
  return schema<readonly string[]>(v.array(item), { default: [], doc, expected })
}

/** A list of host names, without ports. */
export function hostNames(doc: string): ConfigKey<readonly string[]> {
  const hostName = v.pipe(v.string(), v.regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/))
  return list(hostName, doc, 'a list of host names in lower case, such as ["tikv.example.com"]')
}

/** A list of non-empty strings. */
export function names(doc: string): ConfigKey<readonly string[]> {
  return list(nonEmptyString, doc, 'a list of names such as ["client", "tidb"]')
}

/** A list of addresses, each `host:port`. An HTTP or HTTPS URL is reduced to its address. */
export function addresses(doc: string): ConfigKey<readonly string[]> {
  const withoutScheme = v.transform((url: string) => url.replace(/^https?:\/\/([^/]*)\/?$/, '$1'))
  return list(v.pipe(v.string(), withoutScheme, addressSchema), doc, 'a list of addresses such as ["127.0.0.1:2379"]')
}

/** Store labels: a table of string values. */
export function labels(doc: string): ConfigKey<Readonly<Record<string, string>>> {
  // Both patterns are the same as PD's (server/config/util.go), because PD rejects a store with invalid labels.
  const name = v.pipe(v.string(), v.regex(/^\$?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$/))
  const text = v.pipe(v.string(), v.regex(/^[-A-Za-z0-9_./]+$/))
  // `v.record` would accept arrays, and silently drop a label named `constructor`.
  const table = v.custom<Readonly<Record<string, string>>>(
    (value) => is.record(value) === undefined && v.is(v.array(v.tuple([name, text])), Object.entries(value as object)),
  )
  const expected = 'a table such as { zone = "a", host = "b1" }, with letters, digits and the characters - _ . /'
  return schema(table, { default: {}, doc, expected })
}
