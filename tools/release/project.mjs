// An empty project of a new user, outside the repository.
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { run, start } from './processes.mjs'

/** An example that leaves something open never exits. */
const timeoutMs = 180_000

export class Project {
  #options

  static async create(parent, env) {
    const project = new Project()
    const cwd = await mkdtemp(join(parent, 'project-'))
    await writeFile(join(cwd, 'package.json'), '{ "private": true }\n')
    // npx installs into npm's cache. So each project has its own, and shares only the downloads.
    const [cache, downloads] = [`${cwd}-cache`, join(env.npm_config_cache, '_cacache')]
    for (const directory of [cache, downloads]) await mkdir(directory, { recursive: true })
    await symlink(downloads, join(cache, '_cacache'))
    const npm = { npm_config_cache: cache, npm_config_prefer_offline: 'true' }
    const offline = { DENO_DIR: join(parent, 'deno'), DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' }

    project.#options = { cwd, env: { ...env, ...offline, ...npm, TMPDIR: parent } }
    return project
  }

  install(packages) {
    return run('npm', ['install', ...packages], this.#options)
  }

  has(path) {
    return existsSync(join(this.#options.cwd, path))
  }

  readText(path) {
    return readFile(join(this.#options.cwd, path), 'utf8')
  }

  async readJson(path) {
    return JSON.parse(await this.readText(path))
  }

  /** Saves a program as an ES module, and runs it with a runtime's command line. @returns its output */
  async runProgram(code, [command, ...args] = ['node']) {
    await writeFile(join(this.#options.cwd, 'example.mjs'), code)
    return run(command, [...args, 'example.mjs'], { ...this.#options, timeoutMs })
  }

  /** Starts a program like `runProgram`, calls `use` once its output matches `ready`, and then kills it. */
  async whileRunning(code, [command, ...args], ready, use) {
    await writeFile(join(this.#options.cwd, 'running.mjs'), code)
    const program = await start(command, [...args, 'running.mjs'], this.#options, ready)
    await use().finally(() => program.stop())
  }

  runScript(code) {
    return run('sh', ['-e', '-c', code], { ...this.#options, timeoutMs })
  }

  /** Runs `npx stratakv playground` on free ports, passes PD's address to `use`, and then presses Ctrl-C. */
  async withPlayground(use) {
    const playground = await start('npx', ['stratakv', 'playground', '--base-port', '0'], this.#options, /Press Ctrl-C/)
    try {
      return await use(/placement driver +(\S+)/.exec(playground.output)[1])
    } finally {
      await playground.stop('SIGINT')
    }
  }
}
