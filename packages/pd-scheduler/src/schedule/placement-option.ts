import type { StoreLabel } from '@stratakv/core'
import { formatGoDuration, parseGoDuration } from '../go-duration.ts'
import { isLabelKey, isLabelValue } from '../stores.ts'

/** One PD option: its name, default and description, and how its values are validated and formatted. */
export interface PlacementOption<T, Key extends string = string> {
  /** PD's name with its section, as in the configuration file: `schedule.leader-schedule-limit`. */
  readonly key: Key
  readonly default: T
  /** The user-facing description, usually one sentence. */
  readonly doc: string
  /** The value type. Durations are in milliseconds. */
  readonly type: 'number' | 'flag' | 'duration' | 'names' | 'labels' | 'text'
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

/** Default upper bound for counts. */
const maxCount = 1_000_000_000

export function countOption<Key extends string>(
  key: Key,
  defaultValue: number,
  doc: string,
  { min = 0, max = maxCount }: { readonly min?: number; readonly max?: number } = {},
): PlacementOption<number, Key> {
  return {
    ...{ key, default: defaultValue, doc, type: 'number', isIgnored: false },
    expected: `an integer from ${min} to ${max}`,
    ...withoutParsing((value: unknown) => Number.isInteger(value) && isInRange(value, min, max)),
    format: (value) => value,
  }
}

export function numberOption<Key extends string>(
  key: Key,
  defaultValue: number,
  doc: string,
): PlacementOption<number, Key> {
  return {
    ...{ key, default: defaultValue, doc, type: 'number', isIgnored: false },
    expected: 'a non-negative number',
    ...withoutParsing((value: unknown) => isInRange(value, 0, Number.MAX_VALUE)),
    format: (value) => value,
  }
}

/** A number from 0 to 1. */
export function fractionOption<Key extends string>(
  key: Key,
  defaultValue: number,
  doc: string,
): PlacementOption<number, Key> {
  return {
    ...numberOption(key, defaultValue, doc),
    expected: 'a number from 0 to 1',
    ...withoutParsing((value: unknown) => isInRange(value, 0, 1)),
  }
}

export function booleanOption<Key extends string>(
  key: Key,
  defaultValue: boolean,
  doc: string,
): PlacementOption<boolean, Key> {
  return {
    ...{ key, default: defaultValue, doc, type: 'flag', isIgnored: false },
    expected: 'true or false',
    parse: (value) => {
      if (value === true || value === 'true') return true
      return value === false || value === 'false' ? false : undefined
    },
    isValid: (value) => typeof value === 'boolean',
    format: String,
  }
}

/** @param min the minimum, as a duration string */
export function durationOption<Key extends string>(
  key: Key,
  defaultText: string,
  min: string,
  doc: string,
): PlacementOption<number, Key> {
  const minMs = parseGoDuration(min)!
  const isValid = (ms: number | undefined) => isInRange(ms, minMs, Number.MAX_SAFE_INTEGER)
  return {
    ...{ key, default: parseGoDuration(defaultText)!, doc, type: 'duration', isIgnored: false },
    expected: `a duration such as "${defaultText}", at least ${min}`,
    parse: (value) => {
      const ms = typeof value === 'string' ? parseGoDuration(value) : undefined
      return isValid(ms) ? ms : undefined
    },
    isValid,
    format: formatGoDuration,
  }
}

export function nameListOption<Key extends string>(key: Key, doc: string): PlacementOption<readonly string[], Key> {
  const isValid = (list: unknown): list is readonly string[] => Array.isArray(list) && list.every(isLabelKey)
  return {
    ...{ key, default: [], doc, type: 'names', isIgnored: false },
    expected: 'a list of names such as ["zone", "host"]',
    parse: (value) => {
      if (value === '') return []
      const list = typeof value === 'string' ? value.split(',') : value
      return isValid(list) ? list : undefined
    },
    isValid,
    format: (value) => value.join(','),
  }
}

export function labelListOption<Key extends string>(
  key: Key,
  doc: string,
): PlacementOption<readonly StoreLabel[], Key> {
  return {
    ...{ key, default: [], doc, type: 'labels', isIgnored: false },
    expected: 'a list of labels such as [{ key = "zone", value = "z1" }]',
    ...withoutParsing(
      (value: unknown) =>
        Array.isArray(value) && value.every((label) => isLabelKey(label?.key) && isLabelValue(label.value)),
    ),
    format: (value) => value.map(({ key, value }) => ({ key, value })),
  }
}

export function enumOption<Key extends string, T extends string>(
  key: Key,
  defaultValue: T,
  choices: readonly T[],
  doc: string,
): PlacementOption<T, Key> {
  return {
    ...{ key, default: defaultValue, doc, type: 'text', isIgnored: false },
    expected: choices.map((each) => JSON.stringify(each)).join(' or '),
    ...withoutParsing((value: unknown) => choices.includes(value as T)),
    format: (value) => value,
  }
}

export function stringOption<Key extends string>(
  key: Key,
  defaultValue: string,
  doc: string,
): PlacementOption<string, Key> {
  return {
    ...{ key, default: defaultValue, doc, type: 'text', isIgnored: false },
    expected: 'a string',
    ...withoutParsing((value: unknown) => typeof value === 'string'),
    format: (value) => value,
  }
}

/** A server URL, or one of the keywords in `keywords`. */
export function urlOption<Key extends string>(
  key: Key,
  defaultValue: string,
  keywords: readonly string[],
  doc: string,
): PlacementOption<string, Key> {
  const isUrl = (value: string) => /^https?:\/\//.test(value) && URL.canParse(value)
  return {
    ...stringOption(key, defaultValue, doc),
    expected: `${keywords.map((word) => JSON.stringify(word)).join(', ')} or a URL such as "http://127.0.0.1:2379"`,
    ...withoutParsing((value: unknown) => typeof value === 'string' && (keywords.includes(value) || isUrl(value))),
  }
}

/** Marks an option as accepted but without effect. */
export function ignored<T, Key extends string>(option: PlacementOption<T, Key>): PlacementOption<T, Key> {
  return { ...option, isIgnored: true }
}

/** Creates the `parse` and `isValid` functions of an option whose values are validated but need no conversion. */
function withoutParsing<T>(isValid: (value: unknown) => boolean): Pick<PlacementOption<T>, 'parse' | 'isValid'> {
  return { isValid, parse: (value) => (isValid(value) ? (value as T) : undefined) }
}

function isInRange(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && value >= min && value <= max
}
