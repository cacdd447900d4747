import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { systemClock } from '@stratakv/core'
import { runTarget } from './fuzz-job.ts'
import { targets } from './targets.ts'

const usage = `npm run fuzz -- [NAME ...] [--runs N] [--seed N]

Feeds corrupted inputs to decoders. Each must decode them or reject them with its own error type, in bounded time and
memory. NAME is a target or a prefix of target names; the default is all targets.

  --runs N   inputs per target, default 1000000
  --seed N   default: random, and printed
  --list     list the targets
`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    runs: { type: 'string', default: '1000000' },
    seed: { type: 'string' },
    list: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

/** @returns the exit code */
async function main(): Promise<number> {
  if (values.help) return print(usage)
  if (values.list) return print(`${targets.map(({ name }) => name).join('\n')}\n`)
  const clock = systemClock()
  const runCount = Number(values.runs)
  const seed = values.seed === undefined ? clock.unixMs() % 1_000_000 : Number(values.seed)
  if (!Number.isSafeInteger(runCount) || runCount < 1 || !Number.isSafeInteger(seed) || seed < 0) {
    process.stderr.write('--runs and --seed must be integers\n')
    return 2
  }
  const selected = targets.filter(
    ({ name }) => positionals.length === 0 || positionals.some((each) => name.startsWith(each)),
  )
  if (selected.length === 0) {
    process.stderr.write('unknown target; --list shows all targets\n')
    return 2
  }
  print(`fuzz: seed ${seed}, ${runCount} inputs per target, Node ${process.versions.node}\n`)
  let findingCount = 0
  for (const { name } of selected) {
    const startedAt = clock.now()
    const result = await runTarget(clock, { targetName: name, seed, runCount }, (doneCount) => {
      if (process.stderr.isTTY) process.stderr.write(`  ${name}: ${doneCount} of ${runCount}\r`)
    })
    const seconds = ((clock.now() - startedAt) / 1000).toFixed(0)
    if (result.kind === 'done') {
      const { report } = result
      print(
        `ok      ${name}: ${report.runCount} inputs, ${report.acceptedCount} accepted, ${report.outcomeCount} outcomes, ${seconds} s\n`,
      )
      continue
    }
    findingCount++
    const file = await saveToCorpus(name, result.input)
    print(`FINDING ${name}: ${result.message}\n${result.stack}\n`)
    print(`  the input is in ${file}; keep it in the corpus once it is rejected properly (see fuzz/README.md)\n`)
    print(`  replay: npm run fuzz -- ${name} --runs ${runCount} --seed ${seed}\n`)
  }
  print(`fuzz: ${selected.length - findingCount} passed, ${findingCount} failed\n`)
  return findingCount === 0 ? 0 : 1
}

function print(text: string): 0 {
  process.stdout.write(text)
  return 0
}

async function saveToCorpus(target: string, input: Uint8Array): Promise<string> {
  const directory = join('fuzz', 'corpus', ...target.split('/'))
  await mkdir(directory, { recursive: true })
  let hash = 0x811c9dc5
  for (const byte of input) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0
  const file = join(directory, `${hash.toString(16).padStart(8, '0')}.bin`)
  await writeFile(file, input)
  return file
}

process.exitCode = await main()
