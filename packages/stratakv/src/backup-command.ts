import {
  type BackupProgress,
  type BackupSummary,
  backUpCluster,
  describeBackup,
  generateBackupKeyPair,
  type PruneDecision,
  pruneBackups,
  verifyBackup,
} from '@stratakv/admin'
import { fileBytesLimits } from '@stratakv/admin/internal'
import { physicalMs, systemClock } from '@stratakv/core'
import { Command } from 'commander'
import {
  formatProgress,
  formatTimestamp,
  identityOption,
  parseSecondsFlag,
  parseSizeFlag,
  parseTimestampFlag,
  readIdentityFiles,
  repeatableOption,
  runInterruptibly,
} from './backup-flags.ts'
import { type ClusterFlags, toClusterAccess, withClusterFlags } from './cluster-flags.ts'
import { rejectRepeatedFlags } from './flag-value.ts'
import { type SelectionFlags, toKeySelection, withSelectionFlags } from './key-selection-flags.ts'
import { createPrivateFile } from './private-file.ts'
import { ProgressLine } from './progress-line.ts'
import { type ConfirmationFlags, confirmPlan, withConfirmationFlags } from './recover/confirmation.ts'

interface BackupFlags extends ClusterFlags, SelectionFlags {
  readonly recipient?: readonly string[]
  readonly at?: string
  readonly fileSize?: string
  readonly compress: boolean
  readonly gcTtl?: string
  readonly since?: string
  readonly follow?: boolean
  readonly flushInterval?: string
  readonly retain?: string
  readonly lockTimeout?: string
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

/** Defines `stratakv backup <dir>` and its subcommands `verify`, `status`, `prune` and `keygen`. */
export function backupCommand(): Command {
  const command = new Command('backup')
    .description(
      'Back up all keys and keyspaces of a running StrataKV or TiKV cluster at one timestamp, or resume an interrupted backup.',
    )
    .argument('<dir>', 'a directory or s3://BUCKET/PREFIX that is empty, or contains the backup to resume')
  withSelectionFlags(withClusterFlags(command))
    .option(
      '--at <timestamp>',
      'snapshot of transactional keys: a TSO timestamp or a time such as 2026-11-25T22:28:14Z (default: now)',
    )
    .option('--since <dir>', 'back up only the changes after an earlier backup')
  return rejectRepeatedFlags(command)
    .addOption(repeatableOption('--recipient <key>', 'encrypt the backup to this age public key'))
    .option('--follow', 'keep backing up changes until interrupted; takes a full backup first if there is none')
    .option('--flush-interval <duration>', 'time between two writes of captured changes, from 1s to 1m (default: 4s)')
    .option('--retain <duration>', 'keep later changes from GC for this long, so that --since can continue this backup')
    .option(
      '--lock-timeout <duration>',
      'give up a keyspace whose transaction blocks the backup for this long (default: 1m, with --follow 10m)',
    )
    .option('--no-consistent', 'take a full backup without the change feed: not a snapshot')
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
    .hook('preSubcommand', rejectBackupFlags)
    .addCommand(
      new Command('verify')
        .description('Verify the integrity of a backup, and of those that it continues. Does not need a cluster.')
        .argument('<dir...>', 'directory or S3 URL of a complete backup, or of each backup of a chain')
        .addOption(identityOption())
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
    .addCommand(
      withConfirmationFlags(new Command('prune'))
        .description(
          'Delete the backups that a retention period no longer needs. Never breaks a chain that it keeps. Asks first.',
        )
        .argument('<dir>', 'directory or S3 URL whose subdirectories are backups')
        .requiredOption('--keep <duration>', 'the retention period, such as 30d')
        .option('--json', 'print the result, or the plan of a dry run, as one JSON object')
        .action(runPrune),
    )
    .addCommand(
      new Command('keygen')
        .description('Create a key pair for encrypted backups, and print its public key.')
        .argument('<file>', 'new file for the private key')
        .option('--json', 'print the result as one JSON object')
        .action(runKeygen),
    )
}

/** Commander assigns the flags of `backup` to it even if they follow a subcommand, which would then ignore them. */
function rejectBackupFlags(backup: Command, subcommand: Command): void {
  const isGiven = (name: string) => name !== 'json' && backup.getOptionValueSource(name) === 'cli'
  const option = backup.options.find((each) => isGiven(each.attributeName()))
  if (option !== undefined) backup.error(`error: ${option.long} does not apply to backup ${subcommand.name()}`)
}

function runBackup(directory: string, flags: BackupFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const { at, fileSize, gcTtl, compress, since, follow, flushInterval, retain } = flags
    const cluster = toClusterAccess(flags)
    const summary = await backUpCluster(cluster, directory, {
      ...toKeySelection(flags),
      recipients: flags.recipient,
      compress,
      since,
      follow,
      signal,
      consistent: flags.consistent ? undefined : false,
      flushIntervalMs:
        flushInterval === undefined ? undefined : 1000 * parseSecondsFlag('--flush-interval', flushInterval),
      retainSeconds: retain === undefined ? undefined : parseSecondsFlag('--retain', retain),
      at: at === undefined ? undefined : parseTimestampFlag(at),
      maxFileBytes: fileSize === undefined ? undefined : parseSizeFlag('--file-size', fileSize, fileBytesLimits),
      gcTtlSeconds: gcTtl === undefined ? undefined : parseSecondsFlag('--gc-ttl', gcTtl),
      lockTimeoutSeconds:
        flags.lockTimeout === undefined ? undefined : parseSecondsFlag('--lock-timeout', flags.lockTimeout),
      onProgress: createProgressPrinter(),
      onRetry: (error) => process.stderr.write(`warning: ${error.message}. Retrying\n`),
    })
    process.stdout.write(formatBackupSummary('backed up', directory, summary, flags.json))
  })
}

function runVerify(directories: string[], flags: { identity?: string[] }, command: Command): Promise<void> {
  return runInterruptibly(async (signal) => {
    const identities = await readIdentityFiles(flags.identity)
    const summary = await verifyBackup(directories, { identities, onProgress: createProgressPrinter(), signal })
    // `backup` also has a --json flag, so commander may have assigned it to the parent command.
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    process.stdout.write(formatBackupSummary('verified', directories.at(-1)!, summary, json))
    if (summary.missing.length > 0) process.exitCode = 1
  })
}

function runStatus(directory: string, _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async () => {
    const summary = await describeBackup(directory)
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    const lagSeconds = (systemClock().unixMs() + summary.clockOffsetMs - physicalMs(summary.ts)) / 1000
    process.stdout.write(
      json
        ? formatJson({ directory, ...summary, lagSeconds })
        : `${formatBackupSummary('backup', directory, summary, false)}lag: ${lagSeconds.toFixed(1)} s\n`,
    )
  })
}

function runPrune(directory: string, flags: ConfirmationFlags & { keep: string }, command: Command): Promise<void> {
  return runInterruptibly(async () => {
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    const describe = ({ name, ts }: PruneDecision) => `${name}, which ends at ${formatTimestamp(ts)}`
    const deletedOf = (backups: readonly PruneDecision[]) =>
      backups.filter(({ keptBecause }) => keptBecause === undefined)
    const confirm = (backups: readonly PruneDecision[]) => {
      if (json && flags.dryRun) process.stdout.write(formatJson({ directory, backups }))
      const changes = backups.map((each) =>
        each.keptBecause ? `Keep ${describe(each)}: ${each.keptBecause}.` : `Delete ${describe(each)}.`,
      )
      const losses = deletedOf(backups).map(
        ({ name }) => `The backup ${name}, and any backup outside ${directory} that continues it.`,
      )
      return confirmPlan(flags, { changes, losses }, json ? process.stderr : process.stdout)
    }
    const backups = await pruneBackups(directory, { keepSeconds: parseSecondsFlag('--keep', flags.keep), confirm })
    if (backups === undefined) return
    const names = deletedOf(backups).map(({ name }) => name)
    process.stdout.write(json ? formatJson({ directory, backups }) : `deleted: ${names.join(', ') || 'nothing'}\n`)
  })
}

function runKeygen(path: string, _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async () => {
    const { identity, recipient } = await generateBackupKeyPair()
    await createPrivateFile(path, `# public key: ${recipient}\n${identity}\n`)
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    process.stdout.write(json ? formatJson({ recipient }) : `${recipient}\n`)
  })
}

/** Formats one line of JSON. Timestamps and cluster IDs become strings, because they exceed 2^53. */
export function formatJson(fields: object): string {
  return `${JSON.stringify(fields, (_, value) => (typeof value === 'bigint' ? `${value}` : value))}\n`
}

/** Formats a backup summary for people, or as one JSON object. */
export function formatBackupSummary(
  action: string,
  directory: string,
  summary: BackupSummary,
  json: boolean | undefined,
): string {
  if (json) return formatJson({ directory, ...summary })
  const { ts, earliestTs, clusterId, count, bytes, changeCount, keyspaces, omissions, isSnapshot } = summary
  const time = earliestTs === ts || action === 'restored' ? 'as of' : `covering ${formatTimestamp(earliestTs)} to`
  const contents = `${action === 'restored' ? 'from a backup of ' : ''}${count} pairs, ${bytes} bytes${changeCount === 0 ? '' : `, and ${changeCount} changes`}`
  const lines = [`${action}: ${directory}, cluster ${clusterId}, ${time} ${formatTimestamp(ts)}: ${contents}`]
  if (keyspaces.length > 0) lines.push(`keyspaces: ${keyspaces.join(', ')}`)
  if (summary.recipients.length > 0) lines.push(`encrypted to: ${summary.recipients.join(', ')}`)
  if (omissions.length > 0) lines.push(`left out: ${omissions.join(', and ')}`)
  for (const each of summary.missing) lines.push(`MISSING: ${each}`)
  if (!isSnapshot) lines.push('not a snapshot: some keys have the values that they had when they were read')
  return `${lines.join('\n')}\n`
}
