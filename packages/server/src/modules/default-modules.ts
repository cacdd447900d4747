import { ConfigSchema } from '../config/config-schema.ts'
import type { Module } from '../contracts/module.ts'
import { cdc } from './cdc.ts'
import { drainWatcher } from './drain-watcher.ts'
import { gc } from './gc.ts'
import { checkModules } from './module-host.ts'
import { resolvedTs } from './resolved-ts.ts'

/**
 * The modules that a node uses if its options specify none: {@link resolvedTs}, {@link cdc}, {@link gc} and
 * {@link drainWatcher}.
 */
export function defaultModules(): Module[] {
  return [resolvedTs(), cdc(), gc(), drainWatcher()]
}

/** Returns the config keys of a node with these modules. @throws InvalidArgumentError, CompositionError */
export function configSchema(modules: readonly Module[] = defaultModules()): ConfigSchema {
  checkModules(modules)
  return new ConfigSchema(modules)
}
