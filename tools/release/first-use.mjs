// What a new user does with the published packages. Each check starts from an empty project.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readmeExample } from '../packages/readme-example.mjs'
import { pinned } from '../runtimes.mjs'
import { Project } from './project.mjs'
import { readPublished, root } from './workspace.mjs'

const fallbackWarning = 'STRATAKV_LEVELDB_FALLBACK'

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

/** The repository's README also has commands for a clone, so its install line and first program may be anywhere. */
function rootExample() {
  const readme = readFileSync(join(root, 'README.md'), 'utf8')
  const [, packages] =
    /npm install((?: @?[a-z][\w./@-]*)+)/.exec(readme) ?? assert.fail('README.md has no install line')
  const [, code] = /^```[jt]s\n([\s\S]*?)^```$/m.exec(readme) ?? assert.fail('README.md has no example')
  return { install: packages.trim().split(' '), code, language: 'js' }
}

/**
 * @param {{ directory: string, env: object, published: Map<string, object> }} release
 * @returns {Promise<[name: string, check: () => Promise<void>][]>} checks that may run concurrently
 */
export async function firstUseChecks({ directory, env, published }) {
  const nodes = { 20: await pinned('node20'), 22: await pinned('node22'), 24: await pinned('node24') }
  const others = {
    Deno: [await pinned('deno'), 'run', '--allow-all'],
    Bun: [await pinned('bun'), 'run', '--no-install'],
  }
  const emptyProject = (major) => Project.create(directory, env, nodes[major])
  async function projectWith(major, packages) {
    const project = await emptyProject(major)
    await project.install(packages)
    return project
  }

  async function checkPlayground(major) {
    const [host, user] = [await emptyProject(major), await projectWith(major, ['@stratakv/kv'])]
    assert(!user.has('node_modules/@stratakv/server'), 'installing @stratakv/kv also installs the server')
    await host.withPlayground(async (pd, output) => {
      assert.equal(output.includes(fallbackWarning), major === '20', `only Node 20 falls back to LevelDB:\n${output}`)
      const script = `npx stratakv put city Ulm --pd ${pd}; npx stratakv get city --pd ${pd}; npx stratakv --version`
      const lines = (await host.runScript(script)).trim().split('\n')
      assert.match(lines.at(-2), /Ulm/)
      assert.equal(lines.at(-1), published.get('stratakv').version)
      for (const [index, runtime] of [['node'], ...(major === '24' ? Object.values(others) : [])].entries())
        assert.match(await user.runProgram(counter(`tikv://${pd}`), runtime), new RegExp(`^runs: ${index + 1}$`, 'm'))
    })
    await assert.rejects(user.runProgram(counter('./data')), /npm install @stratakv\/server/)
  }

  async function checkServer(major) {
    const project = await projectWith(major, ['@stratakv/server'])
    await project.runProgram(`
      import assert from 'node:assert/strict'
      import { productVersion, StorageNode } from '@stratakv/server'
      assert.equal(productVersion, '${published.get('@stratakv/server').version}')
      const node = await StorageNode.open({ dataDir: './data', config: { 'storage.io-backend': 'native' } })
      await node.close()
    `)
    assert.equal((await project.readJson('data/STRATAKV')).engine, major === '20' ? 'level' : 'rocksdb')
  }

  /** Installing takes most of the time, and npm's result depends on the version of Node only through `engines`. */
  async function checkReadme({ install, code, language }) {
    let project
    for (const major of ['24', '22', '20']) {
      project = (await project?.moveTo(nodes[major])) ?? (await projectWith(major, install))
      const runExample = () => (language === 'sh' ? project.runScript(code) : project.runProgram(code))
      if (major === '20' && install.includes('@stratakv/rocksdb-engine') && !install.includes('@stratakv/server')) {
        // This package has no other engine to fall back to. Its README and its error name the binary that npm skips on Node 20.
        const error = await runExample().then(() => assert.fail('Node 20 no longer needs an extra step'), String)
        await project.install([(/run "npm install (\S+)"/.exec(error) ?? assert.fail(error))[1]])
      }
      await runExample().catch((error) => assert.fail(`on Node ${major}: ${error.message}`))
    }
  }

  async function checkFromDisk(runtime) {
    const { install, code } = readmeExample(join(root, 'packages', 'kv', 'README.md'))
    const project = await projectWith('24', install)
    await project.runProgram(code.replace(/\bopen\('[^']*'/, "open('./data'"), runtime)
    assert.equal((await project.readJson('data/STRATAKV')).engine, 'rocksdb')
    for (const [index, each] of [runtime, ['node'], runtime].entries())
      assert.match(await project.runProgram(counter('./data'), each), new RegExp(`^runs: ${index + 1}$`, 'm'))
    // Two processes that both got the lock would corrupt the directory.
    for (const [holder, other] of [
      [runtime, ['node']],
      [['node'], runtime],
    ])
      await project.whileRunning(holding, holder, /opened/, () =>
        assert.rejects(project.runProgram(counter('./data'), other), /DataDirectoryInUseError/),
      )
  }

  return [
    ...Object.keys(nodes).flatMap((major) => [
      [`Node ${major}: npx stratakv playground, and @stratakv/kv alone as its client`, () => checkPlayground(major)],
      [`Node ${major}: the server's version, engine and native file I/O`, () => checkServer(major)],
    ]),
    ['Node 20, 22 and 24: README of the repository', () => checkReadme(rootExample())],
    ...(await readPublished()).map(({ directory, manifest }) => [
      `Node 20, 22 and 24: README of ${manifest.name}`,
      () => checkReadme(readmeExample(join(directory, 'README.md'))),
    ]),
    ...Object.entries(others).map(([name, runtime]) => [
      `${name}: README of @stratakv/kv from disk, and a directory shared with Node`,
      () => checkFromDisk(runtime),
    ]),
  ]
}
