/**
 * Finds what a project needs that depends on `names` alone. `packages` is the part of this name of npm's file `.package-lock.json`, with the
 * manifest of each installed package by its path. Returns paths of packages directly in `node_modules`; others lie within them.
 * Optional dependencies count when npm could install them, except those between packages of this repository: they are not published yet.
 */
export function installedClosure(packages, names) {
  const found = new Set()
  const visit = (name, dependent) => {
    const path = resolve(packages, name, dependent)
    if (path === undefined || found.has(path)) return
    found.add(path)
    const {
      dependencies = {},
      optionalDependencies = {},
      peerDependencies = {},
      peerDependenciesMeta = {},
    } = packages[path]
    for (const needed of Object.keys(dependencies)) visit(needed, path)
    for (const peer of Object.keys(peerDependencies)) if (!peerDependenciesMeta[peer]?.optional) visit(peer, path)
    for (const wish of Object.keys(optionalDependencies)) if (!wish.startsWith('@stratakv/')) visit(wish, path)
  }
  for (const name of names) visit(name, '')
  return [...found].filter((path) => path.lastIndexOf('node_modules/') === 0)
}

/** Looks for a package as Node does: in the directory of the package that needs it, and then in those above. */
function resolve(packages, name, dependent) {
  for (
    let directory = dependent;
    ;
    directory = directory.slice(0, Math.max(0, directory.lastIndexOf('/node_modules/')))
  ) {
    const path = directory === '' ? `node_modules/${name}` : `${directory}/node_modules/${name}`
    if (packages[path] !== undefined) return path
    if (directory === '') return undefined
  }
}
