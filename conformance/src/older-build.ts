import { execFile, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

const root = join(import.meta.dirname, '..', '..')
const run = promisify(execFile)
const installTimeoutMs = 300_000
const installFlags = [
  ...['--workspace=stratakv', '--include-workspace-root', '--ignore-scripts', '--prefer-offline'],
  // These override what the npm command that started this process has put into the environment.
  ...['--include=dev', '--include=optional', '--loglevel=error'],
]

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
 * Bundles the CLI of an earlier commit in the empty `directory`, and resolves to its path. Its dependencies come
 * from its own lock file, because a rollback also returns to the older RocksDB and SQLite.
 */
export async function bundleCommit(commit: string, directory: string): Promise<string> {
  await run('git', ['archive', '--output', join(directory, 'source.tar'), commit], { cwd: root })
  await run('tar', ['-xf', 'source.tar'], { cwd: directory })
  await run('npm', ['ci', ...installFlags], { cwd: directory, timeout: installTimeoutMs })
  await run(process.execPath, ['packages/stratakv/bundle.mjs'], { cwd: directory })
  return join(directory, 'packages', 'stratakv', 'dist', 'main.js')
}
