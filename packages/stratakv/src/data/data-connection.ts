import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import type { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from '../backup-flags.ts'
import { type SecurityFlags, toSecurityOptions } from '../security-flags.ts'

export interface DataFlags extends SecurityFlags {
  readonly pd: string
  readonly keyspace?: string
  readonly raw?: boolean
}

/** Adds the flags that select the cluster, the keyspace and the key mode. */
export function withDataFlags(command: Command): Command {
  return command
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--raw', 'use raw (non-transactional) keys')
    .option('--keyspace <name>', 'keyspace to use (API V2 only)')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
}

/** @throws PdUnavailableError if no endpoint responds, KeyspaceNotFoundError, KeyspaceNotEnabledError */
export function connectDataClient(flags: DataFlags): Promise<TikvClient> {
  const security = toSecurityOptions(flags)
  return connect({
    pd: parseEndpoints(flags.pd),
    keyspace: flags.keyspace,
    requestSource: 'stratakv-data',
    ...(security === undefined ? {} : { grpc: { security } }),
  })
}
