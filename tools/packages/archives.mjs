// Packs the packages as for publishing, and reads their manifests.
import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

export const run = promisify(execFile)
export const root = fileURLToPath(new URL('../..', import.meta.url))

/**
 * @typedef {object} Archive
 * @property {string} name of the package
 * @property {object} manifest content of package.json
 * @property {string} directory of the package in the repository
 * @property {string} path of the .tgz file
 * @property {readonly string[]} files in the archive
 * @property {readonly string[]} entries names that a program can import, such as `@stratakv/core/compliance`; none for a command
 * @property {string} readme
 */

/** Packs the published packages, or only those named in `wanted`. They must be built before. @returns {Promise<Archive[]>} */
export async function packPublished(into, wanted) {
  const directories = (await readdir(join(root, 'packages'))).map((name) => join(root, 'packages', name))
  const isWanted = ({ name, private: isPrivate = false }) => !isPrivate && (wanted?.includes(name) ?? true)
  return pack([...directories, join(root, 'wasm')], into, isWanted)
}

/** Packs the packages in examples/. @returns {Promise<Archive[]>} */
export async function packExamples(into) {
  const names = await readdir(join(root, 'examples'))
  return pack(
    names.map((name) => join(root, 'examples', name)),
    into,
    () => true,
  )
}

/** Reads the guides, the landing page and the README of the repository. @returns {Promise<{ name: string, readme: string }[]>} */
export async function readGuides() {
  const guides = (await readdir(join(root, 'docs', 'guides'))).map((name) => `docs/guides/${name}`)
  return Promise.all(
    ['README.md', 'docs/index.md', ...guides].map(async (name) => ({
      name,
      readme: await readFile(join(root, name), 'utf8'),
    })),
  )
}

async function pack(directories, into, isWanted) {
  const manifests = new Map()
  for (const directory of directories) {
    const manifest = await readManifest(directory)
    if (manifest !== undefined && isWanted(manifest)) manifests.set(directory, manifest)
  }
  if (manifests.size === 0) return []
  // One command for all packages: npm needs longer to start than to pack one of them.
  const args = ['pack', '--json', '--pack-destination', into, ...manifests.keys()]
  const { stdout } = await run('npm', args, { cwd: root, maxBuffer: 16 * 1024 * 1024 })
  const packed = new Map(JSON.parse(stdout).map((result) => [result.name, result]))
  return Promise.all(
    [...manifests].map(async ([directory, manifest]) => {
      const { filename, files } = packed.get(manifest.name)
      return {
        name: manifest.name,
        manifest,
        directory,
        path: join(into, filename),
        files: files.map(({ path }) => path),
        entries: entriesOf(manifest),
        readme: await readFile(join(directory, 'README.md'), 'utf8'),
      }
    }),
  )
}

async function readManifest(directory) {
  try {
    return JSON.parse(await readFile(join(directory, 'package.json'), 'utf8'))
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined // A planned package has only a README.
    throw error
  }
}

function entriesOf({ name, exports = {} }) {
  return Object.keys(exports)
    .filter((entry) => entry !== './package.json')
    .map((entry) => name + entry.slice(1))
}
