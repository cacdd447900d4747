// Projects that have installed the packed packages with one package manager, and its default settings.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { root } from '../packages/archives.mjs'
import { run } from '../release/processes.mjs'

const registry = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim()

/** The environment of a user of `node`: without the settings of this repository, and without the frozen lock files of CI. */
export function userEnvironment(node) {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|CI$|GITHUB_ACTIONS$)/.test(name))
  return {
    ...Object.fromEntries(inherited),
    PATH: dirname(node) + delimiter + process.env.PATH,
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_ENABLE_TELEMETRY: '0',
    npm_config_registry: registry,
    npm_config_audit: 'false',
    npm_config_prefer_offline: 'true',
    npm_config_update_notifier: 'false',
    NO_COLOR: '1',
  }
}

/** Installs the packages `names` in the new directory `cwd`. Overrides lead to the archives, because no registry has them. */
export async function installProject(cwd, { archives, names, node, install: [command, ...args] }) {
  const overrides = Object.fromEntries(archives.map(({ name, path }) => [name, `file:${path}`]))
  const dependencies = Object.fromEntries(names.map((name) => [name, overrides[name]]))
  await mkdir(cwd)
  await writeFile(
    join(cwd, 'package.json'),
    JSON.stringify({ private: true, dependencies, overrides, resolutions: overrides }),
  )
  await writeFile(join(cwd, 'pnpm-workspace.yaml'), JSON.stringify({ overrides }))
  // Yarn 1 would take an archive of the same name from its cache, and so test an earlier build.
  await writeFile(
    join(cwd, '.yarnrc'),
    `registry "${registry}"\ndisable-self-update-check true\ncache-folder "./.yarn-cache"\n`,
  )
  await run(command, args, { cwd, env: userEnvironment(node) })
  for (const name of ['scenario.mjs', 'files.mjs']) await cp(join(import.meta.dirname, name), join(cwd, name))
  await cp(join(root, 'README.md'), join(cwd, 'README.md'))
  return cwd
}

/** Copies the working tree to `cwd`, and runs `npm ci` with `flags`. */
export async function installClone(cwd, flags) {
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: root })
  for (const name of String(listed).split('\0'))
    if (name !== '' && existsSync(join(root, name))) await cp(join(root, name), join(cwd, name))
  await run('npm', ['ci', ...flags], { cwd, env: userEnvironment(process.execPath) })
  return cwd
}
