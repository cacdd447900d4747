import type { ClusterAccess } from '@stratakv/admin'
import { type Command, Option } from 'commander'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

export interface ClusterFlags extends SecurityFlags {
  readonly pd: string
  readonly dataDir?: string
}

/** Adds the flags that select a cluster, or the directory of an embedded database. */
export function withClusterFlags(command: Command): Command {
  const dataDir = new Option(
    '--data-dir <dir>',
    'directory of an embedded database, which an application may have open',
  )
  return command
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .addOption(dataDir.conflicts(['pd', 'caPath', 'certPath', 'keyPath']))
}

/** @throws STRATAKV_FLAG_VALUE */
export function toClusterAccess(flags: ClusterFlags): ClusterAccess {
  const { pd, dataDir } = flags
  return dataDir === undefined ? { endpoints: parseEndpoints(pd), security: toSecurityOptions(flags) } : { dataDir }
}
