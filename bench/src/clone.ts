import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runProgram } from './kv/process.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** A commit as somebody has it who has just cloned the repository: nothing installed, nothing built. */
export class Clone implements Disposable {
  readonly directory: string

  private constructor(directory: string) {
    this.directory = directory
  }

  /** @param commit any name that git knows it by */
  static async of(commit: string): Promise<Clone> {
    const clone = new Clone(mkdtempSync(join(tmpdir(), 'stratakv-clone-')))
    await runProgram('git', ['clone', '--quiet', root, clone.directory], '.')
    const id = (await runProgram('git', ['rev-parse', commit], root)).trim()
    await runProgram('git', ['checkout', '--quiet', id], clone.directory)
    return clone
  }

  /** A clone in which the command can be run. */
  static async built(commit: string): Promise<Clone> {
    const clone = await Clone.of(commit)
    await clone.npm('ci')
    await clone.npm('run', 'build')
    return clone
  }

  /** `stratakv` of this commit, once it is built. */
  get command(): string {
    return join(this.directory, 'packages', 'stratakv', 'dist', 'main.js')
  }

  /** Runs npm to its end. Variables that another npm has set for what it runs are not passed on. */
  npm(...args: readonly string[]): Promise<string> {
    return runProgram('env', [...withoutNpm(), 'npm', ...args], this.directory)
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/** Arguments of `env`: `npm run bench` hands its own settings to its children, where they would win over those of the clone. */
export function withoutNpm(): string[] {
  return Object.keys(process.env)
    .filter((name) => /^npm_/i.test(name))
    .flatMap((name) => ['-u', name])
}
