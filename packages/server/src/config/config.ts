import { checkArgument, InvalidArgumentError, is } from '@stratakv/core'
import { distance } from 'fastest-levenshtein'
import { parse as parseToml, stringify as stringifyToml, TomlError } from 'smol-toml'
import { ConfigFileError, ConfigValueError, ConfigValuesError } from './errors.ts'
import type { ConfigKey } from './key-types.ts'
import { type Config, type ConfigKeyName, configKeys } from './keys.ts'
import { checkRelatedKeys, dependentDefaults } from './related-keys.ts'

/** An unrecognized key in the config file. */
export interface UnknownKey {
  readonly key: string
  /** The existing key with the most similar spelling, if there is one. */
  readonly nearest: ConfigKeyName | undefined
}

export interface CheckedConfig {
  readonly config: Config
  readonly unknownKeys: readonly UnknownKey[]
}

const keyNames = Object.keys(configKeys) as ConfigKeyName[]
/** Keys that only older versions of TiKV had. They have no effect, and cause no warning. */
const legacyKeys: ReadonlySet<string> = new Set(['pessimistic-txn.enabled'])
/** Maximum edit distance between an unknown key and the suggested one. */
const maxSuggestionDistance = 6

function keyDefinition(name: ConfigKeyName): ConfigKey<unknown> {
  return configKeys[name] as ConfigKey<unknown>
}

/** Avoids the `in` operator, which would accept inherited property names such as `constructor`. */
function isKnown(key: string): key is ConfigKeyName {
  return Object.hasOwn(configKeys, key)
}

export function defaultConfig(): Config {
  return Object.fromEntries(keyNames.map((name) => [name, keyDefinition(name).default])) as unknown as Config
}

/**
 * Validates the values of a config file, keyed by dotted name such as `storage.data-dir`, and fills in the defaults.
 *
 * @throws ConfigValueError for one invalid value or unimplemented `security.*` key, ConfigValuesError for several
 */
export function checkConfig(values: ReadonlyMap<string, unknown>): CheckedConfig {
  checkArgument('values', values, is.implementing('Map', 'has', 'get'))
  const config: Record<string, unknown> = { ...defaultConfig() }
  const unknownKeys: UnknownKey[] = []
  const errors: ConfigValueError[] = []
  for (const [key, value] of values) {
    if (!isKnown(key)) {
      if (securityKeyPattern.test(key) && !isDisabled(key, value)) errors.push(unsupportedSecurityError(key))
      else if (!legacyKeys.has(key)) unknownKeys.push({ key, nearest: nearestKey(key) })
      continue
    }
    try {
      config[key] = keyDefinition(key).parse(key, value)
    } catch (error) {
      if (!(error instanceof ConfigValueError)) throw error
      errors.push(error)
    }
  }
  if (errors.length > 1) throw new ConfigValuesError(errors)
  if (errors[0] !== undefined) throw errors[0]
  return { config: resolveDependentKeys(config as unknown as Config, (key) => values.has(key)), unknownKeys }
}

/**
 * Validates values set programmatically, in the units of {@link Config} (bytes, milliseconds), and fills in the
 * defaults.
 *
 * @throws ConfigValueError for the first invalid value or unknown key
 */
export function completeConfig(overrides: Partial<Config>): Config {
  checkArgument('config', overrides, is.record)
  const config: Record<string, unknown> = { ...defaultConfig() }
  for (const [name, value] of Object.entries(overrides)) {
    checkValue(name, value)
    // Lists and tables are copied, so that the caller cannot mutate them after validation.
    if (typeof value === 'object') config[name] = Array.isArray(value) ? [...value] : { ...value }
    else if (value !== undefined) config[name] = value
  }
  return resolveDependentKeys(config as unknown as Config, (key) => overrides[key] !== undefined)
}

/**
 * Matches security settings, including those placed in the wrong section. A misplaced setting would otherwise cause
 * only an unknown-key warning, and the node would run without TLS.
 */
const securityKeyPattern = /(^|\.)(security(\.|$)|(ca|cacert|cert|key)-path$|cert-allowed-cn$)/i

/**
 * Unimplemented TiKV and PD security settings, mapped to the values that disable them. Only those values are accepted.
 */
const securityOffValues: ReadonlyMap<string, readonly unknown[]> = new Map([
  ['security.cacert-path', ['']],
  ['security.redact-info-log', [false, 'off']],
  ['security.encryption.data-encryption-method', ['plaintext']],
])

function isDisabled(key: string, value: unknown): boolean {
  return securityOffValues.get(key)?.includes(value) ?? false
}

/** The value is left out of the message because it may be a credential. */
function unsupportedSecurityError(key: string): ConfigValueError {
  const intended = `security.${key.split('.').at(-1)!.replace('cacert', 'ca')}`
  const nearest = isKnown(intended) ? intended : nearestKey(key)
  const advice = nearest === undefined ? 'remove it to run without that protection' : `did you mean ${nearest}?`
  return new ConfigValueError(key, '******', `no value (this security setting is not implemented: ${advice})`)
}

/**
 * Validates the keys and types of a complete configuration. Unlike {@link completeConfig}, this accepts any
 * non-negative number for a size, duration or count, because simulations run nodes with limits far below the supported
 * ranges.
 *
 * @throws InvalidArgumentError, ConfigValueError
 */
export function checkConfigArgument(config: Config): void {
  checkArgument('config', config, is.record)
  for (const [name, value] of Object.entries(config)) {
    const isQuantity =
      isKnown(name) && typeof keyDefinition(name).default === 'number' && name !== 'storage.api-version'
    if (!(isQuantity && typeof value === 'number' && value >= 0)) checkValue(name, value)
  }
  const missing = keyNames.find((name) => config[name] === undefined)
  if (missing !== undefined)
    throw new InvalidArgumentError('config', `has no value for ${missing}; fill in the defaults with completeConfig`)
}

function checkValue(name: string, value: unknown): void {
  if (!isKnown(name) && name.startsWith('security')) throw unsupportedSecurityError(name)
  if (!isKnown(name))
    throw new ConfigValueError(name, value, `no value (unknown key${formatSuggestion(nearestKey(name))})`)
  if (value === undefined) return
  const definition = keyDefinition(name)
  // A duration is a number in `Config` but a string in the file. `parse` expects the file format, so the value is
  // formatted first.
  const parsed = definition.parse(name, typeof value === typeof definition.default ? definition.format(value) : value)
  if (parsed !== value)
    throw new ConfigValueError(name, value, `an integer number of bytes or milliseconds, such as ${parsed}`)
}

/**
 * Fills in the defaults that depend on other keys, and validates the constraints between keys. @throws ConfigValueError
 */
function resolveDependentKeys(config: Config, isSet: (key: ConfigKeyName) => boolean): Config {
  const resolved = { ...config, ...dependentDefaults(config, isSet) }
  checkRelatedKeys(resolved)
  return resolved
}

function formatSuggestion(nearest: ConfigKeyName | undefined): string {
  return nearest === undefined ? '' : `: did you mean ${nearest}?`
}

/**
 * Parses TOML into values keyed by dotted name. `path` is used only in errors.
 *
 * @throws ConfigFileError with the position of the syntax error
 */
export function readToml(path: string, source: string): Map<string, unknown> {
  checkArgument('path', path, is.string)
  checkArgument('source', source, is.string)
  const values = new Map<string, unknown>()
  try {
    flatten(parseToml(source), '', values)
  } catch (cause) {
    if (!(cause instanceof TomlError)) throw cause
    throw new ConfigFileError(path, `line ${cause.line}, column ${cause.column}: not valid TOML`, { cause })
  }
  return values
}

function flatten(table: object, prefix: string, into: Map<string, unknown>): void {
  for (const [name, value] of Object.entries(table)) {
    const key = prefix + name
    const isTable = typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
    if (isTable && !isKnown(key)) flatten(value, `${key}.`, into)
    else into.set(key, value)
  }
}

function nearestKey(key: string): ConfigKeyName | undefined {
  let best: ConfigKeyName | undefined
  let bestDistance = maxSuggestionDistance + 1
  for (const name of keyNames) {
    const edits = distance(key, name)
    if (edits < bestDistance) {
      best = name
      bestDistance = edits
    }
  }
  return best
}

/**
 * Returns the config as nested tables with values formatted as in the file, including secrets. TiKV's `/config` has the
 * same shape.
 */
export function showConfig(config: Config): Record<string, unknown> {
  checkConfigArgument(config)
  return toNestedTables(config)
}

function toNestedTables(config: Config): Record<string, unknown> {
  const root: Record<string, unknown> = {}
  for (const name of keyNames) {
    const path = name.split('.')
    const leaf = path.pop()!
    let table = root
    for (const part of path) {
      table[part] ??= {}
      table = table[part] as Record<string, unknown>
    }
    table[leaf] = keyDefinition(name).format(config[name])
  }
  return root
}

/** Like {@link showConfig}, but with secrets redacted. */
export function redactedConfig(config: Config): Record<string, unknown> {
  const secrets = keyNames.filter(
    (name) => keyDefinition(name).isSecret && config[name] !== keyDefinition(name).default,
  )
  return toNestedTables({ ...config, ...Object.fromEntries(secrets.map((name) => [name, '******'])) })
}

/** Formats the config as TOML, including secrets. */
export function formatConfigToml(config: Config): string {
  return stringifyToml(showConfig(config))
}

/** Returns the name, default and description of every key, for `stratakv config` and the docs. */
export function describeKeys(): readonly { readonly key: string; readonly default: string; readonly doc: string }[] {
  return keyNames.map((name) => ({
    key: name,
    default: JSON.stringify(keyDefinition(name).format(keyDefinition(name).default)),
    doc: keyDefinition(name).doc,
  }))
}
