import { type Clock, checkArgument } from '@stratakv/core'
import { isNonNegative } from '../argument-checks.ts'
import type { Metadata } from '../metadata.ts'
import { encodeJson, metadataKeys, type PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'
import {
  checkRelatedOptions,
  hasOnlyKnownOptions,
  type PlacementConfig,
  type PlacementOptionName,
  placementOptionNames,
  placementOptions,
  resolvePlacementConfig,
} from './placement-config.ts'
import type { PlacementOption } from './placement-option.ts'

export interface PlacementSettingsDeps {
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

type TemporaryOptions = ReadonlyMap<PlacementOptionName, TemporaryOption>

/**
 * The effective scheduling options. As in PD, run-time changes are persisted and override the startup options. Values
 * with a TTL override both until they expire.
 */
export class PlacementSettings {
  readonly #deps: PlacementSettingsDeps
  /** The startup options, usually from the configuration file. */
  readonly startup: Partial<PlacementConfig>
  #changed: Partial<PlacementConfig>
  #temporary: TemporaryOptions
  #current: PlacementConfig
  /** The earliest expiry time of the temporary values, in Unix ms. */
  #nextExpiryMs = 0

  /** @param startup the startup options @throws InvalidPlacementConfigError */
  constructor(deps: PlacementSettingsDeps, startup: Partial<PlacementConfig>) {
    this.#deps = deps
    this.startup = startup
    resolvePlacementConfig(startup)
    const saved = deps.values.json<Partial<SavedSettings>>(metadataKeys.config)
    // Another StrataKV version may have persisted unknown options or out-of-range values. Those are ignored.
    const isValidValue = (name: PlacementOptionName, value: unknown) =>
      value !== undefined && (placementOptions[name].isValid as (value: unknown) => boolean)(value)
    this.#changed = Object.fromEntries(
      placementOptionNames
        .map((name) => [name, saved?.changed?.[placementOptions[name].key]] as const)
        .filter(([name, value]) => isValidValue(name, value)),
    )
    this.#temporary = new Map(
      placementOptionNames.flatMap((name) => {
        const option = saved?.temporary?.[placementOptions[name].key]
        return option !== undefined && isValidValue(name, option.value) ? [[name, option] as const] : []
      }),
    )
    this.#current = this.#computeEffective()
  }

  /** The current options. Do not retain this object: each change creates a new one. */
  get current(): PlacementConfig {
    if (this.#deps.clock.unixMs() >= this.#nextExpiryMs) this.#current = this.#computeEffective()
    return this.#current
  }

  /** The options that were changed at run time, without the temporary ones. */
  get changed(): Partial<PlacementConfig> {
    return this.#changed
  }

  /** True if the option was set explicitly, in the configuration file or at run time, even if to its default value. */
  isSet(name: PlacementOptionName): boolean {
    return this.startup[name] !== undefined || this.#changed[name] !== undefined || this.isTemporary(name)
  }

  /** Startup options that have no effect because they were changed at run time. */
  get overridden(): readonly OverriddenOption[] {
    const names = (Object.keys(this.#changed) as PlacementOptionName[]).filter(
      (name) => this.startup[name] !== undefined,
    )
    const formatted = names.map((name) => {
      const { key, format } = placementOptions[name] as PlacementOption<unknown>
      return { key, startup: format(this.startup[name]), changed: format(this.#changed[name]) }
    })
    return formatted.filter(({ startup, changed }) => JSON.stringify(startup) !== JSON.stringify(changed))
  }

  /** True while the option has a temporary value. */
  isTemporary(name: PlacementOptionName): boolean {
    return (this.#temporary.get(name)?.untilMs ?? 0) > this.#deps.clock.unixMs()
  }

  /** Validates, persists and applies the changes atomically. @throws InvalidPlacementConfigError */
  async change(changes: Partial<PlacementConfig>): Promise<void> {
    checkArgument('changes', changes, hasOnlyKnownOptions)
    return this.#deps.queue.run(async () => {
      const changed = { ...this.#changed, ...changes }
      checkRelatedOptions(resolvePlacementConfig({ ...this.startup, ...changed }))
      await this.#save(changed, this.#temporary)
    })
  }

  /**
   * Sets values with a TTL. They also survive a restart.
   * @param durationMs the TTL; 0 clears the temporary values of these options
   * @throws InvalidPlacementConfigError
   */
  async changeWithTtl(changes: Partial<PlacementConfig>, durationMs: number): Promise<void> {
    checkArgument('changes', changes, hasOnlyKnownOptions)
    checkArgument('durationMs', durationMs, isNonNegative)
    return this.#deps.queue.run(async () => {
      resolvePlacementConfig({ ...this.startup, ...changes })
      const untilMs = this.#deps.clock.unixMs() + durationMs
      const temporary = new Map([...this.#temporary].filter(([name]) => this.isTemporary(name)))
      for (const [name, value] of Object.entries(changes) as [PlacementOptionName, unknown][]) {
        if (durationMs > 0) temporary.set(name, { value, untilMs })
        else temporary.delete(name)
      }
      await this.#save(this.#changed, temporary)
    })
  }

  async #save(changed: Partial<PlacementConfig>, temporary: TemporaryOptions): Promise<void> {
    const names = Object.keys(changed) as PlacementOptionName[]
    const saved: SavedSettings = {
      changed: Object.fromEntries(names.map((name) => [placementOptions[name].key, changed[name]])),
      temporary: Object.fromEntries([...temporary].map(([name, option]) => [placementOptions[name].key, option])),
    }
    await this.#deps.metadata.commit([{ key: metadataKeys.config, value: encodeJson(saved) }])
    this.#changed = changed
    this.#temporary = temporary
    this.#current = this.#computeEffective()
  }

  #computeEffective(): PlacementConfig {
    const active = [...this.#temporary].filter(([name]) => this.isTemporary(name))
    this.#nextExpiryMs = Math.min(Number.POSITIVE_INFINITY, ...active.map(([, { untilMs }]) => untilMs))
    const values = Object.fromEntries(active.map(([name, { value }]) => [name, value]))
    return resolvePlacementConfig({ ...this.startup, ...this.#changed, ...values })
  }
}
