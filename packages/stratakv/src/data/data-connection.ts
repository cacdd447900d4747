import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import type { Command } from 'commander'
import { endpointsOf, pdDefault } from '../backup-flags.ts'
import { type SecurityFlags, securityOf } from '../cluster-connection.ts'

export interface DataFlags extends SecurityFlags {
  readonly pd: string
  readonly keyspace?: string
  readonly raw?: boolean
}

/** Adds the flags that select the cluster, the keyspace and the key mode. */
export function withDataFlags(command: Command): Command {
  return command
    .option('--pd <host:port,...>', 'address of the placement driver: of StrataKV or PD', pdDefault)
    .option('--raw', 'use raw (non-transactional) keys')
    .option('--keyspace <name>', 'keyspace to use (API V2 only)')
    .option('--ca-path <file>', 'certificates of the authorities that have signed the certificates of the cluster')
    .option('--cert-path <file>', 'certificate of this client')
    .option('--key-path <file>', 'private key of this client')
}

/** @throws PdUnavailableError if no endpoint responds, KeyspaceNotFoundError, KeyspaceNotEnabledError */
export function connectData(flags: DataFlags): Promise<TikvClient> {
  const security = securityOf(flags)
  return connect({
    pd: endpointsOf(flags.pd),
    keyspace: flags.keyspace,
    requestSource: 'stratakv-data',
    ...(security === undefined ? {} : { grpc: { security } }),
  })
}
