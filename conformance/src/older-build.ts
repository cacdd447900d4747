import { execFile, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdir, readdir, readFile, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

const root = join(import.meta.dirname, '..', '..')
const run = promisify(execFile)

/** The minor version from which a cluster must upgrade without stopping, as the upgrade guide names it. */
export function previousRelease(): { readonly version: string; readonly commit: string } {
  const guide = readFileSync(join(root, 'docs', 'guides', 'upgrades.md'), 'utf8')
  const [, version, commit] = /previous minor version is (\S+), which is commit `(\w+)`/.exec(guide)!
  return { version: version!, commit: commit! }
}

/** False in a shallow clone or a source archive. */
export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0
}

/**
 * Bundles the CLI of an earlier commit in the empty `directory`, and resolves to its path. This takes seconds and needs
 * no registry, because third-party packages are linked from the current tree.
 */
export async function bundleCommit(commit: string, directory: string): Promise<string> {
  await run('git', ['archive', '--output', join(directory, 'source.tar'), commit], { cwd: root })
  await run('tar', ['-xf', 'source.tar'], { cwd: directory })
  const modules = join(directory, 'node_modules')
  await mkdir(join(modules, '@stratakv'), { recursive: true })
  for (const name of await readdir(join(root, 'node_modules'))) {
    if (!/^(\.|@stratakv$)/.test(name)) await symlink(join(root, 'node_modules', name), join(modules, name))
  }
  for (const path of ['wasm', ...(await readdir(join(directory, 'packages'))).map((name) => `packages/${name}`)]) {
    const { name } = JSON.parse(await readFile(join(directory, path, 'package.json'), 'utf8'))
    if (name.startsWith('@stratakv/')) await symlink(join(directory, path), join(modules, name))
    const nested = join(root, path, 'node_modules')
    if (existsSync(nested)) await symlink(nested, join(directory, path, 'node_modules'))
  }
  await run(process.execPath, ['packages/stratakv/bundle.mjs'], { cwd: directory })
  return join(directory, 'packages', 'stratakv', 'dist', 'main.js')
}
