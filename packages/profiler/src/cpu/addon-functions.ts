import { createRequire } from 'node:module'

/**
 * Returns the names of the functions and methods that the loaded native addons export.
 *
 * V8 tells native functions apart by their address, and all Node-API functions are called through the same one. A profile
 * therefore attributes the time of all addons to one arbitrary name among these.
 */
export function addonFunctionNames(): ReadonlySet<string> {
  const names = new Set<string>()
  const addFunctionsOf = (owner: unknown, depth: number) => {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(Object(owner)))) {
      if (typeof value !== 'function' || name === 'constructor') continue
      names.add(name).add(value.name)
      if (depth > 0) for (const members of [value, value.prototype]) addFunctionsOf(members, depth - 1)
    }
  }
  for (const [path, module] of Object.entries(createRequire(process.execPath).cache))
    if (path.endsWith('.node')) addFunctionsOf(module?.exports, 1)
  return names
}
