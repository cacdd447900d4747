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
    const relevant = releases.filter((release) => bundled.has(release.name) && changesBehavior(release))
    if (relevant.length === 0 || releases.some(({ name }) => name === 'stratakv')) continue
    for (const { type } of relevant) types.add(type)
    lines.push(`- ${relevant.map(({ name }) => `\`${name}\``).join(', ')}: ${summary.replaceAll('\n', '\n  ')}`)
  }
  // A library that reaches 1.0, or breaks its API after that, does not take the command to a new major version.
  if (types.has('major')) types.add('minor')
  const type = ['minor', 'patch'].find((each) => types.has(each))
  return type && `---\n'stratakv': ${type}\n---\n\nIncludes these changes of its packages:\n\n${lines.join('\n')}\n`
}

/** An addition to core reaches the command only through a package that uses it, which has its own changeset. */
function changesBehavior({ name, type }) {
  return type !== 'none' && !(name === '@stratakv/core' && type === 'minor')
}
