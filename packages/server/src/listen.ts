import { type ByteQuota, StrataError } from '@stratakv/core'
import { AddressInUseError, type RpcServer, type RpcServerOptions, type UnexpectedErrorHandler } from '@stratakv/grpc'
import { type HostPort, parseAddress } from './config/addresses.ts'
import type { Config, ConfigKeyName } from './config/keys.ts'
import { fileDescriptorLimit } from './descriptor-limit.ts'
import type { Logger } from './log/logger.ts'

/** Per-port limits on connections, streams, and request and response sizes. */
export type ListenerLimits = Omit<RpcServerOptions, 'host' | 'port'>

/** @param responseQuota memory quota for responses, shared by all ports of a node */
export function listenerLimits(config: Config, responseQuota: ByteQuota): ListenerLimits {
  return {
    unreadResponses: { total: responseQuota, maxConnectionBytes: responseQuota.limitBytes / 4 },
    maxReceiveBytes: config['server.grpc-receive-size-max'],
    maxConcurrentStreams: config['server.grpc-concurrent-stream'],
    // A node has up to three ports, and each gets a quarter of the file descriptor limit. The rest is reserved for
    // files, because a store that cannot open its Raft log must stop.
    maxConnectionCount: Math.floor(fileDescriptorLimit() / 4),
  }
}

/** Logs errors that no handler mapped to a response. Each is a bug, so the stack is logged too. */
export function createUnexpectedErrorLogger(logger: Logger): UnexpectedErrorHandler {
  return (path, error) => {
    logger.error(`${path} failed unexpectedly`, {
      error: error instanceof Error ? (error.stack ?? error.message) : String(error),
    })
  }
}

/** A configured listen address is already in use. */
export class ListenAddressInUseError extends StrataError {
  readonly code = 'SERVER_ADDRESS_IN_USE'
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
export const closeGracePeriodMs = 500

/** Calls `start` with the address that the configuration key `key` holds. @throws ListenAddressInUseError naming the key */
export async function listen(
  key: 'server.addr' | 'embedded-pd.addr' | 'server.status-addr',
  config: Config,
  start: (address: HostPort) => Promise<RpcServer>,
): Promise<RpcServer> {
  try {
    return await start(parseAddress(config[key])!)
  } catch (cause) {
    if (cause instanceof AddressInUseError) throw new ListenAddressInUseError(config[key], key, { cause })
    throw cause
  }
}

/**
 * The configured address with its port replaced by the one that was actually bound. They differ when the configured
 * port is 0.
 */
export function boundAddress(configured: string, port: number): string {
  return `${configured.slice(0, configured.lastIndexOf(':'))}:${port}`
}
