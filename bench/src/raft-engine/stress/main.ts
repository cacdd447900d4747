// A stress test of a disk with a Raft log workload, like the `stress` tool of the Rust raft-engine: npm run stress -- DIR
import { type FileSystem, seededRandom, systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openRaftEngine } from '@stratakv/raft-engine'
import { parseFileName } from '@stratakv/raft-engine/internal'
import { parseDuration, parseSize } from '@stratakv/server/internal'
import { Command, Option } from 'commander'
import {
  checkStressOptions,
  type StressOptions,
  type StressReport,
  type StressWorkerStats,
  stressRaftLog,
} from './stress.ts'

type StressFlags = Readonly<Record<string, string | boolean | undefined>>

await stressCommand()
  .parseAsync()
  .catch((error: Error) => {
    console.error(`error: ${error.message}`)
    process.exitCode = 1
  })

function stressCommand(): Command {
  return new Command('stress')
    .description('Benchmark a disk with a Raft log read and write workload.')
    .argument('<dir>', 'a new or empty directory; the log is kept afterwards')
    .option('--time <duration>', 'test duration', '60s')
    .option('--batches <count>', 'stop after this many batches')
    .option('--regions <count>', 'number of regions', '5')
    .option(
      '--write-threads <count>',
      'number of writers; each has its own regions and writes one batch at a time',
      '1',
    )
    .option('--write-ops-per-thread <count>', 'batches per second per writer; 0 for unlimited', '0')
    .option('--read-threads <count>', 'number of readers; each reads the newest entry of random regions', '0')
    .option('--read-ops-per-thread <count>', 'reads per second per reader; 0 for unlimited', '0')
    .option('--entry-size <size>', 'size of an entry', '1KiB')
    .option('--write-entry-count <count>', 'entries per region in a batch', '10')
    .option('--write-region-count <count>', 'regions per batch', '5')
    .option('--write-without-sync', 'do not fsync writes')
    .addOption(
      new Option(
        '--payloads <kind>',
        'unique: distinct, incompressible entries; repeated: the same random entries in every batch',
      )
        .choices(['unique', 'repeated'])
        .default('unique'),
    )
    .option('--seed <number>', 'random seed (default: random)')
    .option('--purge-interval <duration>', 'purge interval; 0s disables purging', '10s')
    .option('--compact-count <count>', 'entries to keep per region (default: all, until a purge forces compaction)')
    .option('--force-compact-factor <ratio>', "fraction of a region's entries dropped by a forced compaction", '0.5')
    .option('--reuse-data', 'append to the existing log in the directory')
    .option('--target-file-size <size>', 'engine option: target size of a log file', '128MiB')
    .option('--purge-threshold <size>', 'engine option: log size at which old files are purged', '10GiB')
    .option('--purge-rewrite-threshold <size>', 'engine option: purge threshold of the rewrite queue', '1GiB')
    .option(
      '--purge-rewrite-garbage-ratio <ratio>',
      'engine option: garbage ratio at which the rewrite queue is purged',
      '0.6',
    )
    .option(
      '--compression-threshold <size>',
      'engine option: minimum batch size to compress; 0 disables compression',
      '8KiB',
    )
    .addOption(new Option('--format-version <version>', 'version of the file format').choices(['1', '2']).default('2'))
    .option('--no-log-recycle', 'delete old files instead of recycling them')
    .option('--json', 'print the result as one JSON object')
    .action(runStress)
}

async function runStress(directory: string, flags: StressFlags): Promise<void> {
  const interrupted = new AbortController()
  process.once('SIGINT', () => interrupted.abort())
  const fileSystem = createNodeFileSystem()
  const clock = systemClock()
  const stressOptions = parseStressOptions(flags)
  checkStressOptions(stressOptions)
  const engineOptions = parseEngineOptions(flags)
  if (flags.reuseData !== true && (await containsLog(fileSystem, directory)))
    throw new Error(`${directory} already contains a log: use another directory, or pass --reuse-data to append to it`)
  await fileSystem.createDirectory(directory)
  const engine = await openRaftEngine({ fileSystem, clock }, { directory, zeroCopy: true, ...engineOptions })
  try {
    const random = flags.seed === undefined ? systemRandom() : seededRandom(getIntegerFlag(flags, 'seed'))
    const report = await stressRaftLog(
      { engine, clock, random },
      {
        ...stressOptions,
        signal: interrupted.signal,
        onProgress: ({ elapsedMs, batchCount }) =>
          process.stderr.isTTY && process.stderr.write(`${(elapsedMs / 1000).toFixed(0)} s: ${batchCount} batches\r`),
      },
    )
    process.stdout.write(flags.json ? `${JSON.stringify({ directory, ...report })}\n` : formatStressReport(report))
  } finally {
    await engine.close()
  }
}

function parseStressOptions(flags: StressFlags): StressOptions {
  return {
    timeMs: getDurationFlag(flags, 'time'),
    ...(flags.batches === undefined ? {} : { maxBatchCount: getIntegerFlag(flags, 'batches') }),
    regionCount: getIntegerFlag(flags, 'regions'),
    writerCount: getIntegerFlag(flags, 'writeThreads'),
    writeRate: getIntegerFlag(flags, 'writeOpsPerThread'),
    readerCount: getIntegerFlag(flags, 'readThreads'),
    readRate: getIntegerFlag(flags, 'readOpsPerThread'),
    entryBytes: getSizeFlag(flags, 'entrySize'),
    entryCount: getIntegerFlag(flags, 'writeEntryCount'),
    batchRegionCount: getIntegerFlag(flags, 'writeRegionCount'),
    sync: flags.writeWithoutSync !== true,
    payloads: flags.payloads === 'repeated' ? 'repeated' : 'unique',
    purgeIntervalMs: getDurationFlag(flags, 'purgeInterval'),
    ...(flags.compactCount === undefined ? {} : { compactCount: getIntegerFlag(flags, 'compactCount') }),
    compactFactor: getRatioFlag(flags, 'forceCompactFactor'),
  }
}

function parseEngineOptions(flags: StressFlags) {
  const isFormatV1 = flags.formatVersion === '1'
  return {
    targetFileSize: getSizeFlag(flags, 'targetFileSize'),
    purgeThreshold: getSizeFlag(flags, 'purgeThreshold'),
    purgeRewriteThreshold: getSizeFlag(flags, 'purgeRewriteThreshold'),
    purgeRewriteGarbageRatio: getRatioFlag(flags, 'purgeRewriteGarbageRatio'),
    batchCompressionThreshold: getSizeFlag(flags, 'compressionThreshold'),
    formatVersion: isFormatV1 ? 1 : 2,
    enableLogRecycle: !isFormatV1 && flags.logRecycle !== false,
  } as const
}

async function containsLog(fileSystem: FileSystem, directory: string): Promise<boolean> {
  if ((await fileSystem.stat(directory)) === undefined) return false
  return (await fileSystem.list(directory)).some(({ name }) => parseFileName(name) !== undefined)
}

function toFlagName(name: string): string {
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
}

function parseFlag<T>(flags: StressFlags, name: string, expected: string, parse: (text: string) => T | undefined): T {
  const text = String(flags[name])
  const value = parse(text)
  if (value === undefined) throw new Error(`${toFlagName(name)}: expected ${expected}, got ${text}`)
  return value
}

function getIntegerFlag(flags: StressFlags, name: string): number {
  return parseFlag(flags, name, 'an integer', (text) => (/^\d{1,10}$/.test(text) ? Number(text) : undefined))
}

function getRatioFlag(flags: StressFlags, name: string): number {
  return parseFlag(flags, name, 'a number such as 0.5', (text) =>
    /^\d+(\.\d+)?$/.test(text) ? Number(text) : undefined,
  )
}

function getSizeFlag(flags: StressFlags, name: string): number {
  return parseFlag(flags, name, 'a size such as 64MiB', (text) => (/^\d+$/.test(text) ? Number(text) : parseSize(text)))
}

function getDurationFlag(flags: StressFlags, name: string): number {
  return parseFlag(flags, name, 'a duration such as 10s', parseDuration)
}

/** Formats the report as human-readable text that ends in a newline. */
function formatStressReport({ elapsedMs, write, read, payloadBytes, writtenBytes, purge }: StressReport): string {
  const seconds = elapsedMs / 1000
  const lines = [
    `${seconds.toFixed(1)} s`,
    ...formatWorkerStats('write', 'batches', write),
    ...(read.latency.count === 0 ? [] : formatWorkerStats('read', 'entries', read)),
    `payloads  ${formatMebibytes(payloadBytes)}, ${formatMebibytes(payloadBytes / seconds)}/s`,
    `log       ${formatMebibytes(writtenBytes)}, ${formatMebibytes(writtenBytes / seconds)}/s`,
    `purge     ${purge.count} times, max ${purge.maxMs.toFixed(1)} ms, ${purge.compactedCount} compactions`,
  ]
  return `${lines.join('\n')}\n`
}

function formatWorkerStats(
  operation: string,
  unit: string,
  { latency, perSecond, fairness }: StressWorkerStats,
): string[] {
  const { minUs, avgUs, p50Us, p90Us, p95Us, p99Us, p999Us, maxUs } = latency
  const latenciesUs = Object.entries({
    min: minUs,
    avg: avgUs,
    p50: p50Us,
    p90: p90Us,
    p95: p95Us,
    p99: p99Us,
    'p99.9': p999Us,
    max: maxUs,
  })
  return [
    `${operation.padEnd(9)} ${latency.count} ${unit}, ${perSecond.toFixed(0)}/s, fairness ${fairness.toFixed(2)}`,
    `          latency in us: ${latenciesUs
      .map(([name, value]) => `${name} ${value.toFixed(value < 10 ? 1 : 0)}`)
      .join(', ')}`,
  ]
}

function formatMebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`
}
