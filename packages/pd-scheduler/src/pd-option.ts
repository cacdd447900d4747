import type { StoreLabel } from '@stratakv/core'
import * as v from 'valibot'
import { formatGoDuration, parseGoDuration } from './go-duration.ts'

/** One PD option: its name, default and description, and how its values are validated and formatted. */
export interface PdOption<T, Key extends string = string> {
  /** PD's name with its section, as in the configuration file: `schedule.leader-schedule-limit`. */
  readonly key: Key
  readonly default: T
  /** The user-facing description, usually one sentence. */
  readonly doc: string
  /** The value type. `flag` is a boolean. Durations are in milliseconds. */
  readonly type: 'number' | 'flag' | 'duration' | 'label-keys' | 'labels' | 'text'
  /** Describes the allowed values, for error messages. */
  readonly expected: string
  /** True if the option has no effect, and is only stored and returned for compatibility with tools. */
  readonly isIgnored: boolean
  /** Parses a value from the configuration file or PD's JSON. Returns `undefined` if it is invalid. */
  parse(value: unknown): T | undefined
  /** Validates an already parsed value. */
  isValid(value: T): boolean
  /** Formats the value for PD's JSON: booleans and durations are strings, and name lists are comma-separated. */
  format(value: T): string | number | readonly { readonly key: string; readonly value: string }[]
}

/** PD's rules for labels (pd v6.1.0, server/config/util.go). */
const labelKey = v.pipe(v.string(), v.regex(/^\$?[a-z\d]([-\w./]*[a-z\d])?$/i))
const labelValue = v.pipe(v.string(), v.regex(/^[-\w./]*$/))

export const isLabelKey = (text: unknown): boolean => v.is(labelKey, text)
export const isLabelValue = (text: unknown): boolean => v.is(labelValue, text)

interface ValueType<T> extends Pick<PdOption<T>, 'type' | 'expected'> {
  readonly schema: v.GenericSchema<T>
  /** Converts PD's string form of a value. The result is validated by `schema`. */
  readonly fromText?: (text: string) => unknown
  readonly format?: PdOption<T>['format']
}

function option<T, Key extends string>(
  key: Key,
  defaultValue: T,
  doc: string,
  valueType: ValueType<T>,
): PdOption<T, Key> {
  const { type, expected, schema, fromText, format = (value) => value as string | number } = valueType
  return {
    key,
    default: defaultValue,
    doc,
    type,
    expected,
    isIgnored: false,
    format,
    isValid: (value) => v.is(schema, value),
    parse(input) {
      // A duration needs a unit, so a bare number is rejected.
      if (type === 'duration' && typeof input !== 'string') return undefined
      const value = typeof input === 'string' && fromText !== undefined ? fromText(input) : input
      return v.is(schema, value) ? value : undefined
    },
  }
}

const between = (min: number, max: number) => v.pipe(v.number(), v.minValue(min), v.maxValue(max))
const quoted = (words: readonly string[]) => words.map((word) => JSON.stringify(word))

export function countOption<Key extends string>(
  key: Key,
  defaultValue: number,
  doc: string,
  { min = 0, max = 1_000_000_000 } = {},
) {
  const schema = v.pipe(between(min, max), v.integer())
  return option(key, defaultValue, doc, { type: 'number', expected: `an integer from ${min} to ${max}`, schema })
}

export function numberOption<Key extends string>(key: Key, defaultValue: number, doc: string) {
  const schema = between(0, Number.MAX_VALUE)
  return option(key, defaultValue, doc, { type: 'number', expected: 'a non-negative number', schema })
}

export function fractionOption<Key extends string>(key: Key, defaultValue: number, doc: string) {
  return option(key, defaultValue, doc, { type: 'number', expected: 'a number from 0 to 1', schema: between(0, 1) })
}

export function booleanOption<Key extends string>(key: Key, defaultValue: boolean, doc: string) {
  return option<boolean, Key>(key, defaultValue, doc, {
    type: 'flag',
    expected: 'true or false',
    schema: v.boolean(),
    fromText: (text) => [true, false].find((flag) => String(flag) === text),
    format: String,
  })
}

/** @param min the minimum, as a duration string */
export function durationOption<Key extends string>(key: Key, defaultText: string, min: string, doc: string) {
  return option(key, parseGoDuration(defaultText)!, doc, {
    type: 'duration',
    expected: `a duration such as "${defaultText}", at least ${min}`,
    schema: between(parseGoDuration(min)!, Number.MAX_SAFE_INTEGER),
    fromText: parseGoDuration,
    format: formatGoDuration,
  })
}

export function labelKeysOption<Key extends string>(key: Key, doc: string) {
  return option<readonly string[], Key>(key, [], doc, {
    type: 'label-keys',
    expected: 'a list of label keys such as ["zone", "host"]',
    schema: v.array(labelKey),
    fromText: (text) => (text === '' ? [] : text.split(',')),
    format: (value) => value.join(','),
  })
}

export function labelListOption<Key extends string>(key: Key, doc: string) {
  return option<readonly StoreLabel[], Key>(key, [], doc, {
    type: 'labels',
    expected: 'a list of labels such as [{ key = "zone", value = "z1" }]',
    schema: v.array(v.object({ key: labelKey, value: labelValue })),
    format: (labels) => labels.map(({ key, value }) => ({ key, value })),
  })
}

export function enumOption<Key extends string, T extends string>(
  key: Key,
  defaultValue: T,
  choices: readonly T[],
  doc: string,
) {
  const expected = quoted(choices).join(' or ')
  return option<T, Key>(key, defaultValue, doc, { type: 'text', expected, schema: v.picklist(choices) })
}

export function stringOption<Key extends string>(key: Key, defaultValue: string, doc: string) {
  return option(key, defaultValue, doc, { type: 'text', expected: 'a string', schema: v.string() })
}

/** A server URL, or one of `keywords`. */
export function urlOption<Key extends string>(
  key: Key,
  defaultValue: string,
  keywords: readonly string[],
  doc: string,
) {
  return option(key, defaultValue, doc, {
    type: 'text',
    expected: `${quoted(keywords).join(', ')} or a URL such as "http://127.0.0.1:2379"`,
    schema: v.union([v.picklist(keywords), v.pipe(v.string(), v.regex(/^https?:\/\//), v.url())]),
  })
}

/** Marks an option as accepted but without effect. */
export function ignored<T, Key extends string>(option: PdOption<T, Key>): PdOption<T, Key> {
  return { ...option, isIgnored: true }
}
