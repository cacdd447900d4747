import { apiVersionNamed } from '@stratakv/api-v2'
import { ApiVersionMismatchError, type TikvClient } from '@stratakv/client'
import { type ConnectOptions, connect } from '@stratakv/client/grpc'
import { systemClock } from '@stratakv/core'
import { EmbeddedDatabase, ownerAddress } from '@stratakv/server/internal/embedded'
import type { Command } from 'commander'
import { parseEndpoints } from '../backup-flags.ts'
import { type ClusterFlags, withClusterFlags } from '../cluster-flags.ts'
import { CommandError } from '../command-error.ts'
import { flagValueError } from '../flag-value.ts'
import { toSecurityOptions } from '../security-flags.ts'

export interface DataFlags extends ClusterFlags {
  readonly keyspace?: string
  readonly raw?: boolean
}

/** Adds the flags that select the cluster, the keyspace and the key mode. */
export function withDataFlags(command: Command): Command {
  return withClusterFlags(command)
    .option('--raw', 'use raw keys instead of transactional ones')
    .option('--keyspace <name>', 'keyspace in a cluster with API V2 (default: DEFAULT); "" selects the keys of TiDB')
}

/**
 * Connects to the keyspace of `--keyspace`. Without that flag, a cluster with API V2 is accessed in the keyspace
 * DEFAULT, like the dashboard and `@stratakv/kv` do.
 *
 * @throws PdUnavailableError if no endpoint responds, KeyspaceNotFoundError, KeyspaceNotEnabledError
 */
export async function connectDataClient(flags: DataFlags, { readOnly = false } = {}): Promise<TikvClient> {
  if (flags.dataDir === undefined) {
    const security = toSecurityOptions(flags)
    return connectToKeyspace(flags, { pd: parseEndpoints(flags.pd), ...(security && { grpc: { security } }) })
  }
  if (flags.dataDir === '') throw flagValueError('--data-dir', '', 'a directory')
  const database = await EmbeddedDatabase.open(flags.dataDir, {
    clock: systemClock(),
    isTool: true,
    mustExist: true,
    readOnly,
  })
  try {
    const client = await connectToKeyspace(flags, { pd: [ownerAddress], openSocket: database.openSocket })
    const close = () => client.close().finally(() => database.close())
    return { ...client, close, [Symbol.asyncDispose]: close }
  } catch (error) {
    await database.close()
    throw error
  }
}

async function connectToKeyspace(flags: DataFlags, options: ConnectOptions): Promise<TikvClient> {
  const connectTo = (keyspace: string | undefined) => connect({ ...options, keyspace, requestSource: 'stratakv-data' })
  if (flags.keyspace !== undefined) return connectTo(flags.keyspace || undefined)
  const client = await connectTo(undefined)
  try {
    // The command's own key cannot serve as the probe: API V2 accepts keys that start with `m` or `t` as TiDB's.
    await (flags.raw ? client.raw : await client.snapshot({ isolation: 'rc' })).get(probeKey)
    return client
  } catch (error) {
    await client.close()
    if (!(error instanceof ApiVersionMismatchError)) throw error
    const format = apiVersionNamed(error.storageVersion)
    if (format?.hasKeyspaces) return connectTo('DEFAULT')
    if (format === undefined || format.hasTransactions) throw error
    throw new CommandError(
      'STRATAKV_FLAG_CONFLICT',
      'the cluster uses API V1TTL, which has no transactional keys: use --raw',
    )
  }
}

const probeKey = Uint8Array.of(0)
