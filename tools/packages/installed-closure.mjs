/**
 * Finds the packages needed by a project that depends only on `names`. `packages` is that section of npm's
 * `.package-lock.json`: the manifest of each installed package by path. Returns the paths of packages directly in
 * `node_modules`; others are nested in them. Optional dependencies count if npm could install them, except those
 * between packages of this repository, which are not published yet.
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
    for (const optional of Object.keys(optionalDependencies))
      if (!optional.startsWith('@stratakv/')) visit(optional, path)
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
