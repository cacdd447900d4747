import { parseArgs } from 'node:util'
import { systemClock } from '@stratakv/core'
import { TestReporter } from '../test-reporter.ts'
import { accessSuite } from './access.ts'
import { coexistenceSuite } from './coexistence.ts'
import { collationsSuite } from './collations.ts'
import { coprTestSuite } from './copr-test.ts'
import { gcSuite } from './gc.ts'
import { largeScanSuite } from './large-scan.ts'
import { randomSuite } from './random.ts'
import { recordSuite } from './recording.ts'
import { statementsSuite } from './statements.ts'
import type { TidbSuite } from './suite.ts'
import { findTidbServer } from './tidb-server.ts'
import { weightTablesSuite } from './weight-tables.ts'

const suites: readonly TidbSuite[] = [
  statementsSuite,
  randomSuite,
  coprTestSuite,
  collationsSuite,
  gcSuite,
  accessSuite,
  coexistenceSuite,
  largeScanSuite,
  recordSuite,
  weightTablesSuite,
]

/** Fixed, so that only a change can make the suites fail. Other seeds look for new bugs. */
const defaultSeed = 1

/** The exit code that `scripts/steps.sh` shows as skipped. */
const skippedExitCode = 77

const usage = `TIDB_SERVER=PATH npm run test:tidb -- [SUITE]... [--seed N] [--queries N] [--seconds N] [--rows N] [--verbose]
Without a name, the suites marked with * run.
${suites.map(({ name, summary, isDefault }) => `  ${isDefault ? '*' : ' '} ${name.padEnd(12)} ${summary}`).join('\n')}`

function readArguments() {
  const integer = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { seed: integer, queries: integer, seconds: integer, rows: integer, verbose: flag, help: flag },
  })
  const read = (name: 'seed' | 'queries' | 'seconds' | 'rows', min: number): number | undefined => {
    const text = values[name]
    if (text === undefined) return undefined
    if (!/^\d{1,15}$/.test(text) || Number(text) < min)
      throw new Error(`--${name} must be an integer of at least ${min}`)
    return Number(text)
  }
  const named = positionals.map((name) => {
    const suite = suites.find((each) => each.name === name)
    if (suite === undefined) throw new Error(`unknown suite ${name}`)
    return suite
  })
  return {
    needsHelp: values.help === true,
    selected: named.length > 0 ? named : suites.filter(({ isDefault }) => isDefault),
    options: {
      seed: read('seed', 0) ?? defaultSeed,
      queries: read('queries', 1),
      seconds: read('seconds', 1),
      rows: read('rows', 1),
      isVerbose: values.verbose === true,
    },
  }
}

async function main(): Promise<number> {
  let parsed: ReturnType<typeof readArguments>
  try {
    parsed = readArguments()
  } catch (error) {
    console.error(`${(error as Error).message}\n${usage}`)
    return 2
  }
  if (parsed.needsHelp) {
    console.log(usage)
    return 0
  }
  const binary = findTidbServer()
  if (binary === undefined) {
    console.log('skipped: no test ran, because TIDB_SERVER is not set. Set it to the path of a tidb-server v6.1.0.')
    return skippedExitCode
  }
  const clock = systemClock()
  const reporter = new TestReporter((line) => console.log(line))
  for (const suite of parsed.selected) {
    const startedAt = clock.now()
    await suite.run({ ...parsed.options, binary, reporter }).catch((error: unknown) => {
      reporter.fail(suite.name, error instanceof Error ? (error.stack ?? error.message) : String(error))
    })
    console.log(`     ${suite.name}: ${((clock.now() - startedAt) / 1000).toFixed(1)} s`)
  }
  console.log(reporter.summary())
  return reporter.exitCode
}

process.exitCode = await main()
