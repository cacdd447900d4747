import { findRecordError } from '@stratakv/cluster-records'
import { type ClusterRecords, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { Command } from 'commander'
import { parseEndpoints } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { withConnectionFlags } from './pd-members-command.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

/** `stratakv pd remove-record` removes a record that its readers reject. */
export function pdRemoveRecordCommand(): Command {
  return withConnectionFlags(new Command('remove-record'))
    .description('Remove a malformed record from PD. A well-formed record is never removed.')
    .argument('<name>', 'the name that `stratakv doctor` shows')
    .action((name: string, flags: SecurityFlags & { readonly pd: string }) =>
      withErrorReporting(async () => {
        const deps = { clock: systemClock(), random: systemRandom() }
        const security = toSecurityOptions(flags)
        const rpc = grpcRpc(deps, security === undefined ? {} : { security })
        const pd = new PdClient({ ...deps, rpc }, { endpoints: parseEndpoints(flags.pd), failFast: true })

        try {
          const { text, remedy } = await removeMalformed(pd.records, name)
          process.stdout.write(`removed ${name}, whose text was ${JSON.stringify(text)}\n`)
          process.stdout.write(`Finish the remaining steps of its remedy: ${remedy}\n`)
        } finally {
          pd.close()
          await rpc.close()
        }
      }),
    )
}

/** Returns the text that the record had, and its remedy. @throws STRATAKV_RECORD, or an error of the PD client */
async function removeMalformed(records: ClusterRecords, name: string): Promise<{ text: string; remedy: string }> {
  for (;;) {
    const record = (await records.read(name)).find((each) => each.name === name)
    if (record === undefined) throw new CommandError('STRATAKV_RECORD', `PD has no record ${name}`)
    const error = findRecordError(record)
    if (error === undefined)
      throw new CommandError('STRATAKV_RECORD', `the record ${name} is not malformed, so it stays`)
    if (await records.replace(name, record.revision, undefined)) return { text: record.text, remedy: error.remedy }
  }
}
