import { apiVersionNamed } from '@stratakv/api-v2'
import { ApiVersionMismatchError, type TikvClient } from '@stratakv/client'
import type { ConnectOptions } from '@stratakv/client/grpc'
import { InvalidArgumentError } from '@stratakv/core'
// biome-ignore lint/suspicious/noTsIgnore: this comment is meant for the declaration file, where the import may fail
/** @ts-ignore: an application that only uses a cluster does not install this package. */
import type { Module, Parts } from '@stratakv/server'
import { clock } from './clock.ts'
import type { Codec } from './codec.ts'
import { enableCompileCache } from './compile-cache.ts'
import type { Backend, EmbeddedStatus } from './connection.ts'
import { ServerNotInstalledError } from './errors.ts'
import { type ExpirySweeperDeps, indexKey } from './expiry.ts'

/** Options for opening a database: its values' codec, and the settings of its node or client. */
export interface OpenOptions<Value = unknown> {
  /**
   * Only in memory or on disk: configuration keys of the embedded node, such as `{ 'gc.life-time': '1h' }`. Keys may be
   * nested, and sizes and durations may be numbers of bytes and milliseconds. If a writer has the directory open,
   * each of these keys must have the value with which it was opened. The directory saves `gc.life-time`, `gc.enable` and
   * `raft-engine.enable` for later openers that do not set them.
   */
  readonly config?: Readonly<Record<string, unknown>> | undefined
  /**
   * Only in memory or on disk: modules of the embedded node. Each starts after the default modules, or replaces the one of its
   * name. They run in the process that owns the directory, so all its openers must list the same names in the same order.
   */
  readonly modules?: readonly Module[] | undefined
  /**
   * Only in memory or on disk: parts of the embedded node, such as its `fileSystem`. All openers of a directory must replace
   * the same parts. `listener`, `placementDriver`, `rpc` and `transport` do not apply.
   */
  readonly parts?: Parts | undefined
  /** Only for a cluster: options of `connect` in `@stratakv/client/grpc`, such as `grpc.security` for TLS. */
  readonly client?: Omit<ConnectOptions, 'pd' | 'keyspace' | 'clock' | 'openSocket'> | undefined
  /**
   * Makes writes fail with ReadOnlyError. A directory must hold a database, and may be on a read-only file system.
   * The handle deletes neither old versions nor expired keys, and changes neither a saved setting nor the database's
   * time. Default: false.
   */
  readonly readOnly?: boolean | undefined
  /** Converts values to bytes. Default: {@link jsonCodec}. */
  readonly codec?: Codec<Value> | undefined
  /**
   * How often this process deletes expired keys, in milliseconds. Reads never return them in any case. With `Infinity`
   * it leaves that to other processes. Of those that share a directory, only the owner deletes keys. Default: 1000.
   */
  readonly sweepIntervalMs?: number | undefined
  /** Called when deleting expired keys starts to fail. It is retried regardless. Default: `process.emitWarning`. */
  readonly onSweepError?: ((error: Error) => void) | undefined
}

type OwnedBackend = Backend &
  Pick<ExpirySweeperDeps, 'embedded'> & { readonly embedded?: EmbeddedStatus; close(): Promise<void> }

const expectedLocation = "must be a directory, ':memory:', or a URL such as 'tikv://pd1:2379,pd2:2379'"

export async function openLocation(location: string, options: Omit<OpenOptions, 'codec'>): Promise<OwnedBackend> {
  const { config, modules, parts, client, readOnly } = options
  if (location.startsWith('tikv://')) {
    rejectNodeOptions(options, 'a cluster')
    return connectToCluster(location, client)
  }

  // A mistyped URL or address must not create a directory and an empty database.
  if (location !== ':memory:' && /^(:|[a-z][a-z\d+.-]+:|[\w.-]+:\d|\[|\s|~[/\\])/i.test(location)) {
    throw new InvalidArgumentError('location', `${expectedLocation}; start an unusual directory name with ./`)
  }
  if (client !== undefined) throw new InvalidArgumentError('options.client', 'applies only to a tikv:// URL')
  if (location.includes('\0')) throw new InvalidArgumentError('location', 'must not contain a NUL character')

  enableCompileCache()
  const { EmbeddedDatabase } = await import('@stratakv/server/internal/embedded').catch((cause) => {
    const isMissing = /MODULE_NOT_FOUND/.test(cause?.code) && String(cause.message).includes("'@stratakv/server")
    throw isMissing ? new ServerNotInstalledError({ cause }) : cause
  })
  const embedded = await EmbeddedDatabase.open(location === ':memory:' ? undefined : location, {
    clock,
    config,
    modules,
    parts,
    readOnly,
  })

  const ifAvailable = <T>(call: (client: TikvClient) => Promise<T>): Promise<T> => {
    try {
      embedded.checkAvailable()
      return call(embedded.client)
    } catch (error) {
      return Promise.reject(error)
    }
  }
  return {
    embedded,
    txn: (work, options) => ifAvailable((client) => client.txn(work, options)),
    snapshot: (options) => ifAvailable((client) => client.snapshot(options)),
    import: (pairs, options) => ifAvailable((client) => client.import(pairs, options)),
    // A feed waits for a fault to pass, because it may be continuing earlier watches.
    changes: (options) => embedded.client.changes(options),
    close: () => embedded.close(),
  }
}

/** @throws InvalidArgumentError if there is an option of the embedded node */
export function rejectNodeOptions(options: Omit<OpenOptions, 'codec'>, subject: string): void {
  for (const name of ['config', 'modules', 'parts'] as const)
    if (options[name] !== undefined) throw new InvalidArgumentError(`options.${name}`, `does not apply to ${subject}`)
}

async function connectToCluster(url: string, options: OpenOptions['client']): Promise<TikvClient> {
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
    const client = await connect({ ...options, pd, keyspace, clock })
    try {
      await (await client.snapshot()).get(indexKey(0))
      return client
    } catch (error) {
      await client.close()
      throw error
    }
  }

  return connectAndRead(keyspace).catch((error) => {
    const hasKeyspaces = error instanceof ApiVersionMismatchError && apiVersionNamed(error.storageVersion)?.hasKeyspaces
    if (keyspace !== undefined || !hasKeyspaces) throw error
    return connectAndRead('DEFAULT')
  })
}
