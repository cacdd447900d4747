import { ApiVersionMismatchError, type TikvClient } from '@stratakv/client'
import type { ConnectOptions } from '@stratakv/client/grpc'
import { InvalidArgumentError } from '@stratakv/core'
import type { Backend } from './connection.ts'
import { ServerNotInstalledError } from './errors.ts'
import { indexKey } from './expiry.ts'

export interface LocationOptions {
  /** Only in memory or on disk: configuration keys of the embedded node, such as `'storage.block-cache.capacity'`. */
  readonly config?: Readonly<Record<string, unknown>> | undefined
  /** Only for a cluster: options of `connect` in `@stratakv/client/grpc`, such as `grpc.security` for TLS. */
  readonly client?: Omit<ConnectOptions, 'pd' | 'keyspace'> | undefined
}

type OwnedBackend = Backend & { close(): Promise<void> }

const expectedLocation = "must be a directory, ':memory:', or a URL such as 'tikv://pd1:2379,pd2:2379'"

export async function openLocation(location: string, { config, client }: LocationOptions): Promise<OwnedBackend> {
  if (location.startsWith('tikv://')) {
    if (config !== undefined) throw new InvalidArgumentError('options.config', 'does not apply to a cluster')
    return connectToCluster(location, client)
  }
  // A mistyped URL or address must not create a directory and an empty database.
  if (location !== ':memory:' && /^(:|[a-z][a-z\d+.-]+:|[\w.-]+:\d|\[|\s|~[/\\])/i.test(location)) {
    throw new InvalidArgumentError('location', `${expectedLocation}; start an unusual directory name with ./`)
  }
  if (client !== undefined) throw new InvalidArgumentError('options.client', 'applies only to a tikv:// URL')
  if (config?.['storage.data-dir'] !== undefined) {
    throw new InvalidArgumentError(
      'options.config',
      'must not set storage.data-dir; pass the directory as the location',
    )
  }
  const { StorageNode } = await import('@stratakv/server').catch((cause) => {
    const isMissing = /MODULE_NOT_FOUND/.test(cause?.code) && String(cause.message).includes("'@stratakv/server'")
    throw isMissing ? new ServerNotInstalledError({ cause }) : cause
  })
  if (location !== ':memory:') return StorageNode.open({ dataDir: location, config: { ...config } })
  if ((config?.['storage.engine'] ?? 'memory') !== 'memory') {
    throw new InvalidArgumentError('options.config', "must not set storage.engine for ':memory:'")
  }
  return StorageNode.open({ config: { ...config, 'storage.engine': 'memory' } })
}

async function connectToCluster(url: string, options: LocationOptions['client']): Promise<TikvClient> {
  const [, hosts, keyspace] = /^tikv:\/\/([^/?#@\s]+)(?:\/([\w-]+)?)?$/.exec(url) ?? []
  const pd = hosts?.split(',')
  if (pd === undefined || !pd.every((address) => /^.+:\d+$/.test(address) && URL.canParse(`http://${address}`))) {
    throw new InvalidArgumentError('location', 'must have the form tikv://host:port[,host:port...][/keyspace]')
  }
  for (const name of ['pd', 'keyspace']) {
    if (name in (options ?? {})) throw new InvalidArgumentError(`options.client.${name}`, 'belongs in the URL')
  }
  const { connect } = await import('@stratakv/client/grpc')
  // The protocol has no request for a cluster's API version, but a read reports a mismatch.
  const connectAndRead = async (keyspace: string | undefined) => {
    const client = await connect({ ...options, pd, keyspace })
    try {
      await (await client.snapshot()).get(indexKey(0))
      return client
    } catch (error) {
      await client.close()
      throw error
    }
  }
  return connectAndRead(keyspace).catch((error) => {
    if (keyspace !== undefined || !(error instanceof ApiVersionMismatchError) || error.storageVersion !== 'V2')
      throw error
    return connectAndRead('DEFAULT')
  })
}
