import type { ConfigSchema } from '../config/config-schema.ts'
import { ConfigValueError } from '../config/errors.ts'
import type { DataSettings, SavedSettings } from './marker.ts'

type Values = Readonly<Record<string, unknown>>

/** The API version is not among these, because the store itself records it. */
const dataKeys = ['gc.enable', 'gc.life-time', 'raft-engine.enable'] as const satisfies (keyof DataSettings)[]

/** Separates the settings that a directory saves from those that only concern a process. */
export function splitSettings(settings: Values): { readonly data: DataSettings; readonly others: Values } {
  const isData = ([key]: [string, unknown]) => dataKeys.some((each) => each === key)
  const entries = Object.entries(settings)
  return {
    data: Object.fromEntries(entries.filter(isData)),
    others: Object.fromEntries(entries.filter((entry) => !isData(entry))),
  }
}

export function toSavedSettings(savedBy: SavedSettings['savedBy'], values: DataSettings): SavedSettings | undefined {
  return Object.keys(values).length === 0 ? undefined : { savedBy, values }
}

/** @throws ConfigValueError if a read-only opener sets a key to another value than the directory has */
export function checkReaderSettings(schema: ConfigSchema, settings: Values, saved: DataSettings): void {
  for (const key of dataKeys) {
    const definition = schema.keys.get(key)!
    const current = saved[key] ?? definition.default
    if (settings[key] === undefined || settings[key] === current) continue
    const expected = `${JSON.stringify(definition.format(current))} or no value, because a read-only opener cannot change this setting of the directory`
    throw new ConfigValueError(key, definition.format(settings[key]), expected)
  }
}

/**
 * Returns what a server saves. It does not inherit an application's settings, because any store of its cluster may run
 * GC, and the others have only their configuration to go by.
 *
 * @throws ConfigValueError if a default would delete history that the application has chosen to keep
 */
export function serverSettings(
  schema: ConfigSchema,
  config: Values,
  saved: SavedSettings | undefined,
): SavedSettings | undefined {
  const values: Record<string, unknown> = {}
  for (const key of dataKeys) {
    const definition = schema.keys.get(key)
    const savedValue = saved?.values[key]
    if (definition === undefined) {
      // This node lacks the module of the key, but the next opener may have it.
      if (savedValue !== undefined) values[key] = savedValue
    } else if (config[key] !== definition.default) {
      values[key] = config[key]
    } else if (saved?.savedBy === 'application' && keepsMoreHistory(key, savedValue, config[key])) {
      const expected = `${JSON.stringify(definition.format(savedValue))}, which an application has saved in the data directory, because the default would delete its history. Set it on all stores. You can change it after the first start`
      throw new ConfigValueError(key, definition.format(config[key]), expected)
    }
  }
  return toSavedSettings('server', values)
}

function keepsMoreHistory(key: keyof DataSettings, value: unknown, defaultValue: unknown): boolean {
  if (key === 'gc.enable') return value === false
  return key === 'gc.life-time' && Number(value) > Number(defaultValue)
}
