import { Command } from 'commander'
import { checkCommand } from './raft-engine/check-command.ts'
import { convertCommand } from './raft-engine/convert-command.ts'
import { dumpCommand } from './raft-engine/dump-command.ts'
import { repairCommand } from './raft-engine/repair-command.ts'

/** `stratakv raft-engine` provides offline tools for the Raft logs of StrataKV and TiKV. */
export function raftEngineCommand(): Command {
  return new Command('raft-engine')
    .description('Offline tools for StrataKV and TiKV Raft Engine logs.')
    .addCommand(dumpCommand())
    .addCommand(checkCommand())
    .addCommand(repairCommand())
    .addCommand(convertCommand())
}
