import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, randomBelow, systemClock } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import type { Bench, BenchContext } from '../bench.ts'
import { driveAtFixedRate } from './fixed-rate-load.ts'
import { combineCrossover, medianChange, quantile } from './paired-changes.ts'
import { ProfiledProcess } from './profiled-process.ts'

/** Measures the overhead of continuous profiling on a node under load. */
export const profilingOverheadBench: Bench = {
  name: 'profiling-overhead',
  summary: 'CPU time and p99 latency of a node with the profiler on and off, and the pause that a capture causes',
  run,
}

/** The default profiling interval. A trial lasts one interval, so that it encodes and writes one profile. */
const intervalMs = 60_000

/**
 * Operations per second per node. The rate is far below a node's capacity, because p99 latency on a saturated machine
 * is not meaningful.
 */
const opsPerSecond = 1000

/**
 * Warm-up time after starting the profiler. V8 does extra work for a while after the profiler starts. That work is not
 * measured, because in production it happens only once per process.
 */
const warmupMs = 2000

/** Which node has its profiler on. */
type Variant = 'first' | 'second'

/** The results of both nodes in one trial. */
interface Trial {
  readonly cpuMs: readonly [number, number]
  readonly p99Ms: readonly [number, number]
}

async function run({ report, quick, seed }: BenchContext): Promise<void> {
  const roundCount = quick ? 1 : 4
  const trialMs = quick ? 2000 : intervalMs
  const operationCount = (opsPerSecond * trialMs) / 1000
  report.begin({
    operation: 'raw put (50 %), raw get (40 %), transaction with a read and a write (10 %), 256 bytes',
    nodes: 2,
    perSecondAndNode: opsPerSecond,
    engine: 'memory',
    rounds: roundCount,
    trial: `${operationCount} operations on each node at the same time; profiler on at the first and the second, in random order each round`,
    statistic: 'median change of the rounds, with its 95 % interval (bootstrap)',
  })
  const clock = systemClock()
  const random = seededRandom(seed)
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-profiling-'))
  const pausesMs: number[] = []
  const startDurationsMs: number[] = []
  const rounds: Record<Variant, Trial>[] = []
  let profilerCpuFractions: number[]
  try {
    await using first = await ProfiledProcess.start(directory, 'first', trialMs)
    await using second = await ProfiledProcess.start(directory, 'second', trialMs)
    const nodes = [first, second] as const
    const runTrial = async (variant: Variant, count = operationCount): Promise<Trial> => {
      for (const node of nodes) {
        const isOn = variant === (node === first ? 'first' : 'second')
        const switchDurationMs = await node.switchProfiler(isOn ? 'on' : 'off')
        if (isOn) startDurationsMs.push(switchDurationMs)
      }
      await driveAll(nodes, clock, (opsPerSecond * (quick ? warmupMs / 10 : warmupMs)) / 1000)
      await Promise.all(nodes.map((node) => node.beginUsage()))
      const p99Ms = await driveAll(nodes, clock, count)
      const usages = await Promise.all([first.endUsage(), second.endUsage()])
      pausesMs.push(...usages.flatMap((usage) => usage.pausesMs))
      return { cpuMs: [usages[0].cpuMs, usages[1].cpuMs], p99Ms }
    }
    // Warm up the JIT on both nodes.
    for (const variant of ['first', 'second'] as const) await runTrial(variant, operationCount / 8)
    pausesMs.length = 0
    for (let round = 0; round < roundCount; round++) {
      const order: Variant[] = ['first', 'second']
      const trials: Partial<Record<Variant, Trial>> = {}
      while (order.length > 0) {
        const [variant] = order.splice(randomBelow(random, order.length), 1)
        trials[variant!] = await runTrial(variant!)
      }
      rounds.push(trials as Record<Variant, Trial>)
    }
    profilerCpuFractions = [(await first.stop()).profilerCpuFraction, (await second.stop()).profilerCpuFraction]
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }

  const impl = 'profiler on'
  const toPercent = (fraction: number) => fraction * 100
  for (const metric of ['cpuMs', 'p99Ms'] as const) {
    const name = metric === 'cpuMs' ? 'cpu' : 'p99'
    const pairs = rounds.map(({ first, second }) => combineCrossover(first[metric], second[metric]))
    const { median, low, high } = medianChange(pairs, random)
    for (const [suffix, value] of [
      ['', median],
      ['/low', low],
      ['/high', high],
    ] as const) {
      report.measure({ case: `${name}${suffix}`, impl, value: toPercent(value), unit: '% more', better: 'lower' })
    }
    report.ratio({ case: name, ratio: 1 + median, against: 'off', better: 'lower' })
  }
  const cpuUs = rounds.flatMap(({ first, second }) =>
    [first.cpuMs[1], second.cpuMs[0]].map((ms) => (ms * 1000) / operationCount),
  )
  const profilerCpuFraction = quantile(profilerCpuFractions, 0.5)
  report.measure({ case: 'cpu/operation', impl: 'off', value: quantile(cpuUs, 0.5), unit: 'us', better: 'lower' })
  report.measure({ case: 'cpu/own', impl, value: toPercent(profilerCpuFraction), unit: '% of all', better: 'lower' })
  report.measure({ case: 'pause/longest', impl, value: Math.max(...pausesMs), unit: 'ms', better: 'lower' })
  report.measure({ case: 'pause/median', impl, value: quantile(pausesMs, 0.5), unit: 'ms', better: 'lower' })
  report.measure({ case: 'start', impl, value: quantile(startDurationsMs, 0.5), unit: 'ms', better: 'lower' })
  report.note('start: the node pauses once when the profiler starts. No other metric includes this pause.')
  report.note(`Each trial records one profiling interval of ${trialMs} ms. Nodes and load generator share the machine.`)
}

/** Runs the load on both nodes concurrently. @returns the p99 latency of each node, in milliseconds */
async function driveAll(
  [first, second]: readonly [ProfiledProcess, ProfiledProcess],
  clock: Clock,
  operationCount: number,
): Promise<readonly [number, number]> {
  const load = { operationCount, perSecond: opsPerSecond }
  const [firstResult, secondResult] = await Promise.all([
    driveAtFixedRate(first.client, clock, load),
    driveAtFixedRate(second.client, clock, load),
  ])
  return [firstResult.p99Ms, secondResult.p99Ms]
}
