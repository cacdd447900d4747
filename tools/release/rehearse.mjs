// npm run release:rehearse: versions and publishes a copy of the working tree to a Verdaccio on loopback, and then uses the packages from
// empty projects. With arguments, only the checks whose names contain one of them run after publishing. Needs cargo and micromamba.
import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstUseChecks } from './first-use.mjs'
import { run, stopAll } from './processes.mjs'
import { checkPublished, copyWorkingTree, providePrebuilds } from './publish.mjs'
import { startRegistry } from './registry.mjs'

const filters = process.argv.slice(2)

/** Runs a step and prints its result. @returns its value, or `undefined` if it failed */
async function step(name, body) {
  const startedAt = performance.now()
  try {
    const value = await body()
    console.log(`ok    ${name} (${Math.round((performance.now() - startedAt) / 1000)} s)`)
    return value ?? true
  } catch (error) {
    console.log(`FAIL  ${name}\n${error.message.replaceAll(/^/gm, '      ')}`)
    process.exitCode = 1
  }
}

async function rehearse(directory) {
  const { url, env } = await startRegistry(join(directory, 'registry'))
  const tree = join(directory, 'tree')
  const script = (name) => step(`npm run ${name}`, () => run('npm', ['run', name], { cwd: tree, env }))
  const published =
    (await step('copy the working tree', () => copyWorkingTree(tree, env))) &&
    (await script('version-packages')) &&
    (await step('build the native binary', () => providePrebuilds(tree))) &&
    (await script('release')) &&
    (await step(`versions, ranges and changelogs at ${url}`, () => checkPublished(tree, url)))
  if (!published) return

  const checks = await firstUseChecks({ directory, env, published })
  const waiting = checks.filter(([name]) => filters.length === 0 || filters.some((filter) => name.includes(filter)))
  if (waiting.length === 0) throw new Error(`no check matches ${filters.join(' or ')}`)
  const work = async () => {
    while (waiting.length > 0) await step(...waiting.shift())
  }
  await Promise.all(Array.from({ length: availableParallelism() + 1 }, work))
}

const directory = await mkdtemp(join(tmpdir(), 'stratakv-release-'))
async function cleanUp() {
  await stopAll()
  await rm(directory, { recursive: true, force: true, maxRetries: 3 })
}
// The children have their own process groups, so Ctrl-C does not reach them.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => cleanUp().finally(() => process.exit(1)))
await rehearse(directory).finally(cleanUp)
