import { type ExportPlan, exportStore } from '@stratakv/admin'
import { type KeyRange, toHex } from '@stratakv/core'
import { Command } from 'commander'
import { createProgressPrinter, formatBackupSummary } from '../backup-command.ts'
import { runInterruptibly } from '../backup-flags.ts'
import { parseIntegerFlag } from '../flag-value.ts'
import { type ConfirmationFlags, confirmPlan, type RecoveryPlan, withConfirmationFlags } from './confirmation.ts'
import { type StoreFlags, storeOptions, withStoreFlags } from './store-flags.ts'

interface ExportFlags extends StoreFlags, ConfirmationFlags {
  readonly raw?: boolean
  readonly keyspaceId?: string
}

/** `stratakv recover export` writes the data of a stopped store as a backup. */
export function exportCommand(): Command {
  const command = new Command('export')
    .description('As a last resort, write the data of a stopped store as a backup that `stratakv restore` reads.')
    .argument('<dir>', 'a new or empty backup directory, or one that contains an interrupted export')
  return withConfirmationFlags(withStoreFlags(command))
    .option('--raw', 'export raw keys instead of transactional keys')
    .option('--keyspace-id <id>', 'the keyspace to export (API V2 only); DEFAULT is 0')
    .action(runExport)
}

function runExport(target: string, flags: ExportFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const { keyspaceId } = flags
    const summary = await exportStore(flags.dataDir, target, {
      ...{ ...storeOptions(flags), signal, onProgress: createProgressPrinter() },
      mode: flags.raw ? 'raw' : 'txn',
      keyspaceId: keyspaceId === undefined ? undefined : parseIntegerFlag('--keyspace-id', keyspaceId, 0, 2 ** 24 - 1),
      confirm: (plan) => confirmPlan(flags, describePlan(plan, target, flags)),
    })
    if (summary !== undefined) process.stdout.write(formatBackupSummary('exported', target, summary, false))
  })
}

function describePlan(plan: ExportPlan, target: string, { raw, keyspaceId }: ExportFlags): RecoveryPlan {
  const { entryCounts, transactionCounts: transactions, apiVersion } = plan
  const keys = `${raw ? 'raw' : 'transactional'} keys${keyspaceId === undefined ? '' : ` of keyspace ${keyspaceId}`}`
  const changes = [
    `${target} gets the ${keys} in the ${plan.regionCount} regions of store ${plan.storeId} (cluster ${plan.clusterId}, API ${apiVersion}).`,
    `It includes ${entryCounts.committed + entryCounts.undecided} unapplied Raft log entries. Of these, ${entryCounts.undecided} are not known to be committed.`,
    ...(raw ? [] : [`It includes the locked keys of ${transactions.committed} committed transactions.`]),
    'The store does not change.',
  ]
  const losses = [
    'Writes that had not reached this store. If its regions lag, a transaction may be exported only in part.',
    ...plan.missingRanges.map((range) => `The keys in ${formatRange(range)}: the store has no replica of them.`),
    ...plan.otherData.map(({ mode, keyspaceId: id }) =>
      id === undefined
        ? "TiDB's keys, unless you export them too, without --raw and --keyspace-id."
        : `Other data, unless you export it too, with ${mode === 'raw' ? '--raw ' : ''}--keyspace-id ${id}.`,
    ),
  ]
  if (apiVersion === 'V1')
    losses.push(`${raw ? 'Transactional' : 'Raw'} keys, unless you export them too, ${raw ? 'without' : 'with'} --raw.`)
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
