import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Bench, BenchContext } from '../bench.ts'
import { hasCommand, runCommand } from '../kv/process.ts'
import type { Better, Report } from '../report.ts'
import { median, rotateForRound } from '../rounds.ts'
import { installDeno, installPeers, peerVersions } from './peers.ts'
import type { Command, Operation, Trial } from './store-process.ts'
import { type StoreName, stores } from './stores.ts'
import { straceArguments, syncsPerResponse } from './sync-trace.ts'

/** Compares `@stratakv/kv` on disk with other stores that run inside the application. */
export const embeddedBench: Bench = {
  name: 'embedded',
  summary: '@stratakv/kv on disk against the bare client, lmdb, better-sqlite3 and Deno KV, with every commit synced',
  hasSelectableCases: true,
  run,
}

const operations: readonly Operation[] = ['get', 'list', 'set', 'transaction']
const callerCounts = [1, 32]
const tracedCommitCount = 50
const script = fileURLToPath(new URL('./store-process.js', import.meta.url))

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const [keyCount, roundCount, durationMs, warmupMs] = quick ? [2000, 1, 50, 50] : [100_000, 5, 300, 1000]
  const hasCompiler = await hasCommand('c++', '--version')
  const [peers, deno] = [await installPeers(hasCompiler), await installDeno()]
  report.begin({
    keys: keyCount,
    key: "['users', id], chosen uniformly",
    value: 'a JSON object of about 200 bytes',
    list: '100 entries',
    transaction: 'reads one key and writes it',
    durability: 'every commit is synced before it is acknowledged',
    rounds: roundCount,
    trialMs: durationMs,
    statistic: 'median of rounds; each store has its own process, and they take turns',
    ...(await peerVersions()),
    deno: (await runCommand(deno, ['-V'], '.')).trim(),
  })
  if (!hasCompiler) report.note('No better-sqlite3: it is compiled with a C++ compiler, which is not installed.')
  const names = (Object.keys(stores) as StoreName[]).filter((name) => hasCompiler || name !== 'better-sqlite3')
  const root = mkdtempSync(join(tmpdir(), 'stratakv-bench-embedded-'))
  const running: StoreProcess[] = []
  const start = (name: StoreName, prefix: readonly string[] = [], directory = join(root, name)) => {
    mkdirSync(directory, { recursive: true })
    const runtime = name === 'deno-kv' ? [deno, 'run', '-A', '--no-config', '--unstable-kv'] : [process.execPath]
    running.push(
      new StoreProcess(name, [...prefix, ...runtime, script, name, directory, peers, `${keyCount}`, `${seed}`]),
    )
    return running.at(-1)!
  }
  try {
    if (await hasCommand('strace', '-V')) {
      for (const name of names) {
        const trace = join(root, `${name}.trace`)
        await checkSyncs(
          report,
          start(name, ['strace', ...straceArguments, '-o', trace], join(root, `${name}-traced`)),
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
    for (const operation of operations) {
      for (const callerCount of callerCounts) {
        if (!isSelected(operation)) continue
        const command = { type: 'run', operation, callerCount, durationMs } as const
        for (const each of processes) await each.send({ ...command, durationMs: warmupMs })
        await measure(report, `${operation}/${callerCount}`, processes, command, roundCount)
      }
    }
    await Promise.all(
      processes.map(async (each) => {
        const versions = await each.finish<number[]>({ type: 'versions' })
        await start(each.name).finish({ type: 'verify', versions })
      }),
    )
  } finally {
    await Promise.all(running.map((each) => each.kill()))
    rmSync(root, { recursive: true, force: true })
  }
  report.note('A new process has read every key of each store, and found exactly the acknowledged writes.')
  report.note('first-get: the first read of each key after the store was opened. The files are in the page cache.')
  report.note('cpu: the time of all threads per operation, including background work while the other stores run.')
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
  const compare = (name: string, unit: string, better: Better, values: readonly number[]) => {
    for (const [index, { store }] of sides.entries()) {
      report.measure({ case: name, impl: store.name, value: values[index]!, unit, better })
      if (index > 0) report.ratio({ case: name, ratio: values[0]! / values[index]!, against: store.name, better })
    }
  }
  const rates = sides.map(({ trials }) => median(trials.map(({ count, elapsedMs }) => (1000 * count) / elapsedMs)))
  const counts = sides.map(({ trials }) => trials.reduce((sum, { count }) => sum + count, 0))
  const costs = counts.map((count, index) => (cpuAfter[index]! - cpuBefore[index]!) / count)
  compare(name, 'ops/s', 'higher', rates)
  compare(`${name}/cpu`, 'µs', 'lower', costs)
}

/** A running `store-process.ts`. */
class StoreProcess {
  readonly name: StoreName
  readonly #child
  readonly #lines
  readonly #exited

  constructor(name: StoreName, [command, ...args]: readonly string[]) {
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
