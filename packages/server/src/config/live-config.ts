import { isDeepStrictEqual } from 'node:util'
import { checkArgument, is, StrataError } from '@stratakv/core'
import { checkConfigArgument } from './config.ts'
import { type Config, type ConfigKeyName, configKeys } from './keys.ts'
import { checkRelatedKeys } from './related-keys.ts'

/** The keys that can be changed online. Components read their current values on each use. */
export const onlineKeys = [
  'continuous-profiling.enable',
  'continuous-profiling.interval',
  'continuous-profiling.merged-retention',
  'continuous-profiling.overload-delay',
  'continuous-profiling.retention',
  'continuous-profiling.size-limit',
  'dashboard.loop-stall-threshold',
  'dashboard.slow-command-threshold',
  'pessimistic-txn.wait-for-lock-timeout',
  'pessimistic-txn.wake-up-delay-duration',
  'pessimistic-txn.pipelined',
  'pessimistic-txn.in-memory',
  'server.graceful-shutdown-timeout',
  'storage.flow-control.enable',
  'storage.flow-control.policy',
  'storage.flow-control.memtables-threshold',
  'storage.flow-control.l0-files-threshold',
  'storage.flow-control.soft-pending-compaction-bytes-limit',
  'storage.flow-control.hard-pending-compaction-bytes-limit',
  'storage.reserve-space',
  'storage.scheduler-pending-write-threshold',
  'storage.ttl-check-poll-interval',
] as const satisfies readonly ConfigKeyName[]

type OnlineKey = (typeof onlineKeys)[number]

/** A config change was rejected. None of the requested values were applied. */
export class ConfigChangeError extends StrataError {
  readonly code = 'SERVER_CONFIG_CHANGE'
}

/** The change has taken effect, but is not in the configuration file: it is lost when the node restarts. */
export class ConfigNotSavedError extends StrataError {
  readonly code = 'SERVER_CONFIG_NOT_SAVED'
}

/** New values by key, formatted as in the config file. */
export type ConfigChanges = ReadonlyMap<ConfigKeyName, unknown>

/** Writes changes into the configuration file. */
export type SaveConfig = (changes: ConfigChanges) => Promise<void>

/** Reads the config file again, filling in defaults. @throws ConfigFileError, ConfigValueError */
export type LoadConfig = () => Promise<Config>

/** The config of a running node, some of whose keys can be changed online. */
export class LiveConfig {
  #current: Config
  readonly #save: SaveConfig | undefined
  readonly #load: LoadConfig | undefined
  /** Saves are serialized, so that concurrent changes do not overwrite each other in the file. */
  #saving: Promise<void> = Promise.resolve()

  readonly #listeners: ((config: Config) => void)[] = []

  /** Without `save` and `load` there is no config file, and changes are lost at restart. */
  constructor(config: Config, save?: SaveConfig, load?: LoadConfig) {
    checkConfigArgument(config)
    checkArgument('save', save, is.optional(is.function))
    checkArgument('load', load, is.optional(is.function))
    this.#current = config
    this.#save = save
    this.#load = load
  }

  /**
   * The current values. A change replaces this object, so do not cache it if you read any of the {@link onlineKeys}.
   */
  get current(): Config {
    return this.#current
  }

  /** Calls `listener` after each change, for components that cache values. */
  onChange(listener: (config: Config) => void): void {
    checkArgument('listener', listener, is.function)
    this.#listeners.push(listener)
  }

  /**
   * Reloads the config file and applies its online keys. Other keys keep their values until the next restart.
   *
   * @returns the keys whose values in the file still differ from the running config
   * @throws ConfigChangeError if there is no file, or an error of {@link LoadConfig}; the config is then unchanged
   */
  async reload(): Promise<ConfigKeyName[]> {
    if (this.#load === undefined) throw new ConfigChangeError('this node has no configuration file')
    const loaded = await this.#load()
    const updated = { ...this.#current, ...Object.fromEntries(onlineKeys.map((key) => [key, loaded[key]])) }
    checkRelatedKeys(updated)
    this.#replace(updated)
    return (Object.keys(configKeys) as ConfigKeyName[]).filter((key) => !isDeepStrictEqual(loaded[key], updated[key]))
  }

  #replace(config: Config): void {
    this.#current = config
    for (const listener of this.#listeners) listener(config)
  }

  /**
   * Validates, applies and saves all values. Numbers and booleans may be given as strings, as TiKV's tools send them.
   *
   * @throws ConfigChangeError, ConfigNotSavedError
   */
  async change(values: Readonly<Record<string, unknown>>): Promise<void> {
    checkArgument('values', values, is.record)
    const parsedValues: Record<string, unknown> = {}
    const changes = new Map<ConfigKeyName, unknown>()
    const rejections: string[] = []
    for (const [key, value] of Object.entries(values)) {
      try {
        if (!isOnline(key)) throw new ConfigChangeError(`configuration key ${key} cannot be changed online`)
        parsedValues[key] = parseOnlineValue(key, value)
        changes.set(key, configKeys[key].format(parsedValues[key] as never))
      } catch (error) {
        if (!(error instanceof StrataError)) throw error
        rejections.push(error.message)
      }
    }
    const updated: Config = { ...this.#current, ...parsedValues }
    try {
      checkRelatedKeys(updated)
    } catch (error) {
      rejections.push((error as Error).message)
    }
    if (rejections.length > 0) throw new ConfigChangeError(rejections.join('\n'))
    this.#replace(updated)
    const saved = this.#saving.then(() => this.#save?.(changes))
    this.#saving = saved.catch(() => {})
    try {
      await saved
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new ConfigNotSavedError(`the change was applied but not saved, and will be lost at restart: ${reason}`, {
        cause,
      })
    }
  }
}

/** @throws ConfigValueError */
function parseOnlineValue(key: OnlineKey, value: unknown): unknown {
  try {
    return configKeys[key].parse(key, value)
  } catch (error) {
    if (typeof value !== 'string' || !/^(true|false|\d+)$/.test(value)) throw error
    return configKeys[key].parse(key, JSON.parse(value))
  }
}

function isOnline(key: string): key is OnlineKey {
  return (onlineKeys as readonly string[]).includes(key)
}
