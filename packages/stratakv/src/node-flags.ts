import { fstatSync, readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { type CheckedConfig, configSchema, type Module } from '@stratakv/server'
import { type ConfigKeyName, configFileError, readToml } from '@stratakv/server/internal'

/** Configuration values, indexed by configuration key. A value of `undefined` is treated as unset. */
export type ConfigValues = Readonly<Partial<Record<ConfigKeyName, string | number | object | undefined>>>

export interface ConfigSources {
  /** The modules of the node, which determine its configuration keys. */
  readonly modules: readonly Module[]
  /** Command-specific defaults, which override the built-in defaults of the configuration keys. */
  readonly defaults?: ConfigValues
  /** The path of a TOML file; `-` is standard input. */
  readonly file: string | undefined
  readonly flags: ConfigValues
  /** Rewrites the file's values before the flags override them. */
  readonly translate?: (values: Map<string, unknown>) => void
}

/**
 * Builds a node's configuration. Flags override the file, which overrides the command's defaults.
 *
 * @throws SERVER_CONFIG_FILE, ConfigValueError
 */
export async function nodeConfig({
  modules,
  defaults = {},
  file,
  flags,
  translate,
}: ConfigSources): Promise<CheckedConfig> {
  const schema = configSchema(modules)
  const values = new Map<string, unknown>(Object.entries(defaults))
  if (file !== undefined)
    for (const [key, value] of readToml(file, await readConfigFile(file), schema)) values.set(key, value)
  translate?.(values)
  for (const [key, value] of Object.entries(flags)) if (value !== undefined) values.set(key, value)
  const level = tikvLogLevels.get(values.get('log.level'))
  if (level !== undefined) values.set('log.level', level)
  return schema.check(values)
}

/** The names that only TiKV has for log levels. */
const tikvLogLevels = new Map<unknown, string>([
  ['trace', 'debug'],
  ['warning', 'warn'],
  ['critical', 'fatal'],
])

const stdinFd = 0

async function readConfigFile(path: string): Promise<string> {
  try {
    if (path !== '-') return readFileSync(path, 'utf8')
    // Node presents a directory as an empty stream.
    if (fstatSync(stdinFd).isDirectory()) throw new Error('standard input is a directory')
    // Standard input must be read as a stream. A pipe can be non-blocking, and a plain read then fails if the writer is late.
    return await text(process.stdin)
  } catch (cause) {
    throw configFileError(path, cause instanceof Error ? cause.message : String(cause), { cause })
  }
}
