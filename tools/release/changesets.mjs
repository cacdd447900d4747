// Turns the pending changesets into versions, ranges and changelogs. CONTRIBUTING.md explains the rules.
import { execFileSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import readChangesets from '@changesets/read'
import { bundledPackages, commandChangeset } from './bundled.mjs'
import { dependencyFields, readPublished, root } from './workspace.mjs'

const core = '@stratakv/core'

const write = (directory, manifest) =>
  writeFile(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)

/** Applies and removes the changesets of the repository at `tree`. */
export async function applyChangesets(tree) {
  const manifests = (await readPublished(tree)).map(({ manifest }) => manifest)
  const changesets = await readChangesets(tree)
  if (changesets.length === 0) return
  const implied = {
    'bundled-packages.md': commandChangeset(changesets, bundledPackages(manifests)),
    'dependents-of-core.md': coreDependentsChangeset(changesets, manifests),
  }
  for (const [name, text] of Object.entries(implied))
    if (text !== undefined) await writeFile(join(tree, '.changeset', name), text)

  const command = [join(root, 'tools', 'run.mjs'), 'changeset', 'version']
  execFileSync(process.execPath, command, { cwd: tree, stdio: 'inherit' })
  await raiseRanges(tree, manifests)
}

/**
 * Makes a breaking release of core a breaking release of its dependents. Changesets would give them a patch release,
 * which the previous `server` accepts, and which would bring a second copy of core with it.
 */
function coreDependentsChangeset(changesets, manifests) {
  const releases = changesets.flatMap((changeset) => changeset.releases)
  if (!releases.some(({ name, type }) => name === core && type === 'major')) return undefined
  const lines = manifests
    .filter(({ dependencies = {} }) => core in dependencies)
    .map(({ name, version }) => `'${name}': ${version.startsWith('0.') ? 'minor' : 'major'}`)
  return `---\n${lines.join('\n')}\n---\n\nRequires the new major version of \`${core}\`.\n`
}

/**
 * Makes each released package require the versions that it was tested with. Changesets raises a range only if both
 * packages are in the same release, but a package may start to use an export that core gained in an earlier one.
 */
async function raiseRanges(tree, previousManifests) {
  const versionsOf = (manifests) => new Map(manifests.map(({ name, version }) => [name, version]))
  const packages = await readPublished(tree)
  const previous = versionsOf(previousManifests)
  const current = versionsOf(packages.map(({ manifest }) => manifest))

  for (const { directory, manifest } of packages) {
    if (manifest.version === previous.get(manifest.name)) continue
    for (const field of dependencyFields)
      for (const [name, range] of Object.entries(manifest[field] ?? {}))
        if (current.has(name) && range.startsWith('^')) manifest[field][name] = `^${current.get(name)}`
    await write(directory, manifest)
  }
}
