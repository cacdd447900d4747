import { readFileSync } from 'node:fs'
import { describeClusters, groupByCluster } from '@stratakv/client/internal/pd-http'
import { Command } from 'commander'
import { accessCommand } from './access-command.ts'
import { backupCommand } from './backup-command.ts'
import { parseEndpoints } from './backup-flags.ts'
import { certCommand } from './cert-command.ts'
import { configCommand } from './config-command.ts'
import { dashboardCommand } from './dashboard-command.ts'
import { keyCommands } from './data-command.ts'
import { doctorCommand } from './doctor-command.ts'
import { drainCommand } from './drain-command.ts'
import { gcCommand } from './gc-command.ts'
import { importCommand } from './import-command.ts'
import { keyspaceCommand } from './keyspace-command.ts'
import { locksCommand } from './locks-command.ts'
import { pdCommand } from './pd-command.ts'
import { playgroundCommand } from './playground-command.ts'
import { raftEngineCommand } from './raft-engine-command.ts'
import { recoverCommand } from './recover-command.ts'
import { restoreCommand } from './restore-command.ts'
import { exitOnUnhandledStopSignal } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { serverCommand } from './server-command.ts'
import { shellCommand } from './shell-command.ts'
import { topCommand } from './top-command.ts'

const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }

/** A member that hangs delays every command by this long. */
const identityTimeoutMs = 1000

if (process.pid === 1) exitOnUnhandledStopSignal()

const program = new Command('stratakv')
  .description("TiKV 6.1's storage node in TypeScript: compatible with unmodified TiKV clients.")
  .version(version)
  .addCommand(serverCommand())
  .addCommand(pdCommand())
  .addCommand(playgroundCommand())
  .addCommand(backupCommand())
  .addCommand(restoreCommand())
  .addCommand(importCommand())
  .addCommand(doctorCommand())
  .addCommand(recoverCommand())
  .addCommand(topCommand())
  .addCommand(locksCommand())
  .addCommand(dashboardCommand())
  .addCommand(drainCommand())
  .addCommand(gcCommand())
  .addCommand(keyspaceCommand())
  .addCommand(certCommand())
  .addCommand(accessCommand())
  .addCommand(raftEngineCommand())
  .addCommand(configCommand())
  .hook('preAction', async (_, command) => {
    const flags = command.opts<SecurityFlags & { pd?: string }>()
    const hasTlsFlags = command.options.some(({ long }) => long === '--ca-path')
    if (hasTlsFlags && flags.pd?.includes('https://') && toSecurityOptions(flags) === undefined)
      command.error('error: --pd has the scheme https, but TLS is off: set --ca-path')

    // `doctor` reports this itself. An error in the flags is left to the command.
    if (!flags.pd?.includes(',') || command.name() === 'doctor') return
    const ask = async () =>
      groupByCluster({ endpoints: parseEndpoints(flags.pd!), security: toSecurityOptions(flags) }, identityTimeoutMs)
    const clusters = await ask().catch(() => [])
    if (clusters.length > 1)
      command.error(`error: the addresses of --pd do not belong to one cluster: ${describeClusters(clusters)}`)
  })
  .showHelpAfterError('(run with --help for the options)')
for (const command of keyCommands()) program.addCommand(command)
await program.addCommand(shellCommand()).parseAsync()
