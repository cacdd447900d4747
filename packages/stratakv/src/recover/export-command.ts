import { type ExportPlan, exportStore } from '@stratakv/admin'
import type { KeyRange } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { Command } from 'commander'
import { createProgressPrinter, formatBackupSummary } from '../backup-command.ts'
import { runInterruptibly } from '../backup-flags.ts'
import { type ConfirmationFlags, confirmPlan, type RecoveryPlan, withConfirmationFlags } from './confirmation.ts'
import { type StoreFlags, storeOptions, withStoreFlags } from './store-flags.ts'

type ExportFlags = StoreFlags & ConfirmationFlags

/** `stratakv recover export` writes the data of a stopped store as a backup. */
export function exportCommand(): Command {
  const command = new Command('export')
    .description('As a last resort, write the data of a stopped store as a backup that `stratakv restore` reads.')
    .argument('<dir>', 'a new or empty backup directory, or one that contains an interrupted export')
  return withConfirmationFlags(withStoreFlags(command)).action(runExport)
}

function runExport(target: string, flags: ExportFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const summary = await exportStore(flags.dataDir, target, {
      ...storeOptions(flags),
      signal,
      onProgress: createProgressPrinter(),
      confirm: (plan) => confirmPlan(flags, describePlan(plan, target)),
    })
    if (summary !== undefined) process.stdout.write(formatBackupSummary('exported', target, summary, false))
  })
}

function describePlan(plan: ExportPlan, target: string): RecoveryPlan {
  const { entryCounts, transactionCounts: transactions, apiVersion, keyspaces } = plan
  const changes = [
    `${target} gets all keys in the ${plan.regionCount} regions of store ${plan.storeId} (cluster ${plan.clusterId}, API ${apiVersion}).`,
    `It includes ${entryCounts.committed + entryCounts.undecided} unapplied Raft log entries. Of these, ${entryCounts.undecided} are not known to be committed.`,
    `It includes the locked keys of ${transactions.committed} committed transactions.`,
    ...(keyspaces.length > 0 ? [`It includes the keyspaces ${keyspaces.join(', ')}.`] : []),
    'The store does not change.',
  ]
  const losses = [
    'Writes that had not reached this store. If its regions lag, a transaction may be exported only in part.',
    ...plan.missingRanges.map((range) => `The keys in ${formatRange(range)}: the store has no replica of them.`),
    ...(keyspaces.length > 0 ? ['The names and settings of keyspaces, which only PD has.'] : []),
  ]
  if (transactions.undecided + transactions.rolledBack > 0) {
    losses.push(
      `The locked keys of ${transactions.undecided} undecided and ${transactions.rolledBack} rolled-back transactions keep their previous values.`,
    )
  }
  return { changes, losses, warnings: plan.warnings }
}

function formatRange({ start, end }: KeyRange): string {
  return `[${toHex(start) || '-inf'}, ${toHex(end) || '+inf'})`
}
