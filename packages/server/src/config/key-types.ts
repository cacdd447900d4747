import { is } from '@stratakv/core'
import { parseAddress } from './addresses.ts'
import { ConfigValueError } from './errors.ts'
import { formatDuration, formatSize, parseDuration, parseSize } from './quantities.ts'

/** A config key: its default, its description, and how its values are parsed and formatted. */
export interface ConfigKey<T> {
  readonly default: T
  /** Description for operators. If the default differs from TiKV's, the description explains why. */
  readonly doc: string
  /** True if the value must be redacted. */
  readonly isSecret?: boolean
  /** Parses and validates a value from the config file. @throws ConfigValueError naming `key` */
  parse(key: string, value: unknown): T
  /** Formats a value as it appears in the config file and in `/config`. */
  format(value: T): unknown
}

export function path(defaultValue: string, doc: string): ConfigKey<string> {
  return {
    default: defaultValue,
    doc,
    parse(key, value) {
      if (typeof value !== 'string' || value === '') throw new ConfigValueError(key, value, 'a directory path')
      return value
    },
    format: (value) => value,
  }
}

/** A file path, or `""`. `whenEmpty` describes what the empty string means. */
export function optionalPath(
  defaultValue: string,
  doc: string,
  { whenEmpty }: { readonly whenEmpty: string },
): ConfigKey<string> {
  return {
    default: defaultValue,
    doc: `${doc} "" = ${whenEmpty}.`,
    parse(key, value) {
      if (typeof value !== 'string') throw new ConfigValueError(key, value, `a file path, or "" for ${whenEmpty}`)
      return value
    },
    format: (value) => value,
  }
}

/**
 * The address must also be valid in a URL, because connections are opened by URL. This rejects hosts such as
 * `10.0.0.1.5`.
 */
function isAddress(value: unknown): value is string {
  return typeof value === 'string' && parseAddress(value) !== undefined && URL.canParse(`http://${value}`)
}

/**
 * An address, `host:port`. If `optional` is given, the value may be `""`, and `optional.whenEmpty` describes what that
 * means.
 */
export function address(
  defaultValue: string,
  doc: string,
  optional?: { readonly whenEmpty: string },
): ConfigKey<string> {
  const expected = `an address such as "127.0.0.1:20160"${optional ? `, or "" for ${optional.whenEmpty}` : ''}`
  return {
    default: defaultValue,
    doc,
    parse(key, value) {
      if (value === '' && optional !== undefined) return ''
      if (!isAddress(value)) throw new ConfigValueError(key, value, expected)
      return value
    },
    format: (value) => value,
  }
}

export function oneOf<T extends string | number>(defaultValue: T, choices: readonly T[], doc: string): ConfigKey<T> {
  return {
    default: defaultValue,
    doc,
    parse(key, value) {
      const chosen = choices.find((choice) => choice === value)
      if (chosen === undefined)
        throw new ConfigValueError(key, value, choices.map((choice) => JSON.stringify(choice)).join(' or '))
      return chosen
    },
    format: (value) => value,
  }
}

export function flag(defaultValue: boolean, doc: string): ConfigKey<boolean> {
  return {
    default: defaultValue,
    doc,
    parse(key, value) {
      if (typeof value !== 'boolean') throw new ConfigValueError(key, value, 'true or false')
      return value
    },
    format: (value) => value,
  }
}

export function integer(
  defaultValue: number,
  range: { readonly min: number; readonly max: number },
  doc: string,
): ConfigKey<number> {
  return {
    default: defaultValue,
    doc,
    parse(key, value) {
      if (typeof value !== 'number' || !Number.isInteger(value) || value < range.min || value > range.max) {
        throw new ConfigValueError(key, value, `an integer from ${range.min} to ${range.max}`)
      }
      return value
    },
    format: (value) => value,
  }
}

/** A size: `"8MiB"` in the file, a number of bytes in `Config`. */
export function size(
  defaultText: string,
  range: { readonly min: string; readonly max?: string },
  doc: string,
): ConfigKey<number> {
  const min = parseSize(range.min)!
  const max = range.max === undefined ? Number.MAX_SAFE_INTEGER : parseSize(range.max)!
  const expected = `a size such as "${defaultText}", at least ${range.min}${range.max === undefined ? '' : ` and at most ${range.max}`}`
  return {
    default: parseSize(defaultText)!,
    doc,
    parse(key, value) {
      const bytes = typeof value === 'number' ? value : typeof value === 'string' ? parseSize(value) : undefined
      if (bytes === undefined || !Number.isSafeInteger(bytes) || bytes < min || bytes > max) {
        throw new ConfigValueError(key, value, expected)
      }
      return bytes
    },
    format: formatSize,
  }
}

/** A duration: `"10s"` in the file, a number of milliseconds in `Config`. */
export function duration(defaultText: string, min: string, doc: string, max?: string): ConfigKey<number> {
  const minMs = parseDuration(min)!
  const maxMs = max === undefined ? Number.POSITIVE_INFINITY : parseDuration(max)!
  const expected = `a duration such as "${defaultText}", at least ${min}${max === undefined ? '' : ` and at most ${max}`}`
  return {
    default: parseDuration(defaultText)!,
    doc,
    parse(key, value) {
      const durationMs = typeof value === 'string' ? parseDuration(value) : undefined
      if (durationMs === undefined || durationMs < minMs || durationMs > maxMs) {
        throw new ConfigValueError(key, value, expected)
      }
      return durationMs
    },
    format: formatDuration,
  }
}

/**
 * Like {@link duration}, but also accepts an integer number of milliseconds, as TiKV does for some keys that used to be
 * numeric.
 */
export function durationOrMs(defaultText: string, min: string, doc: string): ConfigKey<number> {
  const inner = duration(defaultText, min, doc)
  const parse = (key: string, value: unknown) =>
    inner.parse(key, typeof value === 'number' && Number.isSafeInteger(value) ? `${value}ms` : value)
  return { ...inner, parse }
}

/** A list of host names, without ports. */
export function hostNames(doc: string): ConfigKey<readonly string[]> {
  return {
    default: [],
    doc,
    parse(key, value) {
      const isName = (name: unknown) => typeof name === 'string' && /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(name)
      if (!Array.isArray(value) || !value.every(isName)) {
        throw new ConfigValueError(key, value, 'a list of host names in lower case, such as ["tikv.example.com"]')
      }
      return value as readonly string[]
    },
    format: (value) => value,
  }
}

export function names(doc: string): ConfigKey<readonly string[]> {
  return {
    default: [],
    doc,
    parse(key, value) {
      if (!Array.isArray(value) || value.some((name) => typeof name !== 'string' || name === '')) {
        throw new ConfigValueError(key, value, 'a list of names such as ["client", "tidb"]')
      }
      return value
    },
    format: (value) => value,
  }
}

/** A list of addresses, each `host:port`. */
export function addresses(doc: string): ConfigKey<readonly string[]> {
  return {
    default: [],
    doc,
    parse(key, value) {
      const isList = Array.isArray(value) && value.every(isAddress)
      if (!isList) throw new ConfigValueError(key, value, 'a list of addresses such as ["127.0.0.1:2379"]')
      return value as readonly string[]
    },
    format: (value) => value,
  }
}

// Both patterns are the same as PD's (server/config/util.go), because PD rejects a store with invalid labels.
const labelNamePattern = /^\$?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$/
const labelValuePattern = /^[-A-Za-z0-9_./]+$/

/** Store labels: a table of string values. */
export function labels(doc: string): ConfigKey<Readonly<Record<string, string>>> {
  return {
    default: {},
    doc,
    parse(key, value) {
      const isTable = is.record(value) === undefined
      const isLabel = ([name, text]: [string, unknown]) =>
        labelNamePattern.test(name) && typeof text === 'string' && labelValuePattern.test(text)
      if (!isTable || !Object.entries(value as object).every(isLabel)) {
        throw new ConfigValueError(
          key,
          value,
          'a table such as { zone = "a", host = "b1" }, with letters, digits and the characters - _ . /',
        )
      }
      return value as Readonly<Record<string, string>>
    },
    format: (value) => value,
  }
}
