import { type ByteQuota, StrataError } from '@stratakv/core'
import { AddressInUseError, type ReportUnexpected, type RpcServer, type RpcServerOptions } from '@stratakv/grpc'
import { type HostPort, parseAddress } from './config/addresses.ts'
import type { Config, ConfigKeyName } from './config/keys.ts'
import { maxDescriptorCount } from './descriptor-limit.ts'
import type { Logger } from './log/logger.ts'

/** Per-port limits on connections, streams, and request and response sizes. */
export type ServingLimits = Omit<RpcServerOptions, 'host' | 'port'>

/** @param responseQuota memory quota for responses, shared by all ports of a node */
export function servingLimits(config: Config, responseQuota: ByteQuota): ServingLimits {
  return {
    unreadReplies: { total: responseQuota, maxConnectionBytes: responseQuota.limitBytes / 4 },
    maxReceiveBytes: config['server.grpc-receive-size-max'],
    maxConcurrentStreams: config['server.grpc-concurrent-stream'],
    // Each of the up to three ports gets a quarter of the file descriptors. The rest is reserved for files, because a
    // store that cannot open its Raft log must stop.
    maxConnectionCount: Math.floor(maxDescriptorCount() / 4),
  }
}

/** Logs errors that no handler mapped to a response. Each is a bug, so the stack is logged too. */
export function unexpectedErrorLogger(logger: Logger): ReportUnexpected {
  return (path, error) => {
    logger.error(`${path} failed unexpectedly`, {
      error: error instanceof Error ? (error.stack ?? error.message) : String(error),
    })
  }
}

/** A configured listen address is already in use. */
export class AddressTakenError extends StrataError {
  readonly code = 'SERVER_ADDRESS_TAKEN'
  readonly address: string
  /** The configuration key that holds the address. */
  readonly key: ConfigKeyName
  constructor(address: string, key: ConfigKeyName, options?: ErrorOptions) {
    super(`${address} is in use by another process: stop it, or set ${key} to another address`, options)
    this.address = address
    this.key = key
  }
}

/** Grace period for in-flight requests when a port closes. Idle connections and streams are closed immediately. */
export const graceMs = 500

/** Calls `start` with the address that the configuration key `key` holds. @throws AddressTakenError naming the key */
export async function listen(
  key: 'server.addr' | 'embedded-pd.addr' | 'server.status-addr',
  config: Config,
  start: (at: HostPort) => Promise<RpcServer>,
): Promise<RpcServer> {
  try {
    return await start(parseAddress(config[key])!)
  } catch (cause) {
    if (cause instanceof AddressInUseError) throw new AddressTakenError(config[key], key, { cause })
    throw cause
  }
}

/**
 * The configured address with its port replaced by the one that was actually bound. They differ when the configured
 * port is 0.
 */
export function bound(configured: string, port: number): string {
  return `${configured.slice(0, configured.lastIndexOf(':'))}:${port}`
}
