import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB, type Random, randomBelow, seededRandom } from '@stratakv/core'
import { WriteThrottle } from '@stratakv/flow-control'
import { levelSignals } from '@stratakv/flow-control/level'
import { ClassicLevel } from 'classic-level'
import type { Bench, BenchContext } from '../bench.ts'

/** Each writer starts its next write as soon as the last one is done. Keys are random, and values do not compress. */
const loads = [
  { name: 'batches', writerCount: 16, rowCount: 64, valueBytes: 1000 },
  // LevelDB delays each write by a millisecond from 8 L0 files on. With small writes, that alone prevents most stalls.
  { name: 'puts', writerCount: 32, rowCount: 1, valueBytes: 4000 },
] as const
const keyBytes = 16

interface Trial {
  readonly writtenBytes: number
  readonly latenciesMs: readonly number[]
}

/** Measures `@stratakv/flow-control` as a user of that package alone would run it. */
export const flowControlStandaloneBench: Bench = {
  name: 'flow-control-standalone',
  summary: "Unlimited writes to an application's own LevelDB, with and without a WriteThrottle",
  hasSelectableCases: true,
  run,
}

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const seconds = quick ? 0.5 : 20
  // In this order, a machine that gets steadily faster or slower favors neither variant.
  const order = quick ? ['off', 'throttled'] : ['off', 'throttled', 'throttled', 'off']
  report.begin({ seconds, order, keyBytes, options: "classic-level's defaults", durability: 'writes are not synced' })
  for (const load of loads.filter(({ name }) => isSelected(name))) {
    const trials: Trial[] = []
    for (const impl of order) trials.push(await runTrial(load, impl === 'throttled', seconds, seededRandom(seed)))
    const [throttled, off] = ['throttled', 'off'].map((impl) => {
      const own = trials.filter((_, index) => order[index] === impl)
      const latenciesMs = Float64Array.from(own.flatMap((trial) => trial.latenciesMs)).sort()
      return {
        throughput: own.reduce((sum, trial) => sum + trial.writtenBytes, 0) / MiB(1) / (own.length * seconds),
        p99: latenciesMs[Math.floor(latenciesMs.length * 0.99)]!,
        max: latenciesMs.at(-1)!,
      }
    })
    for (const metric of ['throughput', 'p99', 'max'] as const) {
      const [unit, better] = metric === 'throughput' ? (['MiB/s', 'higher'] as const) : (['ms', 'lower'] as const)
      const label = `${metric}/${load.name}`
      report.measure({ case: label, impl: 'throttled', value: throttled![metric], unit, better })
      report.measure({ case: label, impl: 'off', value: off![metric], unit, better })
      report.ratio({ case: label, ratio: throttled![metric] / off![metric], against: 'off', better })
    }
  }
  report.note(
    'Each trial starts with an empty database. Latency includes the time that a write waits for the throttle.',
  )
}

async function runTrial(
  { writerCount, rowCount, valueBytes }: (typeof loads)[number],
  isThrottled: boolean,
  seconds: number,
  random: Random,
): Promise<Trial> {
  const randomBytes = (count: number) =>
    Buffer.from(Uint32Array.from({ length: count / 4 }, () => random.uint32()).buffer)
  const values = randomBytes(MiB(4))
  const createRow = () => {
    const start = randomBelow(random, values.length - valueBytes)
    return { type: 'put', key: randomBytes(keyBytes), value: values.subarray(start, start + valueBytes) } as const
  }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-throttle-'))
  const db = new ClassicLevel<Buffer, Buffer>(directory, { keyEncoding: 'buffer', valueEncoding: 'buffer' })
  const throttle = isThrottled ? new WriteThrottle(levelSignals(db)) : undefined
  try {
    await db.open()
    const writeBytes = rowCount * (keyBytes + valueBytes)
    const latenciesMs: number[] = []
    let writtenBytes = 0
    const endAt = performance.now() + 1000 * seconds
    const write = async () => {
      while (performance.now() < endAt) {
        const rows = Array.from({ length: rowCount }, createRow)
        const startedAt = performance.now()
        await throttle?.wait(writeBytes)
        await db.batch(rows)
        const doneAt = performance.now()
        latenciesMs.push(doneAt - startedAt)
        if (doneAt <= endAt) writtenBytes += writeBytes
      }
    }
    await Promise.all(Array.from({ length: writerCount }, write))
    return { writtenBytes, latenciesMs }
  } finally {
    throttle?.close()
    await db.close()
    rmSync(directory, { recursive: true, force: true })
  }
}
