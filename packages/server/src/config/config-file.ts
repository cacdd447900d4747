import { readFile, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorMessage } from '@stratakv/core/internal'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openHandle } from '@stratakv/file-io/internal'
import { ConfigError } from './config-error.ts'
import { type ConfigSchema, nestTables, readToml } from './config-schema.ts'
import { configFileError } from './errors.ts'
import type { Config } from './keys.ts'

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
  const source = await readFile(path, 'utf8').catch((cause: Error) => {
    throw configFileError(path, cause.message, { cause })
  })
  return schema.check(readToml(path, source, schema)).config
}

/** Returns the TOML source with the changes applied. @throws SERVER_CONFIG_FILE if `source` is not valid TOML */
export async function applyTomlChanges(path: string, source: string, changes: ConfigChanges): Promise<string> {
  // Imported lazily to speed up startup.
  const { patch } = await import('@decimalturn/toml-patch')
  return patch(source, nestTables(new Map([...readToml(path, source), ...changes])))
}

async function replaceFile(path: string, text: string): Promise<void> {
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
