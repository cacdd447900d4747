// What a new user does with the published packages. Each check starts from an empty project.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readmeExample } from '../packages/readme-example.mjs'
import { pinned } from '../runtimes.mjs'
import { Project } from './project.mjs'
import { readPublished, root } from './workspace.mjs'

/** A program that counts its runs in a transaction, and prints the count. */
const counter = (location) => `
  import { open } from '@stratakv/kv'
  const db = await open('${location}')
  await db.transaction(async (tx) => tx.set(['runs'], ((await tx.get(['runs'])) ?? 0) + 1))
  console.log('runs: ' + (await db.get(['runs'])))
  await db.close()
`

const holding = `
  import { open } from '@stratakv/kv'
  await open('./data')
  console.log('opened')
  setInterval(() => {}, 1000)
`

/** A program that finds a cache directory with this mode, and prints whether the compile cache is on. */
const compileCache = (mode) => `
  import { chmodSync, mkdirSync, mkdtempSync } from 'node:fs'
  import { getCompileCacheDir } from 'node:module'
  import { open } from '@stratakv/kv'
  process.env.TMPDIR = mkdtempSync(process.cwd() + '/tmp-')
  const directory = process.env.TMPDIR + '/stratakv-compile-cache-' + process.geteuid()
  mkdirSync(directory)
  chmodSync(directory, ${mode})
  await open(':memory:')
  console.log('cached: ' + (getCompileCacheDir() !== undefined))
`

/** The first program in the repository's README, which has no install line because it is written for a clone. */
function rootExample() {
  const readme = readFileSync(join(root, 'README.md'), 'utf8')
  const [, code] = /^```[jt]s\n([\s\S]*?)^```$/m.exec(readme) ?? assert.fail('README.md has no example')
  return { install: readmeExample(join(root, 'packages', 'kv', 'README.md')).install, code, language: 'js' }
}

/**
 * @param {{ directory: string, env: object, published: Map<string, object> }} release
 * @returns {Promise<[name: string, check: () => Promise<void>][]>} checks that may run concurrently
 */
export async function firstUseChecks({ directory, env, published }) {
  const others = {
    Deno: [await pinned('deno'), 'run', '--allow-all'],
    Bun: [await pinned('bun'), 'run', '--no-install'],
  }
  const emptyProject = () => Project.create(directory, env)
  async function projectWith(packages) {
    const project = await emptyProject()
    await project.install(packages)
    return project
  }

  async function checkPlayground() {
    const host = await emptyProject()
    const user = await projectWith(['@stratakv/kv'])
    assert(!user.has('node_modules/@stratakv/server'), 'installing @stratakv/kv also installs the server')
    const usePlayground = async (pd) => {
      const script = `npx stratakv put city Ulm --pd ${pd}; npx stratakv get city --pd ${pd}; npx stratakv --version`
      const lines = (await host.runScript(script)).trim().split('\n')
      assert.match(lines.at(-2), /Ulm/)
      assert.equal(lines.at(-1), published.get('stratakv').version)
      for (const [index, runtime] of [['node'], ...Object.values(others)].entries())
        assert.match(await user.runProgram(counter(`tikv://${pd}`), runtime), new RegExp(`^runs: ${index + 1}$`, 'm'))
    }
    await host.withPlayground(usePlayground)
    await assert.rejects(user.runProgram(counter('./data')), /npm install @stratakv\/server/)
  }

  async function checkServer() {
    const project = await projectWith(['@stratakv/server'])
    const program = `
      import assert from 'node:assert/strict'
      import { productVersion, StorageNode } from '@stratakv/server'
      assert.equal(productVersion, '${published.get('@stratakv/server').version}')
      const node = await StorageNode.open({ dataDir: './data', config: { 'storage.io-backend': 'native' } })
      await node.close()
    `
    await project.runProgram(program)
    assert.equal((await project.readJson('data/STRATAKV')).engine, 'rocksdb')
  }

  async function checkReadme({ install, code, language }) {
    const project = await projectWith(install)
    await (language === 'sh' ? project.runScript(code) : project.runProgram(code))
  }

  async function checkCompileCache() {
    const project = await projectWith(readmeExample(join(root, 'packages', 'kv', 'README.md')).install)
    assert.match(await project.runProgram(compileCache(0o700)), /^cached: true$/m)
    assert.match(await project.runProgram(compileCache(0o777)), /^cached: false$/m)
  }

  async function checkFromDisk(runtime) {
    const { install, code } = readmeExample(join(root, 'packages', 'kv', 'README.md'))
    const project = await projectWith(install)
    await project.runProgram(code.replace(/\bopen\('[^']*'/, "open('./data'"), runtime)
    assert.equal((await project.readJson('data/STRATAKV')).engine, 'rocksdb')
    for (const [index, each] of [runtime, ['node'], runtime].entries())
      assert.match(await project.runProgram(counter('./data'), each), new RegExp(`^runs: ${index + 1}$`, 'm'))
    for (const [owner, other, runs] of [
      [runtime, ['node'], 4],
      [['node'], runtime, 5],
    ])
      await project.whileRunning(holding, owner, /opened/, async () => {
        const ownerId = await project.readText('data/LOCK')
        assert.match(await project.runProgram(counter('./data'), other), new RegExp(`^runs: ${runs}$`, 'm'))
        // Two processes that both got the lock would corrupt the directory.
        assert.equal(await project.readText('data/LOCK'), ownerId)
      })
  }

  return [
    ['Node: npx stratakv playground, and @stratakv/kv alone as its client', checkPlayground],
    ["Node: the server's version, engine and native file I/O", checkServer],
    ['Node: the compile cache, unless others may write to it', checkCompileCache],
    ['Node: README of the repository', () => checkReadme(rootExample())],
    ...(await readPublished())
      .filter(({ manifest }) => !manifest.internal)
      .map(({ directory, manifest }) => [
        `Node: README of ${manifest.name}`,
        () => checkReadme(readmeExample(join(directory, 'README.md'))),
      ]),
    ...Object.entries(others).map(([name, runtime]) => [
      `${name}: README of @stratakv/kv from disk, and a directory shared with Node`,
      () => checkFromDisk(runtime),
    ]),
  ]
}
