import { checkArgument, is } from '@stratakv/core/internal'
import { loadLevenshtein, loadToml } from '../../commonjs.cjs'
import { CompositionError } from './composition-error.ts'
import { ConfigValueError, ConfigValuesError, configFileError } from './errors.ts'
import type { ConfigKey, ConfigKeys } from './key-types.ts'
import { type Config, type ConfigInput, configKeys } from './keys.ts'
import { checkRelatedKeys, dependentDefaults } from './related-keys.ts'

/** An unrecognized key in the config file. */
export interface UnknownKey {
  readonly key: string
  /** The existing key with the most similar spelling, if there is one. */
  readonly nearest: string | undefined
}

/** The result of validating a config file. */
export interface CheckedConfig {
  readonly config: Config
  readonly unknownKeys: readonly UnknownKey[]
}

/** A config key as `stratakv config` and the docs describe it. */
export interface KeyDescription {
  readonly key: string
  /** The default as JSON, in the format of the config file. */
  readonly default: string
  readonly doc: string
  readonly isOnline: boolean
}

/** Keys that only older versions of TiKV had. They have no effect, and cause no warning. */
const legacyKeys: ReadonlySet<string> = new Set(['pessimistic-txn.enabled'])

/**
 * Matches security settings, including those placed in the wrong section. A misplaced setting would otherwise cause
 * only an unknown-key warning, and the node would run without TLS.
 */
const securityKeyPattern = /(^|\.)(security(\.|$)|(ca|cacert|cert|key)-path$|cert-allowed-cn$)/i

/**
 * Unimplemented TiKV and PD security settings, mapped to the values that request no protection. Only those are accepted.
 */
const securityOffValues = new Map<string, readonly unknown[]>([
  ['security.cacert-path', ['']],
  ['security.encryption.data-encryption-method', ['plaintext']],
  ['security.encryption.data-key-rotation-period', ['7d', '168h']],
  ['security.encryption.enable-file-dictionary-log', [true, false]],
  ['security.encryption.master-key.type', ['plaintext']],
  ['security.encryption.previous-master-key.type', ['plaintext']],
])

/** Maximum edit distance between an unknown key and the suggested one. */
const maxSuggestionDistance = 6

/** The config keys of a node: the core keys and those of its modules. Create one with `configSchema`. */
export class ConfigSchema {
  /** All keys by dotted name. */
  readonly keys: ReadonlyMap<string, ConfigKey>

  /** @throws CompositionError if a module declares a key that already exists */
  constructor(modules: readonly { readonly name: string; readonly config?: ConfigKeys }[]) {
    const keys = new Map<string, ConfigKey>(Object.entries(configKeys))
    for (const { name, config = {} } of modules) {
      for (const [key, definition] of Object.entries(config)) {
        // In TOML, a name is either a value or a table.
        const other = [...keys.keys()].find((each) => `${each}.`.startsWith(`${key}.`) || key.startsWith(`${each}.`))
        if (other !== undefined)
          throw new CompositionError(`module ${name}`, `its config key ${key} conflicts with the key ${other}`)
        keys.set(key, definition)
      }
    }
    this.keys = keys
  }

  /**
   * Validates the values of a config file, keyed by dotted name such as `storage.data-dir`, and fills in the defaults.
   * Unknown keys are returned and not rejected, because TiKV's files contain many keys that StrataKV does not need.
   *
   * @throws ConfigValueError for one invalid value or unimplemented `security.*` key, ConfigValuesError for several
   */
  check(values: ReadonlyMap<string, unknown>): CheckedConfig {
    checkArgument('values', values, is.implementing('Map', 'has', 'get'))
    const parsed = new Map<string, unknown>()
    const unknownKeys: UnknownKey[] = []
    const errors: ConfigValueError[] = []
    for (const [key, value] of values) {
      const definition = this.keys.get(key)
      try {
        if (definition !== undefined) parsed.set(key, definition.parse(key, value))
        else if (!securityOffValues.get(key)?.includes(value)) this.#checkUnknownKey(key)
      } catch (error) {
        if (!(error instanceof ConfigValueError)) throw error
        errors.push(error)
      }
      if (definition === undefined && !legacyKeys.has(key)) unknownKeys.push({ key, nearest: this.#nearestKey(key) })
    }
    if (errors.length > 1) throw new ConfigValuesError(errors)
    if (errors[0] !== undefined) throw errors[0]
    return { config: this.#withDefaults(parsed, values), unknownKeys }
  }

  /**
   * Validates values set programmatically, in the units of {@link Config} (bytes, milliseconds), and fills in the
   * defaults.
   *
   * @throws ConfigValueError for the first invalid value or unknown key
   */
  complete(overrides: ConfigInput = {}): Config {
    checkArgument('config', overrides, is.record)
    const values = new Map<string, unknown>()
    for (const [key, value] of Object.entries(overrides)) {
      const definition = this.keys.get(key)
      if (definition === undefined) {
        this.#checkUnknownKey(key)
        const nearest = this.#nearestKey(key)
        const advice = `${nearest === undefined ? '' : `did you mean ${nearest}? Otherwise, `}add the module that declares it`
        throw new ConfigValueError(key, value, `this key to be unset, because it is unknown: ${advice}`)
      }
      if (value === undefined) continue
      // A duration is a number in `Config` but a string in the file, which is the format that `parse` expects.
      const isParsed =
        typeof value === typeof definition.default || (definition.default === 'auto' && typeof value === 'number')
      const parsed = definition.parse(key, isParsed ? definition.format(value) : value)
      if (typeof parsed === 'number' && parsed !== value)
        throw new ConfigValueError(key, value, `an integer number of bytes or milliseconds, such as ${parsed}`)
      // The copy keeps the caller from mutating a list or table after its validation.
      values.set(key, parsed === value ? structuredClone(parsed) : parsed)
    }
    return this.#withDefaults(values, new Map(Object.entries(overrides)))
  }

  /**
   * Returns a complete config as nested tables, with values formatted as in the file. TiKV's `/config` has the same
   * shape. Secrets are included unless `redact` is set.
   */
  toTables(config: Config, options: { readonly redact?: boolean } = {}): Record<string, unknown> {
    checkArgument('options', options, is.options<typeof options>({ redact: is.boolean }))
    const values: ConfigInput = this.complete(config)
    return nestTables(
      [...this.keys].map(([key, definition]) => {
        const isRedacted = options.redact && definition.isSecret && values[key] !== definition.default
        return [key, isRedacted ? '******' : definition.format(values[key])]
      }),
    )
  }

  /** Formats a config as TOML, including secrets. */
  toToml(config: Config): string {
    return loadToml().stringify(this.toTables(config))
  }

  /** Describes every key. */
  describe(): readonly KeyDescription[] {
    return [...this.keys].map(([key, definition]) => ({
      key,
      default: JSON.stringify(definition.format(definition.default)),
      doc: definition.doc,
      isOnline: definition.isOnline ?? false,
    }))
  }

  #withDefaults(values: ReadonlyMap<string, unknown>, given: ReadonlyMap<string, unknown>): Config {
    const defaults = [...this.keys].map(([key, definition]) => [key, definition.default])
    const config = Object.fromEntries([...defaults, ...values]) as Config
    const resolved = { ...config, ...dependentDefaults(config) }
    checkRelatedKeys(resolved, given)
    return resolved
  }

  /** Rejects an unknown security setting, which must not be ignored. */
  #checkUnknownKey(key: string): void {
    if (securityKeyPattern.test(key)) {
      const intended = `security.${key.split('.').at(-1)!.replace('cacert', 'ca')}`
      const nearest = this.keys.has(intended) ? intended : this.#nearestKey(key)
      const advice = nearest === undefined ? 'remove it to run without that protection' : `did you mean ${nearest}?`
      // The value is left out of the message because it may be a credential.
      throw new ConfigValueError(
        key,
        '******',
        `this key to be unset, because this security setting is not implemented: ${advice}`,
      )
    }
  }

  #nearestKey(key: string): string | undefined {
    const { closest, distance } = loadLevenshtein()
    const nearest = closest(key, [...this.keys.keys()])
    return distance(key, nearest) <= maxSuggestionDistance ? nearest : undefined
  }
}

/** Converts values keyed by dotted name to nested tables. */
export function nestTables(values: Iterable<readonly [string, unknown]>): Record<string, unknown> {
  const root: Record<string, unknown> = {}
  for (const [key, value] of values) {
    const path = key.split('.')
    const leaf = path.pop()!
    let table = root
    for (const name of path) {
      if (!Object.hasOwn(table, name)) Object.defineProperty(table, name, { value: {}, enumerable: true })
      table = table[name] as Record<string, unknown>
    }
    table[leaf] = value
  }
  return root
}

/**
 * Parses TOML into values keyed by dotted name. A table is not flattened if `schema` has a key of that name, such as
 * `server.labels`. `path` is used only in errors.
 *
 * @throws SERVER_CONFIG_FILE with the position of the syntax error
 */
export function readToml(path: string, source: string, schema = new ConfigSchema([])): Map<string, unknown> {
  checkArgument('path', path, is.string)
  checkArgument('source', source, is.string)
  checkArgument('schema', schema, is.implementing('ConfigSchema', 'check'))
  const values = new Map<string, unknown>()
  const flatten = (table: object, prefix: string) => {
    for (const [name, value] of Object.entries(table)) {
      const isTable = typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
      if (isTable && !schema.keys.has(prefix + name)) flatten(value, `${prefix}${name}.`)
      else values.set(prefix + name, value)
    }
  }
  try {
    flatten(loadToml().parse(source), '')
  } catch (cause) {
    if (!(cause instanceof loadToml().TomlError)) throw cause
    throw configFileError(path, `line ${cause.line}, column ${cause.column}: not valid TOML`, { cause })
  }
  return values
}
