import {
  type BackupProgress,
  type BackupSummary,
  backUpCluster,
  describeBackup,
  fileBytesLimits,
  type KeyspaceOptions,
  verifyBackup,
} from '@stratakv/admin'
import { physicalMs, systemClock } from '@stratakv/core'
import { Command } from 'commander'
import {
  defaultPdAddress,
  formatProgress,
  formatTimestamp,
  parseEndpoints,
  parseRangeFlags,
  parseSecondsFlag,
  parseSinceFlag,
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
  readonly since?: string
  readonly follow?: boolean
  readonly flushInterval?: string
  readonly retain?: string
  readonly consistent: boolean
  readonly json?: boolean
}

/** Returns a callback that shows progress on standard error. */
export function createProgressPrinter(): (progress: BackupProgress) => void {
  const progressLine = new ProgressLine(process.stderr, systemClock())
  let hasCheckpoint = false
  return (progress) => {
    // The first checkpoint is always shown, because it tells that changes are now being captured.
    const isFirstCheckpoint = !hasCheckpoint && progress.checkpoint !== undefined
    hasCheckpoint ||= isFirstCheckpoint
    progressLine.show(formatProgress(progress), progress.isDone || isFirstCheckpoint)
  }
}

/** Defines `stratakv backup <dir>` and its subcommands `verify` and `status`. */
export function backupCommand(): Command {
  return new Command('backup')
    .description(
      'Back up a running StrataKV or TiKV cluster at a consistent timestamp, or resume an interrupted backup.',
    )
    .argument('<dir>', 'a directory or s3://BUCKET/PREFIX that is empty, or contains the backup to resume')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .option(
      '--at <timestamp>',
      'snapshot to back up: a TSO timestamp or a time such as 2026-11-25T22:28:14Z (default: now)',
    )
    .option('--since <dir|timestamp>', 'back up only the changes after an earlier backup, or after a timestamp or time')
    .option('--follow', 'keep backing up changes until interrupted; takes a full backup first if there is none')
    .option('--flush-interval <duration>', 'time between two writes of captured changes, from 1s to 1m (default: 4s)')
    .option('--retain <duration>', 'keep later changes from GC for this long, so that --since can continue this backup')
    .option('--raw', 'back up raw keys (a point-in-time snapshot only in API V2)')
    .option('--no-consistent', 'take a full backup without the change feed and despite range deletions: not a snapshot')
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
      'TTL of the service GC safe point: how long an interrupted backup remains resumable (default: 1h, with --follow 24h)',
    )
    .option('--json', 'print the result as one JSON object')
    .action(runBackup)
    .addCommand(
      new Command('verify')
        .description('Verify the integrity of a backup, and of those that it continues. Does not need a cluster.')
        .argument('<dir...>', 'directory or S3 URL of a complete backup, or of each backup of a chain')
        .option('--json', 'print the result as one JSON object')
        .action(runVerify),
    )
    .addCommand(
      new Command('status')
        .description('Show the times that a backup covers, and how far it lags. Reads only the manifests.')
        .argument('<dir>', 'directory or S3 URL of a backup')
        .option('--json', 'print the result as one JSON object')
        .action(runStatus),
    )
}

function runBackup(directory: string, flags: BackupFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const { at, fileSize, gcTtl, keyspace, ttl, compress, since, follow, flushInterval, retain, start, end } = flags
    const cluster = { endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }
    const summary = await backUpCluster(cluster, directory, {
      ...{ keyspace, ttl, compress, follow, signal },
      mode: flags.raw ? 'raw' : undefined,
      range: start === undefined && end === undefined ? undefined : parseRangeFlags(start, end),
      since: since === undefined ? undefined : parseSinceFlag(since),
      consistent: flags.consistent ? undefined : false,
      flushIntervalMs:
        flushInterval === undefined ? undefined : 1000 * parseSecondsFlag('--flush-interval', flushInterval),
      retainSeconds: retain === undefined ? undefined : parseSecondsFlag('--retain', retain),
      at: at === undefined ? undefined : parseTimestampFlag(at),
      maxFileBytes: fileSize === undefined ? undefined : parseSizeFlag('--file-size', fileSize, fileBytesLimits),
      gcTtlSeconds: gcTtl === undefined ? undefined : parseSecondsFlag('--gc-ttl', gcTtl),
      onProgress: createProgressPrinter(),
    })
    process.stdout.write(formatBackupSummary('backed up', directory, summary, flags.json))
  })
}

function runVerify(directories: string[], _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async (signal) => {
    const summary = await verifyBackup(directories, { onProgress: createProgressPrinter(), signal })
    // `backup` also has a --json flag, so commander may have assigned it to the parent command.
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    process.stdout.write(formatBackupSummary('verified', directories.at(-1)!, summary, json))
  })
}

function runStatus(directory: string, _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async () => {
    const summary = await describeBackup(directory)
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    const lagSeconds =
      (systemClock().unixMs() - (summary.ts === 0n ? summary.startedAtMs : physicalMs(summary.ts))) / 1000
    if (json) process.stdout.write(`${JSON.stringify({ ...toJson(directory, summary), lagSeconds })}\n`)
    else
      process.stdout.write(
        `${formatBackupSummary('backup', directory, summary, false)}lag: ${lagSeconds.toFixed(1)} s\n`,
      )
  })
}

function toJson(directory: string, summary: BackupSummary): object {
  const { mode, apiVersion, keyspace, ts, clusterId, files, createdBy, count, bytes, crc64Xor, changeCount } = summary
  return {
    ...{ directory, id: summary.id, mode, apiVersion, keyspace, ts: `${ts}`, clusterId: `${clusterId}`, createdBy },
    ...{ files: files.length, count, bytes, crc64Xor: `${crc64Xor}` },
    ...{ since: summary.since?.toString(), earliestTs: summary.earliestTs?.toString(), changeCount },
  }
}

/** Formats a backup summary as one human-readable line or as one JSON object. */
export function formatBackupSummary(
  action: string,
  directory: string,
  summary: BackupSummary,
  json: boolean | undefined,
): string {
  const { mode, apiVersion, keyspace, ts, clusterId, count, bytes, crc64Xor, earliestTs, changeCount } = summary
  if (json) return `${JSON.stringify(toJson(directory, summary))}\n`
  const keyspaceSuffix = apiVersion === 'v2' ? `, keyspace ${keyspace}` : ''
  const source = `cluster ${clusterId}${keyspaceSuffix}${mode === 'raw' ? ', raw' : ''}${ts === 0n ? '' : ` as of ${ts}`}`
  const contents =
    count === 0 && changeCount !== undefined ? [] : [`${count} pairs, ${bytes} bytes, checksum ${crc64Xor}`]
  if (earliestTs !== undefined)
    contents.push(`${changeCount} changes, covering ${formatTimestamp(earliestTs)} to ${formatTimestamp(ts)}`)
  return `${action}: ${directory}, ${source}, ${contents.join(', ')}\n`
}
