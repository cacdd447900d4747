import type { Clock } from '@stratakv/core'
import { checkArgument } from '@stratakv/core/internal'
import type { PdConfig, PdOption, PdOptionName } from '@stratakv/pd-scheduler'
import {
  checkRelatedOptions,
  hasOnlyKnownOptions,
  pdOptionNames,
  pdOptions,
  resolvePdConfig,
} from '@stratakv/pd-scheduler/internal'
import { isNonNegative } from '../argument-checks.ts'
import type { Metadata } from '../metadata.ts'
import { encodeJson, metadataKeys, type PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'

export interface PersistOptionsDeps {
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly queue: SerialQueue
  readonly clock: Clock
}

/** An option value with a TTL. Persisted as JSON. */
export interface TemporaryOption {
  readonly value: unknown
  /** Expiry time in Unix ms. */
  readonly untilMs: number
}

/** An option whose startup value is overridden by a run-time change. Both values are in PD's JSON format. */
export interface OverriddenOption {
  readonly key: string
  readonly startup: unknown
  /** The value that was set at run time. */
  readonly changed: unknown
}

/**
 * The persisted JSON. Options are keyed by PD's config keys, so renaming an option in the code does not change the
 * format.
 */
interface SavedSettings {
  readonly changed: Readonly<Record<string, unknown>>
  readonly temporary: Readonly<Record<string, TemporaryOption>>
}

type TemporaryOptions = ReadonlyMap<PdOptionName, TemporaryOption>

/**
 * The effective scheduling options. As in PD, run-time changes are persisted and override the startup options. Values
 * with a TTL override both until they expire.
 */
export class PersistOptions {
  readonly #deps: PersistOptionsDeps
  /** The startup options, usually from the configuration file. */
  readonly startup: Partial<PdConfig>
  #changed: Partial<PdConfig>
  #temporary: TemporaryOptions
  #current: PdConfig
  /** The earliest expiry time of the temporary values, in Unix ms. */
  #nextExpiryMs = 0

  /** @param startup the startup options @throws InvalidPdConfigError */
  constructor(deps: PersistOptionsDeps, startup: Partial<PdConfig>) {
    this.#deps = deps
    this.startup = startup
    resolvePdConfig(startup)
    const saved = deps.values.json<Partial<SavedSettings>>(metadataKeys.config)
    // Another StrataKV version may have persisted unknown options or out-of-range values. Those are ignored.
    const isValidValue = (name: PdOptionName, value: unknown) =>
      value !== undefined && (pdOptions[name].isValid as (value: unknown) => boolean)(value)
    this.#changed = Object.fromEntries(
      pdOptionNames
        .map((name) => [name, saved?.changed?.[pdOptions[name].key]] as const)
        .filter(([name, value]) => isValidValue(name, value)),
    )
    this.#temporary = new Map(
      pdOptionNames.flatMap((name) => {
        const option = saved?.temporary?.[pdOptions[name].key]
        return option !== undefined && isValidValue(name, option.value) ? [[name, option] as const] : []
      }),
    )
    this.#current = this.#computeEffective()
  }

  /** The current options. Do not retain this object: each change creates a new one. */
  get current(): PdConfig {
    if (this.#deps.clock.unixMs() >= this.#nextExpiryMs) this.#current = this.#computeEffective()
    return this.#current
  }

  /** The options that were changed at run time, without the temporary ones. */
  get changed(): Partial<PdConfig> {
    return this.#changed
  }

  /** True if the option was set explicitly, in the configuration file or at run time, even if to its default value. */
  isSet(name: PdOptionName): boolean {
    return this.startup[name] !== undefined || this.#changed[name] !== undefined || this.isTemporary(name)
  }

  /** Options whose startup value has no effect, because a different value was set at run time. */
  get overridden(): readonly OverriddenOption[] {
    const names = (Object.keys(this.#changed) as PdOptionName[]).filter((name) => this.startup[name] !== undefined)
    const formatted = names.map((name) => {
      const { key, format } = pdOptions[name] as PdOption<unknown>
      return { key, startup: format(this.startup[name]), changed: format(this.#changed[name]) }
    })
    return formatted.filter(({ startup, changed }) => JSON.stringify(startup) !== JSON.stringify(changed))
  }

  /** True while the option has a temporary value. */
  isTemporary(name: PdOptionName): boolean {
    return (this.#temporary.get(name)?.untilMs ?? 0) > this.#deps.clock.unixMs()
  }

  /** Validates, persists and applies the changes atomically. @throws InvalidPdConfigError */
  async change(changes: Partial<PdConfig>): Promise<void> {
    checkArgument('changes', changes, hasOnlyKnownOptions)
    return this.#deps.queue.run(async () => {
      const changed = { ...this.#changed, ...changes }
      checkRelatedOptions(resolvePdConfig({ ...this.startup, ...changed }))
      await this.#save(changed, this.#temporary)
    })
  }

  /**
   * Sets values with a TTL. They are persisted, so they survive a restart.
   * @param durationMs the TTL; 0 clears the temporary values of these options
   * @throws InvalidPdConfigError
   */
  async changeWithTtl(changes: Partial<PdConfig>, durationMs: number): Promise<void> {
    checkArgument('changes', changes, hasOnlyKnownOptions)
    checkArgument('durationMs', durationMs, isNonNegative)
    return this.#deps.queue.run(async () => {
      resolvePdConfig({ ...this.startup, ...changes })
      const untilMs = this.#deps.clock.unixMs() + durationMs
      const temporary = new Map([...this.#temporary].filter(([name]) => this.isTemporary(name)))
      for (const [name, value] of Object.entries(changes) as [PdOptionName, unknown][]) {
        if (durationMs > 0) temporary.set(name, { value, untilMs })
        else temporary.delete(name)
      }
      await this.#save(this.#changed, temporary)
    })
  }

  async #save(changed: Partial<PdConfig>, temporary: TemporaryOptions): Promise<void> {
    const names = Object.keys(changed) as PdOptionName[]
    const saved: SavedSettings = {
      changed: Object.fromEntries(names.map((name) => [pdOptions[name].key, changed[name]])),
      temporary: Object.fromEntries([...temporary].map(([name, option]) => [pdOptions[name].key, option])),
    }
    await this.#deps.metadata.commit([{ key: metadataKeys.config, value: encodeJson(saved) }])
    this.#changed = changed
    this.#temporary = temporary
    this.#current = this.#computeEffective()
  }

  #computeEffective(): PdConfig {
    const active = [...this.#temporary].filter(([name]) => this.isTemporary(name))
    this.#nextExpiryMs = Math.min(Number.POSITIVE_INFINITY, ...active.map(([, { untilMs }]) => untilMs))
    const values = Object.fromEntries(active.map(([name, { value }]) => [name, value]))
    return resolvePdConfig({ ...this.startup, ...this.#changed, ...values })
  }
}
