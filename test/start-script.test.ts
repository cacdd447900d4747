import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'

/** Copies the start script to a directory in which `program` takes the place of the CLI, and returns its path. */
function scriptWith(program: string): string {
  const clone = mkdtempSync(join(tmpdir(), 'stratakv #ü%-'))
  onTestFinished(() => rmSync(clone, { recursive: true }))
  const [script, cli] = [join(clone, 'scripts/stratakv.mjs'), join(clone, 'packages/stratakv')]
  const main = join(cli, 'main.mjs')
  cpSync(join(import.meta.dirname, '../scripts/stratakv.mjs'), script)
  mkdirSync(cli, { recursive: true })
  writeFileSync(main, program)
  writeFileSync(join(cli, 'bundle.mjs'), `export const bundleCli = () => ${JSON.stringify(main)}`)
  return script
}

it('loads the CLI from a path that is not a valid URL, like every path on Windows', () => {
  expect(String(execFileSync(process.execPath, [scriptWith("console.log('loaded')")]))).toBe('loaded\n')
})

it.skipIf(process.platform === 'win32')("asks the CLI to shut down when npm's shell has ended", async () => {
  const script = scriptWith(`
    const running = setTimeout(() => {}, 30_000)
    process.on('SIGHUP', () => { console.log('SIGHUP'); clearTimeout(running) })
    console.error('started')`)
  const env = { ...process.env, npm_lifecycle_script: 'node scripts/stratakv.mjs' }
  // The second command keeps the shell from replacing itself with the script.
  const shell = spawn('sh', ['-c', '"$0" "$1"; true', process.execPath, script], { env })
  await once(shell.stderr, 'data')

  const output = text(shell.stdout)
  shell.kill('SIGTERM')
  expect(await output).toBe('SIGHUP\n')
})
