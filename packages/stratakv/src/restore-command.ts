import { type RestorePlan, restoreCluster } from '@stratakv/admin'
import { GiB, KiB, physicalMs, type Timestamp } from '@stratakv/core'
import { Command, Option } from 'commander'
import { createProgressPrinter, formatBackupSummary, formatJson } from './backup-command.ts'
import {
  formatTimestamp,
  identityOption,
  parseCountFlag,
  parseSizeFlag,
  parseTimestampFlag,
  readIdentityFiles,
  runInterruptibly,
} from './backup-flags.ts'
import { type ClusterFlags, toClusterAccess, withClusterFlags } from './cluster-flags.ts'
import { rejectRepeatedFlags } from './flag-value.ts'
import { type SelectionFlags, toKeySelection, withSelectionFlags } from './key-selection-flags.ts'
import {
  type ConfirmationFlags,
  confirmPlan,
  type RecoveryPlan,
  withConfirmationFlags,
} from './recover/confirmation.ts'

interface RestoreFlags extends ClusterFlags, SelectionFlags, ConfirmationFlags {
  readonly identity?: readonly string[]
  readonly to?: string
  readonly into?: string
  readonly overwrite?: boolean
  readonly replace?: boolean
  readonly compare: boolean
  readonly rateLimit?: string
  readonly concurrency?: string
  readonly json?: boolean
}

const rateLimitRange = { min: KiB(1), max: GiB(1024) } as const
const maxConcurrency = 64

/** Defines `stratakv restore <dir>`. */
export function restoreCommand(): Command {
  const command = new Command('restore')
    .description(
      'Verify a backup and restore it into a running StrataKV or TiKV cluster, or resume an interrupted restore.',
    )
    .argument('<dir...>', 'directory or s3://BUCKET/PREFIX of a complete backup, or of each backup of a chain')
    .option(
      '--to <timestamp>',
      'point in time: a TSO timestamp or a time such as 2026-11-25T22:28:14Z (default: the latest)',
    )
    .option('--into <name>', 'keyspace to restore into, for one keyspace or an API V1 backup (default: the same names)')
    .option('--replace', 'make the target equal to the backup: also DELETE the keys that it lacks. Asks first')
    .addOption(
      new Option('--overwrite', 'overwrite the keys that are in the backup, and keep the others').conflicts('replace'),
    )
  return rejectRepeatedFlags(withConfirmationFlags(withSelectionFlags(withClusterFlags(command))))
    .addOption(identityOption())
    .option('--no-compare', 'do not compare the cluster with the backup at the end')
    .option('--rate-limit <size>', 'maximum bytes per second, such as 20MiB (default: no limit)')
    .option('--concurrency <count>', 'number of concurrent writes (default: 4)')
    .option('--json', 'print the result, or the plan of a dry run, as one JSON object')
    .action(runRestore)
}

function runRestore(directories: string[], flags: RestoreFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const { rateLimit, concurrency, into, overwrite, replace, compare, dryRun, json } = flags
    const cluster = toClusterAccess(flags)
    const confirm = (plan: RestorePlan) => {
      if (json && dryRun) process.stdout.write(formatJson(plan))
      return confirmPlan(flags, describePlan(plan), json ? process.stderr : process.stdout)
    }

    const summary = await restoreCluster(cluster, directories, {
      ...toKeySelection(flags),
      identities: await readIdentityFiles(flags.identity),
      into,
      overwrite,
      replace,
      compare,
      signal,
      confirm: replace || dryRun ? confirm : undefined,
      to: flags.to === undefined ? undefined : parseToFlag(flags.to),
      maxBytesPerSecond: rateLimit === undefined ? undefined : parseSizeFlag('--rate-limit', rateLimit, rateLimitRange),
      concurrency: concurrency === undefined ? undefined : parseCountFlag('--concurrency', concurrency, maxConcurrency),
      onProgress: createProgressPrinter(),
    })
    if (summary === undefined) return

    process.stdout.write(formatBackupSummary('restored', directories.at(-1)!, summary, json))
    if (!json) process.stdout.write(`${describeWrites(summary).join('\n')}\n`)
    if (!json && Object.keys(summary.grants).length > 0)
      process.stdout.write('The backup also has grants of access control: `stratakv access restore` applies them.\n')
  })
}

/** A time stays a time, because a restore rejects it if the cluster's clock was wrong. */
function parseToFlag(text: string): Timestamp | Date {
  const ts = parseTimestampFlag(text, '--to')
  return /^\d+$/.test(text) ? ts : new Date(physicalMs(ts))
}

function describeWrites({ isResumed, keys }: Pick<RestorePlan, 'isResumed' | 'keys'>): string[] {
  return [
    ...(isResumed ? ['This resumes an interrupted restore, at its point in time. --to selects another one.'] : []),
    ...keys.map(
      (each) =>
        `The ${each.description}: ${each.addedCount} added, ${each.changedCount} changed, ${each.deletedCount} deleted.`,
    ),
    ...(keys.length === 0 ? ['No key differs from the backup.'] : []),
  ]
}

function describePlan(plan: RestorePlan): RecoveryPlan {
  const { backup, clusterId, keys, createdKeyspaces, changedKeyspaces } = plan
  const changes = [
    `Cluster ${clusterId} gets the keys of the backup as of ${formatTimestamp(backup.ts)}.`,
    ...createdKeyspaces.map((name) => `Keyspace ${name} is created.`),
    ...changedKeyspaces.map((name) => `Keyspace ${name} gets the config and state that it has in the backup.`),
    ...describeWrites(plan),
    ...(backup.omissions.length > 0 ? [`It leaves out ${backup.omissions.join(', and ')}.`] : []),
  ]
  const losses = keys
    .filter(({ changedCount, deletedCount }) => changedCount + deletedCount > 0)
    .map((each) => `The current values of ${each.changedCount + each.deletedCount} ${each.description}.`)
  const warnings = [
    ...(backup.clusterId === clusterId ? [] : [`The backup is of another cluster: ${backup.clusterId}.`]),
    ...backup.missing.map((each) => `The backup lacks ${each}. Those keys are left as they are.`),
    ...(backup.isSnapshot ? [] : ['The backup is not a snapshot at one timestamp.']),
  ]
  return { changes, losses, warnings }
}
