// @module-tag long
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { makeExampleDirectory } from './markdown-examples.ts'

const root = join(import.meta.dirname, '..')
const { packages } = await import(join(root, 'tools/site/pages.mjs'))
const { readmeExample } = await import(join(root, 'tools/packages/readme-example.mjs'))
const loader = new URL('run-typescript.mjs', import.meta.url).href

/** Each public package that can be imported, with its entry points and the first example of its README. */
const libraries = (packages as { name: string; directory: string; internal?: boolean }[]).flatMap(
  ({ name, directory, internal }) => {
    const { exports = {} } = JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8'))
    const entryPoints = Object.keys(exports)
      .filter((path) => !/internal|\.json$/.test(path))
      .map((path) => name + path.slice(1))
    if (internal || entryPoints.length === 0) return []
    return [{ name, entryPoints, code: readmeExample(join(root, directory, 'README.md')).code as string }]
  },
)

/** Writes the files to an empty directory, and runs `main.mjs`. `status` is null after a timeout. */
function run(files: Record<string, string>, timeout = 300_000, extraEnv: NodeJS.ProcessEnv = {}) {
  const cwd = makeExampleDirectory(root)
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const [name, code] of Object.entries(files)) writeFileSync(join(cwd, name), code)

  const args = ['--conditions=stratakv-source', '--import', loader, 'main.mjs']
  const env = { ...process.env, ...extraEnv }
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8', timeout })
  return { status, output: stdout + stderr }
}

/** Runs the code alone, and then twice at once. One of those runs uses the paths of the first again. */
function useThreeTimes(entryPoints: readonly string[], code: string, timeout?: number) {
  // What the example itself prints does not count.
  const silent = `const console = { ...globalThis.console, log() {} }\n${code}`
  const main = `import { changesSince, globalState, loadLazyGlobals } from '../../global-state.mjs'
    loadLazyGlobals()
    const before = globalState()
    for (const entryPoint of ${JSON.stringify(entryPoints)}) await import(entryPoint)
    await import('./first.mjs')
    await Promise.all([import('./again.mjs'), import('./other.mjs')])
    for (const name of changesSince(before)) console.log('changed:', name)`
  const other = silent.replaceAll("'./", "'./other-")
  return run({ 'first.mjs': silent, 'again.mjs': silent, 'other.mjs': other, 'main.mjs': main }, timeout)
}

/** These load a native addon with threads. It cannot be unloaded, so one listener stays to stop them when the process exits. */
const withExitListener = ['admin', 'kv', 'profiler', 'rocksdb-engine'].map((name) => `@stratakv/${name}`)

it.each(libraries)(
  '$name can be used twice, prints nothing, leaves no global state and lets the process exit',
  ({ name, entryPoints, code }) => {
    const output = withExitListener.includes(name) ? 'changed: listeners of exit: +1\n' : ''
    expect(useThreeTimes(entryPoints, code)).toEqual({ status: 0, output })
  },
)

/** Removes the `using` declarations of an example, and the calls at its end that close, release or delete something. */
const withoutCleanup = (code: string) =>
  code
    .replaceAll(/\b(await )?using /g, 'const ')
    .replace(/(\n(await )?(\w+\.close\(\)|\w+\.release\(\)|rm\().*)+\s*$/, '\n')

/** A storage node or a Raft replica serves others, so it keeps the process alive until it is closed. */
const startsServer = (code: string) => /StorageNode\.open\(|\.serve\(|startReplica\(/.test(code)
const services = libraries.filter(({ code }) => withoutCleanup(code) !== code && !startsServer(code))

it('the background services are among the examples that are run without closing them', () => {
  const names = services.map(({ name }) => name.replace('@stratakv/', ''))
  expect(names).toEqual(expect.arrayContaining(['flow-control', 'kv', 'profiler', 'raft-engine']))
  expect(names).toEqual(expect.arrayContaining(['file-io', 'rocksdb-engine', 'sqlite-engine']))
})

it.each(services)('$name survives garbage collection and lets the process exit if it is not closed', ({ code }) => {
  const main = `await import('./example.mjs')
    for (let count = 0; count < 3; count++) await gc({ type: 'major', execution: 'async' })`
  // As in an application, invariants are not checked. Temporary files go to the directory that `run` removes.
  const env = { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --expose-gc`, STRATA_INVARIANTS: '', TMPDIR: '.' }

  const { status, output } = run({ 'example.mjs': withoutCleanup(code), 'main.mjs': main }, 60_000, env)

  expect(status, output).toBe(0)
})

it('a write that waits for a WriteThrottle keeps the process alive', () => {
  const code = `import { WriteThrottle } from '@stratakv/flow-control'
    const backlog = { columnFamilies: ['default'], immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 1.9e9 }
    const stallThresholds = { pendingCompactionBytes: { slow: 1e9, stop: 2e9 } }
    const throttle = new WriteThrottle({ stallThresholds, rangeDeletionCount: 0, backlogs: () => [backlog] })
    while (throttle.bytesPerSecond === Infinity) await Promise.all([throttle.wait(1000), new Promise(setImmediate)])
    // Each of these writes takes a tenth of a second at the current rate.
    for (let count = 0; count < 5; count++) await throttle.wait(throttle.bytesPerSecond / 10)
    console.log('written')`
  expect(run({ 'main.mjs': code }, 60_000)).toEqual({ status: 0, output: 'written\n' })
})

it.each([
  ['globalThis.cache = 1', 'globalThis.cache'],
  ["process.on('SIGINT', () => {})", 'listeners of SIGINT'],
  ['Error.stackTraceLimit = 50', 'Error.stackTraceLimit'],
  ["process.env.MODE_OF_LIBRARY = 'on'", 'env.MODE_OF_LIBRARY'],
  ["process.emitWarning('noise')", 'noise'],
])('the check notices %s', (code, expected) => {
  expect(useThreeTimes([], code).output).toContain(expected)
})

it('the check notices a timer that is left running', () => {
  expect(useThreeTimes([], 'setInterval(() => {}, 1000)', 3000).status).toBeNull()
})
