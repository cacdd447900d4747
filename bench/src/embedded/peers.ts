import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, readFile, rm, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runCommand } from '../kv/process.ts'

const manifests = fileURLToPath(new URL('../../embedded-peers', import.meta.url))

/** The pinned versions of the npm peers, by name. */
export async function peerVersions(): Promise<Record<string, string>> {
  return JSON.parse(await readFile(join(manifests, 'package.json'), 'utf8')).dependencies
}

/**
 * Installs `lmdb` and `better-sqlite3` unless they are cached, and returns their directory. SQLite is compiled, which takes
 * about two minutes and needs Python, make and a C++ compiler.
 */
export async function installPeers(withSqlite: boolean): Promise<string> {
  const lock = await readFile(join(manifests, 'package-lock.json'))
  const id = createHash('sha256').update(lock).update(`${process.versions.modules} ${withSqlite}`).digest('hex')
  const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache')
  const directory = join(cache, 'stratakv', `embedded-peers-${id.slice(0, 12)}`)
  // Written last, so that an interrupted installation is repeated.
  const marker = join(directory, '.installed')
  if (existsSync(marker)) return directory
  console.error('installing lmdb and better-sqlite3 (once)')
  await rm(directory, { recursive: true, force: true })
  await cp(manifests, directory, { recursive: true })
  await runCommand('npm', ['ci', '--ignore-scripts', '--no-audit'], directory)
  if (withSqlite) {
    // Without this flag, node-gyp downloads the headers.
    const prefix = dirname(dirname(process.execPath))
    const headers = existsSync(join(prefix, 'include', 'node')) ? [`--nodedir=${prefix}`] : []
    const source = join(directory, 'node_modules', 'better-sqlite3')
    await runCommand('npm', ['run', 'build-release', '--', '--jobs=2', ...headers], source)
  }
  await writeFile(marker, '')
  return directory
}

/** Installs the pinned Deno unless it is cached, and returns its executable. */
export async function installDeno(): Promise<string> {
  const { pinned } = await import(new URL('../../../tools/runtimes.mjs', import.meta.url).href)
  return pinned('deno')
}
