import { PdHttpClient } from '@stratakv/client/pd-http'
import { Command } from 'commander'
import { parseEndpoints } from './backup-flags.ts'
import { withConnectionFlags } from './pd-members-command.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

/** `stratakv pd resume-gc` takes the GC safe point back from TiDB or another application. */
export function pdResumeGcCommand(): Command {
  return withConnectionFlags(new Command('resume-gc'))
    .description(
      'Resume built-in GC after TiDB or another application has stopped managing the safe point. ' +
        'History older than gc.life-time is then deleted.',
    )
    .action((flags: SecurityFlags & { readonly pd: string }) =>
      withErrorReporting(async () => {
        const pd = new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) })
        await pd.change('DELETE', '/gc/external')
        process.stdout.write('built-in GC manages the safe point, starting with its next run\n')
      }),
    )
}
