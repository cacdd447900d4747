import { readFileSync } from 'node:fs'
import { type CheckedConfig, ConfigFileError, type ConfigKeyName, checkConfig, readToml } from '@stratakv/server'

/** Configuration values, indexed by configuration key. A value of `undefined` is treated as unset. */
export type ConfigValues = Readonly<Partial<Record<ConfigKeyName, string | readonly string[] | undefined>>>

export interface ConfigSources {
  /** Command-specific defaults, which override the built-in defaults of the configuration keys. */
  readonly defaults?: ConfigValues
  /** The path of a TOML file; `-` is standard input. */
  readonly file: string | undefined
  readonly flags: ConfigValues
}

/**
 * Builds a node's configuration. Flags override the file, which overrides the command's defaults.
 *
 * @throws ConfigFileError, ConfigValueError
 */
export function nodeConfig({ defaults = {}, file, flags }: ConfigSources): CheckedConfig {
  const values = new Map<string, unknown>(Object.entries(defaults))
  if (file !== undefined) for (const [key, value] of readToml(file, readConfigFile(file))) values.set(key, value)
  for (const [key, value] of Object.entries(flags)) if (value !== undefined) values.set(key, value)
  return checkConfig(values)
}

const stdinFd = 0

function readConfigFile(path: string): string {
  try {
    return readFileSync(path === '-' ? stdinFd : path, 'utf8')
  } catch (cause) {
    throw new ConfigFileError(path, cause instanceof Error ? cause.message : String(cause), { cause })
  }
}
