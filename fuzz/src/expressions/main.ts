import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { KiB, randomBelow, seededRandom, systemClock } from '@stratakv/core'
import { startMeasuredStore } from './measured-store.ts'
import { requestOf, type Statement, StatementGenerator, tables } from './statements.ts'

const usage = `npm run fuzz:expressions -- [--seconds N] [--seed N]

Searches for a coprocessor request that blocks the event loop of a store for a second of CPU time. Needs Linux.

  --seconds N     default 600
  --seed N        default: random, and printed
  --replay JSON   measure one statement, as a finding prints it
  --command FILE  the stratakv executable, default: that of this tree
  --port N        the first of three ports, default 23790`

const maxBlockedMs = 1000
/** Most requests end early, because time in a worker process or in further rows shows nothing new. A large response needs longer. */
const deadlineMs = { short: 100, long: 20_000 }
const longDeadlineInterval = 40

const clock = systemClock()
const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '600' },
    seed: { type: 'string', default: `${clock.unixMs() % 1_000_000}` },
    replay: { type: 'string' },
    command: { type: 'string', default: resolve(import.meta.dirname, '../../../packages/stratakv/dist/main.js') },
    port: { type: 'string', default: '23790' },
    help: { type: 'boolean', default: false },
  },
})

type Store = Awaited<ReturnType<typeof startMeasuredStore>>

interface Trial {
  readonly statement: Statement
  readonly blockedMs: number
}

/** Keeps the worst statement for each outermost function, and mutates those. Returns them, the worst first. */
async function search(store: Store, seed: number, seconds: number): Promise<Trial[]> {
  const random = seededRandom(seed)
  const generator = new StatementGenerator(random)
  const worst = new Map<string, Trial>()
  const ranking = () => [...worst.values()].sort((left, right) => right.blockedMs - left.blockedMs)
  const outcomes = new Map<string, number>()
  const startedAt = clock.now()

  let count = 0
  while (clock.now() - startedAt < 1000 * seconds) {
    const isNew = count < 100 || randomBelow(random, 2) === 0
    const parents = ranking().slice(0, generator.pick([5, 30, Infinity]))
    const statement = isNew ? generator.create() : generator.mutate(generator.pick(parents).statement)
    const request = requestOf(statement)
    // Merely receiving a huge plan scores well, so such plans would crowd out the others.
    if (request.data.length > KiB(600) && randomBelow(random, 20) > 0) continue
    const { blockedMs, outcome } = await store.measure(
      request,
      ++count % longDeadlineInterval === 0 ? deadlineMs.long : deadlineMs.short,
    )

    const kind = outcome.replace(/\d+/g, 'N').slice(0, 100)
    outcomes.set(kind, (outcomes.get(kind) ?? 0) + 1)
    const name = statement.term.kind === 'call' ? statement.term.name : statement.term.kind
    if (blockedMs > (worst.get(name)?.blockedMs ?? -1)) worst.set(name, { statement, blockedMs })
    if (blockedMs >= maxBlockedMs) break
  }

  console.log(`${count} statements in ${Math.round((clock.now() - startedAt) / 1000)} s`)
  for (const [kind, times] of outcomes) console.log(`${`${times}`.padStart(7)} ${kind}`)
  return ranking()
}

async function replay(store: Store, statement: Statement): Promise<Trial[]> {
  const { blockedMs, outcome } = await store.measure(requestOf(statement), deadlineMs.long)
  console.log(outcome)
  return [{ statement, blockedMs }]
}

/** @returns the exit code */
async function main(): Promise<number> {
  if (values.help || ![values.seconds, values.seed, values.port].every((text) => /^[1-9]\d*$/.test(text))) {
    console.log(usage)
    return values.help ? 0 : 2
  }

  console.log(`fuzz: seed ${values.seed}, Node ${process.versions.node}`)
  await using store = await startMeasuredStore(resolve(values.command), Number(values.port), tables)
  const trials = await (values.replay === undefined
    ? search(store, Number(values.seed), Number(values.seconds))
    : replay(store, JSON.parse(values.replay)))
  for (const { statement, blockedMs } of trials.slice(0, 3)) {
    const effect = blockedMs === Infinity ? 'the store hung or crashed' : `blocked for ${Math.round(blockedMs)} ms`
    console.log(`${blockedMs < maxBlockedMs ? 'ok     ' : 'FINDING'} ${effect}`)
    console.log(`  replay: npm run fuzz:expressions -- --replay '${JSON.stringify(statement)}'`)
  }
  return trials[0]!.blockedMs < maxBlockedMs ? 0 : 1
}

process.exitCode = await main()
