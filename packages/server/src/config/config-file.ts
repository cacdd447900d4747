import { open, readFile, rename, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { patch } from '@decimalturn/toml-patch'
import { checkConfig, readToml } from './config.ts'
import { ConfigFileError } from './errors.ts'
import type { ConfigChanges, LoadConfig, SaveConfig } from './live-config.ts'

/** Returns a function that atomically writes changes to a TOML file, preserving comments, order and all other keys. */
export function createConfigFileSaver(path: string): SaveConfig {
  return async (changes) => {
    try {
      await replaceFile(path, applyTomlChanges(path, await readFile(path, 'utf8'), changes))
    } catch (cause) {
      if (cause instanceof ConfigFileError) throw cause
      throw new ConfigFileError(path, cause instanceof Error ? cause.message : String(cause), { cause })
    }
  }
}

/** Returns a function that reads the configuration in a TOML file. */
export function createConfigFileLoader(path: string): LoadConfig {
  return async () => {
    const source = await readFile(path, 'utf8').catch((cause: Error) => {
      throw new ConfigFileError(path, cause.message, { cause })
    })
    return checkConfig(readToml(path, source)).config
  }
}

/** Returns the TOML source with the changes applied. @throws ConfigFileError if `source` is not valid TOML */
export function applyTomlChanges(path: string, source: string, changes: ConfigChanges): string {
  const values = new Map([...readToml(path, source), ...changes])
  const root: Record<string, unknown> = {}
  for (const [key, value] of values) {
    const segments = key.split('.')
    const leaf = segments.pop()!
    let table = root
    for (const name of segments) {
      table[name] ??= {}
      table = table[name] as Record<string, unknown>
    }
    table[leaf] = value
  }
  return patch(source, root)
}

async function replaceFile(path: string, text: string): Promise<void> {
  const tempPath = `${path}.new`
  const { mode } = await stat(path)
  const file = await open(tempPath, 'w', mode)
  try {
    await file.writeFile(text)
    await file.sync()
  } finally {
    await file.close()
  }
  await rename(tempPath, path)
  const directory = await open(dirname(path))
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}
