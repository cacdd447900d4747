import {
  type BackupProgress,
  type BackupSummary,
  backUpCluster,
  fileBytesLimits,
  type KeyspaceOptions,
  verifyBackup,
} from '@stratakv/admin'
import { systemClock } from '@stratakv/core'
import { Command } from 'commander'
import {
  defaultPdAddress,
  formatProgress,
  parseEndpoints,
  parseRangeFlags,
  parseSecondsFlag,
  parseSizeFlag,
  parseTimestampFlag,
  runInterruptibly,
} from './backup-flags.ts'
import { ProgressLine } from './progress-line.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface BackupFlags extends SecurityFlags, KeyspaceOptions {
  readonly pd: string
  readonly at?: string
  readonly raw?: boolean
  readonly start?: string
  readonly end?: string
  readonly fileSize?: string
  readonly compress: boolean
  readonly gcTtl?: string
  readonly json?: boolean
}

/** Returns a callback that shows progress on standard error. */
export function createProgressPrinter(): (progress: BackupProgress) => void {
  const progressLine = new ProgressLine(process.stderr, systemClock())
  return (progress) => progressLine.show(formatProgress(progress), progress.isDone)
}

/** Defines `stratakv backup <dir>` and `stratakv backup verify <dir>`. */
export function backupCommand(): Command {
  return new Command('backup')
    .description(
      'Back up a running StrataKV or TiKV cluster at a consistent timestamp, or resume an interrupted backup.',
    )
    .argument('<dir>', 'a new or empty directory, or one that contains an interrupted backup')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .option(
      '--at <timestamp>',
      'snapshot to back up: a TSO timestamp or a time such as 2026-11-25T22:28:14Z (default: now)',
    )
    .option('--raw', 'back up raw keys (not a point-in-time snapshot: raw keys have no timestamps)')
    .option('--keyspace <name>', 'keyspace to back up (API V2 only)')
    .option('--ttl', 'the cluster has TTL enabled (default: detected from the stores)')
    .option('--no-ttl', 'do not back up TTLs: faster, but restored values never expire')
    .option('--start <hex>', 'start key, inclusive (default: unbounded)')
    .option('--end <hex>', 'end key, exclusive (default: unbounded)')
    .option(
      '--file-size <size>',
      'target size of each data file; an interruption loses at most one file (default: 128MiB)',
    )
    .option('--no-compress', 'do not compress the data')
    .option(
      '--gc-ttl <duration>',
      'TTL of the service GC safe point: how long an interrupted backup remains resumable (default: 1h)',
    )
    .option('--json', 'print the result as one JSON object')
    .action(runBackup)
    .addCommand(
      new Command('verify')
        .description('Verify the integrity of a backup. Does not need a cluster.')
        .argument('<dir>', 'directory of a complete backup')
        .option('--json', 'print the result as one JSON object')
        .action(runVerify),
    )
}

function runBackup(directory: string, flags: BackupFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const { at, fileSize, gcTtl, keyspace, ttl, compress } = flags
    const cluster = { endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }
    const summary = await backUpCluster(cluster, directory, {
      ...{ keyspace, ttl, compress, signal },
      mode: flags.raw ? 'raw' : 'txn',
      range: parseRangeFlags(flags.start, flags.end),
      at: at === undefined ? undefined : parseTimestampFlag(at),
      maxFileBytes: fileSize === undefined ? undefined : parseSizeFlag('--file-size', fileSize, fileBytesLimits),
      gcTtlSeconds: gcTtl === undefined ? undefined : parseSecondsFlag('--gc-ttl', gcTtl),
      onProgress: createProgressPrinter(),
    })
    process.stdout.write(formatBackupSummary('backed up', directory, summary, flags.json))
  })
}

function runVerify(directory: string, _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async (signal) => {
    const summary = await verifyBackup(directory, { onProgress: createProgressPrinter(), signal })
    // `backup` also has a --json flag, so commander may have assigned it to the parent command.
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    process.stdout.write(formatBackupSummary('verified', directory, summary, json))
  })
}

/** Formats a backup summary as one human-readable line or as one JSON object. */
export function formatBackupSummary(
  action: string,
  directory: string,
  summary: BackupSummary,
  json: boolean | undefined,
): string {
  const { mode, apiVersion, keyspace, ts, clusterId, files, createdBy, count, bytes, crc64Xor } = summary
  if (json) {
    return `${JSON.stringify({ directory, mode, apiVersion, keyspace, ts: `${ts}`, clusterId: `${clusterId}`, createdBy, files: files.length, count, bytes, crc64Xor: `${crc64Xor}` })}\n`
  }
  const timestampSuffix = mode === 'txn' ? ` as of ${ts}` : ', raw'
  const keyspaceSuffix = apiVersion === 'v2' ? `, keyspace ${keyspace}` : ''
  return `${action}: ${directory}, cluster ${clusterId}${keyspaceSuffix}${timestampSuffix}, ${count} pairs, ${bytes} bytes, checksum ${crc64Xor}\n`
}
