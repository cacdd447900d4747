import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runCommand } from './kv/process.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** A fresh clone of the repository at a commit, with nothing installed or built. */
export class Clone implements Disposable {
  readonly directory: string

  private constructor(directory: string) {
    this.directory = directory
  }

  /** @param commit any git revision */
  static async create(commit: string): Promise<Clone> {
    const clone = new Clone(mkdtempSync(join(tmpdir(), 'stratakv-clone-')))
    await runCommand('git', ['clone', '--quiet', root, clone.directory], '.')
    const id = (await runCommand('git', ['rev-parse', commit], root)).trim()
    await runCommand('git', ['checkout', '--quiet', id], clone.directory)
    return clone
  }

  /** Creates a clone, installs its dependencies and builds it. */
  static async createAndBuild(commit: string): Promise<Clone> {
    const clone = await Clone.create(commit)
    await clone.npm('ci')
    await clone.npm('run', 'build')
    return clone
  }

  /** Path of this clone's `stratakv` executable, which exists after a build. */
  get command(): string {
    return join(this.directory, 'packages', 'stratakv', 'dist', 'main.js')
  }

  /** Copies a built script of this commit with its directory, so that it imports the clone's packages. Returns its new path. */
  adopt(script: string): string {
    const copy = join(this.directory, relative(root, script))
    cpSync(dirname(script), dirname(copy), { recursive: true })
    return copy
  }

  /** Runs npm to completion, without the environment variables of a parent npm. */
  npm(...args: readonly string[]): Promise<string> {
    return runCommand('env', [...unsetNpmEnvArgs(), 'npm', ...args], this.directory)
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/**
 * Arguments for `env` that unset npm's variables. `npm run bench` passes its npm configuration to child processes in
 * these variables, which would override the clone's own configuration.
 */
function unsetNpmEnvArgs(): string[] {
  return Object.keys(process.env)
    .filter((name) => /^npm_/i.test(name))
    .flatMap((name) => ['-u', name])
}
