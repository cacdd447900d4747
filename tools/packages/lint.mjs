// node tools/run.mjs packages/lint.mjs: packs every published package as `npm publish` would, and checks the archives. The packages must be built before.
// - publint and are-the-types-wrong check the content of each archive.
// - Each package must work when it is installed alone, with the dependencies that its manifest names.
// - The first example of its README must run as plain JavaScript, with only the packages of the README's install line.
// - All packages are installed together. Then every entry point must import and type-check, and every example of a README must run.
//   So must the tests of the examples that compose a node, and an application that esbuild has bundled.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core'
import { problemKindInfo } from '@arethetypeswrong/core/problems'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import { bundledPackages } from '../release/bundled.mjs'
import { packExamples, packPublished, readGuides, root } from './archives.mjs'
import { Consumer, programsOf } from './consumer.mjs'
import { checkOutsideModules, outsideModules } from './outside-modules.mjs'
import { importedPackages, installLineProblems, packageName, readmeExample } from './readme-example.mjs'

/** Our packages have ES modules only. So it does not matter what CommonJS, or the resolution before Node 16, makes of their types. */
const ignoredResolutions = ['node10', 'node16-cjs']

/** Checks the types of an archive with are-the-types-wrong. This is done in one process, which has to load the compiler only once. */
async function typeErrors(tarball) {
  const { types, problems = [] } = await checkPackage(createPackageFromTarballData(new Uint8Array(tarball)))
  if (!types) return ['attw: the package has no types']
  return (
    problems
      .filter(({ resolutionKind }) => !ignoredResolutions.includes(resolutionKind))
      // Only these resolutions reach the CommonJS build for Jest, but this kind of problem does not name one.
      .filter(
        ({ kind, implementationFileName }) => kind !== 'FalseESM' || !implementationFileName.includes('/dist/jest/'),
      )
      .map((problem) => `attw: ${problemKindInfo[problem.kind].shortDescription}: ${JSON.stringify(problem)}`)
  )
}

/** Checks the content of an archive. Resolves to a message for each problem. */
async function lint({ manifest, path, files, entries }) {
  const failures = []
  for (const wanted of ['LICENSE', 'README.md', 'package.json']) {
    if (!files.includes(wanted)) failures.push(`${wanted} is missing`)
  }
  // Libraries contain their sources for the source maps. A command is a single file, and its source map includes the sources.
  for (const directory of entries.length > 0 ? ['dist/', 'src/'] : ['dist/']) {
    if (!files.some((file) => file.startsWith(directory))) failures.push(`${directory} is missing`)
  }
  for (const file of files) {
    if (/(^|\/)(test|bench|node_modules)\/|\.test\.|\.bench\./.test(file))
      failures.push(`${file} must not be published`)
  }

  const tarball = await readFile(path)
  const { messages } = await publint({
    level: 'warning',
    strict: true,
    pack: { tarball: tarball.buffer.slice(tarball.byteOffset, tarball.byteOffset + tarball.byteLength) },
  })
  failures.push(...messages.map((message) => `publint: ${formatMessage(message, manifest) ?? message.code}`))

  // A package that only has a command has no entry points, and so no types to check.
  if (entries.length > 0) failures.push(...(await typeErrors(tarball)))
  return failures
}

/** Entry points that need an optional peer dependency, which their users already have. */
const adapterPeers = { '@stratakv/kv/level': 'abstract-level', '@stratakv/kv/unstorage': 'unstorage' }

/** Installs a package alone. This finds dependencies that are missing in its manifest, because no other package brings them. */
async function checkInstalledAlone(archive, example, everything, into) {
  const consumer = new Consumer(join(into, `alone-${archive.name.replaceAll(/\W/g, '-')}`))
  await consumer.installFrom(everything, [archive.name, '@types/node'])
  const checkEntries = async (entries) => {
    await consumer.importEntries(entries)
    await consumer.checkTypes(entries, 'NodeNext')
  }
  const adapters = archive.entries.filter((entry) => entry in adapterPeers)
  if (archive.entries.length > 0) await checkEntries(archive.entries.filter((entry) => !adapters.includes(entry)))
  for (const command of Object.keys(archive.manifest.bin ?? {})) await consumer.runCommand(command, ['--version'])
  if (archive.manifest.internal) return []
  const failures = installLineProblems(archive.name, example)
  if (archive.name === 'stratakv') failures.push(...(await checkCommandIsComplete(consumer)))
  if (archive.name === '@stratakv/server') {
    failures.push(...consumer.installedOf(optionalFeatures).map((name) => `the kernel must not install ${name}`))
    failures.push(...(await consumer.runPrograms([withoutNative])))
  }
  await consumer.installFrom(everything, example.install.map(packageName))
  await consumer.runExample(example).catch((error) => failures.push(error.message))
  if (adapters.length > 0) {
    await consumer.installFrom(
      everything,
      adapters.map((entry) => adapterPeers[entry]),
    )
    await checkEntries(adapters)
  }
  return failures
}

const optionalFeatures = [
  '@stratakv/coprocessor',
  '@stratakv/dashboard',
  '@stratakv/status-server',
  '@stratakv/profiler',
  '@datadog/pprof',
]

/** Checks that the installed command serves the dashboard and profiles. */
function checkCommandIsComplete(consumer) {
  const ports = ['--addr', '--pd-addr', '--status-addr'].flatMap((flag) => [flag, '127.0.0.1:0'])
  return consumer.whileRunning('stratakv', ['server', ...ports], 'Press Ctrl-C', async (output) => {
    const dashboard = /http:\S+\/dashboard\//.exec(output)?.[0]
    if (dashboard === undefined) return [`the command does not print the dashboard's URL: ${output}`]
    const failures = consumer.installedOf(['@datadog/pprof']).length === 0 ? ['@datadog/pprof is not installed'] : []
    for (const path of ['', 'dashboard.js', '/debug/pprof/profile?seconds=1', '/debug/pprof/heap']) {
      const response = await fetch(new URL(path, dashboard))
      const body = await response.text()
      if (!response.ok || body === '') failures.push(`${response.url}: status ${response.status}: ${body}`)
    }
    return failures
  })
}

async function checkBundledPackages(archives) {
  const dist = join(root, 'packages', 'stratakv', 'dist')
  const paths = JSON.parse(await readFile(join(dist, 'cli.js.map'), 'utf8')).sources.map((path) => join(dist, path))
  const isInBundle = (directory) => paths.some((path) => path.startsWith(join(directory, 'src')))
  const known = bundledPackages(archives.map(({ manifest }) => manifest)).add('stratakv')
  return archives
    .filter(({ name, directory }) => known.has(name) !== isInBundle(directory))
    .map(({ name }) => `tools/release/bundled.mjs is wrong about ${name}`)
}

/** The examples whose tests run against the installed packages. */
const composingExamples = ['sqlite-cluster', 'prefer-zone', 'tenant-rate-limit', 'audit-log']

/** A program that imports all entry points. */
function importing(entries) {
  const imports = entries.map((entry, index) => `import * as entry${index} from '${entry}'\n`).join('')
  const names = entries.map((_, index) => `entry${index}`).join(', ')
  return { name: 'every entry point', file: 'entry-points', source: `${imports}export { ${names} }\n` }
}

/** A program that runs a node without the optional Rust backend. */
const withoutNative = {
  name: 'a node without @stratakv/file-io-native',
  file: 'without-native',
  source: `
    import { StorageNode } from '@stratakv/server'
    {
      await using node = await StorageNode.open({ dataDir: './data' })
      await node.raw.put('city', 'Ulm')
    }
    const config = { 'storage.io-backend': 'native' } as const
    const rejection = await StorageNode.open({ dataDir: './data', config }).catch((error) => error)
    const isRight = rejection.code === 'SERVER_IO_BACKEND_UNAVAILABLE' && rejection.message.includes('not installed')
    if (!isRight) throw new Error(String(rejection))
  `,
}

function report(name, failures) {
  console.log(`${failures.length === 0 ? 'ok   ' : 'FAIL '} ${name}`)
  for (const failure of failures) console.log(`      ${failure.replaceAll('\n', '\n      ')}`)
  if (failures.length > 0) process.exitCode = 1
}

/** Runs one check and prints its result. An error that it throws counts as a failure. */
async function check(name, body) {
  report(name, await body().catch((error) => [error.message]))
}

/** Number of checks that run at the same time. Each is mostly waiting for a process. */
const concurrency = 3

async function checkAll(archives, body) {
  const waiting = [...archives]
  const next = async () => {
    for (let archive = waiting.shift(); archive !== undefined; archive = waiting.shift()) await body(archive)
  }
  await Promise.all(Array.from({ length: concurrency }, next))
}

const into = await mkdtemp(join(tmpdir(), 'stratakv-pack-'))
try {
  const archives = await packPublished(into)
  const examples = await packExamples(into)
  const entries = archives.flatMap((archive) => archive.entries)
  const firstExamples = new Map(
    archives
      .filter(({ manifest }) => !manifest.internal)
      .map(({ name, directory }) => [name, readmeExample(join(directory, 'README.md'))]),
  )
  const programs = [...archives, ...examples, ...(await readGuides())].flatMap(programsOf)
  // Other people's packages that the examples need. They get the version that our tests use, if there is one.
  const testedVersions = Object.assign({}, ...archives.map(({ manifest }) => manifest.devDependencies))
  const needed = new Set([
    ...[...firstExamples.values()].flatMap(({ install }) => install),
    ...programs.flatMap(({ source }) => importedPackages(source)).filter((name) => name in testedVersions),
    ...Object.values(adapterPeers),
  ])
  const others = [...needed]
    .filter((each) => !firstExamples.has(packageName(each)))
    .map((each) => (each in testedVersions ? `${each}@${testedVersions[each]}` : each))
  const consumer = new Consumer(join(into, 'everything'), 6)
  // The archives are checked in this process, while npm installs them in another.
  await Promise.all([
    check('everything, installed', () => consumer.install([...archives, ...examples], others).then(() => [])),
    checkAll(archives, (archive) => check(archive.name, () => lint(archive))),
  ])
  const entryPoints = `${entries.length} entry points`
  const tested = composingExamples.map((name) => examples.find((each) => each.name === `@stratakv-examples/${name}`))
  await check('versioning knows the packages that the command bundles', () => checkBundledPackages(archives))
  // The examples and their tests mostly wait, so the remaining checks run meanwhile.
  await Promise.all([
    check(`${entryPoints}, type-checked as bundlers resolve`, () =>
      consumer.checkTypes(entries, 'bundler').then(() => []),
    ),
    // One more program imports every entry point, so that the compiler has to read all declarations once and not twice.
    check(`${entryPoints} and ${programs.length} examples, type-checked as Node resolves, and run`, () =>
      consumer.runPrograms([importing(entries), ...programs]),
    ),
    check(`the tests of ${composingExamples.join(', ')}`, () => consumer.runExampleTests(tested).then(() => [])),
    check(`the sources of ${outsideModules.join(', ')}, built outside against public entry points`, async () => {
      const directory = join(into, 'outsider')
      const outsider = new Consumer(directory)
      // `re2js` is the coprocessor's own dependency.
      await outsider.installFrom(consumer, ['@stratakv/server', 'stratakv', '@types/node', 're2js'])
      return checkOutsideModules(outsider, directory, archives)
    }),
    check('an application, bundled with esbuild', () =>
      consumer.runBundled(join(root, 'test', 'bundled-app.mjs'), ['@datadog/pprof']).then(() => []),
    ),
    checkAll(archives, (archive) =>
      check(`${archive.name}, alone and with its first example`, () =>
        checkInstalledAlone(archive, firstExamples.get(archive.name), consumer, into),
      ),
    ),
  ])
} finally {
  await rm(into, { recursive: true })
}
