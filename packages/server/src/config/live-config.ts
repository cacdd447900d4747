import { isDeepStrictEqual } from 'node:util'
import { checkArgument, is, StrataError } from '@stratakv/core'
import { checkConfigArgument } from './config.ts'
import { type Config, type ConfigKeyName, configKeys } from './keys.ts'
import { checkRelatedKeys } from './related-keys.ts'

/** The keys that can change while the node runs. The parts of the node read them each time that they need them. */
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

/** A change of the configuration was refused as a whole. Nothing has changed. */
export class ConfigChangeError extends StrataError {
  readonly code = 'SERVER_CONFIG_CHANGE'
}

/** The change has taken effect, but is not in the configuration file: it is lost when the node restarts. */
export class ConfigNotSavedError extends StrataError {
  readonly code = 'SERVER_CONFIG_NOT_SAVED'
}

/** New values of keys, in the form in which the configuration file has them. */
export type ConfigChanges = ReadonlyMap<ConfigKeyName, unknown>

/** Writes changes into the configuration file. */
export type SaveConfig = (changes: ConfigChanges) => Promise<void>

/** Reads the configuration file anew, with the defaults of keys that it does not have. @throws ConfigFileError, ConfigValueError */
export type LoadConfig = () => Promise<Config>

/** The configuration of a running node, of which some keys can change. */
export class LiveConfig {
  #current: Config
  readonly #save: SaveConfig | undefined
  readonly #load: LoadConfig | undefined
  /** Changes are saved one after another. Otherwise two of them could write the file from the same old contents. */
  #saving: Promise<void> = Promise.resolve()

  readonly #followers: ((config: Config) => void)[] = []

  /** `save` and `load` absent: there is no file, and changes last as long as the node runs. */
  constructor(config: Config, save?: SaveConfig, load?: LoadConfig) {
    checkConfigArgument(config)
    checkArgument('save', save, is.optional(is.function))
    checkArgument('load', load, is.optional(is.function))
    this.#current = config
    this.#save = save
    this.#load = load
  }

  /** The present values. Do not keep this object if a key of {@link onlineKeys} matters. */
  get current(): Config {
    return this.#current
  }

  /** Calls `follower` after each change, for parts that do not read the values each time. */
  follow(follower: (config: Config) => void): void {
    checkArgument('follower', follower, is.function)
    this.#followers.push(follower)
  }

  /**
   * Takes the values that somebody has written into the configuration file since the start. Keys that cannot change while the node runs keep
   * theirs until the restart.
   *
   * @returns the keys for which the file has another value than the node runs with
   * @throws ConfigChangeError without a file, and what {@link LoadConfig} throws. Nothing has changed then
   */
  async reload(): Promise<ConfigKeyName[]> {
    if (this.#load === undefined) throw new ConfigChangeError('this node has no configuration file')
    const loaded = await this.#load()
    const changed = { ...this.#current, ...Object.fromEntries(onlineKeys.map((key) => [key, loaded[key]])) }
    checkRelatedKeys(changed)
    this.#replace(changed)
    return (Object.keys(configKeys) as ConfigKeyName[]).filter((key) => !isDeepStrictEqual(loaded[key], changed[key]))
  }

  #replace(config: Config): void {
    this.#current = config
    for (const follower of this.#followers) follower(config)
  }

  /**
   * Checks all values, applies all of them, and saves them. A text may stand for a number or a boolean, as TiKV's tools send it.
   *
   * @throws ConfigChangeError, ConfigNotSavedError
   */
  async change(values: Readonly<Record<string, unknown>>): Promise<void> {
    checkArgument('values', values, is.record)
    const next: Record<string, unknown> = {}
    const changes = new Map<ConfigKeyName, unknown>()
    const refusals: string[] = []
    for (const [key, value] of Object.entries(values)) {
      try {
        if (!isOnline(key)) throw new ConfigChangeError(`configuration key ${key} cannot change while the node runs`)
        next[key] = parseOnline(key, value)
        changes.set(key, configKeys[key].show(next[key] as never))
      } catch (error) {
        if (!(error instanceof StrataError)) throw error
        refusals.push(error.message)
      }
    }
    const changed: Config = { ...this.#current, ...next }
    try {
      checkRelatedKeys(changed)
    } catch (error) {
      refusals.push((error as Error).message)
    }
    if (refusals.length > 0) throw new ConfigChangeError(refusals.join('\n'))
    this.#replace(changed)
    const saved = this.#saving.then(() => this.#save?.(changes))
    this.#saving = saved.catch(() => {})
    try {
      await saved
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new ConfigNotSavedError(`the change has taken effect, but is lost at a restart: ${reason}`, { cause })
    }
  }
}

/** @throws ConfigValueError */
function parseOnline(key: OnlineKey, value: unknown): unknown {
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
