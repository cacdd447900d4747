import { systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { readToken, rotateToken } from '@stratakv/server/internal'
import { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface TokenFlags extends SecurityFlags {
  readonly pd: string
  readonly new?: boolean
}

/** `stratakv dashboard` manages access to the web dashboard that nodes serve at /dashboard/. */
export function dashboardCommand(): Command {
  return new Command('dashboard').description('Manage the dashboard access token.').addCommand(tokenCommand())
}

function tokenCommand(): Command {
  return new Command('token')
    .description('Print the access token that /dashboard/ requires on nodes that are reachable from other machines.')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--new', 'rotate the token; all browsers must sign in again')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .action(printToken)
}

function printToken(flags: TokenFlags): Promise<void> {
  return withErrorReporting(async () => {
    const deps = { clock: systemClock(), random: systemRandom() }
    const security = toSecurityOptions(flags)
    const rpc = grpcRpc(deps, security === undefined ? {} : { security })
    const placementDriver = new PdClient({ ...deps, rpc }, { endpoints: parseEndpoints(flags.pd), failFast: true })
    try {
      const token = await (flags.new ? rotateToken : readToken)(placementDriver.records, deps.random)
      process.stdout.write(`${token}\n`)
    } finally {
      placementDriver.close()
      await rpc.close()
    }
  })
}
