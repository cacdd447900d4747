import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { topFunctionsBySelfTime } from '../kv/cpu-profile.ts'
import { buildDriver, type DriverResult } from '../kv/driver.ts'
import { hasCommand } from '../kv/process.ts'
import { type ServerUnderTest, startStrata } from '../kv/servers.ts'
import { median } from '../raft-engine/comparison.ts'
import { rotateForRound } from '../rounds.ts'

const valueBytes = 256
const callerCounts = [4, 128]
const loadCallerCount = 64

/**
 * `goal` is the target throughput of API V2 relative to V1. It is below 1 because V2 writes need a timestamp, and V2
 * reads must seek to the newest version.
 */
const operations = [
  { name: 'raw-put', goal: 0.9 },
  { name: 'raw-get', goal: 0.8 },
  { name: 'raw-scan', goal: 0.7 },
] as const

/** The two configurations to compare. Both use the same build. */
const variants = [
  { impl: 'v2', config: '[storage]\napi-version = 2\nenable-ttl = true\n' },
  { impl: 'v1', config: '' },
] as const

type VariantName = (typeof variants)[number]['impl']
type Variant = ServerUnderTest & { readonly impl: VariantName }

export const apiV2Bench: Bench = {
  name: 'api-v2',
  summary: 'RawPut, RawGet and RawScan of API V2 through client-go, against V1 of the same build',
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick } = context
  const settings = {
    recordCount: quick ? 500 : 20_000,
    valueBytes,
    scanKeys: 100,
    callers: callerCounts,
    roundCount: quick ? 1 : 7,
    durationMs: quick ? 200 : 2_000,
  }
  report.begin({ ...settings, durability: 'every write synced before it is acknowledged, on both sides' })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-api-v2-'))
  const profileDirectory = process.env.STRATA_BENCH_PROFILE === undefined ? undefined : join(directory, 'profile')
  const started: Variant[] = []
  try {
    for (const variant of variants) started.push(await start(directory, variant, profileDirectory))
    await compare(context, settings, directory, started)
    report.note('Driver and server share the cores of this machine in both configurations. A scan reads 100 keys.')
  } finally {
    for (const variant of started) await variant.stop()
    if (profileDirectory !== undefined) {
      for (const { impl } of started) {
        report.note(`CPU profile of the node with ${impl}, self time, excluding idle:`)
        for (const line of topFunctionsBySelfTime(join(profileDirectory, impl), 25)) report.note(line)
      }
    }
    rmSync(directory, { recursive: true, force: true })
  }
}

async function start(
  directory: string,
  { impl, config }: (typeof variants)[number],
  profileDirectory: string | undefined,
): Promise<Variant> {
  const serverDirectory = join(directory, impl)
  mkdirSync(serverDirectory)
  const configPath = join(serverDirectory, 'node.toml')
  writeFileSync(configPath, config)
  const profile = profileDirectory === undefined ? {} : { profileDirectory: join(profileDirectory, impl) }
  const server = await startStrata(serverDirectory, { configPath, ...profile })
  return { ...server, impl, ...(impl === 'v2' && { apiVersion: 2 }) }
}

interface Settings {
  readonly recordCount: number
  readonly roundCount: number
  readonly durationMs: number
}

async function compare(
  { report, seed }: BenchContext,
  { recordCount, roundCount, durationMs }: Settings,
  directory: string,
  started: readonly Variant[],
): Promise<void> {
  const driver = await buildDriver(directory)
  const common = { recordCount, valueBytes, durationMs }
  for (const variant of started) {
    await driver.drive(variant, { ...common, operation: 'load', callerCount: loadCallerCount, seed })
  }
  // Run gets and scans after the puts, so that most keys have several versions, as in a production store.
  for (const { name, goal } of operations) {
    const results = new Map<string, DriverResult[]>()
    for (let round = 0; round < roundCount; round++) {
      for (const callerCount of callerCounts) {
        for (const variant of rotateForRound(started, round)) {
          const result = await driver.drive(variant, { ...common, operation: name, callerCount, seed: seed + round })
          const key = `${callerCount}/${variant.impl}`
          results.set(key, [...(results.get(key) ?? []), result])
        }
      }
    }
    for (const callerCount of callerCounts) {
      const reportThroughput = (impl: VariantName): number => {
        const all = results.get(`${callerCount}/${impl}`)!
        const value = median(all.map(({ opsPerSecond }) => opsPerSecond))
        const extraColumns = {
          'p50 ms': median(all.map(({ p50Ms }) => p50Ms)).toFixed(2),
          'p99 ms': median(all.map(({ p99Ms }) => p99Ms)).toFixed(2),
          goal: impl === 'v2' ? `${goal}x` : '',
        }
        report.measure({ case: `${name}/${callerCount}`, impl, value, unit: 'ops/s', better: 'higher', extraColumns })
        return value
      }
      const ratio = reportThroughput('v2') / reportThroughput('v1')
      report.ratio({ case: `${name}/${callerCount}`, ratio, against: 'v1', better: 'higher' })
    }
  }
}
