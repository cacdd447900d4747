import { ApiVersionMismatchError, type TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import type { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from '../backup-flags.ts'
import { CommandError } from '../command-error.ts'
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
    .option('--raw', 'use raw keys instead of transactional ones')
    .option('--keyspace <name>', 'keyspace in a cluster with API V2 (default: DEFAULT); "" selects the keys of TiDB')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
}

/**
 * Connects to the keyspace of `--keyspace`. Without that flag, a cluster with API V2 is accessed in the keyspace
 * DEFAULT, like the dashboard and `@stratakv/kv` do.
 *
 * @throws PdUnavailableError if no endpoint responds, KeyspaceNotFoundError, KeyspaceNotEnabledError
 */
export async function connectDataClient(flags: DataFlags): Promise<TikvClient> {
  if (flags.keyspace !== undefined) return connectTo(flags, flags.keyspace || undefined)
  const client = await connectTo(flags, undefined)
  try {
    // The command's own key cannot serve as the probe: API V2 accepts keys that start with `m` or `t` as TiDB's.
    await (flags.raw ? client.raw : await client.snapshot({ isolation: 'rc' })).get(probeKey)
    return client
  } catch (error) {
    await client.close()
    if (!(error instanceof ApiVersionMismatchError)) throw error
    if (error.storageVersion === 'V2') return connectTo(flags, 'DEFAULT')
    if (error.storageVersion !== 'V1ttl') throw error
    throw new CommandError(
      'STRATAKV_FLAG_CONFLICT',
      'the cluster uses API V1TTL, which has no transactional keys: use --raw',
    )
  }
}

const probeKey = Uint8Array.of(0)

function connectTo(flags: DataFlags, keyspace: string | undefined): Promise<TikvClient> {
  const security = toSecurityOptions(flags)
  return connect({
    pd: parseEndpoints(flags.pd),
    keyspace,
    requestSource: 'stratakv-data',
    ...(security === undefined ? {} : { grpc: { security } }),
  })
}
