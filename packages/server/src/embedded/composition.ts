import { checkArgument, is } from '@stratakv/core/internal'
import { CompositionError } from '../config/composition-error.ts'
import type { Module } from '../contracts/module.ts'
import { defaultModules } from '../modules/default-modules.ts'
import { gc } from '../modules/gc.ts'
import { type Parts, partsCheck } from '../parts/parts.ts'
import { embeddedGc } from './gc.ts'

/** What an opener wants the node of a database to be made of. */
export interface Composition {
  /** The complete list. */
  readonly modules: readonly Module[]
  readonly parts: Parts
  /** What the opener has added or replaced, such as `module audit-log` and `part fileSystem`, in the order that matters. */
  readonly components: readonly string[]
}

const modulesCheck = is.arrayOf(is.having({ name: is.nonEmptyString }))
/** An embedded database has one store, its own PD and no ports. */
const inapplicableParts = ['listener', 'placementDriver', 'rpc', 'transport'] as const

/**
 * Each of `modules` starts after the default modules, or replaces the one of its name.
 * @throws InvalidArgumentError, CompositionError
 */
export function compose(modules: readonly Module[] = [], parts: Parts = {}): Composition {
  checkArgument('options.modules', modules, modulesCheck)
  checkArgument('options.parts', parts, partsCheck)
  for (const name of inapplicableParts)
    if (parts[name] !== undefined)
      throw new CompositionError(`part ${name}`, 'it does not apply to an embedded database')

  const defaults = defaultModules().map((module) => modules.find(({ name }) => name === module.name) ?? module)
  const all = [...defaults, ...modules.filter((module) => !defaults.includes(module))]
  const givenParts = Object.entries(parts).filter(([, factory]) => factory !== undefined)
  return {
    modules: all.map((module) => (module.setup === gc().setup ? { ...module, setup: embeddedGc().setup } : module)),
    parts: Object.fromEntries(givenParts),
    components: [...modules.map(({ name }) => `module ${name}`), ...givenParts.map(([name]) => `part ${name}`).sort()],
  }
}

/** Only the owner's modules and parts run, and any opener may become the owner. @throws CompositionError if they differ */
export function checkSameComponents(
  own: readonly string[],
  owner: { readonly pid: number; readonly components: readonly string[] },
): void {
  const { pid, components } = owner
  const differing =
    own.find((name) => !components.includes(name)) ??
    components.find((name) => !own.includes(name)) ??
    own.find((name, index) => name !== components[index])
  if (differing === undefined) return
  const format = (names: readonly string[]) => names.join(', ') || 'the defaults'
  throw new CompositionError(
    differing,
    `process ${pid} has the directory open with ${format(components)}, but this opener has ${format(own)}. ` +
      'Pass the same modules and parts, or close the database in all processes to change them',
  )
}
