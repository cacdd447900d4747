// `npm run chaos:bugs [-- NAME...]`: plants each bug in turn, and checks that a chaos run finds it.
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { runProgram } from '../child-program.ts'
import { TestReporter } from '../test-reporter.ts'
import { type PlantedBug, plantedBugs } from './planted-bugs.ts'

/** Includes the first build of a client. */
const maxRunMs = 45 * 60_000

const names = process.argv.slice(2)
const unknown = names.find((name) => plantedBugs.every((bug) => bug.name !== name))
if (unknown !== undefined) {
  console.error(`unknown bug '${unknown}'; choose from ${plantedBugs.map(({ name }) => name).join(', ')}`)
  process.exit(2)
}
const reporter = new TestReporter(console.log)
for (const bug of plantedBugs) if (names.length === 0 || names.includes(bug.name)) await detect(bug)
console.log(reporter.summary())
process.exitCode = reporter.exitCode

async function detect({ name, flags, anomaly }: PlantedBug): Promise<void> {
  const env = { CHAOS_BUG: name, NODE_OPTIONS: `--import ${new URL('plant.js', import.meta.url).href}` }
  const args = [join(import.meta.dirname, 'main.js'), ...flags, '--seed', '1']
  const { code, lines } = await runProgram(process.execPath, args, maxRunMs, { env })
  const output = lines.join('\n')
  const missingClient = /^skip (go|rust|java): .*/m.exec(output)?.[0]
  if (missingClient !== undefined) return reporter.skip(name, missingClient)
  const directory = /are kept in (.+)/.exec(output)?.[1]
  const log = directory === undefined ? '' : await readFile(join(directory, 'chaos.log'), 'utf8')
  const found = log.split('\n').find((line) => anomaly.test(line))
  if (code !== 1 || found === undefined) return reporter.fail(name, `chaos did not find it:\n${output}`)
  reporter.pass(name, found)
  // The stores of a killed node still write while they shut down.
  await rm(directory!, { recursive: true, maxRetries: 20 })
}
