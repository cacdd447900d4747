import { type PdRebuildPlan, rebuildPd, writeSurvey } from '@stratakv/admin'
import { apiVersionNamed } from '@stratakv/api-v2'
import { physicalMs } from '@stratakv/core'
import { Command, Option } from 'commander'
import { flagValueError, parseIntegerFlag } from '../flag-value.ts'
import { withErrorReporting } from '../run-node.ts'
import { type ConfirmationFlags, confirmPlan, type RecoveryPlan, withConfirmationFlags } from './confirmation.ts'
import { type StoreFlags, storeOptions, withStoreFlags } from './store-flags.ts'

interface PdRebuildFlags extends StoreFlags, ConfirmationFlags {
  readonly from?: string[]
  readonly keyspace?: string[]
  readonly minId?: string
  readonly minTimestamp?: string
  readonly futureTimestamps?: 'accept' | 'ignore'
  readonly writeSurvey?: string
}

/** `stratakv recover pd` rebuilds a lost PD from the surviving stores and PD members. */
export function pdRebuildCommand(): Command {
  const command = new Command('pd').description(
    "Rebuild PD in <data-dir>/pd from the survivors, after PD's data or the majority of its members was lost.",
  )
  return withConfirmationFlags(withStoreFlags(command))
    .option('--from <path...>', 'the other survivors: data directories of stopped nodes, or survey files')
    .option('--keyspace <name=id...>', 'the names of keyspaces whose records are lost')
    .option('--min-id <id>', 'an ID that the old PD is known to have issued')
    .option('--min-timestamp <ts>', 'a timestamp that the old PD is known to have issued')
    .addOption(
      new Option(
        '--future-timestamps <action>',
        "whether the cluster's time follows a survivor that is far ahead of this machine's clock",
      ).choices(['accept', 'ignore']),
    )
    .addOption(
      new Option(
        '--write-survey <file>',
        'only read --data-dir, and write a file for --from on another machine',
      ).conflicts(['from', 'keyspace', 'minId', 'minTimestamp', 'futureTimestamps', 'dryRun', 'yes']),
    )
    .action((flags: PdRebuildFlags) =>
      withErrorReporting(() => (flags.writeSurvey === undefined ? rebuild(flags) : survey(flags, flags.writeSurvey))),
    )
}

async function survey(flags: PdRebuildFlags, file: string): Promise<void> {
  const { storeIds, hasPd, warnings } = await writeSurvey(flags.dataDir, file, storeOptions(flags))
  for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`)
  process.stdout.write(
    `Wrote ${file}: stores ${storeIds.join(', ') || 'none'}; ${hasPd ? 'with' : 'no'} PD metadata.\n`,
  )
}

async function rebuild(flags: PdRebuildFlags): Promise<void> {
  const { minId, minTimestamp } = flags
  if (minTimestamp !== undefined && !/^\d{1,19}$/.test(minTimestamp))
    throw flagValueError('--min-timestamp', minTimestamp, 'a TSO timestamp as a decimal number')
  const isDone = await rebuildPd(flags.dataDir, {
    ...storeOptions(flags),
    from: flags.from,
    keyspaces: parseKeyspaces(flags.keyspace ?? []),
    minId: minId === undefined ? undefined : parseIntegerFlag('--min-id', minId, 0, 2 ** 52),
    minTimestamp: minTimestamp === undefined ? undefined : BigInt(minTimestamp),
    futureTimestamps: flags.futureTimestamps,
    confirm: (plan) => confirmPlan(flags, describePlan(plan)),
  })
  if (isDone)
    process.stdout.write('PD is rebuilt. Move the pd/ directory of every other node away, then start the cluster.\n')
}

function parseKeyspaces(values: readonly string[]): Record<string, number> {
  const ids = new Map<string, number>()
  for (const value of values) {
    const [, name, id] = /^([^=]+)=(\d+)$/.exec(value) ?? []
    if (name === undefined || ids.has(name)) throw flagValueError('--keyspace', value, 'name=id, each name once')
    ids.set(name, Number(id))
  }
  return Object.fromEntries(ids)
}

function describePlan(plan: PdRebuildPlan): RecoveryPlan {
  const { directory, metadataOrigin, timestampFloor, missingStores, apiVersions } = plan
  const time = new Date(physicalMs(timestampFloor)).toISOString()
  const changes = [
    `${directory} becomes the only PD of cluster ${plan.clusterId}. The old PD members must never run again.`,
    `It has ${plan.regionCount} regions, from ${metadataOrigin ? `the PD metadata in ${metadataOrigin} and ` : ''}stores ${plan.surveyedStores.join(', ') || '(none)'}.`,
    `IDs continue above ${plan.idFloor}, and timestamps above ${timestampFloor} (${time}).`,
    ...plan.addedKeyspaces.map(({ id, name }) => `Keyspace ${id} is recreated with the name ${name}.`),
    ...(plan.backupSuffix ? [`The files that it replaces are kept with the suffix ${plan.backupSuffix}.`] : []),
    'The data of the stores does not change.',
  ]

  const losses = metadataOrigin
    ? ["The last changes to PD's settings, safe points, keyspaces and etcd keys, if this member had not received them."]
    : [
        'Placement rules, region labels, schedulers and settings that were changed at run time, including max-replicas.',
        'Store weights and limits, labels that were set through PD, and which stores were removed.',
        'The GC safe point and service safe points. Built-in GC resumes, and until then old snapshots may be incomplete.',
        'Keyspace names, states and settings. Name keyspaces with --keyspace.',
        'etcd keys and leases, and the dashboard token.',
      ]

  const warnings = [...plan.warnings]
  if (missingStores.length > 0)
    warnings.push(`Stores ${missingStores.join(', ')} have replicas but were not read. Add survivors with --from.`)
  if (apiVersions.length > 1)
    warnings.push(`The stores have recorded different API versions (${apiVersions.join(', ')}): see the runbook.`)
  else if (apiVersions.some((name) => apiVersionNamed(name).hasKeyspaces))
    changes.push('The stores use API V2, and keep it.')
  return { changes, losses, warnings }
}
