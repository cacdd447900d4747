import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { accessControl } from '@stratakv/access-control'
import { coprocessor } from '@stratakv/coprocessor'
import { checkArgument, is } from '@stratakv/core/internal'
import { dashboard } from '@stratakv/dashboard'
import { strictMode } from '@stratakv/fault-injection'
import { keyspaceControl } from '@stratakv/keyspace-control'
import { defaultModules, type Module, type StorageNodeOptions } from '@stratakv/server'
import { type ProfilerOptions, profiler, statusServer } from '@stratakv/status-server'
import { Option } from 'commander'
import { CommandError } from './command-error.ts'

/** What a plugin adds to a node. It is the default export of the plugin's file. */
export type Plugin = Pick<StorageNodeOptions, 'parts' | 'schedulers' | 'modules'>

export function pluginError(path: string, reason: string, options?: ErrorOptions): CommandError {
  return new CommandError('STRATAKV_PLUGIN', `plugin ${path}: ${reason}`, options)
}

/** The modules of every node that the `stratakv` CLI starts. */
export function standardModules(profilerOptions?: ProfilerOptions): Module[] {
  return [
    ...defaultModules(),
    accessControl(),
    keyspaceControl(),
    coprocessor(),
    statusServer(),
    profiler(profilerOptions),
    dashboard(),
  ]
}

/** Adds the module of `--strict`, which must be the last. */
export function withStrictMode(modules: readonly Module[], isStrict: boolean | undefined): Module[] {
  return isStrict ? [...modules, strictMode()] : [...modules]
}

/** The repeatable option `--plugin`. */
export function pluginOption(): Option {
  const description = 'JavaScript file whose default export is { parts, schedulers, modules }; can be repeated'
  return new Option('--plugin <file>', description).argParser((path, paths: string[] = []) => [...paths, path])
}

const pluginCheck = is.options<Plugin>({ parts: is.plainObject, schedulers: is.array, modules: is.array })

/**
 * Loads plugins and combines them with the standard modules. A plugin's module replaces the standard module with the
 * same name. If there is none, it starts after the standard modules.
 *
 * @throws STRATAKV_PLUGIN
 */
export async function loadPlugins(paths: readonly string[] = []): Promise<Required<Plugin>> {
  const standard = standardModules()
  const modules = [...standard]
  const schedulers: Required<Plugin>['schedulers'][number][] = []
  const parts = {}
  for (const path of paths) {
    const plugin = await importPlugin(path)
    const duplicate = Object.keys(plugin.parts ?? {}).find((name) => Object.hasOwn(parts, name))
    if (duplicate !== undefined) throw pluginError(path, `an earlier plugin also provides the part ${duplicate}`)
    Object.assign(parts, plugin.parts)
    schedulers.push(...(plugin.schedulers ?? []))
    for (const module of plugin.modules ?? []) {
      const index = modules.findIndex((each) => standard.includes(each) && each.name === module?.name)
      modules[index < 0 ? modules.length : index] = module
    }
  }
  return { parts, schedulers, modules }
}

async function importPlugin(path: string): Promise<Plugin> {
  let onStall = () => {}
  const stalled = new Promise<never>((_, reject) => {
    onStall = () => reject(pluginError(path, 'its import never finished: a top-level await can never settle'))
  })
  process.once('beforeExit', onStall)
  const imported = import(pathToFileURL(resolve(path)).href).catch((cause) => {
    throw pluginError(path, describeImportError(path, cause), { cause })
  })
  const { default: plugin } = await Promise.race([imported, stalled]).finally(() => process.off('beforeExit', onStall))
  try {
    checkArgument('its default export', plugin, is.record)
    checkArgument('its default export', plugin, pluginCheck)
    return plugin
  } catch (cause) {
    throw pluginError(path, cause instanceof Error ? cause.message : String(cause), { cause })
  }
}

function describeImportError(path: string, error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if ('code' in error && error.code === 'ERR_MODULE_NOT_FOUND') return error.message
  // Node prints the position of a syntax error in an ES module, but does not put it in the error.
  const check = error instanceof SyntaxError ? spawnSync(process.execPath, ['--check', resolve(path)]) : undefined
  const details = check?.status ? String(check.stderr).split(/\n +at /)[0] : error.stack
  return `${error.message}\n${details}`
}
