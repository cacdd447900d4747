import { removeFailedStores } from '@stratakv/admin'
import { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from '../backup-flags.ts'
import { parseIntegerFlag } from '../flag-value.ts'
import { withErrorReporting } from '../run-node.ts'
import { type SecurityFlags, toSecurityOptions } from '../security-flags.ts'
import { type ConfirmationFlags, confirmPlan, withConfirmationFlags } from './confirmation.ts'

interface FailedStoresFlags extends SecurityFlags, ConfirmationFlags {
  readonly pd: string
  readonly timeout: string
}

/** `stratakv recover stores` runs online unsafe recovery. */
export function failedStoresCommand(): Command {
  const command = new Command('stores')
    .description('Remove stores that are lost for good, and restore the quorum of their regions. May lose writes.')
    .argument('<ids...>', 'the IDs of all lost stores, separated by commas or spaces')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--timeout <seconds>', 'time limit of the recovery', '600')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')

  return withConfirmationFlags(command).action((ids: string[], flags: FailedStoresFlags) =>
    withErrorReporting(async () => {
      const storeIds = ids
        .join(',')
        .split(',')
        .map((id) => parseIntegerFlag('store ID', id, 1, Number.MAX_SAFE_INTEGER))
      const isDone = await removeFailedStores(storeIds, {
        endpoints: parseEndpoints(flags.pd),
        security: toSecurityOptions(flags),
        timeoutSeconds: parseIntegerFlag('--timeout', flags.timeout, 1, 86_400),
        confirm: (plan) => confirmPlan(flags, plan),
        onProgress: (line) => process.stdout.write(`${line}\n`),
      })
      if (isDone) process.stdout.write('Every region has a leader again. Add stores to restore the replica count.\n')
    }),
  )
}
