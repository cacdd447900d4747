import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { formatColumns } from './columns.ts'
import { describeCommit } from './commit.ts'
import { benches } from './registry.ts'
import { createReport } from './report.ts'

/** A fixed seed, so that runs use the same inputs unless `--seed` is given. */
const defaultSeed = 6001

const usage = 'npm run bench -- NAME [--json] [--quick] [--seed N] [--only WORD,WORD] [--against COMMIT]'

async function main(args: string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      json: { type: 'boolean' },
      quick: { type: 'boolean' },
      seed: { type: 'string' },
      only: { type: 'string', multiple: true },
      against: { type: 'string' },
    },
  })
  const name = positionals[0]
  if (name === undefined) {
    console.log(usage)
    for (const line of formatColumns(benches.map((each) => [each.name, each.summary]))) console.log(`  ${line}`)
    return 0
  }
  const bench = benches.find((each) => each.name === name)
  if (bench === undefined || positionals.length > 1) {
    const known = benches.map((each) => each.name).join(', ')
    console.error(
      bench
        ? `one benchmark at a time, got: ${positionals.join(' ')}`
        : `unknown benchmark ${name}; available: ${known}`,
    )
    return 2
  }
  const seed = values.seed === undefined ? defaultSeed : Number(values.seed)
  if (!Number.isSafeInteger(seed) || seed < 0) {
    console.error(`--seed must be a non-negative integer, got ${values.seed}`)
    return 2
  }
  const filters = values.only?.flatMap((words) => words.split(','))
  if (filters !== undefined && bench.hasSelectableCases !== true) {
    console.error(`${bench.name} does not support --only: it measures all its cases together`)
    return 2
  }
  const { against } = values
  if (against !== undefined && bench.comparesBuilds !== true) {
    console.error(`${bench.name} does not support --against: it does not compare builds`)
    return 2
  }
  const unmatchedFilters = new Set(filters)
  const isSelected = (caseName: string): boolean => {
    if (filters === undefined) return true
    const matches = filters.filter((word) => caseName.includes(word))
    for (const word of matches) unmatchedFilters.delete(word)
    return matches.length > 0
  }
  const quick = values.quick === true
  const json = values.json === true
  const report = createReport({
    bench: bench.name,
    commit: await describeCommit(fileURLToPath(new URL('../..', import.meta.url))),
    date: new Date().toISOString().slice(0, 10),
    seed,
    quick,
    json,
    writeJson: (line) => console.log(line),
    // With --json the table goes to stderr, so that stdout contains only JSON lines.
    writeTable: (line) => (json ? console.error(line) : console.log(line)),
  })
  await bench.run({ quick, report, seed, against, isSelected })
  for (const word of unmatchedFilters) report.fail(`--only ${word} selected nothing.`)
  report.end()
  return report.hasFailed ? 1 : 0
}

process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  if (error instanceof Error && 'code' in error && String(error.code).startsWith('ERR_PARSE_ARGS')) {
    console.error(`${error.message}\n${usage}`)
    return 2
  }
  console.error(error)
  return 1
})
