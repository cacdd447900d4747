import { systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { readToken, replaceToken } from '@stratakv/server'
import { Command } from 'commander'
import { endpointsOf, pdDefault } from './backup-flags.ts'
import { type SecurityFlags, securityOf } from './cluster-connection.ts'
import { tellingErrors } from './node-run.ts'

interface TokenFlags extends SecurityFlags {
  readonly pd: string
  readonly new?: boolean
}

/** `stratakv dashboard` manages access to the web dashboard that nodes serve at /dashboard/. */
export function dashboardCommand(): Command {
  return new Command('dashboard')
    .description('Manage the dashboard access token.')
    .addCommand(tokenCommand())
}

function tokenCommand(): Command {
  return new Command('token')
    .description('Print the access token that /dashboard/ requires on nodes that are reachable from other machines.')
    .option('--pd <host:port,...>', 'address of the placement driver: of StrataKV or PD', pdDefault)
    .option('--new', 'rotate the token; all browsers must sign in again')
    .option('--ca-path <file>', 'certificates of the authorities that have signed the certificates of the cluster')
    .option('--cert-path <file>', 'certificate of this client')
    .option('--key-path <file>', 'private key of this client')
    .action(printToken)
}

function printToken(flags: TokenFlags): Promise<void> {
  return tellingErrors(async () => {
    const deps = { clock: systemClock(), random: systemRandom() }
    const security = securityOf(flags)
    const rpc = grpcRpc(deps, security === undefined ? {} : { security })
    const placementDriver = new PdClient({ ...deps, rpc }, { endpoints: endpointsOf(flags.pd) })
    try {
      const token = await (flags.new ? replaceToken : readToken)(placementDriver.records, deps.random)
      process.stdout.write(`${token}\n`)
    } finally {
      placementDriver.close()
      await rpc.close()
    }
  })
}
