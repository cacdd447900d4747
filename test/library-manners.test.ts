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
/** Unlike importing the loader, this also registers it in worker threads. */
const register = `data:text/javascript,${encodeURIComponent(`(await import('node:module')).register("${loader}")`)}`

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

/** Runs the code alone, and then twice at once. One of those runs uses the paths of the first again. */
function useThreeTimes(entryPoints: readonly string[], code: string, timeout = 300_000) {
  const cwd = makeExampleDirectory(root)
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  // What the example itself prints does not count.
  const silent = `const console = { ...globalThis.console, log() {} }\n${code}`
  writeFileSync(join(cwd, 'first.mjs'), silent)
  writeFileSync(join(cwd, 'again.mjs'), silent)
  writeFileSync(join(cwd, 'other.mjs'), silent.replaceAll("'./", "'./other-"))
  writeFileSync(
    join(cwd, 'main.mjs'),
    `import { changesSince, globalState, loadLazyGlobals } from '../../global-state.mjs'
    loadLazyGlobals()
    const before = globalState()
    for (const entryPoint of ${JSON.stringify(entryPoints)}) await import(entryPoint)
    await import('./first.mjs')
    await Promise.all([import('./again.mjs'), import('./other.mjs')])
    for (const name of changesSince(before)) console.log('changed:', name)`,
  )

  const args = ['--conditions=stratakv-source', '--import', register, 'main.mjs']
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', timeout })
  return { status, output: stdout + stderr }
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
