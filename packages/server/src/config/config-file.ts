import { readFile, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorMessage } from '@stratakv/core/internal'
import { ConfigError } from './config-error.ts'
import { type ConfigSchema, nestTables, readToml } from './config-schema.ts'
import { configFileError } from './errors.ts'
import type { Config, ConfigInput } from './keys.ts'
import { checkRelatedKeys } from './related-keys.ts'

/** New values by key, formatted as in the config file. */
export type ConfigChanges = ReadonlyMap<string, unknown>

/** Atomically writes changes to a TOML file, preserving comments, order and all other keys. @throws SERVER_CONFIG_FILE */
export async function saveConfigFile(path: string, changes: ConfigChanges): Promise<void> {
  try {
    await replaceFile(path, await applyTomlChanges(path, await readFile(path, 'utf8'), changes))
  } catch (cause) {
    if (cause instanceof ConfigError && cause.code === 'SERVER_CONFIG_FILE') throw cause
    throw configFileError(path, errorMessage(cause), { cause })
  }
}

/** Reads a TOML file and fills in the defaults. @throws SERVER_CONFIG_FILE, ConfigValueError */
export async function loadConfigFile(path: string, schema: ConfigSchema): Promise<Config> {
  return schema.check(await readValues(path, schema)).config
}

/**
 * Adds the values of a TOML file to `overrides`, which take precedence. A caller that sets every key has read the file by
 * its own rules, as the CLI does, which accepts TiKV's files.
 *
 * @throws SERVER_CONFIG_FILE, ConfigValueError for an invalid value or an unknown key
 */
export async function withConfigFile(path: string, schema: ConfigSchema, overrides: ConfigInput): Promise<ConfigInput> {
  if ([...schema.keys.keys()].every((key) => overrides[key] !== undefined)) return overrides

  const values = [...(await readValues(path, schema))].filter(([key]) => overrides[key] === undefined)
  const parsed = values.map(([key, value]) => [key, schema.keys.get(key)?.parse(key, value) ?? value])
  const merged = { ...overrides, ...Object.fromEntries(parsed) }
  // Parsing has removed the schemes of URLs, which must agree with the TLS settings.
  checkRelatedKeys(schema.complete(merged), new Map(values))
  return merged
}

async function readValues(path: string, schema: ConfigSchema): Promise<Map<string, unknown>> {
  const source = await readFile(path, 'utf8').catch((cause: Error) => {
    throw configFileError(path, cause.message, { cause })
  })
  return readToml(path, source, schema)
}

/** Returns the TOML source with the changes applied. @throws SERVER_CONFIG_FILE if `source` is not valid TOML */
export async function applyTomlChanges(path: string, source: string, changes: ConfigChanges): Promise<string> {
  // Imported lazily to speed up startup.
  const { patch } = await import('@decimalturn/toml-patch')
  return patch(source, nestTables(new Map([...readToml(path, source), ...changes])))
}

async function replaceFile(path: string, text: string): Promise<void> {
  const [{ createNodeFileSystem }, { openHandle }] = await Promise.all([
    import('@stratakv/file-io'),
    import('@stratakv/file-io/internal'),
  ])
  const tempPath = `${path}.new`
  const { mode } = await stat(path)
  const file = await openHandle(tempPath, 'w', mode)
  try {
    await file.writeFile(text)
    await file.sync()
  } finally {
    await file.close()
  }
  const fs = createNodeFileSystem()
  await fs.rename(tempPath, path)
  await fs.syncDirectory(dirname(path))
}
