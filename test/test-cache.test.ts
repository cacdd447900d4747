// @module-tag long
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const root = join(import.meta.dirname, '..')

/** Returns a function that runs `scripts/test.mjs` in a repository whose only package has a test with this body. */
function repositoryWith(testBody: string) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'stratakv-test-cache-')))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const write = (path: string, content: string | object) => {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), typeof content === 'string' ? content : JSON.stringify(content))
  }
  const testOf = (body: string) => `import { it } from 'vitest'\nit('runs', async () => { ${body} })`
  write('package.json', { name: 'root', type: 'module', packageManager: 'npm@10.8.2', workspaces: ['only'] })
  write('package-lock.json', { lockfileVersion: 3, packages: { '': {}, only: {} } })
  write('turbo.json', { tasks: { test: {} } })
  write('.gitignore', 'node_modules\n.turbo\n')
  const tags = ['long', 'tools', 'native'].map((name) => ({ name }))
  write('vitest.config.js', `export default ${JSON.stringify({ test: { tags } })}`)
  write('test/common.test.ts', testOf(''))
  write('only/package.json', { name: 'only' })
  write('only/test/only.test.ts', testOf(testBody))
  cpSync(join(root, 'scripts/test.mjs'), join(directory, 'scripts/test.mjs'))
  mkdirSync(join(directory, 'node_modules/.bin'), { recursive: true })
  for (const name of ['vitest', '.bin/turbo'])
    symlinkSync(realpathSync(join(root, 'node_modules', name)), join(directory, 'node_modules', name))
  const env = { PATH: process.env.PATH, HOME: process.env.HOME, TURBO_TELEMETRY_DISABLED: '1' }
  return () => spawnSync(process.execPath, ['scripts/test.mjs'], { cwd: directory, env, encoding: 'utf8' })
}

it('npm test skips a package whose tests have passed', () => {
  const run = repositoryWith('')
  expect(run()).toMatchObject({ status: 0, stdout: expect.stringContaining('testing only') })
  expect(run()).toMatchObject({ status: 0, stdout: expect.stringContaining('none has changed') })
})

it.each([
  ['a failed test', 'throw new Error()'],
  ['an unhandled rejection', 'Promise.reject(new Error()); await new Promise(setImmediate)'],
  ['a crashed worker', "process.kill(process.pid, 'SIGKILL')"],
])('npm test fails again after %s', (_, body) => {
  const run = repositoryWith(body)
  for (const _ of [1, 2]) expect(run()).toMatchObject({ status: 1, stdout: expect.stringContaining('testing only') })
})
