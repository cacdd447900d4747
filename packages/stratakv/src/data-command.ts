import type { Command } from 'commander'
import { exitOnBrokenPipe } from './broken-pipe.ts'
import { DataClient } from './data/data-client.ts'
import { dataCommands } from './data/data-commands.ts'
import { connectDataClient, type DataFlags, withDataFlags } from './data/data-connection.ts'
import { withErrorReporting } from './run-node.ts'

const readOnlyCommands = ['get', 'scan', 'watch']

/** `stratakv get`, `put`, `scan`, `delete` and `watch` access the keys of a cluster. */
export function keyCommands(): Command[] {
  const commands = dataCommands({
    run: (command, work) =>
      withErrorReporting(async () => {
        const flags = command.opts<DataFlags>()
        exitOnBrokenPipe(process.stdout)
        await using client = await connectDataClient(flags, { readOnly: readOnlyCommands.includes(command.name()) })
        await work(new DataClient(client, flags.raw ? 'raw' : 'txn'))
      }),
    write: (data) => process.stdout.write(data),
    printNotice: (line) => process.stderr.write(`${line}\n`),
    stdin: () => process.stdin,
  })
  return commands.map(withDataFlags)
}
