// node tools/platforms/check.mjs [WORD...]: installs and runs the built packages in each environment of docs/platforms.md, or in those whose
// names contain one of the words. Exits with 77 if none failed, but one was skipped for lack of a tool.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { packPublished } from '../packages/archives.mjs'
import { run, stopAll } from '../release/processes.mjs'
import { pinned } from '../runtimes.mjs'
import { installClone, installProject, userEnvironment } from './projects.mjs'
import { startWine, stopWine } from './wine.mjs'

/** Only catches hangs. */
const timeoutMs = 10 * 60_000
const directory = await mkdtemp(join(tmpdir(), 'stratakv-platforms-'))
const winePrefix = join(directory, 'wine')
const awkwardSuffix = ' #ü数'
const unshare = ['unshare', '--map-root-user', '--net', '--pid', '--kill-child']
const forWindows = ['--os=win32', '--ignore-scripts']

/** For each requirement, a shell command that succeeds if it is met. */
const probes = {
  'Linux on x64': 'test "$(uname -sm)" = "Linux x86_64"',
  micromamba: 'command -v micromamba',
  binutils: 'command -v ld',
  pip: 'command -v pip',
  wine: 'command -v wine',
  'qemu-user': 'command -v qemu-x86_64',
  Debian: 'grep -qx ID=debian /etc/os-release',
  'user namespaces': `${unshare.join(' ')} true`,
}

const results = new Map()
/** Environments run concurrently, and share what they install. */
function shared(key, create) {
  if (!results.has(key)) results.set(key, create())
  return results.get(key)
}
const program = (name) => shared(name, () => pinned(name))
const muslNode = async () => [await program('musl'), await program('node-musl')]

function project(name, install, extraNames = []) {
  const cwd = join(directory, name)
  const names = ['@stratakv/kv', '@stratakv/server', ...extraNames]
  return shared(cwd, async () => {
    const archives = await shared('archives', () => packPublished(directory))
    return installProject(cwd, { archives, names, node: await program('node'), install })
  })
}
const glibcProject = () => project(`glibc${awkwardSuffix}`, ['npm', 'install'])
const muslProject = () => project(`musl${awkwardSuffix}`, ['npm', 'install', '--libc=musl'])
const windowsProject = (suffix) => project(`windows${suffix}`, ['npm', 'install', ...forWindows])

const scenarioArgs = ['scenario.mjs', 'README.md']
function scenario(cwd, ...nodes) {
  const args = [...scenarioArgs, ...nodes.map((node) => JSON.stringify(node))]
  return run(process.execPath, args, { cwd, env: userEnvironment(process.execPath), timeoutMs })
}

async function underWine(cwd, args) {
  return (await shared('wine', () => startWine(winePrefix)))(args, { cwd, timeoutMs })
}

async function withManager(name) {
  const manager = name === 'npm' ? name : await program(name)
  const cwd = await project(`${name}${awkwardSuffix}`, [manager, 'install'], ['stratakv'])
  const options = { cwd, env: userEnvironment(await program('node')), timeoutMs }
  const isYarn = name.startsWith('yarn')
  await run(manager, [...(isYarn ? ['run'] : ['exec', '--']), 'stratakv', '--version'], options)
  return isYarn ? run(manager, ['node', ...scenarioArgs], options) : run('node', scenarioArgs, options)
}

/** `engine` and `reason` are what the environment must report. The slowest come first. */
const environments = {
  'qemu64, shared with a process that has SIMD': {
    needs: ['qemu-user'],
    engine: 'rocksdb',
    async check() {
      const node = await program('node')
      return scenario(await glibcProject(), ['qemu-x86_64', '-cpu', 'qemu64', node], [node])
    },
  },
  'Wine, npm start': {
    needs: ['wine', 'binutils', 'pip'],
    engine: 'rocksdb',
    async check() {
      const clone = await installClone(join(directory, `clone${awkwardSuffix}`), forWindows)
      return underWine(clone, ['tools/platforms/start.mjs'])
    },
  },
  'Wine, ASCII path': {
    needs: ['wine', 'binutils', 'pip'],
    engine: 'rocksdb',
    async check() {
      const cwd = await windowsProject(' #')
      await underWine(cwd, ['files.mjs'])
      return underWine(cwd, scenarioArgs)
    },
  },
  'Wine, non-ASCII path': {
    needs: ['wine', 'binutils', 'pip'],
    engine: 'sqlite',
    reason: /ASCII/,
    check: async () => underWine(await windowsProject(awkwardSuffix), scenarioArgs),
  },
  npm: { engine: 'rocksdb', check: () => withManager('npm') },
  pnpm: { engine: 'rocksdb', check: () => withManager('pnpm') },
  'yarn 1': { engine: 'rocksdb', check: () => withManager('yarn1') },
  'yarn 4': { engine: 'rocksdb', check: () => withManager('yarn4') },
  "GCC 11's libstdc++": {
    engine: 'sqlite',
    reason: /libstdc\+\+ of GCC 12/,
    async check() {
      // The Node of conda-forge brings a newer libstdc++, so this needs one from nodejs.org.
      const libraries = dirname(await program('libstdc++11'))
      return scenario(await glibcProject(), ['env', `LD_LIBRARY_PATH=${libraries}`, process.execPath])
    },
  },
  musl: {
    needs: ['Debian', 'pip'],
    engine: 'sqlite',
    reason: /has musl/,
    check: async () => scenario(await muslProject(), await muslNode()),
  },
  'musl, shared with glibc in other namespaces': {
    needs: ['Debian', 'pip', 'user namespaces'],
    engine: 'sqlite',
    reason: /has musl/,
    async check() {
      const [cwd, musl, glibc] = [await glibcProject(), await muslNode(), await program('node')]
      await run(musl[0], [musl[1], 'files.mjs', JSON.stringify([...unshare, glibc])], { cwd, timeoutMs })
      await run(glibc, ['files.mjs', JSON.stringify([...unshare, ...musl])], { cwd, timeoutMs })
      return scenario(cwd, musl, [...unshare, glibc])
    },
  },
}

async function checkEnvironment(name) {
  const { needs = [], engine, reason, check } = environments[name]
  const isMissing = (need) => spawnSync('sh', ['-c', probes[need]]).status !== 0
  const missing = ['Linux on x64', 'micromamba', ...needs].filter(isMissing)
  if (missing.length > 0) {
    console.log(`skip  ${name}: needs ${missing.join(' and ')}`)
    process.exitCode ??= 77
    return
  }
  const startedAt = performance.now()
  try {
    const output = await check()
    const used = /^engine: (\w+)/m.exec(output)?.[1]
    assert.equal(used, engine, `expected the engine ${engine}:\n${output}`)
    if (reason !== undefined) assert.match(output, reason)
    console.log(`ok    ${name}: ${used} (${Math.round((performance.now() - startedAt) / 1000)} s)`)
  } catch (error) {
    console.log(`FAIL  ${name}\n${error.message.replaceAll(/^/gm, '      ')}`)
    process.exitCode = 1
  }
}

async function checkAll(words) {
  const names = Object.keys(environments)
  for (const word of words)
    if (!names.some((name) => name.includes(word))) throw new Error(`${word} matches none of: ${names.join('; ')}`)
  const waiting = names.filter((name) => words.length === 0 || words.some((word) => name.includes(word)))
  const work = async () => {
    while (waiting.length > 0) await checkEnvironment(waiting.shift())
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work))
}

async function cleanUp() {
  await stopAll()
  stopWine(winePrefix)
  await rm(directory, { recursive: true, force: true, maxRetries: 3 })
}
// The children have their own process groups, so Ctrl-C does not reach them.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => cleanUp().finally(() => process.exit(1)))
await checkAll(process.argv.slice(2)).finally(cleanUp)
