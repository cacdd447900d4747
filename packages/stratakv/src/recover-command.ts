import { Command } from 'commander'
import { exportCommand } from './recover/export-command.ts'
import { failedStoresCommand } from './recover/failed-stores-command.ts'
import { pdRebuildCommand } from './recover/pd-rebuild-command.ts'

/** `stratakv recover` groups the commands of the runbooks in docs/guides/recovery.md. */
export function recoverCommand(): Command {
  return new Command('recover')
    .description('Recover from a disaster. Every subcommand has --dry-run, and asks before it changes anything.')
    .addHelpText('after', '\nThe runbooks are in docs/guides/recovery.md.\n')
    .addCommand(failedStoresCommand())
    .addCommand(pdRebuildCommand())
    .addCommand(exportCommand())
}
