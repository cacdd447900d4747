// The packages that a release publishes.
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'

export const root = join(import.meta.dirname, '..', '..')

/** @typedef {{ directory: string, manifest: object }} Package */

/** The published workspaces of the repository at `tree`. @returns {Promise<Package[]>} */
export async function readPublished(tree = root) {
  const packages = await readPackages([...(await subdirectories(join(tree, 'packages'))), join(tree, 'wasm')])
  return packages.filter(({ manifest }) => !manifest.private)
}

/** The packages with the binaries of `@stratakv/file-io-native`, which are not workspaces. @returns {Promise<Package[]>} */
export async function readPlatformPackages(tree = root) {
  return readPackages(await subdirectories(join(tree, 'packages', 'file-io-native', 'npm')))
}

const subdirectories = async (path) => (await readdir(path)).sort().map((name) => join(path, name))

function readPackages(directories) {
  return Promise.all(
    directories
      .filter((directory) => existsSync(join(directory, 'package.json')))
      .map(async (directory) => ({
        directory,
        manifest: JSON.parse(await readFile(join(directory, 'package.json'), 'utf8')),
      })),
  )
}

export const dependencyFields = ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies']

export const isOurs = (name) => name === 'stratakv' || name.startsWith('@stratakv/')

/** The names of a package's public entry points. Internal packages and `/internal` subpaths serve only our other packages. */
export function publicEntryPoints({ name, internal, exports = {} }) {
  const subpaths = internal ? [] : Object.keys(exports)
  return subpaths
    .filter((subpath) => !/^\.\/(internal|package\.json)/.test(subpath))
    .map((subpath) => name + subpath.slice(1))
}
