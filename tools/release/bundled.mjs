// The `stratakv` command is a bundle. Its manifest has our packages as devDependencies, for which Changesets releases nothing.
import { isOurs } from './workspace.mjs'

/** The names of our packages that the command contains. @param {object[]} manifests of all published packages */
export function bundledPackages(manifests) {
  const byName = new Map(manifests.map((manifest) => [manifest.name, manifest]))
  const direct = Object.keys(byName.get('stratakv').devDependencies)
  const bundled = new Set(direct.filter((name) => isOurs(name) && name !== '@stratakv/testkit'))
  for (const name of bundled) {
    const { dependencies, optionalDependencies } = byName.get(name)
    for (const each of Object.keys({ ...dependencies, ...optionalDependencies }))
      if (byName.has(each)) bundled.add(each)
  }
  return bundled
}

/** The text of a changeset that releases the command with these changesets of Changesets, or `undefined` if none concerns it. */
export function commandChangeset(changesets, bundled) {
  const lines = []
  const types = new Set()
  for (const { releases, summary } of changesets) {
    const relevant = releases.filter(({ name, type }) => bundled.has(name) && type !== 'none')
    if (relevant.length === 0 || releases.some(({ name }) => name === 'stratakv')) continue
    for (const { type } of relevant) types.add(type)
    lines.push(`- ${relevant.map(({ name }) => `\`${name}\``).join(', ')}: ${summary.replaceAll('\n', '\n  ')}`)
  }
  const type = ['major', 'minor', 'patch'].find((each) => types.has(each))
  return type && `---\n'stratakv': ${type}\n---\n\nIncludes these changes of its packages:\n\n${lines.join('\n')}\n`
}
