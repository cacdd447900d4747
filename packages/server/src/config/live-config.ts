import { isDeepStrictEqual } from 'node:util'
import { type Logger, StrataError, silentLogger } from '@stratakv/core'
import { checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { ConfigError } from './config-error.ts'
import { type ConfigChanges, loadConfigFile, saveConfigFile } from './config-file.ts'
import type { ConfigSchema } from './config-schema.ts'
import type { ConfigKey } from './key-types.ts'
import type { Config, ConfigInput } from './keys.ts'
import { checkRelatedKeys } from './related-keys.ts'

/** The config of a running node, some of whose keys can be changed online. */
export class LiveConfig<Values extends Config = Config> {
  /** The keys of this node. */
  readonly schema: ConfigSchema
  #current: Values
  #persistent: Values
  /** The values at startup, before `resolve`. */
  readonly #initial: ConfigInput
  readonly #file: string | undefined
  readonly #logger: Logger
  /** Saves are serialized, so that concurrent changes do not overwrite each other in the file. */
  #saving: Promise<void> = Promise.resolve()
  readonly #listeners: ((config: Config) => void)[] = []
  readonly #checks: ((config: Config) => void)[] = [checkRelatedKeys]

  /**
   * @param file path of the config file. If `undefined`, changes are lost at restart.
   * @internal
   */
  constructor(schema: ConfigSchema, config: Values, file?: string, logger: Logger = silentLogger()) {
    this.schema = schema
    this.#current = config
    this.#persistent = config
    this.#initial = config
    this.#file = file
    this.#logger = logger
  }

  /** The current values. A change replaces this object, so do not cache it if you read a key that can change online. */
  get current(): Values {
    return this.#current
  }

  /**
   * The values without the changes that were made with `persist: false`.
   * @internal
   */
  get persistent(): Values {
    return this.#persistent
  }

  /**
   * Replaces values such as `auto` with those that the node has chosen at startup.
   * @internal
   */
  resolve(values: Partial<Config>): void {
    this.#current = { ...this.#current, ...values }
    this.#persistent = { ...this.#persistent, ...values }
  }

  /**
   * Rejects the changes and reloads for whose result `check` throws.
   * @internal
   */
  addCheck(check: (config: Config) => void): void {
    this.#checks.push(check)
  }

  /** Calls `listener` after each change, for components that cache values. Its errors are logged. */
  onChange(listener: (config: Values) => void): void {
    checkArgument('listener', listener, is.function)
    this.#listeners.push(listener as (config: Config) => void)
  }

  /**
   * Reloads the config file and applies its online keys. Other keys keep their values until the next restart.
   *
   * @returns the keys whose values in the file still differ from the running config
   * @throws SERVER_CONFIG_CHANGE if there is no file, SERVER_CONFIG_FILE, ConfigValueError; the config is then unchanged
   */
  async reload(): Promise<string[]> {
    if (this.#file === undefined) throw new ConfigError('SERVER_CONFIG_CHANGE', 'this node has no configuration file')
    const loaded: ConfigInput = await loadConfigFile(this.#file, this.schema)
    const online = [...this.schema.keys].filter(([, { isOnline }]) => isOnline).map(([key]) => [key, loaded[key]])
    const updated = { ...this.#current, ...Object.fromEntries(online) }
    for (const check of this.#checks) check(updated)
    this.#persistent = updated
    this.#replace(updated)
    const differs = (key: string, values: ConfigInput) => !isDeepStrictEqual(loaded[key], values[key])
    return [...this.schema.keys.keys()].filter((key) => differs(key, updated) && differs(key, this.#initial))
  }

  #replace(config: Values): void {
    this.#current = config
    // A failing listener must not keep the change from the others, or from the file.
    const notify = async (listener: (config: Config) => void) => listener(config)
    for (const listener of this.#listeners)
      notify(listener).catch((error) => this.#logger.error('failed to apply a config change', { error: String(error) }))
  }

  /**
   * Validates, applies and saves all values. Numbers and booleans may be given as strings, as TiKV's tools send them.
   *
   * @param options.persist if false, the config file is left alone, so a restart or a reload undoes the change. Default: true
   * @throws SERVER_CONFIG_CHANGE, SERVER_CONFIG_NOT_SAVED
   */
  async change(values: Readonly<Record<string, unknown>>, options: { readonly persist?: boolean } = {}): Promise<void> {
    checkArgument('values', values, is.record)
    checkArgument('options', options, is.options<typeof options>({ persist: is.boolean }))
    const parsedValues: Record<string, unknown> = {}
    const changes = new Map<string, unknown>()
    const rejections: string[] = []
    for (const [key, value] of Object.entries(values)) {
      try {
        const definition = this.schema.keys.get(key)
        if (definition === undefined) throw new ConfigError('SERVER_CONFIG_CHANGE', `unknown configuration key ${key}`)
        if (!definition.isOnline)
          throw new ConfigError('SERVER_CONFIG_CHANGE', `configuration key ${key} cannot be changed online`)
        parsedValues[key] = parseOnlineValue(definition, key, value)
        changes.set(key, definition.format(parsedValues[key]))
      } catch (error) {
        if (!(error instanceof StrataError)) throw error
        rejections.push(error.message)
      }
    }
    const updated = { ...this.#current, ...parsedValues }
    try {
      for (const check of this.#checks) check(updated)
    } catch (error) {
      rejections.push((error as Error).message)
    }
    if (rejections.length > 0) throw new ConfigError('SERVER_CONFIG_CHANGE', rejections.join('\n'))
    if (options.persist !== false) this.#persistent = { ...this.#persistent, ...parsedValues }
    this.#replace(updated)
    if (options.persist === false) return

    const saved = this.#saving.then(() => this.#save(changes))
    this.#saving = saved.catch(() => {})
    try {
      await saved
    } catch (cause) {
      const reason = errorMessage(cause)
      throw new ConfigError(
        'SERVER_CONFIG_NOT_SAVED',
        `the change was applied but not saved, and will be lost at restart: ${reason}`,
        {
          cause,
        },
      )
    }
  }

  async #save(changes: ConfigChanges): Promise<void> {
    if (this.#file !== undefined) await saveConfigFile(this.#file, changes)
  }
}

/** @throws ConfigValueError */
function parseOnlineValue(definition: ConfigKey, key: string, value: unknown): unknown {
  try {
    return definition.parse(key, value)
  } catch (error) {
    if (typeof value !== 'string' || !/^(true|false|\d+)$/.test(value)) throw error
    return definition.parse(key, JSON.parse(value))
  }
}
