// JavaScript runtimes and other large programs, at pinned versions. Each is installed on first use into ~/.cache/stratakv, which clones
// share, from conda-forge or from its maker's npm package. `node tools/runtimes.mjs NAME ARGS...` runs one.
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, realpath, rm, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const run = promisify(execFile)
const { platform, arch } = process
const denoPackage = `@deno/${platform}-${arch}${platform === 'linux' ? '-glibc' : ''}`
const bunPackage = `@oven/bun-${platform}-${arch.replace('arm64', 'aarch64')}`

const programs = {
  node20: { version: '20.20.2', conda: 'nodejs', path: 'bin/node' },
  node22: { version: '22.22.3', conda: 'nodejs', path: 'bin/node' },
  node24: { version: '24.16.0', conda: 'nodejs', path: 'bin/node' },
  deno: { version: '2.9.6', npm: denoPackage, path: `node_modules/${denoPackage}/deno` },
  bun: { version: '1.5.0', npm: bunPackage, path: `node_modules/${bunPackage}/bin/bun` },
  actionlint: { version: '1.7.12', conda: 'actionlint', path: 'bin/actionlint' },
  shellcheck: { version: '0.11.0', conda: 'shellcheck', path: 'bin/shellcheck' },
  // The last version that runs on Node 20.
  verdaccio: { version: '6.8.0', npm: 'verdaccio', path: 'node_modules/.bin/verdaccio' },
}

/**
 * Installs a program unless it is cached, and returns the path of its executable. Programs from conda-forge need micromamba. The directory
 * of a Node executable also has that release's `npm` and `npx`.
 * @param {keyof typeof programs} name
 */
export async function pinned(name) {
  if (!Object.hasOwn(programs, name))
    throw new Error(`unknown program ${name}; the programs are: ${Object.keys(programs).join(', ')}`)
  const { version, conda, npm, path } = programs[name]
  const cache = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'stratakv')
  const prefix = join(cache, `${conda ?? name}-${version}`)
  // Written last, so that an interrupted installation is repeated.
  const marker = join(prefix, '.installed')
  if (!existsSync(marker)) {
    console.error(`installing ${conda ?? name} ${version} (once)`)
    await rm(prefix, { recursive: true, force: true })
    await mkdir(cache, { recursive: true })
    if (conda === undefined) {
      await run('npm', ['install', '--ignore-scripts', '--prefix', prefix, `${npm}@${version}`], { cwd: cache })
    } else {
      const channel = ['--override-channels', '--channel', 'conda-forge']
      await run('micromamba', ['create', '--quiet', '--yes', '--prefix', prefix, ...channel, `${conda}=${version}`])
    }
    await writeFile(marker, '')
  }
  return join(prefix, path)
}

if (process.argv[1] !== undefined && (await realpath(process.argv[1])) === import.meta.filename) {
  const [name, ...args] = process.argv.slice(2)
  process.exitCode = spawnSync(await pinned(name), args, { stdio: 'inherit' }).status ?? 1
}
