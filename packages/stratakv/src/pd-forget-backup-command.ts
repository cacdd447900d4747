import { forgetBackup } from '@stratakv/admin'
import { Command } from 'commander'
import { parseEndpoints } from './backup-flags.ts'
import { withConnectionFlags } from './pd-members-command.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

/** `stratakv pd forget-backup` ends what the cluster does for a backup that will not be continued. */
export function pdForgetBackupCommand(): Command {
  return withConnectionFlags(new Command('forget-backup'))
    .description(
      'Stop keeping history for a backup, and stop reporting its follower. It can be restored, but not continued.',
    )
    .argument('<id>', 'the ID that `stratakv doctor` or `stratakv backup status --json` shows')
    .action((id: string, flags: SecurityFlags & { readonly pd: string }) =>
      withErrorReporting(async () => {
        await forgetBackup({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }, id)
        process.stdout.write(`the cluster has forgotten the backup ${id}\n`)
      }),
    )
}
