// npm run version-packages: applies the pending changesets, and updates everything else that holds a version.
import { execFileSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import readChangesets from '@changesets/read'
import { bundledPackages, commandChangeset } from './bundled.mjs'
import { dependencyFields, isOurs, readPublished, root } from './workspace.mjs'

const run = (command, ...args) => execFileSync(command, args, { cwd: root, stdio: 'inherit' })
const write = (directory, manifest) =>
  writeFile(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
const read = async (directory) => JSON.parse(await readFile(join(directory, 'package.json'), 'utf8'))

/**
 * Changesets 2 gives a package a major release whenever a peer has a minor one, which would take `@stratakv/kv` from 0.0.0 to 1.0.0.
 * Version 3 does not, but needs Node 22. So it sees our peers as optional dependencies: it updates their ranges, with a patch release.
 */
async function applyChangesets() {
  const ownPeersOf = ({ peerDependencies = {} }) => Object.entries(peerDependencies).filter(([name]) => isOurs(name))
  const dependents = (await readPublished()).filter(({ manifest }) => ownPeersOf(manifest).length > 0)
  for (const { directory, manifest } of dependents) {
    const optionalDependencies = { ...manifest.optionalDependencies, ...Object.fromEntries(ownPeersOf(manifest)) }
    await write(directory, { ...manifest, optionalDependencies, peerDependencies: undefined })
  }
  try {
    run(process.execPath, 'tools/run.mjs', 'changeset', 'version')
  } finally {
    for (const { directory, manifest } of dependents) {
      const updated = await read(directory)
      updated.peerDependencies = updated.optionalDependencies
      for (const field of dependencyFields)
        for (const name of Object.keys(manifest[field] ?? {}).filter(isOurs))
          manifest[field][name] = updated[field][name]
      await write(directory, { ...manifest, version: updated.version })
    }
  }
}

async function addCommandChangeset() {
  const bundled = bundledPackages((await readPublished()).map(({ manifest }) => manifest))
  const text = commandChangeset(await readChangesets(root), bundled)
  if (text !== undefined) await writeFile(join(root, '.changeset', 'bundled-packages.md'), text)
}

async function updateProductVersion() {
  const server = join(root, 'packages', 'server')
  const path = join(server, 'src', 'runtime', 'version.ts')
  const { version } = await read(server)
  await writeFile(path, (await readFile(path, 'utf8')).replace(/(?<=productVersion: string = ')[^']+/, version))
}

await addCommandChangeset()
await applyChangesets()
await updateProductVersion()
run('npm', 'run', '--silent', 'version:native', '--workspace', 'packages/file-io-native')
run('npm', 'install', '--package-lock-only')
run(process.execPath, 'scripts/fix-lockfile.mjs')
