// @module-tag low-risk
// @module-tag long
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const root = join(import.meta.dirname, '..')
const readJson = (path: string) => JSON.parse(readFileSync(join(root, path), 'utf8'))
const testOf = (body: string) => `import { it } from 'vitest'\nit('runs', async () => { ${body} })`

/** A repository with our test configuration, whose only package has a test with this body. */
function repositoryWith(testBody: string) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'stratakv-test-command-')))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const write = (path: string, content: string | object) => {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), typeof content === 'string' ? content : JSON.stringify(content))
  }
  const { sources, test } = readJson('turbo.json').tasks
  write('package.json', { name: 'root', type: 'module', packageManager: 'npm@10.8.2', workspaces: ['packages/*'] })
  write('package-lock.json', { lockfileVersion: 3, packages: { '': {}, 'packages/only': {} } })
  write('turbo.json', { tasks: { sources, test } })
  write('.gitignore', 'node_modules\n.turbo\n')
  write('packages/only/package.json', { name: 'only', scripts: readJson('packages/core/package.json').scripts })
  write('packages/only/test/only.test.ts', testOf(testBody))
  for (const path of [
    'vitest.config.ts',
    'test/rocksdb-availability.ts',
    'test/run-typescript.mjs',
    'test/slow-test-reporter.ts',
    'test/tiers.ts',
  ])
    cpSync(join(root, path), join(directory, path))
  mkdirSync(join(directory, 'node_modules/.bin'), { recursive: true })
  for (const name of ['vitest', 'esbuild', '.bin/vitest', '.bin/turbo'])
    symlinkSync(realpathSync(join(root, 'node_modules', name)), join(directory, 'node_modules', name))
  const env = { PATH: process.env.PATH, HOME: process.env.HOME, TURBO_TELEMETRY_DISABLED: '1' }
  const run = () => spawnSync('node_modules/.bin/turbo', ['run', 'test'], { cwd: directory, env, encoding: 'utf8' })
  const vitest = (...args: string[]) =>
    spawnSync('node_modules/.bin/vitest', args, { cwd: directory, env, encoding: 'utf8' })
  return { run, write, vitest }
}

const outcome = (status: number, text: string) => ({ status, stdout: expect.stringContaining(text) })

it('skips a package whose tests have passed, until it changes', () => {
  const { run, write } = repositoryWith('')
  expect(run()).toMatchObject(outcome(0, 'cache miss'))
  expect(run()).toMatchObject(outcome(0, 'cache hit'))
  write('packages/only/test/only.test.ts', testOf('0'))
  expect(run()).toMatchObject(outcome(0, 'cache miss'))
})

it.each([
  ['a failed test', 'throw new Error()'],
  ['an unhandled rejection', 'Promise.reject(new Error()); await new Promise(setImmediate)'],
  ['a crashed worker', "process.kill(process.pid, 'SIGKILL')"],
])('fails again after %s', (_, body) => {
  const { run } = repositoryWith(body)
  for (const _ of [1, 2]) expect(run()).toMatchObject(outcome(1, 'cache miss'))
})

it('only warns of a slow test without the tag "long"', () => {
  const { run, write } = repositoryWith('await new Promise((resolve) => setTimeout(resolve, 100))')
  const reporter = readFileSync(join(root, 'test/slow-test-reporter.ts'), 'utf8')
  write('test/slow-test-reporter.ts', reporter.replace('10_000', '0'))
  expect(run()).toMatchObject(outcome(0, 'give them the tag "long"'))
})

it.each([
  ['quick', ['none', 'low-risk']],
  ['package', ['none', 'low-risk', 'slow', 'slow+low-risk']],
  ['merge', ['slow', 'slow+low-risk', 'long', 'slow+long', 'tools']],
])('runs the tests of the tier %s, whether a test or its file has the tags', (mode, expected) => {
  const { write, vitest } = repositoryWith('')
  const combinations = 'none low-risk slow slow+low-risk long slow+long slow+long+low-risk tools native native+long'
  for (const name of combinations.split(' ')) {
    const names = name === 'none' ? [] : name.split('+')
    const source = testOf(`console.log('ran ${name}.')`)
    // In one piece, the comment would tag this file.
    write(`${name}.file.test.ts`, names.map((each) => `// @module${'-tag'} ${each}\n`).join('') + source)
    write(`${name}.test.ts`, source.replace('async', `${JSON.stringify({ tags: names })}, async`))
  }
  const ran = [...vitest('run', '--mode', mode).stdout.matchAll(/ran (\S+)\./g)].map(([, name]) => name)
  expect(ran.sort()).toEqual([...expected, ...expected].sort())
})
