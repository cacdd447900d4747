import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB, seededRandom } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { topFunctionsBySelfTime } from '../kv/cpu-profile.ts'
import type { Load } from './load.ts'
import { openFileSystem } from './open-engine.ts'
import { canDropPageCache, compareRecovery } from './recovery-case.ts'
import { buildSlowDisk } from './slow-disk.ts'
import type { MemoryResult } from './trial.ts'
import { createCrateVariant, createNodeVariant, runTrial, type Variant } from './variants.ts'
import { compareWrites, type Disk, workloadName } from './write-cases.ts'

/**
 * Compares our Raft Engine with a Raft log on RocksDB, and with the Rust raft-engine crate, whose file
 * format it shares.
 */
export const raftEngineBench: Bench = {
  name: 'raft-engine',
  summary: 'the multi-Raft log against RocksDB behind the same interface, and against the raft-engine crate',
  hasSelectableCases: true,
  run,
}

const workloads = [256, 4096].flatMap((entryBytes) => {
  return (['incompressible', 'json'] as const).map((kind) => ({ entryBytes, kind }))
})

const realDisk: Disk = { suffix: '', syncDelayUs: 0 }
const delayedDisk: Disk = { suffix: '/1ms-sync', syncDelayUs: 1000 }

/** Goal: Raft Engine's memtables (its in-memory index) fit in 1 GiB with this many live entries. */
const liveEntries = 10_000_000
const maxMemtableBytes = 2 ** 30

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-raft-engine-'))
  const random = seededRandom(seed)
  const roundCount = quick ? 1 : 3
  const common = {
    regions: quick ? 100 : 1000,
    writers: 32,
    maxEntries: 4,
    seed,
    warmupMs: quick ? 30 : 2000,
    durationMs: quick ? 250 : 8000,
    keep: 50,
    compactMs: quick ? 50 : 3000,
    purgeMs: quick ? 40 : 1000,
  }
  const pageCache = !quick && canDropPageCache() ? 'dropped before each recovery' : 'warm'
  report.begin({
    ...common,
    roundCount,
    pageCache,
    ioBackend: await detectIoBackend(),
    durability: 'every write synced before it is acknowledged; compactions are not',
  })
  try {
    const crate = await createCrateVariant()
    if ('missing' in crate) report.note(`Skipped raft-engine-rs: ${crate.missing}.`)
    const ourVariant = createNodeVariant('raft-engine')
    const crateVariants = 'missing' in crate ? [] : [crate]
    const variants: readonly Variant[] = [ourVariant, createNodeVariant('rocksdb'), ...crateVariants]
    const slowDisk = await buildSlowDisk(directory)
    if (slowDisk === undefined) report.note('Skipped the slow disk: it needs Linux and a C compiler (`cc`).')

    const missed: string[] = []
    for (const disk of slowDisk === undefined ? [realDisk] : [realDisk, delayedDisk]) {
      // A quick run uses one compressible workload on the real disk, and one workload on the slow disk.
      for (const workload of !quick ? workloads : disk === delayedDisk ? workloads.slice(0, 1) : workloads.slice(-1)) {
        if (!isSelected(workloadName(workload, disk))) continue
        const load: Load = { ...common, ...workload, ...purgeSizes(workload.entryBytes, quick) }
        missed.push(...(await compareWrites({ load, disk, variants, slowDisk, directory, roundCount, random, report })))
      }
    }
    if (isSelected('recovery')) {
      missed.push(
        ...(await compareRecovery({
          name: quick ? 'recovery/4MiB' : 'recovery/1GiB',
          fill: { regions: common.regions, entryBytes: 256, entries: (quick ? MiB(4) : MiB(1024)) / 256, seed },
          options: {
            directory: join(directory, 'recovery'),
            targetFileSize: quick ? MiB(1) : MiB(128),
            purgeThreshold: MiB(10 * 1024),
            compressionThreshold: 0,
          },
          variants: [ourVariant, ...crateVariants],
          roundCount,
          random,
          report,
        })),
      )
      rmSync(join(directory, 'recovery'), { recursive: true, force: true })
    }
    if (isSelected('memory')) missed.push(...(await measureMemory(directory, quick, seed, report)))
    if (process.env.STRATA_BENCH_PROFILE !== undefined) {
      await profile(directory, { ...common, ...workloads[0]!, ...purgeSizes(workloads[0]!.entryBytes, quick) }, report)
    }
    if (!quick) for (const each of missed) report.note(`Missed goal: ${each}.`)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** The I/O backend that our engine uses. */
async function detectIoBackend(): Promise<string> {
  const { backend, close } = openFileSystem()
  await close()
  return backend
}

/**
 * Scales the file size and the purge threshold with the entry size, so that each workload goes through several purges
 * and stays near the threshold.
 */
function purgeSizes(entryBytes: number, quick: boolean): Pick<Load, 'targetFileSize' | 'purgeThreshold'> {
  const scale = entryBytes / 256
  return { targetFileSize: scale * (quick ? 65_536 : MiB(2)), purgeThreshold: scale * (quick ? 262_144 : MiB(32)) }
}

async function measureMemory(
  directory: string,
  quick: boolean,
  seed: number,
  report: BenchContext['report'],
): Promise<readonly string[]> {
  const entries = quick ? liveEntries / 100 : liveEntries
  const {
    bytes,
    residentBytes,
    entries: liveCount,
  } = await runTrial<MemoryResult>(
    {
      type: 'memory',
      variant: 'raft-engine',
      options: { directory: join(directory, 'memory'), targetFileSize: MiB(128), purgeThreshold: MiB(10 * 1024) },
      fill: { regions: 1000, entryBytes: 16, entries, seed },
    },
    { nodeArguments: ['--expose-gc'] },
  )
  rmSync(join(directory, 'memory'), { recursive: true, force: true })
  report.measure({
    case: quick ? 'memory/100k-entries' : 'memory/10M-entries',
    impl: 'raft-engine',
    value: bytes / liveCount,
    unit: 'B/entry',
    better: 'lower',
    extraColumns: {
      'total MiB': `${Math.round(bytes / 2 ** 20)}`,
      'resident MiB': `${Math.round(residentBytes / 2 ** 20)}`,
    },
  })
  if (bytes * (liveEntries / liveCount) <= maxMemtableBytes) return []
  return [`${liveEntries} live entries take more than ${maxMemtableBytes / 2 ** 20} MiB`]
}

/** Takes a CPU profile in a separate run, because the profiler slows the engine by a few percent. */
async function profile(directory: string, load: Load, report: BenchContext['report']): Promise<void> {
  const profiles = join(directory, 'profile')
  await createNodeVariant('raft-engine', ['--cpu-prof', `--cpu-prof-dir=${profiles}`]).load(
    join(directory, 'profiled'),
    load,
  )
  report.note(`CPU profile of raft-engine under ${load.entryBytes} B, ${load.kind}; self time, excluding idle:`)
  for (const line of topFunctionsBySelfTime(profiles, 12)) report.note(line)
}
