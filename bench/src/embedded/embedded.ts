import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { hasCommand, runCommand } from '../kv/process.ts'
import type { Better, Report } from '../report.ts'
import { median, rotateForRound } from '../rounds.ts'
import { installDeno, installPeers, peerVersions } from './peers.ts'
import type { Command, Operation, Trial } from './store-process.ts'
import { stores } from './stores.ts'
import { straceArguments, syncsPerResponse } from './sync-trace.ts'

/** Compares `@stratakv/kv` on disk with other stores that run inside the application. */
export const embeddedBench: Bench = {
  name: 'embedded',
  summary: '@stratakv/kv on disk against the bare client, lmdb, better-sqlite3 and Deno KV, with every commit synced',
  hasSelectableCases: true,
  comparesBuilds: true,
  run,
}

const operations: readonly Operation[] = ['get', 'list', 'set', 'transaction']
const callerCounts = [1, 32]
const tracedCommitCount = 50
const script = fileURLToPath(new URL('./store-process.js', import.meta.url))

async function run({ report, quick, seed, against, isSelected }: BenchContext): Promise<void> {
  const [keyCount, roundCount, durationMs, warmupMs] = quick ? [2000, 1, 50, 50] : [100_000, 5, 1000, 1000]
  const [importCount, coldCount, warmupCount] = quick ? [2000, 20, 20] : [1_000_000, 500, 10_000]
  const hasCompiler = await hasCommand('c++', '--version')
  const [peers, deno] = [await installPeers(hasCompiler), await installDeno()]
  report.begin({
    keys: keyCount,
    key: "['users', id], chosen uniformly",
    value: 'a JSON object of about 200 bytes',
    list: '100 entries',
    transaction: 'reads one key and writes it',
    durability: 'every commit is synced before it is acknowledged',
    cold: `the first ${coldCount} operations of a new process`,
    warm: `all other cases but first-get, after ${warmupCount} operations`,
    import: `${importCount} keys in random order, once`,
    rounds: roundCount,
    trialMs: durationMs,
    statistic: 'median of rounds; each store has its own process, and they take turns',
    ...(await peerVersions()),
    deno: (await runCommand(deno, ['-V'], '.')).trim(),
  })
  if (!hasCompiler) report.note('No better-sqlite3: it is compiled with a C++ compiler, which is not installed.')
  const names = Object.keys(stores).filter((name) => hasCompiler || name !== 'better-sqlite3')
  using clone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const cloneScript = clone?.adopt(script)
  if (against !== undefined) names.splice(1, 0, against)
  const root = mkdtempSync(join(tmpdir(), 'stratakv-bench-embedded-'))
  const running: StoreProcess[] = []
  const start = (name: string, { prefix = [] as string[], suffix = '', count = keyCount, round = 0 } = {}) => {
    const directory = join(root, `${names.indexOf(name)}${suffix}`)
    mkdirSync(directory, { recursive: true })
    const runtime = name === 'deno-kv' ? [deno, 'run', '-A', '--no-config', '--unstable-kv'] : [process.execPath]
    const program = name === against ? [cloneScript!, 'stratakv'] : [script, name]
    running.push(
      new StoreProcess(name, [...prefix, ...runtime, ...program, directory, peers, `${count}`, `${seed + 2 * round}`]),
    )
    return running.at(-1)!
  }
  try {
    if (await hasCommand('strace', '-V')) {
      for (const name of names) {
        const trace = join(root, 'trace')
        await checkSyncs(
          report,
          start(name, { prefix: ['strace', ...straceArguments, '-o', trace], suffix: '-traced' }),
          trace,
        )
      }
    } else report.note('The syncs were not checked: strace is not installed.')
    // The stores are reopened after the load, so that they start with empty caches.
    await Promise.all(names.map((name) => start(name).finish({ type: 'load' })))
    const processes = names.map((name) => start(name))
    await Promise.all(processes.map((each) => each.send({ type: 'cpu' })))
    // This reads every key once, so the other cases find each store's caches as they are in a long-running application.
    await measure(report, 'first-get/1', processes, { type: 'first-gets', count: keyCount / roundCount }, roundCount)
    for (const operation of operations.filter(isSelected)) {
      for (const each of processes) await each.send({ type: 'repeat', operation, count: warmupCount })
      for (const callerCount of callerCounts) {
        const command = { type: 'run', operation, callerCount, durationMs } as const
        for (const each of processes) await each.send({ ...command, durationMs: warmupMs })
        await measure(report, `${operation}/${callerCount}`, processes, command, roundCount)
      }
    }
    for (const each of processes)
      report.measure({
        case: 'peak-memory',
        impl: each.name,
        value: await each.send<number>({ type: 'memory' }),
        unit: 'MiB',
        better: 'lower',
      })
    await Promise.all(
      processes.map(async (each) => {
        const versions = await each.finish<number[]>({ type: 'versions' })
        await start(each.name).finish({ type: 'verify', versions })
      }),
    )
    for (const operation of (['set', 'transaction'] as const).filter((name) => isSelected(`${name}/cold`))) {
      const command = { type: 'repeat', operation, count: coldCount } as const
      // Each round has other keys, because SQLite skips the write of an unchanged row.
      await measureFresh(report, `${operation}/cold`, names, roundCount, (name, round) =>
        runOnce(start(name, { round: round + 1 }), command),
      )
    }
    if (isSelected('import')) {
      await measureFresh(report, 'import', names, 1, async (name) => {
        const options = { suffix: '-import', count: importCount }
        const trial = await runOnce(start(name, options), { type: 'import' })
        await start(name, options).finish({ type: 'verify', versions: new Array(importCount).fill(0) })
        return trial
      })
    }
  } finally {
    await Promise.all(running.map((each) => each.kill()))
    rmSync(root, { recursive: true, force: true })
  }
  report.note('A new process has read every key of each store, and found exactly the acknowledged writes.')
  report.note('first-get: the first read of each key after the store was opened. The files are in the page cache.')
  report.note('cpu: the time of all threads per operation, including background work while the other stores run.')
  report.note("peak-memory: includes the benchmark's own copy of all values.")
  if (names.includes('better-sqlite3'))
    report.note('better-sqlite3 blocks the event loop, so its callers run one after another and share no sync.')
}

/** Fails unless a sync precedes the acknowledgement of each of a series of sets. */
async function checkSyncs(report: Report, traced: StoreProcess, trace: string): Promise<void> {
  // The first response follows the syncs of the start.
  for (let count = 0; count < tracedCommitCount; count++) await traced.send({ type: 'set-one' })
  await traced.finish({ type: 'set-one' })
  const counts = syncsPerResponse(readFileSync(trace, 'utf8')).slice(1)
  if (counts.length !== tracedCommitCount || counts.includes(0))
    throw new Error(
      `${traced.name} does not sync each commit: the syncs of ${tracedCommitCount} commits were ${counts}`,
    )
  report.measure({ case: 'syncs-per-commit', impl: traced.name, value: median(counts), unit: 'syncs', better: 'lower' })
}

async function measure(report: Report, name: string, processes: StoreProcess[], command: Command, roundCount: number) {
  const readCpu = () => Promise.all(processes.map((store) => store.send<number>({ type: 'cpu' })))
  const sides = processes.map((store) => ({ store, trials: [] as Trial[] }))
  const cpuBefore = await readCpu()
  for (let round = 0; round < roundCount; round++)
    for (const { store, trials } of rotateForRound(sides, round)) trials.push(await store.send<Trial>(command))
  const cpuAfter = await readCpu()
  const results = sides.map(({ store, trials }, index) => {
    return { name: store.name, trials, cpuUs: cpuAfter[index]! - cpuBefore[index]! }
  })
  compare(report, name, results)
}

/** Runs one command in a process that has just opened its store. */
async function runOnce(store: StoreProcess, command: Command): Promise<Trial & { cpuUs: number }> {
  const cpuBefore = await store.send<number>({ type: 'cpu' })
  const trial = await store.send<Trial>(command)
  return { ...trial, cpuUs: (await store.finish<number>({ type: 'cpu' })) - cpuBefore }
}

async function measureFresh(
  report: Report,
  name: string,
  names: readonly string[],
  roundCount: number,
  runTrial: (name: string, round: number) => ReturnType<typeof runOnce>,
) {
  const sides = names.map((name) => ({ name, trials: [] as Trial[], cpuUs: 0 }))
  for (let round = 0; round < roundCount; round++) {
    for (const side of rotateForRound(sides, round)) {
      const trial = await runTrial(side.name, round)
      side.trials.push(trial)
      side.cpuUs += trial.cpuUs
    }
  }
  compare(report, name, sides)
}

function compare(report: Report, name: string, sides: readonly { name: string; trials: Trial[]; cpuUs: number }[]) {
  const add = (name: string, unit: string, better: Better, values: readonly number[]) => {
    for (const [index, { name: impl }] of sides.entries()) {
      report.measure({ case: name, impl, value: values[index]!, unit, better })
      if (index > 0) report.ratio({ case: name, ratio: values[0]! / values[index]!, against: impl, better })
    }
  }
  const rates = sides.map(({ trials }) => median(trials.map(({ count, elapsedMs }) => (1000 * count) / elapsedMs)))
  const costs = sides.map(({ trials, cpuUs }) => cpuUs / trials.reduce((sum, { count }) => sum + count, 0))
  add(name, 'ops/s', 'higher', rates)
  add(`${name}/cpu`, 'µs', 'lower', costs)
}

/** A running `store-process.ts`. */
class StoreProcess {
  readonly name: string
  readonly #child
  readonly #lines
  readonly #exited

  constructor(name: string, [command, ...args]: readonly string[]) {
    this.name = name
    this.#child = spawn(command!, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#child.stdin.on('error', () => {})
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
    this.#exited = once(this.#child, 'close')
  }

  async send<T>(command: Command): Promise<T> {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`)
    const { done, value } = await this.#lines.next()
    if (done) throw new Error(`${this.name} exited during the command ${command.type}`)
    return JSON.parse(value)
  }

  /** Runs a last command, and closes the store. */
  async finish<T>(command: Command): Promise<T> {
    const response = await this.send<T>(command)
    this.#child.stdin.end()
    const [code] = await this.#exited
    if (code !== 0) throw new Error(`${this.name} exited with ${code}`)
    return response
  }

  async kill(): Promise<void> {
    this.#child.stdin.end()
    this.#child.kill()
    await this.#exited
  }
}
