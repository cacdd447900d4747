import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { estimateEffects, geometricMean, isMeasurable } from '../effects.ts'
import { topFunctionsBySelfTime } from '../kv/cpu-profile.ts'
import { buildDriver, type Driver } from '../kv/driver.ts'
import { hasCommand } from '../kv/process.ts'
import { type ServerUnderTest, startStrata } from '../kv/servers.ts'
import type { Report } from '../report.ts'
import { rotateForRound } from '../rounds.ts'

const valueBytes = 256
const callerCounts = [4, 128]
const loadCallerCount = 64

/** Gets and scans follow the puts, so that most keys have several versions, as in a production store. */
const operations = ['raw-put', 'raw-get', 'raw-scan'] as const

/** The configuration of each node. All use the same build, and `control` is a second node like `v1`. */
const configs = { v2: '[storage]\napi-version = 2\nenable-ttl = true\n', v1: '', control: '' }

type Variant = keyof typeof configs

const variants = Object.keys(configs) as readonly Variant[]

type Node = ServerUnderTest & { readonly impl: Variant }

/** Operations per second, by case and node. */
type Round = ReadonlyMap<string, Readonly<Record<Variant, number>>>

interface Settings {
  readonly recordCount: number
  /** For each of the three operations. */
  readonly warmUpMs: number
  readonly sliceCount: number
  readonly sliceMs: number
}

export const apiV2Bench: Bench = {
  name: 'api-v2',
  summary: 'RawPut, RawGet and RawScan of API V2 through client-go, against V1 of the same build',
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick } = context
  const roundCount = quick ? 2 : 3
  const settings: Settings = quick
    ? { recordCount: 500, warmUpMs: 50, sliceCount: 1, sliceMs: 100 }
    : { recordCount: 20_000, warmUpMs: 10_000, sliceCount: 3, sliceMs: 1_500 }
  report.begin({
    ...settings,
    roundCount,
    valueBytes,
    scanKeys: 100,
    callers: callerCounts,
    durability: 'every write synced before it is acknowledged, on both sides',
  })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }

  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-api-v2-'))
  try {
    const driver = await buildDriver(directory)
    const rounds: Round[] = []
    for (let round = 0; round < roundCount; round++) {
      const isProfiled = process.env.STRATA_BENCH_PROFILE !== undefined && round === 0
      const profileOf = (impl: Variant) => (isProfiled ? join(directory, `profile-${impl}`) : undefined)
      const nodes: Node[] = []
      try {
        for (const impl of rotateForRound(variants, round))
          nodes.push(await start(join(directory, `${impl}-${round}`), impl, profileOf(impl)))
        rounds.push(await measure(driver, nodes, settings, context.seed + 1000 * round))
      } finally {
        for (const node of nodes) await node.stop()
      }

      for (const impl of isProfiled ? (['v2', 'v1'] as const) : []) {
        report.note(`CPU profile of the node with ${impl}, self time, excluding idle:`)
        for (const line of topFunctionsBySelfTime(profileOf(impl)!, 25)) report.note(line)
      }
    }
    reportEffects(report, rounds)
    report.note('Driver and server share the cores of this machine. A scan reads 100 keys.')
    report.note('`control` compares two nodes with V1. A measurable ratio is further from 1 than its whole interval.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function start(directory: string, impl: Variant, profileDirectory: string | undefined): Promise<Node> {
  mkdirSync(directory)
  const configPath = join(directory, 'node.toml')
  writeFileSync(configPath, configs[impl])
  const server = await startStrata(directory, { configPath, profileDirectory })
  return { ...server, impl, ...(impl === 'v2' && { apiVersion: 2 }) }
}

async function measure(driver: Driver, nodes: readonly Node[], settings: Settings, firstSeed: number): Promise<Round> {
  const { recordCount, warmUpMs, sliceCount, sliceMs } = settings
  const setup = { recordCount, valueBytes, callerCount: loadCallerCount, durationMs: warmUpMs, seed: firstSeed }
  for (const node of nodes) await driver.drive(node, { ...setup, operation: 'load' })

  const round = new Map<string, Record<Variant, number>>()
  for (const operation of operations) {
    for (const node of nodes) await driver.drive(node, { ...setup, operation })

    for (const callerCount of callerCounts) {
      const throughput = { v2: 0, v1: 0, control: 0 }
      for (let turn = 0; turn < sliceCount; turn++) {
        const slice = { ...setup, operation, callerCount, durationMs: sliceMs, seed: firstSeed + 1 + turn }
        for (const node of rotateForRound(nodes, turn))
          throughput[node.impl] += (await driver.drive(node, slice)).opsPerSecond / sliceCount
      }
      round.set(`${operation}/${callerCount}`, throughput)
    }
  }
  return round
}

/** Reports the cases `OPERATION/CALLERS` and `control/OPERATION/CALLERS`. The noise is estimated from all of them. */
function reportEffects(report: Report, rounds: readonly Round[]): void {
  const names = [...rounds[0]!.keys()]
  const ratiosOf = (name: string, impl: Variant) => rounds.map((round) => round.get(name)![impl] / round.get(name)!.v1)
  const effects = estimateEffects(names.flatMap((name) => [ratiosOf(name, 'v2'), ratiosOf(name, 'control')]))

  for (const [index, name] of names.entries()) {
    const [effect, control] = [effects[2 * index]!, effects[2 * index + 1]!]
    const reportCase = (caseName: string, impl: Variant, { ratio, low, high }: typeof effect) => {
      const common = { case: caseName, better: 'higher' } as const
      for (const each of [impl, 'v1'] as const) {
        const value = geometricMean(rounds.map((round) => round.get(name)![each]))
        report.measure({ ...common, impl: each, value, unit: 'ops/s' })
      }
      const measurable = isMeasurable({ ratio, low, high }, control)
      report.ratio({ ...common, ratio, against: 'v1', uncertainty: { low, high, measurable } })
    }
    reportCase(name, 'v2', effect)
    reportCase(`control/${name}`, 'control', control)
  }
}
