import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type File, type FileSystem, type Random, randomBelow } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { type NativeBackend, NativeUnavailableError, openNativeFileSystem } from '@stratakv/file-io-native'
import { seededRandom } from '@stratakv/testkit'
import type { Bench, BenchContext } from '../bench.ts'
import { type BusyPool, keepPoolBusy } from './busy-pool.ts'

/**
 * Size of the benchmark file. The file is overwritten repeatedly, like a recycled log file: its blocks are already
 * allocated, so a sync need not write metadata.
 */
const fileBytes = 32 * 1024 * 1024
const sizes = [
  ['4KiB', 4 * 1024],
  ['64KiB', 64 * 1024],
] as const
const scenarios = ['alone', 'beside-zlib'] as const
/** Concurrent deflates: one per libuv thread. */
const deflateCount = 4

/** One backend with its open file. */
interface Variant {
  readonly impl: string
  readonly fs: FileSystem
  readonly file: File
  closeFileSystem(): Promise<void>
}

/** The samples of all trials of one backend. */
interface Samples {
  readonly latenciesMs: number[]
  /** One value per trial. */
  readonly mibPerSecond: number[]
}

export const fileIoBench: Bench = {
  name: 'file-io',
  summary: 'write plus fdatasync: Rust thread pool, O_DIRECT and io_uring, against node:fs',
  run,
}

async function run({ quick, report, seed }: BenchContext): Promise<void> {
  const roundCount = quick ? 2 : 21
  const trialMs = quick ? 60 : 300
  report.begin({
    fileBytes,
    writeBytes: sizes.map(([, sizeBytes]) => sizeBytes),
    roundCount,
    trialMs,
    writers: 1,
    file: 'fully written and synced first, then overwritten sequentially',
    durability: 'writeAt(..., "data") on every side: the write, then fdatasync',
    besideZlib: `${deflateCount} deflates of 1 MiB kept running on libuv's threads`,
  })
  const random = seededRandom(seed)
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-bench-file-io-'))
  const variants: Variant[] = []
  try {
    for (const backend of ['native', 'native-direct', 'native-uring'] as const) {
      try {
        variants.push(await openNative(backend, directory))
      } catch (error) {
        if (!(error instanceof NativeUnavailableError)) throw error
        report.note(`Skipped: ${error.message}`)
      }
    }
    const fs = createNodeFileSystem()
    variants.push({
      impl: 'node',
      fs,
      file: await createFilledFile(fs, join(directory, 'node')),
      closeFileSystem: async () => {},
    })
    for (const scenario of scenarios) {
      for (const [label, sizeBytes] of sizes) {
        const samples = await measure(variants, { scenario, sizeBytes, roundCount, trialMs, random })
        reportCase({ report, name: `${label}/${scenario}`, variants, samples })
      }
    }
    for (const { impl, fs: variantFs } of variants) {
      const fallback = 'fallback' in variantFs ? variantFs.fallback : undefined
      if (typeof fallback === 'string') report.note(`${impl} used a fallback: ${fallback}`)
    }
    report.note(
      'native: pwritev and fdatasync on its own threads. node: the same two calls as two jobs in the libuv thread pool.',
    )
    report.note('p50 and p99 are over the writes of all trials; MiB/s is the median of the trials.')
  } finally {
    for (const variant of variants) {
      await variant.file.close()
      await variant.closeFileSystem()
    }
    await rm(directory, { recursive: true, force: true })
  }
}

async function openNative(backend: NativeBackend, directory: string): Promise<Variant> {
  const fs = openNativeFileSystem({ backend })
  return {
    impl: backend,
    fs,
    file: await createFilledFile(fs, join(directory, backend)),
    closeFileSystem: () => fs.close(),
  }
}

async function createFilledFile(fs: FileSystem, path: string): Promise<File> {
  const file = await fs.open(path, 'create-new')
  const chunk = new Uint8Array(1024 * 1024).fill(1)
  for (let offset = 0; offset < fileBytes; offset += chunk.length) await file.writeAt([chunk], offset)
  await file.sync('all')
  return file
}

interface MeasureOptions {
  readonly scenario: (typeof scenarios)[number]
  readonly sizeBytes: number
  readonly roundCount: number
  readonly trialMs: number
  readonly random: Random
}

/**
 * Runs one trial per backend and round, in random order, so that changes in machine or disk performance over time
 * affect all backends.
 */
async function measure(variants: readonly Variant[], options: MeasureOptions): Promise<Map<string, Samples>> {
  const { scenario, sizeBytes, roundCount, trialMs, random } = options
  const samples = new Map(variants.map(({ impl }) => [impl, { latenciesMs: [], mibPerSecond: [] } as Samples]))
  const data = Uint8Array.from({ length: sizeBytes }, () => randomBelow(random, 256))
  const busy: BusyPool | undefined = scenario === 'beside-zlib' ? keepPoolBusy(deflateCount) : undefined
  try {
    // Warm up the JIT and the threads with an unmeasured trial.
    for (const variant of variants) await runTrial(variant, data, trialMs / 4)
    for (let round = 0; round < roundCount; round++) {
      for (const variant of shuffled(variants, random)) {
        const latenciesMs = await runTrial(variant, data, trialMs)
        const { latenciesMs: all, mibPerSecond } = samples.get(variant.impl)!
        const spentMs = latenciesMs.reduce((sum, each) => sum + each, 0)
        mibPerSecond.push((latenciesMs.length * sizeBytes * 1000) / spentMs / 2 ** 20)
        for (const each of latenciesMs) all.push(each)
      }
    }
  } finally {
    await busy?.stop()
  }
  return samples
}

/** Writes sequentially for the given time. @returns the latency of each write */
async function runTrial({ file }: Variant, data: Uint8Array, trialMs: number): Promise<number[]> {
  const latenciesMs: number[] = []
  const end = process.hrtime.bigint() + BigInt(Math.round(trialMs * 1e6))
  let offset = 0
  for (let start = process.hrtime.bigint(); start < end; ) {
    await file.writeAt([data], offset, 'data')
    const now = process.hrtime.bigint()
    latenciesMs.push(Number(now - start) / 1e6)
    start = now
    offset = (offset + data.length) % fileBytes
  }
  return latenciesMs
}

interface CaseResults {
  readonly report: BenchContext['report']
  readonly name: string
  readonly variants: readonly Variant[]
  readonly samples: ReadonlyMap<string, Samples>
}

/** Reports ratios relative to `native`. If `native` is unavailable, reports the measurements without ratios. */
function reportCase({ report, name, variants, samples }: CaseResults): void {
  const metrics = [
    { metric: 'p50', unit: 'ms', better: 'lower', of: ({ latenciesMs }: Samples) => quantile(latenciesMs, 0.5) },
    { metric: 'p99', unit: 'ms', better: 'lower', of: ({ latenciesMs }: Samples) => quantile(latenciesMs, 0.99) },
    { metric: 'throughput', unit: 'MiB/s', better: 'higher', of: (each: Samples) => quantile(each.mibPerSecond, 0.5) },
  ] as const
  for (const { metric, unit, better, of } of metrics) {
    const values = new Map(variants.map(({ impl }) => [impl, of(samples.get(impl)!)]))
    for (const [impl, value] of values) {
      const extraColumns = { writes: String(samples.get(impl)!.latenciesMs.length) }
      report.measure({ case: `${metric}/${name}`, impl, value, unit, better, extraColumns })
    }
    const nativeValue = values.get('native')
    if (nativeValue === undefined) continue
    for (const [impl, value] of values) {
      if (impl !== 'native')
        report.ratio({ case: `${metric}/${name}`, ratio: nativeValue / value, against: impl, better })
    }
  }
}

function quantile(values: readonly number[], fraction: number): number {
  const sorted = values.toSorted((left, right) => left - right)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))]!
}

function shuffled<Item>(items: readonly Item[], random: Random): Item[] {
  const order = [...items]
  for (let last = order.length - 1; last > 0; last--) {
    const randomIndex = randomBelow(random, last + 1)
    const moved = order[last]!
    order[last] = order[randomIndex]!
    order[randomIndex] = moved
  }
  return order
}
