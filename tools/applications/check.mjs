// node tools/run.mjs applications/check.mjs [NAME...]: installs the packed packages into projects outside the repository, and uses the
// embedded database in Next.js, Nitro, Jest, Vitest and node:cluster. The packages must be built before.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { packPublished, root, run } from '../packages/archives.mjs'

const timeoutMs = 600_000
const env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1' }
const into = await mkdtemp(join(tmpdir(), 'stratakv-applications-'))
const installed = join(into, 'installed')

async function exec(cwd, [command, ...args], extraEnv) {
  const options = { cwd, env: { ...env, ...extraEnv }, timeout: timeoutMs, maxBuffer: 2 ** 24 }
  await run(command, args, options).catch(({ stdout, stderr, message }) =>
    assert.fail(`${message}\n${stdout}${stderr}`),
  )
}

/** Creates a project with its own `node_modules`. */
async function project(name, ...sources) {
  const directory = join(into, name)
  await mkdir(directory)
  await exec(into, ['cp', '-al', join(installed, 'node_modules'), join(installed, 'package.json'), directory])
  for (const source of sources) await exec(root, ['cp', '-r', source, directory])
  return directory
}

/** Runs a server until `use` has settled. `use` gets a function that requests /visits. */
async function serve(cwd, args, use) {
  const probe = createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const { port } = probe.address()
  await once(probe.close(), 'close')
  const address = { PORT: `${port}`, HOST: '127.0.0.1', HOSTNAME: '127.0.0.1' }
  const child = spawn(process.execPath, args, { cwd, env: { ...env, ...address }, detached: true, timeout: timeoutMs })
  const closed = once(child, 'close')
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
  const visit = async () => {
    for (; child.exitCode === null && child.signalCode === null; await sleep(100)) {
      const response = await fetch(`http://127.0.0.1:${port}/visits`).catch(() => undefined)
      if (response !== undefined) return response.ok ? response.json() : assert.fail(`status ${response.status}`)
    }
    assert.fail('the server has exited')
  }
  try {
    await use(visit)
  } catch (error) {
    assert.fail(`${error.message}\n${output}`)
  } finally {
    if (child.exitCode === null) process.kill(-child.pid, 'SIGKILL')
    await closed
  }
}

/** Leaves nothing but a copy of the output, as on another machine. */
async function deploy(directory, output) {
  const copy = `${directory}-deployed`
  await cp(join(directory, output), copy, { recursive: true, verbatimSymlinks: true })
  await rm(directory, { recursive: true })
  return copy
}

/** Without RocksDB's binary in the output, the application could still run, on the portable engine. */
async function checkEngine(copy) {
  assert.equal(JSON.parse(await readFile(join(copy, 'data', 'STRATAKV'), 'utf8')).engine, 'rocksdb')
}

async function checkNextBuild(name, ...flags) {
  const directory = await project(name, 'examples/frameworks/next/.')
  await exec(directory, ['npx', 'next', 'build', ...flags])
  const copy = await deploy(directory, '.next/standalone')
  let previous
  for (const _ of [1, 2]) {
    await serve(copy, ['server.js'], async (visit) => {
      const { visits } = await visit()
      assert.equal(visits, (previous ?? 0) + 1)
      previous = visits
    })
  }
  await checkEngine(copy)
}

const checks = {
  async 'next-dev'() {
    const directory = await project('next-dev', 'examples/frameworks/next/.')
    await serve(directory, ['node_modules/next/dist/bin/next', 'dev', '--hostname', '127.0.0.1'], async (visit) => {
      assert.deepEqual(await visit(), { greeting: 'Hello', visits: 1 })
      const file = join(directory, 'lib', 'db.js')
      await writeFile(file, (await readFile(file, 'utf8')).replace('Hello', 'Edited'))
      for (let count = 2; ; count++, await sleep(200)) {
        const { greeting, visits } = await visit()
        assert.equal(visits, count)
        if (greeting === 'Edited') return
      }
    })
  },
  'next-build': () => checkNextBuild('next-build'),
  'next-webpack': () => checkNextBuild('next-webpack', '--webpack'),
  async nitro() {
    const directory = await project('nitro', 'examples/frameworks/nitro/.')
    await exec(directory, ['npx', 'nitro', 'build'])
    const copy = await deploy(directory, '.output')
    for (const expected of [
      { visits: 1, previous: null },
      { visits: 2, previous: { visits: 1 } },
    ])
      await serve(copy, ['server/index.mjs'], async (visit) => assert.deepEqual(await visit(), expected))
    await checkEngine(copy)
  },
  async jest() {
    const directory = await project('jest', 'tools/applications/jest/.', 'tools/applications/suite.cjs')
    await exec(directory, ['npx', 'jest', 'test.cjs'])
    await exec(directory, ['npx', 'jest', 'test.cjs', '--config', '{"fakeTimers":{"enableGlobally":true}}'])
    await exec(directory, ['npx', 'jest', 'test.mjs'], { NODE_OPTIONS: '--experimental-vm-modules' })
  },
  async vitest() {
    const directory = await project('vitest', 'tools/applications/vitest/.', 'tools/applications/suite.cjs')
    for (const pool of ['forks', 'threads']) await exec(directory, ['npx', 'vitest', 'run', '--pool', pool])
  },
  cluster: async () => exec(await project('cluster', 'tools/applications/cluster/.'), [process.execPath, 'server.mjs']),
}

try {
  const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(checks)
  for (const name of names) assert(name in checks, `unknown check ${name}; the checks are: ${Object.keys(checks)}`)
  await mkdir(installed)
  for (const name of ['package.json', 'package-lock.json'])
    await cp(join(import.meta.dirname, name), join(installed, name))
  // The optional Rust backend is left out, as it is for users.
  const isWanted = ({ name }) =>
    !/^(stratakv|@stratakv\/(file-io-native|admin|profiler|dashboard|status-server|fault-injection|access-control|keyspace-control))$/.test(
      name,
    )
  const archives = (await packPublished(into)).filter(isWanted).map(({ path }) => path)
  const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts']
  await exec(installed, ['npm', 'install', ...flags, ...archives])
  for (const name of names) {
    const error = await checks[name]().catch((thrown) => thrown)
    console.log(error ? `FAIL  ${name}\n${error.message}` : `ok    ${name}`)
    if (error) process.exitCode = 1
  }
} finally {
  await rm(into, { recursive: true, force: true })
}
