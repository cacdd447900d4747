// npm test: runs the quick tests of the packages that have changed since their tests last passed on this machine, and of the packages that
// use them. On a fresh clone these are all packages. `--all` runs the tests of all packages, the long ones too, except those of the native backend.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { BaseSequencer, DefaultReporter, startVitest } from 'vitest/node'

const root = join(import.meta.dirname, '..')
/**
 * This file has, for each package, the hashes of the versions that passed their tests, the newest first. It keeps several, because people
 * switch between branches.
 */
const passedFile = join(root, 'node_modules', '.cache', 'passed-tests.json')

const maxHashCount = 10

function readPassed() {
  try {
    return JSON.parse(readFileSync(passedFile, 'utf8'))
  } catch (error) {
    if (error.code === 'ENOENT') return {}
    throw error
  }
}

/** Turborepo's hash of each package, by directory. It changes with the files of the package and of the packages that it depends on. */
function packageHashes() {
  const turbo = join(root, 'node_modules', '.bin', 'turbo')
  const options = { cwd: root, encoding: 'utf8', maxBuffer: 64 << 20, shell: process.platform === 'win32' }
  const { tasks } = JSON.parse(execFileSync(turbo, ['run', 'test', '--dry=json'], options))
  return tasks.filter(({ task }) => task === 'test').map(({ directory, hash }) => [directory, hash])
}

/** Tests of whole clusters in a few lines each. They take up to a minute. */
const longFiles = [
  'packages/pd-server/test/placement.test.ts',
  'packages/raft-engine/test/crash/power-cut.test.ts',
  'packages/raftstore/test/cluster/random-clusters.test.ts',
  'packages/raftstore/test/cluster/replication.test.ts',
  'sim/test/run-seed.test.ts',
]

/**
 * Starts the longest files of each project first, so that no core is idle in the end. On a fresh clone Vitest does not know how long files
 * take, and starts with the largest. Projects stay apart, because each has processes of its own.
 */
class LongestFirst extends BaseSequencer {
  async sort(files) {
    const sorted = await super.sort(files)
    const isLong = ({ moduleId }) => longFiles.some((name) => moduleId.endsWith(name))
    const projects = [...new Set(sorted.map(({ project }) => project))]
    return projects.flatMap((project) => {
      const files = sorted.filter((file) => file.project === project)
      return [...files.filter(isLong), ...files.filter((file) => !isLong(file))]
    })
  }
}

/** How the run ended: `passed`, `failed` or `interrupted`. */
let endReason

/** Runs the tests that match `filters` and have none of `excludedTags`. */
function runTests(filters, excludedTags) {
  const moduleTag = new RegExp(`@module-tag (${excludedTags.join('|')})\\b`)
  // Vitest would load an excluded file only to skip its tests.
  class Selection extends LongestFirst {
    sort(files) {
      return super.sort(files.filter(({ moduleId }) => !moduleTag.test(readFileSync(moduleId, 'utf8'))))
    }
  }
  const prune = (suite) => {
    suite.tasks = suite.tasks.filter((task) => !task.tags?.some((tag) => excludedTags.includes(tag)))
    for (const task of suite.tasks) if (task.type === 'suite') prune(task)
  }
  // In the report, "skipped" is kept for selected tests that cannot run on this machine.
  class SelectionReporter extends DefaultReporter {
    onTestModuleEnd(module) {
      prune(module.task)
      super.onTestModuleEnd(module)
    }

    onTestRunEnd(modules, errors, reason) {
      endReason = reason
      super.onTestRunEnd(modules, errors, reason)
    }
  }
  return startVitest('test', filters, {
    watch: false,
    tagsFilter: [excludedTags.map((tag) => `!${tag}`).join(' && ')],
    sequence: { sequencer: Selection },
    reporters: [new SelectionReporter({ summary: false })],
  })
}

if (process.argv.includes('--all')) {
  await runTests([], ['native'])
} else {
  // Makes `forSeeds` of packages/testkit try fewer seeds.
  process.env.STRATA_QUICK = '10'
  const passed = readPassed()
  const changed = packageHashes().filter(([directory, hash]) => !passed[directory]?.includes(hash))
  const testsOf = (directory) => join(root, directory, 'test/')
  // Tests in the directory `test` can read any file of the repository, so they always run. They are passed by name, because the filter `test`
  // would match the tests of all packages.
  const common = readdirSync(join(root, 'test'), { recursive: true }).filter((name) => name.endsWith('.test.ts'))
  const filters = [
    ...common.map((name) => join(root, 'test', name)),
    ...changed.map(([directory]) => testsOf(directory)),
  ]
  console.log(
    `testing ${changed.length === 0 ? 'no package: none has changed' : changed.map(([directory]) => directory).join(', ')}`,
  )
  const vitest = await runTests(filters, ['long', 'tools', 'native'])
  const modules = vitest.state.getTestModules()
  const failed = modules.filter((module) => !['passed', 'skipped'].includes(module.state()))
  // An unhandled error, a crashed worker or an interruption cannot be attributed to a package, so none counts as passed.
  const isAttributable =
    endReason !== 'interrupted' &&
    vitest.state.getUnhandledErrors().length === 0 &&
    (failed.length > 0 || !process.exitCode)
  for (const [directory, hash] of isAttributable ? changed : []) {
    if (!failed.some(({ moduleId }) => moduleId.startsWith(testsOf(directory))))
      passed[directory] = [hash, ...(passed[directory] ?? [])].slice(0, maxHashCount)
  }
  mkdirSync(dirname(passedFile), { recursive: true })
  writeFileSync(passedFile, JSON.stringify(passed))
}
