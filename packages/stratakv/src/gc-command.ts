import { collectGarbage, type GcPlan } from '@stratakv/admin'
import { Command } from 'commander'
import { formatTimestamp, parseEndpoints, parseSecondsFlag } from './backup-flags.ts'
import { withConnectionFlags } from './pd-members-command.ts'
import {
  type ConfirmationFlags,
  confirmPlan,
  type RecoveryPlan,
  withConfirmationFlags,
} from './recover/confirmation.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface GcFlags extends SecurityFlags, ConfirmationFlags {
  readonly pd: string
  readonly keep?: string
}

/** `stratakv gc` frees the space of deleted data without waiting for the next GC round. */
export function gcCommand(): Command {
  return withConfirmationFlags(withConnectionFlags(new Command('gc')))
    .description('Free the disk space of deleted and overwritten data now, and give up its history. Asks first.')
    .option('--keep <duration>', 'how much history to keep, such as 1m (default: none)')
    .action((flags: GcFlags) =>
      withErrorReporting(async () => {
        const cluster = { endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }
        const keepSeconds = flags.keep === undefined ? undefined : parseSecondsFlag('--keep', flags.keep)
        const done = await collectGarbage(cluster, {
          keepSeconds,
          confirm: (plan) => confirmPlan(flags, describePlan(plan)),
        })
        if (done === undefined) return
        process.stdout.write(
          `all stores have freed the space of the versions before ${formatTimestamp(done.safePoint)}\n`,
        )
        if (done.heldBackBy !== undefined) process.stdout.write(`newer versions are kept for ${done.heldBackBy}\n`)
      }),
    )
}

function describePlan({ previousSafePoint, safePoint, heldBackBy, manager }: GcPlan): RecoveryPlan {
  const since = previousSafePoint === 0n ? '' : `from ${formatTimestamp(previousSafePoint)} `
  const losses = [
    `The history of all keyspaces ${since}up to ${formatTimestamp(safePoint)}. Current values are not affected.`,
    'Transactions, snapshots and change feeds that began before then fail, and must start over.',
    'A backup that ended before then, and was taken without --retain, cannot be continued with --since.',
    ...(manager === 'tidb' ? ["TiDB's stale reads and FLASHBACK cannot reach before then."] : []),
    ...(manager === 'application'
      ? ['The application that manages the safe point may have expected more history.']
      : []),
  ]
  return {
    changes: ['Every store removes the old versions of deleted and overwritten keys, and compacts.'],
    losses: safePoint > previousSafePoint ? losses : [],
    warnings:
      heldBackBy === undefined
        ? []
        : [`Newer versions are kept for ${heldBackBy}: see docs/guides/recovery.md#gc-is-blocked.`],
  }
}
