import { Command } from 'commander'
import { exitOnBrokenPipe } from './broken-pipe.ts'
import { connectDataClient, type DataFlags, withDataFlags } from './data/data-connection.ts'
import { withErrorReporting } from './run-node.ts'
import { Shell } from './shell/shell.ts'
import { historyFile } from './shell/shell-history.ts'

/** `stratakv shell` runs the data commands and transactions over one connection. */
export function shellCommand(): Command {
  const shell = new Command('shell')
    .description('Start an interactive shell for reading and writing keys, with transactions and tab completion.')
    .addHelpText(
      'after',
      '\nCommands between begin and commit are one transaction. Exiting before commit rolls it back.\n\nTo run commands from a file:\n  stratakv shell < commands.txt',
    )
  return withDataFlags(shell).action(runShell)
}

function runShell(flags: DataFlags): Promise<void> {
  return withErrorReporting(async () => {
    const { stdin, stdout, stderr } = process
    exitOnBrokenPipe(stdout)
    await using client = await connectDataClient(flags)
    const isInteractive = stdin.isTTY && stdout.isTTY
    if (isInteractive)
      stdout.write('Type help for a list of commands. Tab completes commands and keys; Ctrl-D exits.\n')
    const shell = new Shell(
      { client, input: stdin, output: stdout, errors: stderr },
      { mode: flags.raw ? 'raw' : 'txn', isInteractive, historyFile: historyFile(process.env) },
    )
    const failureCount = await shell.run()
    // Only a script reports failed commands through the exit code. An interactive user has already seen the errors.
    if (!isInteractive && failureCount > 0) process.exitCode = 1
  })
}
