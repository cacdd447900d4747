// node deploy/install.mjs DIRECTORY: builds the stratakv command from this clone, and copies it to a new directory
// together with the packages that it loads at run time. Run `npm ci` first. The command is DIRECTORY/bin/stratakv.
import { cp, mkdir, readdir, readFile, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { bundleCli } from '../packages/stratakv/bundle.mjs'
import { installedClosure } from '../tools/packages/installed-closure.mjs'

const [target, ...rest] = process.argv.slice(2)
if (target === undefined || rest.length > 0) {
  console.error('usage: node deploy/install.mjs DIRECTORY')
  process.exit(2)
}
const root = join(import.meta.dirname, '..')
const source = join(root, 'packages', 'stratakv')
const readJson = async (...path) => JSON.parse(await readFile(join(...path), 'utf8'))

await bundleCli()
await mkdir(dirname(target), { recursive: true })
// This fails if the directory exists, because overwriting a native library crashes a node that has loaded it.
await mkdir(target)

const { files, dependencies, optionalDependencies } = await readJson(source, 'package.json')
for (const name of [...files, 'package.json', 'LICENSE'])
  await cp(join(source, name), join(target, name), { recursive: true })

// The packages come from the clone, so they have the versions of the lock file.
const { packages } = await readJson(root, 'node_modules', '.package-lock.json')
const names = Object.keys({ ...dependencies, ...optionalDependencies }).filter((name) => !name.startsWith('@stratakv/'))
for (const path of installedClosure(packages, names))
  await cp(join(root, path), join(target, path), { recursive: true, verbatimSymlinks: true })

// The bundle looks for the native file I/O backend in its own directory.
const native = join(root, 'packages', 'file-io-native')
const binaries = (await readdir(native)).filter((name) => name.endsWith('.node'))
for (const name of binaries) await cp(join(native, name), join(target, 'dist', name))
if (binaries.length === 0)
  console.log('installing without the native file I/O backend, which npm run build:native builds')

await mkdir(join(target, 'bin'))
await symlink('../dist/main.js', join(target, 'bin', 'stratakv'))
