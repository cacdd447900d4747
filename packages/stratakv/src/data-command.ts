import type { Command } from 'commander'
import { exitOnBrokenPipe } from './broken-pipe.ts'
import { dataCommands } from './data/data-commands.ts'
import { connectData, type DataFlags, withDataFlags } from './data/data-connection.ts'
import { KeyAccess } from './data/key-access.ts'
import { withErrorReporting } from './node-run.ts'

/** `stratakv get`, `put`, `scan` and `delete` read and write the keys of a cluster. */
export function keyCommands(): Command[] {
  const commands = dataCommands({
    run: (command, work) =>
      withErrorReporting(async () => {
        const flags = command.opts<DataFlags>()
        exitOnBrokenPipe(process.stdout)
        await using client = await connectData(flags)
        await work(new KeyAccess(client, flags.raw ? 'raw' : 'txn'))
      }),
    print: (line) => process.stdout.write(`${line}\n`),
    printNotice: (line) => process.stderr.write(`${line}\n`),
  })
  return commands.map(withDataFlags)
}
